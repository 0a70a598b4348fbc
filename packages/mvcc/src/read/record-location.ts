/** A key whose record is a row of the history. */
export type StoredKey = Readonly<{ key: string; rowId: number; modRevision: number }>;

/** A key at some revision: in the file, in memory, or without a record if it does not exist then. */
export type KeyLocation = StoredKey | Readonly<{ key: string; rowId?: undefined; record: Uint8Array | undefined }>;

/** Merges two sequences that are in key order. `winners` replace `others` with the same key. */
export function* mergeByKey<A extends { key: string }, B extends { key: string }>(
  winners: Iterable<A>,
  others: Iterator<B>,
): Generator<A | B> {
  let other = others.next();
  for (const winner of winners) {
    for (; !other.done && other.value.key <= winner.key; other = others.next()) {
      if (other.value.key < winner.key) yield other.value;
    }
    yield winner;
  }
  for (; !other.done; other = others.next()) yield other.value;
}
