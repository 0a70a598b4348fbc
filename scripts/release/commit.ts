// Identifies the commit that a build is made from.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

/**
 * @returns eight digits of the commit, followed by `.dirty` when tracked files have changed.
 * Undefined without git, and for sources that are not a checkout, even inside another repository.
 */
export function commitOf(root: string): string | undefined {
  if (!existsSync(join(root, ".git"))) return undefined;
  const git = (...words: string[]) =>
    spawnSync("git", ["--no-optional-locks", ...words], { cwd: root, encoding: "utf8" });
  const head = git("rev-parse", "--verify", "HEAD");
  const changes = git("status", "--porcelain", "--untracked-files=no");
  if (head.status !== 0 || changes.status !== 0) return undefined;
  return head.stdout.slice(0, 8) + (changes.stdout === "" ? "" : ".dirty");
}
