import type { ByteString } from "./byte-string.js";

/** Keys from `from` on and before `to`. */
export type KeyRange = Readonly<{ from: ByteString; to: ByteString }>;

/** As the end of a range: there is none. Keys are never empty, so that no key comes before it. */
export const openEnd = "\0" as ByteString;

export const allKeys: KeyRange = { from: "\0" as ByteString, to: openEnd };

/** The end of the range of all keys that begin with a prefix. */
export function prefixEnd(prefix: ByteString): ByteString {
  for (let at = prefix.length - 1; at >= 0; at -= 1) {
    const byte = prefix.charCodeAt(at);
    if (byte < 0xff) return (prefix.slice(0, at) + String.fromCharCode(byte + 1)) as ByteString;
  }
  return openEnd;
}

export function rangeOfPrefix(prefix: ByteString): KeyRange {
  return prefix === "" ? allKeys : { from: prefix, to: prefixEnd(prefix) };
}

/** The first key after a key. */
export function nextKey(key: ByteString): ByteString {
  return `${key}\0` as ByteString;
}

export function rangeOfKey(key: ByteString): KeyRange {
  return { from: key, to: nextKey(key) };
}

/** True when a range that ends at `to` holds nothing from `from` on. */
export function isEmptyRange({ from, to }: KeyRange): boolean {
  return to !== openEnd && from >= to;
}

/** The earlier of two ends. */
export function earlierEnd(one: ByteString, other: ByteString): ByteString {
  if (one === openEnd) return other;
  if (other === openEnd) return one;
  return one < other ? one : other;
}

/** The keys that are in both, or undefined when there can be none. */
export function overlap(one: KeyRange, other: KeyRange): KeyRange | undefined {
  const [first, second] = one.from > other.from ? [other, one] : [one, other];
  const both = { from: second.from, to: earlierEnd(first.to, second.to) };
  return isEmptyRange(both) ? undefined : both;
}

/** True when all of `inner` is in `outer`. */
export function contains(outer: KeyRange, inner: KeyRange): boolean {
  return (
    inner.from >= outer.from &&
    earlierEnd(outer.to, inner.to) === inner.to &&
    !(inner.to === openEnd && outer.to !== openEnd)
  );
}

/** The prefix whose keys a range has, or undefined when it is another kind of range. */
export function prefixOfRange({ from, to }: KeyRange): ByteString | undefined {
  if (from === "\0" && to === openEnd) return "" as ByteString;
  return prefixEnd(from) === to ? from : undefined;
}
