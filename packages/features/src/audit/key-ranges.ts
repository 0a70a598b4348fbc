import { isUtf8 } from "node:buffer";
import { prefixEnd } from "@quorate/common/internal";
import { latin1FromBytes } from "@quorate/mvcc/internal";

/**
 * A key, or the keys from `key` up to `end`. Both have one character for each byte, so they compare as their bytes do.
 * A range that `isWidened` stands for keys that were too long or too many to list, and includes them all.
 */
export type AuditedRange = Readonly<{ key: string; end?: string; isWidened?: true }>;

/** The end of a range without an upper bound. It sorts after every byte. */
const unbounded = "\u{10ffff}";
/** These limits keep one request from filling the queue of the log, which would drop the lines of other clients. */
export const keyBytesMax = 512;
export const rangesMax = 128;

export const allKeys: AuditedRange = { key: "", end: unbounded };

/** The range of a request's `key` and `range_end`. */
export function rangeOf(key: Uint8Array, rangeEnd?: Uint8Array): AuditedRange {
  const isSingle = rangeEnd === undefined || rangeEnd.length === 0;
  if (key.length <= keyBytesMax && (isSingle || rangeEnd.length <= keyBytesMax))
    return isSingle ? { key: latin1FromBytes(key) } : { key: latin1FromBytes(key), end: endOf(rangeEnd) };
  const start = key.subarray(0, keyBytesMax);
  const last = isSingle ? start : rangeEnd.subarray(0, keyBytesMax);
  const end = !isSingle && rangeEnd.length <= keyBytesMax ? rangeEnd : prefixEnd(last);
  return { key: latin1FromBytes(start), end: endOf(end), isWidened: true };
}

export function prefixRangeOf(prefix: Uint8Array): AuditedRange {
  return rangeOf(prefix, prefixEnd(prefix));
}

function endOf(rangeEnd: Uint8Array): string {
  return rangeEnd.length === 1 && rangeEnd[0] === 0 ? unbounded : latin1FromBytes(rangeEnd);
}

/** Removes repetitions, and replaces the ranges beyond `rangesMax` by one that includes them. */
export function limited(ranges: readonly AuditedRange[]): readonly AuditedRange[] {
  if (ranges.length < 2) return ranges;
  const distinct = [...new Map(ranges.map((range) => [`${range.key}\u0100${range.end ?? ""}`, range])).values()];
  if (distinct.length <= rangesMax) return distinct;
  let [key, end] = [unbounded, ""];
  for (const range of distinct.splice(rangesMax)) {
    if (range.key < key) key = range.key;
    const after = range.end ?? `${range.key}\0`;
    if (after > end) end = after;
  }
  return [...distinct, { key, end, isWidened: true }];
}

/** Whether a range has a key with this prefix, or could have one. */
export function overlaps({ key, end }: AuditedRange, prefix: string): boolean {
  return key.startsWith(prefix) || (end !== undefined && key < prefix && end > prefix);
}

/**
 * The range as a line shows it. Bytes that are not UTF-8 become U+FFFD, which keeps their order relative to any ASCII
 * text, and the exact bytes are added in base64.
 */
export function shownRange({ key, end, isWidened }: AuditedRange): Record<string, unknown> {
  const shown: Record<string, unknown> = {};
  addBytes(shown, "key", key);
  if (end !== undefined) addBytes(shown, "range_end", end);
  if (isWidened) shown.widened = true;
  return shown;
}

export function addBytes(fields: Record<string, unknown>, name: string, latin1: string): void {
  const bytes = /[\x80-\xff]/.test(latin1) ? Buffer.from(latin1, "latin1") : undefined;
  fields[name] = bytes?.toString() ?? latin1;
  if (bytes !== undefined && !isUtf8(bytes)) fields[`${name}_base64`] = bytes.toString("base64");
}
