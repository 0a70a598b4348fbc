import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { skipSuite } from "@quorate/tests-harness";

const root = fileURLToPath(new URL("../../../..", import.meta.url));

/** Release 0.7.0, from which a running cluster upgrades and to which it can roll back. */
export const oldestPeerCommit = "cdb133d0";

/**
 * The launcher of an earlier release: RELEASED_BINARY, or else a build of the commit. Suites that
 * run one after another share their builds in RELEASES_DIRECTORY. A clone that lacks the commit
 * reports the suite as skipped and ends the process.
 */
export function releasedBinaryOrSkip(commit: string, suite: string): string {
  if (process.env.RELEASED_BINARY !== undefined) return process.env.RELEASED_BINARY;
  return releasedBinary(commit) ?? skipSuite(suite, `this clone does not have commit ${commit}`);
}

let releasesDirectory = process.env.RELEASES_DIRECTORY;

/** The launcher of a commit, which is built at the first call. Undefined if this clone lacks the commit. */
export function releasedBinary(commit: string): string | undefined {
  if (!hasCommit(commit)) return undefined;
  releasesDirectory ??= temporaryDirectory();
  const directory = join(releasesDirectory, commit);
  if (!existsSync(directory)) buildRelease(commit, directory);
  return join(directory, "bin/quorate");
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-release-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** False in a shallow clone, and in a source archive. */
function hasCommit(commit: string): boolean {
  return spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root }).status === 0;
}

/** Builds the server of an earlier commit in a new directory. */
function buildRelease(commit: string, directory: string): void {
  mkdirSync(directory, { recursive: true });
  const run = (program: string, ...words: string[]): void => {
    execFileSync(program, words, { cwd: directory, stdio: ["ignore", "ignore", "inherit"] });
  };
  run("git", "clone", "--quiet", "--no-checkout", root, ".");
  run("git", "checkout", "--quiet", "--detach", commit);
  run("pnpm", "install", "--frozen-lockfile", "--prefer-offline");
  run("pnpm", "run", "build", "--filter=@quorate/server");
}
