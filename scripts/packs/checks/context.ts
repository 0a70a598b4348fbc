// What the checks of the tarballs share.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { closureOf, tarballOf } from "../pack-packages.ts";

export type Context = Readonly<{
  /** A directory outside the repository, with all tarballs in it. */
  work: string;
  /** Runs one check and counts it. A failure is printed, not thrown. */
  check(name: string, body: () => Promise<unknown>): Promise<unknown>;
}>;

const limitMs = 240_000;

/** @returns what the command printed. @throws when it fails or does not end. */
export async function run(cwd: string, command: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(command, args, { cwd, timeout: limitMs, killSignal: "SIGKILL" });
  return stdout;
}

export function tarballsOf(names: readonly string[], work: string): string[] {
  return closureOf(names).map((name) => tarballOf(name, work));
}

export function npmInstall(project: string, tarballs: readonly string[]): Promise<string> {
  return run(project, "npm", "install", "--no-save", "--no-audit", "--no-fund", "--prefer-offline", ...tarballs);
}
