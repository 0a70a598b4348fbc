import {
  formatGoDuration,
  type GoParsed,
  parseGoBool,
  parseGoDuration,
  parseGoInteger,
  quoteGoText,
  scanGoFlags,
} from "@quorate/common/internal";
import { nearestName } from "../../config/nearest-name.js";

/** The value type for each kind of flag. */
type ValueTypes = {
  bool: boolean;
  string: string;
  int: number;
  uint: number;
  uint32: number;
  /** Milliseconds. */
  duration: number;
  /** A comma-separated list. Repeating the flag appends to it. */
  strings: readonly string[];
};

/** One flag. */
export type Flag = {
  [Kind in keyof ValueTypes]: Readonly<{ kind: Kind; default: ValueTypes[Kind]; help: string }>;
}[keyof ValueTypes];

/** The flags of a program, by name. */
export type FlagTable = Readonly<Record<string, Flag>>;

/** The parsed values of a table's flags. */
export type FlagValues<Table extends FlagTable> = { readonly [Name in keyof Table]: ValueTypes[Table[Name]["kind"]] };

type Value = ValueTypes[keyof ValueTypes];

const integerTypes = { int: "int64", uint: "uint64", uint32: "uint32" } as const;

/** The values of all flags, a one-line error message, or a request for help. */
export type ParsedFlags<Table extends FlagTable> =
  | { readonly kind: "values"; readonly values: FlagValues<Table> }
  | { readonly kind: "wrong"; readonly message: string }
  | { readonly kind: "help" };

/** Reads flags as Go's pflag does, and reports all mistakes at once. */
export function readFlags<const Table extends FlagTable>(args: readonly string[], table: Table): ParsedFlags<Table> {
  const values = new Map<string, Value>(Object.entries(table).map(([name, flag]) => [name, flag.default]));
  const given = new Set<string>();
  const errors: string[] = [];
  let mayBeValue = false;
  for (const item of scanGoFlags(args, table)) {
    // The argument after an unknown flag may be its value, so it is not reported separately.
    const isValue = mayBeValue && item.kind === "argument";
    mayBeValue = item.kind === "unknown" && item.arg === `--${item.name}`;
    if (isValue) continue;
    if (item.kind === "flag") {
      const { name, text } = item;
      const parsed = parse(table[name] as Flag, text, given.has(name) ? values.get(name) : undefined);
      if (parsed.kind === "invalid") {
        errors.push(`invalid argument ${quoteGoText(text)} for "--${name}" flag: ${parsed.reason}`);
        continue;
      }
      values.set(name, parsed.value);
      given.add(name);
    } else if (item.arg === "-h" || item.arg === "--help") return { kind: "help" };
    else if (item.kind === "no-value") errors.push(`flag needs an argument: --${item.name}`);
    else if (item.kind === "unknown" && item.name !== "") {
      const nearest = nearestName(item.name, Object.keys(table));
      errors.push(`unknown flag: --${item.name}${nearest === undefined ? "" : ` (did you mean --${nearest}?)`}`);
    } else errors.push(`${quoteGoText(item.arg)} is not a flag`);
  }
  if (errors.length > 0) return { kind: "wrong", message: errors.join("; ") };
  return { kind: "values", values: Object.fromEntries(values) as FlagValues<Table> };
}

/** The index of the subcommand: the first argument that is neither a flag nor a flag's value. -1 if there is none. */
export function commandIndex(args: readonly string[], table: FlagTable): number {
  for (let at = 0; at < args.length; at++) {
    const word = args[at] ?? "";
    if (!word.startsWith("-")) return at;
    const name = word.slice(2);
    // An unknown flag may have a value or not; `readFlags` reports it either way.
    const hasValue = Object.hasOwn(table, name)
      ? table[name]?.kind !== "bool"
      : args[at + 1] !== "start" && !/=|^-h$|^--help$/.test(word);
    if (hasValue) at++;
  }
  return -1;
}

/** @param before the value from an earlier occurrence of the flag, to which a list appends. */
function parse(flag: Flag, text: string, before: Value | undefined): GoParsed<Value> {
  switch (flag.kind) {
    case "bool":
      return parseGoBool(text);
    case "string":
      return { kind: "value", value: text };
    case "duration":
      return parseGoDuration(text);
    case "int":
    case "uint":
    case "uint32": {
      const parsed = parseGoInteger(text, integerTypes[flag.kind]);
      return parsed.kind === "value" ? { kind: "value", value: Number(parsed.value) } : parsed;
    }
    case "strings": {
      const more = text.split(",").map((one) => one.trim());
      return { kind: "value", value: [...(Array.isArray(before) ? before : []), ...more.filter((one) => one !== "")] };
    }
  }
}

/** The help text: one line for each flag, with its name, type, description and default. */
export function formatFlagHelp(table: FlagTable): string {
  const rows = Object.entries(table)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, flag]) => ({ left: `      --${name}${flag.kind === "bool" ? "" : ` ${flag.kind}`}`, flag }));
  const width = Math.max(...rows.map(({ left }) => left.length));
  return rows.map(({ left, flag }) => `${left.padEnd(width)}   ${flag.help}${defaultText(flag)}\n`).join("");
}

function defaultText(flag: Flag): string {
  switch (flag.kind) {
    case "bool":
      return flag.default ? " (default true)" : "";
    case "string":
      return flag.default === "" ? "" : ` (default ${quoteGoText(flag.default)})`;
    case "int":
    case "uint":
    case "uint32":
      return flag.default === 0 ? "" : ` (default ${flag.default})`;
    case "duration":
      return flag.default === 0 ? "" : ` (default ${formatGoDuration(flag.default)})`;
    case "strings":
      return flag.default.length === 0 ? "" : ` (default [${flag.default.join(",")}])`;
  }
}
