import { corruption, rowChecksumMismatch } from "../verify/corruption.js";
import { queryOf } from "../format/query.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf } from "../format/schema.js";

/** Where the history ends. It has one row for each change, in revision order. */
export type HistoryEnd = Readonly<{ lastRowId: number; lastRevision: number }>;
/** Reads the row ID and main revision of the first history row at or after a row ID. */
export type RowProbe = (rowId: number) => { rowId: number; main: number } | undefined;

/** A probe that verifies the rows that it finds. */
export function prepareProbe(db: Connection): RowProbe {
  const { matchesChecksum } = rowSqlOf(formatOf(db));
  const first = queryOf(
    db.prepare(`SELECT seq, main, ${matchesChecksum} FROM history h WHERE seq >= ? ORDER BY seq LIMIT 1`).raw(),
  );
  return (rowId) => {
    const row = first.get(rowId) as [number, number, number] | undefined;
    if (row?.[2] === 0) throw corruption(db.name, rowChecksumMismatch);
    return row === undefined ? undefined : { rowId: row[0], main: row[1] };
  };
}

/**
 * The lowest row ID that follows all changes before a revision, or `lastRowId + 1` for a future revision. A compaction
 * may have removed that row, and any number of the following ones.
 */
export function rowIdOfRevision(end: HistoryEnd, revision: number, rowAt: RowProbe): number {
  if (revision > end.lastRevision) return end.lastRowId + 1;
  // Each revision has at least one change, so counting back from the end gives an upper bound, which is exact if every
  // revision has just one. From there, search backwards exponentially, and then bisect.
  let low = 1;
  let high = end.lastRowId + 1;
  let isBracketed = false;
  for (let probe = end.lastRowId - (end.lastRevision - revision), step = 1; low < high;) {
    const at = Math.min(Math.max(probe, low), high - 1);
    const found = rowAt(at);
    if (found === undefined || found.main >= revision) high = at;
    else {
      low = found.rowId + 1;
      isBracketed = true;
    }
    probe = isBracketed ? Math.floor((low + high) / 2) : at - step;
    step *= 2;
  }
  return low;
}
