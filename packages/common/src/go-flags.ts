/** The flags of a command, as far as their syntax depends on them. */
export type GoFlagSyntax = Readonly<Record<string, Readonly<{ kind: string; short?: string }>>>;

/** One item of a command line. `word` is how a flag was written; `short` is the rest of a cluster of short flags. */
export type GoFlagItem =
  | Readonly<{ kind: "argument"; word: string }>
  /** `--`: only arguments follow. */
  | Readonly<{ kind: "end"; word: string }>
  | Readonly<{ kind: "flag"; name: string; text: string }>
  | Readonly<{ kind: "unknown" | "no-value"; word: string; name: string; short: string | undefined }>;

/**
 * Splits a command line by the rules of Go's pflag: flags anywhere up to `--`, `--name value`, `--name=value`, `-n value`,
 * `-nvalue`, `-n=value` and joined short flags. A flag of the kind "bool" takes a value only after `=`. It continues after a mistake.
 */
export function* scanGoFlags(words: readonly string[], table: GoFlagSyntax): Generator<GoFlagItem> {
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === "--") {
      yield { kind: "end", word };
      for (const argument of rest.splice(0)) yield { kind: "argument", word: argument };
    } else if (word === "-" || !word.startsWith("-")) yield { kind: "argument", word };
    else if (word.startsWith("--")) yield longFlag(word, rest, table);
    else yield* shortFlags(word, rest, table);
  }
}

function longFlag(word: string, rest: string[], table: GoFlagSyntax): GoFlagItem {
  const [, name = "", attached] = /^--([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  if (!Object.hasOwn(table, name)) return { kind: "unknown", word, name, short: undefined };
  const text = attached ?? (table[name]?.kind === "bool" ? "true" : rest.shift());
  return text === undefined ? { kind: "no-value", word, name, short: undefined } : { kind: "flag", name, text };
}

function* shortFlags(word: string, rest: string[], table: GoFlagSyntax): Generator<GoFlagItem> {
  for (let short = word.slice(1); short !== ""; short = short.slice(1)) {
    const name = Object.keys(table).find((one) => table[one]?.short === short[0]);
    if (name === undefined) return yield { kind: "unknown", word, name: "", short };
    if (short[1] === "=" && short.length > 2) return yield { kind: "flag", name, text: short.slice(2) };
    if (table[name]?.kind !== "bool") {
      const text = short.length > 1 ? short.slice(1) : rest.shift();
      return yield text === undefined ? { kind: "no-value", word, name, short } : { kind: "flag", name, text };
    }
    yield { kind: "flag", name, text: "true" };
  }
}
