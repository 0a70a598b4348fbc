import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import { quoteText } from "../cli/go-values.js";
import type { ParsedArguments } from "../cli/parse-flags.js";
import type { ProcessIo } from "../process-io.js";

/** Flags of a watch, on the command line and in a line of the interactive form. */
export const watchFlags = {
  interactive: { kind: "bool", short: "i", help: "read `watch ...` and `progress` from standard input, line by line" },
  prefix: { kind: "bool", help: "watch all keys with this prefix" },
  "prev-kv": { kind: "bool", help: "print the previous key-value pair with each event" },
  "progress-notify": { kind: "bool", help: "print periodic progress notifications while there are no events" },
  rev: { kind: "int", help: "revision to start watching from" },
} as const satisfies FlagTable;

export type WatchValues = FlagValues<typeof watchFlags>;

/** The environment variables that can supply the key and the range end. */
export const watchVariables = ["ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"] as const;

/** The key range to watch, and the program to run for each event. */
export type WatchArguments = {
  readonly key: string;
  readonly rangeEnd: string | undefined;
  readonly program: readonly string[];
};

/**
 * Reads the key and the optional range end from the environment variables.
 * @throws CommandFailure, exit code 128
 */
export function readWatchVariables(io: ProcessIo): readonly string[] {
  const [keyVariable, endVariable] = watchVariables;
  const key = io.env[keyVariable] ?? "";
  const end = io.env[endVariable] ?? "";
  if (key === "" && end !== "") throw badArgument(`${keyVariable} is empty but got ${endVariable}=${quoteText(end)}`);
  return [key, end].filter((word) => word !== "");
}

/**
 * Splits the arguments into the key range and the program that follows `--`.
 * @param envKeys the key and range end from the environment. If there are any, the command line must have none.
 * @throws CommandFailure, exit code 128
 */
export function parseWatchArguments(
  parsed: Pick<ParsedArguments, "args" | "argsBeforeDash">,
  envKeys: readonly string[],
  isPrefix: boolean,
): WatchArguments {
  const { args, argsBeforeDash = args.length } = parsed;
  const program = args.slice(argsBeforeDash);
  const commandLineKeys = args.slice(0, argsBeforeDash);
  if (parsed.argsBeforeDash !== undefined && program.length === 0) {
    throw badArgument("bad number of arguments (found separator --, but no commands)");
  }
  if (envKeys.length > 0 && commandLineKeys.length > 0) {
    throw badArgument("bad number of arguments (found conflicting environment key)");
  }
  const words = [...envKeys, ...commandLineKeys];
  const [key, end] = words;
  if (key === undefined) throw badArgument("bad number of arguments");
  // As in etcdctl, the range end is ignored if there are more than two arguments.
  const rangeEnd = words.length === 2 ? end : undefined;
  if (isPrefix && rangeEnd !== undefined) throw badArgument("`range_end` and `--prefix` are mutually exclusive");
  return { key, rangeEnd, program };
}

function badArgument(message: string): CommandFailure {
  return new CommandFailure(ExitCode.BadArguments, message);
}
