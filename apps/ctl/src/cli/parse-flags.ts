import { splitEndpoints } from "@quorate/client/internal";
import { type GoFlagItem, scanGoFlags } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { withoutSecretValue } from "./secrets.js";
import { defaultOf, type FlagSpec, type FlagTable, type FlagValue } from "./flag-table.js";
import { parseBool, parseDuration, parseInt64, parseUint64, quoteText, ValueError } from "./go-values.js";

/** The flags and positional arguments of a command line. */
export type ParsedArguments = {
  /** By name; flags that were not given have their default. */
  readonly values: Map<string, FlagValue>;
  /** Names of the flags that were given. */
  readonly given: ReadonlySet<string>;
  readonly args: readonly string[];
  /** The number of `args` before `--`, or `undefined` if there is no `--`. */
  readonly argsBeforeDash: number | undefined;
};

/**
 * Reads arguments by the rules of Go's pflag, up to the first mistake.
 * @throws CommandFailure that shows the usage.
 */
export function parseArguments(argv: readonly string[], table: FlagTable): ParsedArguments {
  const values = new Map(Object.entries(table).map(([name, spec]) => [name, defaultOf(spec)]));
  const given = new Set<string>();
  const args: string[] = [];
  let argsBeforeDash: number | undefined;
  const items = [...scanGoFlags(argv, table)];
  for (const item of items) {
    if (item.kind === "argument") args.push(item.arg);
    else if (item.kind === "end") argsBeforeDash = args.length;
    else if (item.kind !== "flag") throw usageFailure(describeFlagError(item));
    else {
      const { name, text } = item;
      values.set(
        name,
        parseGivenFlag(name, table[name] as FlagSpec, text, given.has(name) ? values.get(name) : undefined),
      );
      given.add(name);
    }
  }
  if (args.length > 1) refuseAmbiguousWord(items, table);
  return { values, given, args, argsBeforeDash };
}

/** If there are other arguments, the word after a flag that stands alone may be its mistyped value, such as a path. */
function refuseAmbiguousWord(items: readonly GoFlagItem[], table: FlagTable): void {
  for (const [at, item] of items.entries()) {
    if (item.kind !== "flag" || items[at + 1]?.kind !== "argument") continue;
    const spec = table[item.name];
    if (spec?.kind !== "string" || item.text !== spec.optional?.value) continue;
    const advice = `write --${item.name}=VALUE, or put the arguments before the flag`;
    throw usageFailure(`the word after --${item.name} could be its value or an argument: ${advice}`);
  }
}

/** The name of the flag with this one-letter form. */
export function longName(table: FlagTable, short: string): string | undefined {
  return Object.keys(table).find((name) => table[name]?.short === short);
}

function describeFlagError({ kind, arg, name, short }: Extract<GoFlagItem, { short: unknown }>): string {
  // With one dash too few, as in -password=secret, the value would be shown as part of the name.
  const flag = short === undefined ? `--${name}` : `'${short[0]}' in -${withoutSecretValue(short)}`;
  if (kind === "no-value") return `flag needs an argument: ${flag}`;
  if (short !== undefined) return `unknown shorthand flag: ${flag}`;
  return name === "" || name.startsWith("-") ? `bad flag syntax: ${withoutSecretValue(arg)}` : `unknown flag: ${flag}`;
}

function parseGivenFlag(name: string, spec: FlagSpec, text: string, before: FlagValue | undefined): FlagValue {
  try {
    return readFlag(spec, text, before);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    const flag = spec.short === undefined ? `--${name}` : `-${spec.short}, --${name}`;
    throw usageFailure(`invalid argument ${quoteText(text)} for ${quoteText(flag)} flag: ${error.message}`);
  }
}

/**
 * Parses the value of a flag.
 * @param before the value from an earlier occurrence of the flag. A list flag appends to it.
 * @throws ValueError
 */
export function readFlag(spec: FlagSpec, text: string, before: FlagValue | undefined): FlagValue {
  switch (spec.kind) {
    case "bool":
      return parseBool(text);
    case "string":
      return text;
    case "int":
      return parseInt64(text, "any");
    case "uint":
      return parseUint64(text, "any");
    case "duration":
      return parseDuration(text);
    case "strings":
      return [...(Array.isArray(before) ? before : []), ...splitEndpoints(text)];
  }
}

function usageFailure(message: string): CommandFailure {
  return new CommandFailure(ExitCode.Error, message, { display: "usage" });
}
