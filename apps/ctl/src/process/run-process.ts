import { exitDespiteLookups } from "@quorate/common/internal";
import { ExitCode } from "../exit-codes.js";
import type { Command } from "../frame/command.js";
import { runCommandLine, unexpectedText } from "../frame/run.js";
import { commandLine, outlivesTerminal, realWorld } from "./real-world.js";
import { spareBytesBesideMember } from "./spare-memory.js";

/**
 * Runs a program with the arguments of this process, which it ends.
 * @param program makes its commands; it may leave out those that these arguments do not name.
 * @param usualName for a launcher that does not say by which name it was called.
 */
export function runProcess(program: (name: string, argv: readonly string[]) => Command, usualName: string): void {
  const { programName, argv } = commandLine(usualName);
  const world = { ...realWorld(programName), spareBytes: spareBytesBesideMember };
  // What goes wrong outside of the command, in a socket's callback for instance, is told as the
  // rest is: in a sentence.
  const end = (error: unknown): void => {
    try {
      world.stderr.write(unexpectedText(error, argv));
    } catch {
      // Nobody can be told any more; the exit code still says it.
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
