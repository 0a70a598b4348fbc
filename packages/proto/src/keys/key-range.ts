import type { ByteString } from "../values/byte-string.js";

/** The half-open key range [from, to). */
export type KeyRange = Readonly<{ from: ByteString; to: ByteString }>;

/** The range end that means "unbounded", as in etcd. It is unambiguous because no key is smaller. */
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

/** Whether a range can contain no key. */
export function isEmptyRange({ from, to }: KeyRange): boolean {
  return to !== openEnd && from >= to;
}

/** The smaller of two range ends, where `openEnd` is the largest. */
export function earlierEnd(one: ByteString, other: ByteString): ByteString {
  if (one === openEnd) return other;
  if (other === openEnd) return one;
  return one < other ? one : other;
}

/** The intersection of two ranges, or undefined if it is empty. */
export function overlap(one: KeyRange, other: KeyRange): KeyRange | undefined {
  const [first, second] = one.from > other.from ? [other, one] : [one, other];
  const both = { from: second.from, to: earlierEnd(first.to, second.to) };
  return isEmptyRange(both) ? undefined : both;
}

/** The number of bytes with which both keys begin. */
export function commonLength(one: string, other: string): number {
  let length = 0;
  while (length < one.length && length < other.length && one[length] === other[length]) length += 1;
  return length;
}
