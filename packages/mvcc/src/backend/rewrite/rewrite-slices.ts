import { reportGarbage } from "../threads/garbage.js";

/**
 * The limits of one slice of a rewrite, which copies the database into a new file. A slice runs between two flushes.
 */
export const sliceBytes = 4 * 1024 * 1024;
export const sliceRows = 8192;

/** Hands rows that begin with a key to `take`, until the slice is full. @returns how many. */
export function takeSlice<Row extends [Uint8Array, ...unknown[]]>(
  rows: Iterable<unknown>,
  take: (row: Row) => void,
): number {
  let [count, bytes] = [0, 0];
  for (const row of rows as Iterable<Row>) {
    take(row);
    count++;
    bytes += row[0].length;
    if (bytes >= sliceBytes) break;
  }
  reportGarbage(bytes);
  return count;
}
