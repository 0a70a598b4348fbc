/**
 * Consecutive entries that lie in one buffer as they do in a leaf page: key, value, key, value. They can be hashed or
 * copied with one call. Entry `i` has its key from `offsets[2 * i]`, and its value from `offsets[2 * i + 1]` to
 * `offsets[2 * i + 2]`.
 */
export type PackedEntries = Readonly<{ bytes: Uint8Array; offsets: readonly number[] }>;

/** Compares two keys in one buffer. Keys are short, so a loop is faster than making views for a native call. */
export function compareKeys(
  bytes: Uint8Array,
  start: number,
  end: number,
  otherStart: number,
  otherEnd: number,
): number {
  const shared = Math.min(end - start, otherEnd - otherStart);
  for (let i = 0; i < shared; i++) {
    const difference = (bytes[start + i] as number) - (bytes[otherStart + i] as number);
    if (difference !== 0) return difference;
  }
  return end - start - (otherEnd - otherStart);
}
