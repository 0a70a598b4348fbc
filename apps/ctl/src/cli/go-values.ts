import { type GoParsed, parseGoBool, parseGoDuration, parseGoInteger, quoteGoBytes } from "@quorate/common/internal";
import { argumentBytes } from "./argument-bytes.js";

/** A flag or argument that cannot be parsed. The message is the one that Go would give. */
export class ValueError extends Error {
  override readonly name = "ValueError";
}

/** @throws ValueError */
export function parseBool(text: string): boolean {
  return valueOrThrow(parseGoBool(text));
}

/**
 * Reads a signed number of 64 bits.
 * @param base with "any", a prefix such as 0x selects the base, and underscores may separate digits.
 * @throws ValueError
 */
export function parseInt64(text: string, base: 10 | 16 | "any"): bigint {
  return valueOrThrow(parseGoInteger(text, "int64", base));
}

/** Reads an unsigned number of 64 bits. @throws ValueError */
export function parseUint64(text: string, base: 10 | 16 | "any"): bigint {
  return valueOrThrow(parseGoInteger(text, "uint64", base));
}

/** Reads Go's form of a duration: "5s", "1m30s", "-1.5h". @returns milliseconds. @throws ValueError */
export function parseDuration(text: string): number {
  return valueOrThrow(parseGoDuration(text));
}

/** Quotes text like Go's `%q`, including the invalid bytes that `argumentText` has preserved. */
export function quoteText(text: string): string {
  return quoteGoBytes(argumentBytes(text));
}

function valueOrThrow<Value>(parsed: GoParsed<Value>): Value {
  if (parsed.kind === "invalid") throw new ValueError(parsed.reason);
  return parsed.value;
}
