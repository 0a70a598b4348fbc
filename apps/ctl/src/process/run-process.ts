import { exitDespiteLookups } from "@quorate/common/internal";
import { ExitCode } from "../exit-codes.js";
import type { Command } from "../cli/command.js";
import { runCommandLine, unexpectedErrorText } from "../cli/run.js";
import type { ProcessIo } from "../process-io.js";
import { commandLine, ignoresSighup, realProcessIo } from "./real-process-io.js";
import { availableMemoryBesideMember } from "./available-memory.js";
import { tuneForStreaming } from "./streaming-runtime.js";

/**
 * Runs a program with the arguments of this process, and then exits the process.
 * @param program builds the command tree. It may omit commands that the arguments do not name.
 * @param defaultName the program name to use if the launcher passes none.
 * @param offlinePorts the parts of the I/O interface that only the bundle of `quorateutl` provides.
 */
export function runProcess(
  program: (name: string, argv: readonly string[]) => Command,
  defaultName: string,
  offlinePorts: Pick<ProcessIo, "tuneForArchive" | "loadBackupReader"> = {},
): void {
  const { programName, argv } = commandLine(defaultName);
  const io = {
    ...realProcessIo(programName),
    availableMemoryBytes: availableMemoryBesideMember,
    tuneForStreaming,
    ...offlinePorts,
  };
  // An error outside the command, for example in a socket callback, gets the same one-line message as any other.
  const exitWithError = (error: unknown): void => {
    try {
      io.stderr.write(unexpectedErrorText(error, argv));
    } catch {
      // Standard error cannot be written. The exit code still reports the failure.
    }
    process.exit(ExitCode.Error);
  };
  if (ignoresSighup()) process.on("SIGHUP", () => {});
  process.on("uncaughtException", exitWithError);
  process.on("unhandledRejection", exitWithError);
  // `exitDespiteLookups` ends the process even if a DNS lookup is still blocking one of its threads.
  void runCommandLine(program(programName, argv), argv, io).then((code) => exitDespiteLookups(code, import.meta.url));
}
