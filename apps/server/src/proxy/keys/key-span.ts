/** A range of keys, as Latin-1 strings: each byte is one character, so that the strings compare as the keys do. */
export type KeySpan = Readonly<{
  start: string;
  /** The exclusive end; undefined if the range is unbounded. */
  end: string | undefined;
}>;

/** All keys. */
export const allKeys: KeySpan = { start: "", end: undefined };

/** The keys that a request means by `key` and `range_end`. */
export function spanOf(key: Uint8Array, rangeEnd: Uint8Array): KeySpan {
  const start = toLatin1(key);
  if (rangeEnd.length === 0) return { start, end: `${start}\0` };
  return { start, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? undefined : toLatin1(rangeEnd) };
}

/** Whether the two ranges have a key in common. */
export function overlaps(one: KeySpan, other: KeySpan): boolean {
  return (other.end === undefined || one.start < other.end) && (one.end === undefined || other.start < one.end);
}

/** Bytes as a string with one character for each. */
export function toLatin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}
