import { findDirectoryProblem, findPathFlagProblem, findPathProblem } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Command } from "./command.js";
import type { ParsedArguments } from "./parse-flags.js";

/**
 * Matches the usage line of a command whose first argument is a path. Other arguments are keys, which can have any
 * bytes.
 */
const takesPath = /^<(filename|url|data)/;

/** @throws CommandFailure if the command has been given a path that is not UTF-8. */
export function checkPaths(command: Command, { values, args }: ParsedArguments): void {
  const directories = ["data-dir", "wal-dir", "from-wal-dir"].flatMap((name) => values.get(name) || []);
  const problem =
    findPathFlagProblem(values) ??
    (takesPath.test(command.usage ?? "") ? findPathProblem(args[0] ?? "") : undefined) ??
    directories.map((path) => findDirectoryProblem(String(path))).find(Boolean);
  if (problem !== undefined) throw new CommandFailure(ExitCode.Error, problem);
}
