import { varintLength } from "@quorate/common/internal";
import type { Statement } from "better-sqlite3";
import { parseRecord } from "../../record/record.js";
import { type UsageQuery, type UsageReport, UsageTally } from "../../record/usage-tally.js";
import { readState } from "../format/backend-state.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import type { BackendState } from "../jobs.js";
import { isCompressedAt, originalAt } from "../format/record-decoder.js";
import { trailer } from "../format/record-encoder.js";
import { addSavings, noSavings } from "../format/compression-savings.js";
import { type Connection, rowKind } from "../format/schema.js";
import { RowIdSet } from "../write/row-id-set.js";

const sliceRows = 1024;
/** The number of new changes whose superseded rows one slice records. Far fewer are written between two slices. */
const followedRowsMax = 65_536;
/** The typical size of a table or index row in addition to its record or key. */
const rowOverheadBytes = 24;

type ScanStatements = Readonly<{ db: Connection; history: HistoryScan; latest: Statement; superseded: Statement }>;

/**
 * Adds up the space that the history takes by key prefix, as of the file's revision at the start. It decompresses
 * nothing.
 * Between its slices the file may be written, rewritten, and compacted up to that revision.
 */
export class UsageScan {
  readonly #tally: UsageTally;
  readonly #start: BackendState;
  /** Rows that were live at the start, and no longer are. */
  readonly #superseded = new RowIdSet();
  #statements: ScanStatements;
  /** The last of the rows written since the start whose predecessor has been added to `#superseded`. */
  #followedRowId: number;
  #nextRowId = 0;
  /** The rows counted in the current pass. */
  #rows = 0;

  constructor(db: Connection, query: UsageQuery) {
    this.#tally = new UsageTally(query);
    this.#start = readState(db);
    this.#followedRowId = this.#start.lastRowId;
    this.#statements = prepareScan(db);
  }

  /**
   * Does one slice on the present connection, whose history ends at `lastRowId`.
   * @returns the report, or until then the progress from 0 to 1.
   */
  advance(db: Connection, lastRowId: number): UsageReport | number {
    if (db !== this.#statements.db) this.#statements = prepareScan(db);
    if (this.#followedRowId < lastRowId)
      this.#recordSuperseded(Math.min(lastRowId, this.#followedRowId + followedRowsMax));
    // Outside a transaction, each lookup would take and release a file lock.
    if (this.#followedRowId === lastRowId && db.transaction(() => this.#countSlice())() === 0) {
      const report = this.#tally.endPass(this.#start.revision);
      if (report !== undefined) return report;
      this.#nextRowId = this.#rows = 0;
    }
    return this.#tally.progress(this.#rows / Math.max(1, this.#start.historyRows));
  }

  #recordSuperseded(toRowId: number): void {
    const rowIds = this.#statements.superseded.all(this.#followedRowId, toRowId, this.#start.lastRowId) as number[];
    for (const rowId of rowIds) this.#superseded.add(rowId);
    this.#followedRowId = toRowId;
  }

  #countSlice(): number {
    const before = this.#rows;
    for (const row of this.#statements.history.slice(this.#nextRowId, this.#start.lastRowId + 1, sliceRows)) {
      this.#count(row);
      this.#nextRowId = row.rowId + 1;
      this.#rows += 1;
    }
    return this.#rows - before;
  }

  #count(row: ScannedRow): void {
    const { rowId, kind, bytes, start, end } = row;
    const record = parseRecord(bytes, start, end);
    const { keyStart, keyEnd, lease } = record;
    const key = bytes.subarray(keyStart, keyEnd);
    if (!this.#tally.covers(key)) return;
    const isLive =
      kind !== rowKind.deletion && (this.#superseded.has(rowId) || this.#statements.latest.get(key) === rowId);
    let recordBytes = end - start + trailer.plainBytes;
    if (isCompressedAt(bytes, end)) {
      const originalBytes = originalAt(bytes, end).bytes;
      recordBytes = end - start + trailer.compressedBytes;
      recordBytes += addSavings(noSavings, originalBytes, recordBytes).extremeSavedBytes;
    }
    // The key is repeated in `latest`, `leased` and `versions`.
    const indexRows = Number(isLive) + Number(isLive && lease !== undefined) + Number(kind !== rowKind.put);
    const storedBytes = recordBytes + rowOverheadBytes + indexRows * (key.length + rowOverheadBytes);
    this.#tally.add({ key, valueBytes: valueBytesAt(row, record), storedBytes, isLive });
  }
}

/** The length of a row's value before compression. */
export function valueBytesAt(
  { bytes, start, end }: Pick<ScannedRow, "bytes" | "start" | "end">,
  { valueStart, valueEnd }: Readonly<{ valueStart: number; valueEnd: number }>,
): number {
  const storedBytes = valueEnd - valueStart;
  if (!isCompressedAt(bytes, end)) return storedBytes;
  // The original differs only in the value and in the length before it.
  const fieldBytes = originalAt(bytes, end).bytes - (end - start) + storedBytes + varintLength(storedBytes);
  let valueBytes = fieldBytes - 1;
  while (valueBytes + varintLength(valueBytes) > fieldBytes) valueBytes--;
  return valueBytes;
}

function prepareScan(db: Connection): ScanStatements {
  return {
    db,
    history: new HistoryScan(db),
    latest: db.prepare("SELECT seq FROM latest WHERE key = ?").pluck(),
    superseded: db.prepare("SELECT previous FROM history WHERE seq > ? AND seq <= ? AND previous <= ?").pluck(),
  };
}
