import {
  type GoIntegerType,
  parseGoBool,
  parseGoDuration,
  parseGoInteger,
  quoteGoText,
} from "@quorate/common/internal";
import { type MemberUrl, parseUrls } from "@quorate/datadir/internal";
import { withoutUserInfo } from "./secrets.js";

/** A parsed value, or the reason why the text is invalid. */
export type Parsed<Value> = { kind: "value"; value: Value } | { kind: "invalid"; reason: string };

/** One setting: how it is written as a flag or variable, and in a configuration file. */
export type Setting<Value> = Readonly<{
  default: Value;
  help: string;
  /** Flags of this kind take a value only after `=`. */
  isBoolean: boolean;
  parse: (text: string) => Parsed<Value>;
  /**
   * Its key in a configuration file, with dots between nested keys. Undefined: the flag's name. "": not allowed in a
   * file.
   */
  fileKey?: string;
  file: FileForm<Value>;
}>;

/** How a setting is written in a file. `type` is the Go type that etcd names when another one is found. */
export type FileForm<Value> = Readonly<{
  type: string;
  /** The value, or undefined when `json` has another type. */
  read: (json: unknown) => Parsed<Value> | undefined;
  /** True for URL lists, whose errors etcd reports separately as `unexpected error setting up`. */
  isUrls?: boolean;
  /**
   * The kind of items in a comma-separated value. A file may have a list instead, or a mapping for `name=value` pairs.
   */
  parts?: "words" | "pairs";
}>;

const value = <Value>(one: Value): Parsed<Value> => ({ kind: "value", value: one });
const invalid = (reason: string): { kind: "invalid"; reason: string } => ({ kind: "invalid", reason });
const readString = (json: unknown): string | undefined => (typeof json === "string" ? json : undefined);

type Common = Readonly<{ fileKey?: string }>;

/** Any text. */
export function text(
  defaultValue: string,
  help: string,
  options: Common & Pick<FileForm<string>, "parts"> = {},
): Setting<string> {
  const { parts, ...common } = options;
  const read = (json: unknown): Parsed<string> | undefined => (typeof json === "string" ? value(json) : undefined);
  const file = { type: "string", read, ...(parts === undefined ? {} : { parts }) };
  return { default: defaultValue, help, isBoolean: false, parse: value, file, ...common };
}

/**
 * One of the `allowed` values, or with `isList` a comma-separated list of them. A value from a file is validated later,
 * and an empty one there means the default.
 */
export function choice(
  defaultValue: string,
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
    typeof json === "string" ? value(json === "" ? defaultValue : json) : undefined;
  const plain = text(defaultValue, help, fileKey === undefined ? {} : { fileKey });
  return { ...plain, parse, file: { type: "string", read } };
}

