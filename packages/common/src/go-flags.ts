/** The flags of a command, as far as their syntax depends on them. */
export type GoFlagSyntax = Readonly<Record<string, Readonly<{ kind: string; short?: string; optional?: Optional }>>>;

/** The value of a long flag that stands alone, which it does unless the next word matches `takes`. */
type Optional = Readonly<{ value: string; takes: RegExp }>;

/** One item of a command line. `arg` is how a flag was written; `short` is the rest of a cluster of short flags. */
export type GoFlagItem =
  | Readonly<{ kind: "argument"; arg: string }>
  /** `--`: only arguments follow. */
  | Readonly<{ kind: "end"; arg: string }>
  /** A known flag. `text` is its value, not yet parsed. */
  | Readonly<{ kind: "flag"; name: string; text: string }>
  | Readonly<{ kind: "unknown" | "no-value"; arg: string; name: string; short: string | undefined }>;

/**
 * Splits a command line by the rules of Go's pflag: flags anywhere up to `--`, `--name value`, `--name=value`, `-n value`,
 * `-nvalue`, `-n=value` and joined short flags. A flag of the kind "bool" takes a value only after `=`. It continues after a mistake.
 */
export function* scanGoFlags(args: readonly string[], table: GoFlagSyntax): Generator<GoFlagItem> {
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    if (arg === "--") {
      yield { kind: "end", arg };
      for (const argument of rest.splice(0)) yield { kind: "argument", arg: argument };
    } else if (arg === "-" || !arg.startsWith("-")) yield { kind: "argument", arg };
    else if (arg.startsWith("--")) yield longFlag(arg, rest, table);
    else yield* shortFlags(arg, rest, table);
  }
}

function longFlag(arg: string, rest: string[], table: GoFlagSyntax): GoFlagItem {
  const [, name = "", attached] = /^--([^=]*)(?:=(.*))?$/s.exec(arg) ?? [];
  if (!Object.hasOwn(table, name)) return { kind: "unknown", arg, name, short: undefined };
  const { kind, optional } = table[name] as GoFlagSyntax[string];
  const standsAlone = optional !== undefined && (rest[0] === undefined || !optional.takes.test(rest[0]));
  const text = attached ?? (kind === "bool" ? "true" : standsAlone ? optional.value : rest.shift());
  return text === undefined ? { kind: "no-value", arg, name, short: undefined } : { kind: "flag", name, text };
}

function* shortFlags(arg: string, rest: string[], table: GoFlagSyntax): Generator<GoFlagItem> {
  for (let short = arg.slice(1); short !== ""; short = short.slice(1)) {
    const name = Object.keys(table).find((one) => table[one]?.short === short[0]);
    if (name === undefined) return yield { kind: "unknown", arg, name: "", short };
    if (short[1] === "=" && short.length > 2) return yield { kind: "flag", name, text: short.slice(2) };
    if (table[name]?.kind !== "bool") {
      const text = short.length > 1 ? short.slice(1) : rest.shift();
      return yield text === undefined ? { kind: "no-value", arg, name, short } : { kind: "flag", name, text };
    }
    yield { kind: "flag", name, text: "true" };
  }
}
