// etcd's programs are written in Go, and scripts read what they print. Numbers, durations, sizes and
// quotes are therefore read and written as Go's standard library does it, here and nowhere else.

/** A parsed value, or the error message that Go would give. */
export type GoParsed<Value> =
  | { readonly kind: "value"; readonly value: Value }
  | { readonly kind: "invalid"; readonly problem: "syntax" | "range"; readonly reason: string };

/** Go's integer types. */
export type GoIntegerType = "int64" | "uint64" | "uint32";

const integerRanges: Readonly<Record<GoIntegerType, { readonly min: bigint; readonly max: bigint }>> = {
  int64: { min: -(2n ** 63n), max: 2n ** 63n - 1n },
  uint64: { min: 0n, max: 2n ** 64n - 1n },
  uint32: { min: 0n, max: 2n ** 32n - 1n },
};

/** Digits by base. "any" takes the prefixes 0x, 0b, 0o and 0, and underscores between digits. */
const integerForms: Readonly<Record<10 | 16 | "any", RegExp>> = {
  10: /^[0-9]+$/,
  16: /^[0-9a-f]+$/i,
  any: /^(?:0x(?:_?[0-9a-f])+|0b(?:_?[01])+|0o(?:_?[0-7])+|0(?:_?[0-7])*|[1-9](?:_?[0-9])*)$/i,
};

/**
 * Reads a whole number as `strconv.ParseInt` and `ParseUint` do.
 * @param base "any": decimal, or as the prefix says.
 */
export function parseGoInteger(text: string, type: GoIntegerType, base: 10 | 16 | "any" = "any"): GoParsed<bigint> {
  const { min, max } = integerRanges[type];
  const name = min < 0n ? "ParseInt" : "ParseUint";
  const invalid = (problem: "syntax" | "range", why: string): GoParsed<bigint> => {
    return { kind: "invalid", problem, reason: `strconv.${name}: parsing ${quoteGoText(text)}: ${why}` };
  };
  const digits = min < 0n ? text.replace(/^[+-]/, "") : text;
  if (!integerForms[base].test(digits)) return invalid("syntax", "invalid syntax");
  const magnitude = magnitudeOf(digits, base);
  const value = text.startsWith("-") ? -magnitude : magnitude;
  return value < min || value > max ? invalid("range", "value out of range") : { kind: "value", value };
}

function magnitudeOf(digits: string, base: 10 | 16 | "any"): bigint {
  if (base === 16) return BigInt(`0x${digits}`);
  if (base === 10) return BigInt(digits);
  const plain = digits.replaceAll("_", "").toLowerCase();
  return BigInt(/^0[0-7]+$/.test(plain) ? `0o${plain.slice(1)}` : plain);
}

const trueWords: ReadonlySet<string> = new Set(["1", "t", "T", "TRUE", "true", "True"]);
const falseWords: ReadonlySet<string> = new Set(["0", "f", "F", "FALSE", "false", "False"]);

/** Parses a boolean as `strconv.ParseBool` does. */
export function parseGoBool(text: string): GoParsed<boolean> {
  if (trueWords.has(text)) return { kind: "value", value: true };
  if (falseWords.has(text)) return { kind: "value", value: false };
  const reason = `strconv.ParseBool: parsing ${quoteGoText(text)}: invalid syntax`;
  return { kind: "invalid", problem: "syntax", reason };
}

const unitNs: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  "\u00b5s": 1_000n, // the micro sign
  "\u03bcs": 1_000n, // the Greek letter
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};
const nsPerMs = 1_000_000n;
/** The size of the longest negative duration. The longest positive one is a nanosecond shorter. */
const durationNsMax = 2n ** 63n;
/** The number of fractional digits that can affect the result. Later ones are below a nanosecond even for hours. */
const fractionDigitsMax = 15;

/** Reads a duration as `time.ParseDuration` does: `300ms`, `1.5h`, `2h45m`, `-1s`, `0`. @returns milliseconds. */
export function parseGoDuration(text: string): GoParsed<number> {
  const invalid = (why: string, problem: "syntax" | "range" = "syntax"): GoParsed<number> => {
    return { kind: "invalid", problem, reason: `time: ${why} ${quoteForTime(text)}` };
  };
  let rest = text.replace(/^[+-]/, "");
  if (rest === "0") return { kind: "value", value: 0 };
  if (rest === "") return invalid("invalid duration");
  let ns = 0n;
  while (rest !== "") {
    const [number, integerPart = "", fraction = ""] = /^(\d*)(?:\.(\d*))?/.exec(rest) ?? [];
    if (number === undefined || integerPart + fraction === "") return invalid("invalid duration");
    if (BigInt(integerPart) > durationNsMax) return invalid("invalid duration", "range");
    rest = rest.slice(number.length);
    const unit = /^[^.\d]+/.exec(rest)?.[0];
    if (unit === undefined) return invalid("missing unit in duration");
    const factor = Object.hasOwn(unitNs, unit) ? unitNs[unit] : undefined;
    if (factor === undefined) return invalid(`unknown unit ${quoteForTime(unit)} in duration`);
    const significantFraction = fraction.slice(0, fractionDigitsMax);
    ns +=
      BigInt(integerPart) * factor + (BigInt(significantFraction) * factor) / 10n ** BigInt(significantFraction.length);
    if (ns > durationNsMax) return invalid("invalid duration", "range");
    rest = rest.slice(unit.length);
  }
  const isNegative = text.startsWith("-");
  if (ns === durationNsMax && !isNegative) return invalid("invalid duration", "range");
  const ms = Number(ns / nsPerMs) + Number(ns % nsPerMs) / Number(nsPerMs);
  return { kind: "value", value: isNegative ? -ms : ms };
}

