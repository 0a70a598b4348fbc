import { createRequire } from "node:module";
import { explainAddonFailure } from "@quorate/common/internal";
import { ExitCode } from "./exit-codes.js";
import { offlineProgram } from "./offline/program.js";
import { tuneForArchive } from "./process/archive-runtime.js";
import { runProcess } from "./process/run-process.js";

/** Runs `quorateutl`. */
export function run(): void {
  const problem = findPlatformProblem();
  // `tuneForArchive` adapts the runtime for commands that read a backup archive.
  if (problem === undefined) return runProcess(offlineProgram, "quorateutl", { tuneForArchive });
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
