import {
  type GoIntegerType,
  parseGoBool,
  parseGoDuration,
  parseGoInteger,
  quoteGoText,
} from "@quorate/common/internal";
import { type MemberUrl, parseUrls } from "@quorate/datadir/internal";
import { withoutUserInfo } from "./secrets.js";

/** A value, or why the text is none. */
export type Parsed<Value> = { kind: "value"; value: Value } | { kind: "invalid"; reason: string };

/** One setting: how it is written as a flag or variable, and in a configuration file. */
export type Setting<Value> = Readonly<{
  default: Value;
  help: string;
  /** Flags of this kind take a value only after `=`. */
  isBoolean: boolean;
  parse: (text: string) => Parsed<Value>;
  /** Where it stands in a configuration file, with dots between nested keys; undefined: as the flag is called; "" for not at all. */
  fileKey?: string;
  file: FileForm<Value>;
}>;

/** How a setting is written in a file. `type` is the Go type that etcd names when another one is found. */
export type FileForm<Value> = Readonly<{
  type: string;
  /** The value, or undefined when `json` has another type. */
  read: (json: unknown) => Parsed<Value> | undefined;
  /** True for values whose form is checked on its own, with the message `unexpected error setting up`. */
  isUrls?: boolean;
  /** What the flag's value has between its commas. A file may have a list instead, or a mapping for `name=value` pairs. */
  parts?: "words" | "pairs";
}>;

const value = <Value>(one: Value): Parsed<Value> => ({ kind: "value", value: one });
const invalid = (reason: string): { kind: "invalid"; reason: string } => ({ kind: "invalid", reason });
const readString = (json: unknown): string | undefined => (typeof json === "string" ? json : undefined);

type Common = Readonly<{ fileKey?: string }>;

/** Any text. */
export function text(
  fallback: string,
  help: string,
  options: Common & Pick<FileForm<string>, "parts"> = {},
): Setting<string> {
  const { parts, ...common } = options;
  const read = (json: unknown): Parsed<string> | undefined => (typeof json === "string" ? value(json) : undefined);
  const file = { type: "string", read, ...(parts === undefined ? {} : { parts }) };
  return { default: fallback, help, isBoolean: false, parse: value, file, ...common };
}

/**
 * One of a few words, or with `isList` some of them between commas. A file may hold any word, which is
 * looked at later; an empty one stands for the default there.
 */
export function choice(
  fallback: string,
  allowed: readonly string[],
  help: string,
  options: Common & { isList?: boolean } = {},
): Setting<string> {
  const parse = (given: string): Parsed<string> => {
    if (options.isList !== true) return allowed.includes(given) ? value(given) : invalid("invalid value");
    const wrong = given.split(",").find((word) => !allowed.includes(word));
    return wrong === undefined ? value(given) : invalid(`invalid value ${quoteGoText(wrong)}`);
  };
  const { fileKey } = options;
  const read = (json: unknown): Parsed<string> | undefined =>
    typeof json === "string" ? value(json === "" ? fallback : json) : undefined;
  const plain = text(fallback, help, fileKey === undefined ? {} : { fileKey });
  return { ...plain, parse, file: { type: "string", read } };
}

/** A truth value. */
export function flag(fallback: boolean, help: string, common: Common = {}): Setting<boolean> {
  const parse = (given: string): Parsed<boolean> => {
    const parsed = parseGoBool(given);
    return parsed.kind === "invalid" ? invalid("parse error") : parsed;
  };
  const read = (json: unknown): Parsed<boolean> | undefined => (typeof json === "boolean" ? value(json) : undefined);
  return { default: fallback, help, isBoolean: true, parse, file: { type: "bool", read }, ...common };
}

type IntegerType = "int" | "int64" | "uint" | "uint32" | "uint64";

const wideTypes: Readonly<Record<IntegerType, GoIntegerType>> = {
  int: "int64",
  int64: "int64",
  uint: "uint64",
  uint32: "uint32",
  uint64: "uint64",
};

/**
 * A whole number; past 2^53 it loses its last digits. The messages of 32-bit ones are those of the parser below Go's
 * flags.
 */
export function integer(fallback: number, type: IntegerType, help: string, common: Common = {}): Setting<number> {
  const parse = (given: string): Parsed<number> => {
    const parsed = parseGoInteger(given, wideTypes[type]);
    if (parsed.kind === "value") return value(Number(parsed.value));
    if (type === "uint32") return invalid(parsed.reason);
    return invalid(parsed.problem === "range" ? "value out of range" : "parse error");
  };
  const read = (json: unknown): Parsed<number> | undefined => {
    if (typeof json !== "number" || !Number.isInteger(json)) return undefined;
    return parseGoInteger(BigInt(json).toString(), wideTypes[type]).kind === "value" ? value(json) : undefined;
  };
  return { default: fallback, help, isBoolean: false, parse, file: { type, read }, ...common };
}

