import { checkBytes, compareBytes, equalBytes, invalidArgument, prefixEnd, toBytes } from "@quorate/common";

/** One key, or all keys from `start` on and before `end` (undefined: to the end of all keys). Byte order. */
export type KeyRange =
  | { readonly kind: "key"; readonly key: Uint8Array }
  | { readonly kind: "span"; readonly start: Uint8Array; readonly end: Uint8Array | undefined };

/** The range of all keys that begin with `prefix`. A string is encoded as UTF-8, and an empty prefix selects every key. */
export function prefixRange(prefix: string | Uint8Array): KeyRange {
  const start = toBytes(prefix, "prefix");
  const end = prefixEnd(start);
  // A grant must begin at a key, and the first key is a zero byte.
  return {
    kind: "span",
    start: start.length === 0 ? Uint8Array.of(0) : start,
    end: end.at(-1) === 0 ? undefined : end,
  };
}

/** Strings in place of bytes would compare as equal, and so give rights on other keys. */
export function checkRange(range: KeyRange): void {
  if (range?.kind === "key") return checkBytes(range.key, "range.key");
  if (range?.kind !== "span") invalidArgument("range", "a KeyRange, such as the result of prefixRange", range);
  checkBytes(range.start, "range.start");
  if (range.end !== undefined) checkBytes(range.end, "range.end");
}

/** The first key that a range may hold. */
export function startOf(range: KeyRange): Uint8Array {
  return range.kind === "key" ? range.key : range.start;
}

/** True when both were written alike. The span that holds one key alone is not equal to that key. */
export function equalRanges(a: KeyRange, b: KeyRange): boolean {
  if (a.kind === "key") return b.kind === "key" && equalBytes(a.key, b.key);
  if (b.kind === "key" || !equalBytes(a.start, b.start)) return false;
  if (a.end === undefined || b.end === undefined) return a.end === b.end;
  return equalBytes(a.end, b.end);
}

/** True for what a role can be given rights on: it begins at a key, and ends after it. */
export function isGrantable(range: KeyRange): boolean {
  if (startOf(range).length === 0) return false;
  return range.kind === "key" || range.end === undefined || compareBytes(range.start, range.end) < 0;
}

/** The first key after `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The range with `convert` applied to each of its keys. */
export function mapKeys(range: KeyRange, convert: (key: Uint8Array) => Uint8Array): KeyRange {
  if (range.kind === "key") return { kind: "key", key: convert(range.key) };
  return { kind: "span", start: convert(range.start), end: range.end === undefined ? undefined : convert(range.end) };
}