/** A boolean. */
export function flag(defaultValue: boolean, help: string, common: Common = {}): Setting<boolean> {
  const parse = (given: string): Parsed<boolean> => {
    const parsed = parseGoBool(given);
    return parsed.kind === "invalid" ? invalid("parse error") : parsed;
  };
  const read = (json: unknown): Parsed<boolean> | undefined => (typeof json === "boolean" ? value(json) : undefined);
  return { default: defaultValue, help, isBoolean: true, parse, file: { type: "bool", read }, ...common };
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
 * An integer, which loses precision beyond 2^53. As in etcd, errors for `uint32` have the messages of Go's `strconv`.
 */
export function integer(defaultValue: number, type: IntegerType, help: string, common: Common = {}): Setting<number> {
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
  return { default: defaultValue, help, isBoolean: false, parse, file: { type, read }, ...common };
}

/** A duration in milliseconds. A number in a file means nanoseconds, as in etcd. */
export function duration(defaultMs: number, help: string, common: Common = {}): Setting<number> {
  const parse = (given: string): Parsed<number> => {
    const parsed = parseGoDuration(given);
    return parsed.kind === "value" ? parsed : invalid("parse error");
  };
  const read = (json: unknown): Parsed<number> | undefined =>
    typeof json === "number" && Number.isInteger(json) && Math.abs(json) < 2 ** 63 ? value(json / 1e6) : undefined;
  return { default: defaultMs, help, isBoolean: false, parse, file: { type: "time.Duration", read }, ...common };
}

/**
 * A duration that only Quorate has. A number in a file means nanoseconds here too, but one below a minute is rejected,
 * because it was surely meant in another unit.
 */
export function durationWithUnit(name: string, defaultMs: number, help: string): Setting<number> {
  const plain = duration(defaultMs, help);
  const read = (json: unknown): Parsed<number> | undefined => {
    const number = typeof json === "string" && /^\d+$/.test(json) ? Number(json) : json;
    if (typeof number !== "number" || number <= 0 || number >= 60e9) return plain.file.read(json);
    return invalid(`${name}: ${number} needs a unit, as in ${number}h or ${number}s`);
  };
  return { ...plain, file: { ...plain.file, read } };
}

type StringListOptions = Common &
  Readonly<{
    /** A file has a comma-separated string too, instead of a list. */
    isTextInFile?: boolean;
    /** The list is an allowlist, so one with only empty items is an error instead of the default. */
    isRestriction?: boolean;
    /** Empty items are kept, so that a later check can reject them. */
    keepsEmpty?: boolean;
  }>;

/** A comma-separated list of strings, or a list in a file. Items are trimmed, and empty ones are dropped. */
export function stringList(
  defaultValue: readonly string[],
  help: string,
  { fileKey, isTextInFile, isRestriction, keepsEmpty }: StringListOptions = {},
): Setting<readonly string[]> {
  const normalize = (given: readonly string[]): Parsed<readonly string[]> => {
    const found = given.map((word) => word.trim()).filter((word) => word !== "" || keepsEmpty === true);
    if (found.length > 0 || given.length === 0) return value(found);
    return isRestriction === true
      ? invalid("the list has no names and would reject every connection")
      : value(defaultValue);
  };
  const parse = (given: string): Parsed<readonly string[]> => normalize(given.split(","));
  const readList = (json: unknown): Parsed<readonly string[]> | undefined =>
    Array.isArray(json) && json.every((one) => typeof one === "string") ? normalize(json) : undefined;
  const readText = (json: unknown): Parsed<readonly string[]> | undefined => {
    const given = readString(json);
    return given === undefined ? undefined : parse(given);
  };
  const form = isTextInFile === true ? { type: "string", read: readText } : { type: "[]string", read: readList };
  const file = { ...form, parts: "words" } as const;
  return { default: defaultValue, help, isBoolean: false, parse, file, ...(fileKey === undefined ? {} : { fileKey }) };
}

/** URLs between commas; one string in a file. An empty text stands for the default. */
export function urls(defaultValue: readonly string[], help: string): Setting<readonly MemberUrl[]> {
  const parse = (given: string): Parsed<readonly MemberUrl[]> => {
    if (given === "") return defaultUrls;
    const parsed = parseUrls(given.split(","));
    return parsed.kind === "urls" ? value(withoutDuplicates(parsed.urls)) : invalid(urlProblem(given, parsed.reason));
  };
  const defaultUrls = defaultValue.length === 0 ? value([]) : parse(defaultValue.join(","));
  const read = (json: unknown): Parsed<readonly MemberUrl[]> | undefined => {
    const given = readString(json);
    if (given === undefined) return undefined;
    return given === "" ? defaultUrls : parse(given);
  };
  return {
    default: defaultUrls.kind === "value" ? defaultUrls.value : [],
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

function withoutDuplicates(list: readonly MemberUrl[]): readonly MemberUrl[] {
  return list.filter((url, index) => list.findIndex((other) => other.text === url.text) === index);
}

/** The parser's reason quotes parts of the URL, which may be parts of a password. */
function urlProblem(given: string, reason: string): string {
  return withoutUserInfo(given) === given
    ? reason
    : "a URL must have the form scheme://host:port; remove the user and password";
}
