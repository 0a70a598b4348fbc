import { checkBytes, compareBytes } from "@quorate/common";
import { equalBytes, invalidArgument, prefixEnd, toBytes } from "@quorate/common/internal";

/** One key, or the keys in [start, end) in byte order. An undefined `end` means no upper bound. */
export type KeyRange =
  | { readonly kind: "key"; readonly key: Uint8Array }
  | { readonly kind: "span"; readonly start: Uint8Array; readonly end: Uint8Array | undefined };

/** The range of all keys that begin with `prefix`. A string is encoded as UTF-8, and an empty prefix selects every key. */
export function prefixRange(prefix: string | Uint8Array): KeyRange {
  const start = toBytes(prefix, "prefix");
  const end = prefixEnd(start);
  // A grant needs a non-empty start key, and the smallest key is a single zero byte.
  return {
    kind: "span",
    start: start.length === 0 ? Uint8Array.of(0) : start,
    end: end.at(-1) === 0 ? undefined : end,
  };
}

/**
 * Checks the types at run time. Strings in place of bytes would compare as equal, and so permit access to other keys.
 */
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

/** Structural equality. A span that contains only one key does not equal the range of kind "key" for that key. */
export function equalRanges(a: KeyRange, b: KeyRange): boolean {
  if (a.kind === "key") return b.kind === "key" && equalBytes(a.key, b.key);
  if (b.kind === "key" || !equalBytes(a.start, b.start)) return false;
  if (a.end === undefined || b.end === undefined) return a.end === b.end;
  return equalBytes(a.end, b.end);
}

/** True if a role can be granted this range: its start is not empty, and its end is after its start. */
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
