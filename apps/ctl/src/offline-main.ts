import { createRequire } from "node:module";
import { explainAddonFailure } from "@quorate/common/internal";
import { ExitCode } from "./exit-codes.js";
import { offlineProgram } from "./offline/program.js";
import { tuneForArchive } from "./process/archive-runtime.js";
import { runProcess } from "./process/run-process.js";

/** Runs `quorateutl`. */
export function run(): void {
  // The launcher passes the program's name first. `history` has the global flags of `quoratectl`, and so is a program of its own.
  const [, , name, command] = process.argv;
  if (command === "history") {
    process.argv.splice(2, 2, `${name} history`);
    return runHistory();
  }
  // `tuneForArchive` adapts the runtime for commands that read a backup archive.
  ifPlatformWorks(() => runProcess(offlineProgram, "quorateutl", { tuneForArchive }));
}

/** Runs `quoratectl log`, `diff` or `restore` with an archive or a snapshot as the source. */
export function runHistory(): void {
  ifPlatformWorks(async () => (await import("./offline/history/program.js")).runHistoryProgram());
}

function ifPlatformWorks(start: () => void): void {
  const problem = findPlatformProblem();
  if (problem === undefined) return start();
  process.stderr.write(`Error: ${problem}\n`);
  process.exitCode = ExitCode.Error;
}

/**
 * Checks that the SQLite addon loads. Otherwise a command would report that failure as a problem of the file it opens.
 */
function findPlatformProblem(): string | undefined {
  try {
    const Database = createRequire(import.meta.url)("better-sqlite3") as new (path: string) => { close(): void };
    new Database(":memory:").close();
    return undefined;
  } catch (error) {
    return explainAddonFailure(error);
  }
}
