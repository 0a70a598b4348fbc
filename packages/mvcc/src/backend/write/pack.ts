import { HistoryScan } from "../query/history-scan.js";
import type { Connection } from "../format/schema.js";

/** Small, because the slice goes through SQLite's log on a disk that is nearly full. */
const sliceBytes = 256 * 1024;
const sliceRows = 2048;

/**
 * Removes the next rows of the history and inserts them again, which packs them into fewer pages.
 * The content of the table stays as it is. Call it in a transaction.
 * @returns where the next slice goes on; undefined after the last one.
 */
export function packHistory(db: Connection, afterRowId: number, lastRowId: number): number | undefined {
  let [last, bytes] = [afterRowId, 0];
  for (const row of new HistoryScan(db).slice(afterRowId + 1, lastRowId + 1, sliceRows)) {
    last = row.rowId;
    bytes += row.end - row.start;
    if (bytes >= sliceBytes) break;
  }
  if (last === afterRowId) return undefined;
  const rows = "FROM history WHERE seq > ? AND seq <= ?";
  db.prepare(`CREATE TEMP TABLE packed AS SELECT * ${rows}`).run(afterRowId, last);
  db.prepare(`DELETE ${rows}`).run(afterRowId, last);
  db.exec("INSERT OR FAIL INTO history SELECT * FROM temp.packed; DROP TABLE temp.packed");
  return last;
}
