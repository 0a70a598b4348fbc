import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../../..", import.meta.url));

/** False in a shallow clone, and in a source archive. */
export function hasCommit(commit: string): boolean {
  return spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root }).status === 0;
}

/** Builds the server of an earlier commit in an empty directory. @returns the path of its launcher. */
export function buildRelease(commit: string, directory: string): string {
  const run = (program: string, ...words: string[]): void => {
    execFileSync(program, words, { cwd: directory, stdio: ["ignore", "ignore", "inherit"] });
  };
  run("git", "clone", "--quiet", "--no-checkout", root, ".");
  run("git", "checkout", "--quiet", "--detach", commit);
  run("pnpm", "install", "--frozen-lockfile", "--prefer-offline");
  run("pnpm", "run", "build", "--filter=@quorate/server");
  return join(directory, "bin/quorate");
}