/** Writes a duration as Go prints it: `1h0m0s`, `100ms`, `1.5s`, `20µs`, `0s`. What is below a nanosecond is rounded. */
export function formatGoDuration(ms: number): string {
  const size = Math.abs(ms);
  const integerPart = Math.trunc(size);
  const ns = BigInt(integerPart) * nsPerMs + BigInt(Math.round((size - integerPart) * Number(nsPerMs)));
  if (ns === 0n) return "0s";
  const sign = ms < 0 ? "-" : "";
  if (ns < 1_000n) return `${sign}${ns}ns`;
  if (ns < nsPerMs) return `${sign}${formatDecimal(ns, 3)}µs`;
  if (ns < 1_000_000_000n) return `${sign}${formatDecimal(ns, 6)}ms`;
  const minutes = ns / 60_000_000_000n;
  const seconds = `${formatDecimal(ns % 60_000_000_000n, 9)}s`;
  if (minutes === 0n) return `${sign}${seconds}`;
  return `${sign}${minutes < 60n ? "" : `${minutes / 60n}h`}${minutes % 60n}m${seconds}`;
}

/** Formats `value / 10^digits` without trailing zeros. */
function formatDecimal(value: bigint, digits: number): string {
  const scale = 10n ** BigInt(digits);
  const fraction = (value % scale).toString().padStart(digits, "0").replace(/0+$/, "");
  return `${value / scale}${fraction === "" ? "" : `.${fraction}`}`;
}

const sizeUnits = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

/**
 * Writes a number of bytes as etcd's programs do: units of a thousand, one decimal below ten of a unit. 20,480 bytes are
 * `20 kB`, 5,000 are `5.0 kB`.
 */
export function formatGoBytes(bytes: number | bigint): string {
  const size = Number(bytes);
  if (size < 10) return `${size} B`;
  let power = 0;
  while (power < sizeUnits.length - 1 && size >= 1_000 ** (power + 1)) power += 1;
  const value = Math.floor((size / 1_000 ** power) * 10 + 0.5) / 10;
  return `${formatGoFixed(value, value < 10 ? 1 : 0)} ${sizeUnits[power]}`;
}

/** Formats a number with a fixed number of decimals, as Go's `%.2f` does. Ties are rounded to even. */
export function formatGoFixed(value: number, decimals: number): string {
  const rounded = value.toFixed(decimals);
  // `toFixed` gives at most 100 exact digits. A number that has more cannot be a tie.
  const exact = Math.abs(value).toFixed(100);
  const isHalf = /^50*$/.test(exact.slice(exact.indexOf(".") + 1 + decimals));
  const isOdd = Number(rounded.at(-1)) % 2 === 1;
  if (!isHalf || !isOdd) return rounded;
  // `toFixed` has rounded the tie away from zero to an odd digit, so the even digit is one less.
  return `${rounded.slice(0, -1)}${Number(rounded.at(-1)) - 1}`;
}

const escapeLetters: Readonly<Record<number, string>> = { 7: "a", 8: "b", 9: "t", 10: "n", 11: "v", 12: "f", 13: "r" };

/** A text in Go's double quotes. */
export function quoteGoText(text: string): string {
  return quoteGoBytes(new TextEncoder().encode(text));
}

/** Bytes in Go's double quotes, as `strconv.Quote` writes them: printable UTF-8 as it is, everything else escaped. */
export function quoteGoBytes(bytes: Uint8Array): string {
  let quoted = '"';
  // Decodes one code point at a time. A byte that starts no valid sequence is written as \xNN.
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at] ?? 0;
    const length = first < 0x80 ? 1 : first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    const rune = length === 1 ? String.fromCharCode(first) : decoder.decode(bytes.subarray(at, at + length));
    // The decoder marks errors with U+FFFD, which can also be the content. Exceptions would be far slower.
    const isValid = !rune.includes("\ufffd") || (first === 0xef && bytes[at + 1] === 0xbf && bytes[at + 2] === 0xbd);
    quoted += isValid ? quoteRune(rune) : `\\x${hex(first, 2)}`;
    at += isValid ? length : 1;
  }
  return `${quoted}"`;
}

/** The regular expression is inside the function because creating it takes most of a millisecond. */
function isPrintable(rune: string, code: number): boolean {
  return code < 0x7f ? code >= 0x20 : /^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(rune);
}

function quoteRune(rune: string): string {
  const code = rune.codePointAt(0) ?? 0;
  if (rune === '"' || rune === "\\") return `\\${rune}`;
  if (isPrintable(rune, code)) return rune;
  const letter = escapeLetters[code];
  if (letter !== undefined) return `\\${letter}`;
  if (code < 0x80) return `\\x${hex(code, 2)}`;
  return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
}

/** Go's `time` package has quotes of its own: every byte beyond printable ASCII is escaped. */
function quoteForTime(text: string): string {
  const bytes = Array.from(new TextEncoder().encode(text), (byte) => {
    if (byte === 0x22 || byte === 0x5c) return `\\${String.fromCharCode(byte)}`;
    return byte < 0x20 || byte >= 0x80 ? `\\x${hex(byte, 2)}` : String.fromCharCode(byte);
  });
  return `"${bytes.join("")}"`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
