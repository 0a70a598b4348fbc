/**
 * The space of some records. `dataBytes` are their keys and uncompressed values. `chargedBytes` are the sum of
 * `chargeOfPut`, and so are equal in all stores with these records, however each has compressed and placed them.
 */
export type SpaceSums = { dataBytes: number; chargedBytes: number };

/** The revisions and checksums in the rows of a key. */
const putOverheadBytes = 128;
/** An index entry of a longer key spills into a page of its own, in each of up to three indexes. */
const longKey = { bytes: 900, overheadBytes: 3 * 4096 };

/**
 * What a put costs in the file until it is compacted. Its key also appears in the indexes, and in the record that will
 * delete it. A deletion is paid for in advance in this way, so it costs nothing and never has to be refused.
 */
export function chargeOfPut(keyBytes: number, valueBytes: number): number {
  return valueBytes + 4 * keyBytes + putOverheadBytes + (keyBytes > longKey.bytes ? longKey.overheadBytes : 0);
}

export function addRecord(sums: SpaceSums, isPut: boolean, keyBytes: number, valueBytes: number): void {
  sums.dataBytes += keyBytes + valueBytes;
  if (isPut) sums.chargedBytes += chargeOfPut(keyBytes, valueBytes);
}

export function addSums(sums: SpaceSums, added: Readonly<SpaceSums>, sign: 1 | -1): void {
  sums.dataBytes += sign * added.dataBytes;
  sums.chargedBytes += sign * added.chargedBytes;
}

/**
 * Selects the rows that are summed for each prefix: all up to `lastRowId`, or those that a compaction will remove. The
 * compaction to `from` has finished, and that to `to` has not begun.
 */
export type PrefixQuery = Readonly<
  { prefixes: readonly string[] } & ({ lastRowId: number } | { from: number; to: number })
>;
