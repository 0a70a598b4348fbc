import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { ProgramProcess } from "@quorate/tests-harness";

export const root = join(import.meta.dirname, "../../..");
const waitMs = 60_000;

/** Runs a command to its end. @returns its standard output. @throws when it fails. */
export async function run(command, words, options = {}) {
  return (await promisify(execFile)(command, words, { timeout: 2 * waitMs, ...options })).stdout;
}

export function ctl(...words) {
  return run(join(root, "bin/quoratectl"), ["--command-timeout=30s", ...words]);
}

/** Calls `use` with a function that starts programs in `directory`, and ends them all afterwards. */
export async function withPrograms(directory, use) {
  await using stack = new AsyncDisposableStack();
  await use((program, ...words) => {
    const started = stack.adopt(new ProgramProcess({ program, words, directory }), (one) => one.stop("SIGKILL"));
    started.start();
    return started;
  });
}
