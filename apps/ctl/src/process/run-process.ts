import { exitDespiteLookups } from "@quorate/common/internal";
import { ExitCode } from "../exit-codes.js";
import type { Command } from "../frame/command.js";
import { runCommandLine, unexpectedText } from "../frame/run.js";
import type { World } from "../world.js";
import { commandLine, outlivesTerminal, realWorld } from "./real-world.js";
import { spareBytesBesideMember } from "./spare-memory.js";

/**
 * Runs a program with the arguments of this process, and then exits the process.
 * @param program builds the command tree. It may omit commands that the arguments do not name.
 * @param usualName the program name to use if the launcher passes none.
 */
export function runProcess(
  program: (name: string, argv: readonly string[]) => Command,
  usualName: string,
  offlinePorts: Pick<World, "tuneForArchive"> = {},
): void {
  const { programName, argv } = commandLine(usualName);
  const world = { ...realWorld(programName), spareBytes: spareBytesBesideMember, ...offlinePorts };
  // An error outside the command, for example in a socket callback, gets the same one-line message as any other.
  const end = (error: unknown): void => {
    try {
      world.stderr.write(unexpectedText(error, argv));
    } catch {
      // Standard error cannot be written. The exit code still reports the failure.
    }
    process.exit(ExitCode.Error);
  };
  if (outlivesTerminal()) process.on("SIGHUP", () => {});
  process.on("uncaughtException", end);
  process.on("unhandledRejection", end);
  void runCommandLine(program(programName, argv), argv, world).then((code) =>
    exitDespiteLookups(code, import.meta.url),
  );
}