/** A time in milliseconds. Nanoseconds in a file. */
export function duration(fallbackMs: number, help: string, common: Common = {}): Setting<number> {
  const parse = (given: string): Parsed<number> => {
    const parsed = parseGoDuration(given);
    return parsed.kind === "value" ? parsed : invalid("parse error");
  };
  const read = (json: unknown): Parsed<number> | undefined =>
    typeof json === "number" && Number.isInteger(json) && Math.abs(json) < 2 ** 63 ? value(json / 1e6) : undefined;
  return { default: fallbackMs, help, isBoolean: false, parse, file: { type: "time.Duration", read }, ...common };
}

/**
 * A time that is no setting of etcd. In a file, a number without a unit is nanoseconds here too, but
 * one of less than a minute was surely meant as hours, seconds or milliseconds.
 */
export function durationWithUnit(name: string, fallbackMs: number, help: string): Setting<number> {
  const plain = duration(fallbackMs, help);
  const read = (json: unknown): Parsed<number> | undefined => {
    const number = typeof json === "string" && /^\d+$/.test(json) ? Number(json) : json;
    if (typeof number !== "number" || number <= 0 || number >= 60e9) return plain.file.read(json);
    return invalid(`${name}: ${number} needs a unit, as in ${number}h or ${number}s`);
  };
  return { ...plain, file: { ...plain.file, read } };
}

type WordsOptions = Common &
  Readonly<{
    /** A file has them between commas, too. */
    isTextInFile?: boolean;
    /** Whoever gives such a list wants to leave somebody out, so one that names nobody is a mistake, and not the default. */
    isRestriction?: boolean;
    /** Empty words stay in the list, for a later check to refuse them. */
    keepsEmpty?: boolean;
  }>;

/** Words between commas; a list in a file. Spaces around them do not count, and neither do empty ones. */
export function words(
  fallback: readonly string[],
  help: string,
  { fileKey, isTextInFile, isRestriction, keepsEmpty }: WordsOptions = {},
): Setting<readonly string[]> {
  const take = (given: readonly string[]): Parsed<readonly string[]> => {
    const found = given.map((word) => word.trim()).filter((word) => word !== "" || keepsEmpty === true);
    if (found.length > 0 || given.length === 0) return value(found);
    return isRestriction === true
      ? invalid("the list has no names and would reject every connection")
      : value(fallback);
  };
  const parse = (given: string): Parsed<readonly string[]> => take(given.split(","));
  const readList = (json: unknown): Parsed<readonly string[]> | undefined =>
    Array.isArray(json) && json.every((one) => typeof one === "string") ? take(json) : undefined;
  const readText = (json: unknown): Parsed<readonly string[]> | undefined => {
    const given = readString(json);
    return given === undefined ? undefined : parse(given);
  };
  const form = isTextInFile === true ? { type: "string", read: readText } : { type: "[]string", read: readList };
  const file = { ...form, parts: "words" } as const;
  return { default: fallback, help, isBoolean: false, parse, file, ...(fileKey === undefined ? {} : { fileKey }) };
}

/** URLs between commas; one string in a file. An empty text stands for the default. */
export function urls(fallback: readonly string[], help: string): Setting<readonly MemberUrl[]> {
  const parse = (given: string): Parsed<readonly MemberUrl[]> => {
    if (given === "") return standard;
    const parsed = parseUrls(given.split(","));
    return parsed.kind === "urls" ? value(withoutRepeats(parsed.urls)) : invalid(urlProblem(given, parsed.reason));
  };
  const standard = fallback.length === 0 ? value([]) : parse(fallback.join(","));
  const read = (json: unknown): Parsed<readonly MemberUrl[]> | undefined => {
    const given = readString(json);
    if (given === undefined) return undefined;
    return given === "" ? standard : parse(given);
  };
  return {
    default: standard.kind === "value" ? standard.value : [],
    help,
    isBoolean: false,
    parse,
    file: { type: "string", read, isUrls: true, parts: "words" },
  };
}

/** Origins of web pages: `*`, or URLs with host and port, compared as text. */
export function origins(help: string): Setting<readonly string[]> {
  const all: readonly string[] = ["*"];
  const parse = (given: string): Parsed<readonly string[]> => {
    if (given === "*" || given === "") return value(all);
    const parsed = parseUrls(given.split(","));
    return parsed.kind === "urls"
      ? value(parsed.urls.map((url) => url.text))
      : invalid(urlProblem(given, parsed.reason));
  };
  const read = (json: unknown): Parsed<readonly string[]> | undefined => {
    const given = readString(json);
    return given === undefined ? undefined : parse(given);
  };
  return { default: all, help, isBoolean: false, parse, file: { type: "string", read, parts: "words" } };
}

function withoutRepeats(list: readonly MemberUrl[]): readonly MemberUrl[] {
  return list.filter((url, index) => list.findIndex((other) => other.text === url.text) === index);
}

/** The parser's reason quotes parts of the URL, which may be parts of a password. */
function urlProblem(given: string, reason: string): string {
  return withoutUserInfo(given) === given
    ? reason
    : "a URL must have the form scheme://host:port; remove the user and password";
}
