import type { Statement } from "better-sqlite3";
import { decoderOf } from "../format/backend-state.js";
import { corruption } from "../verify/corruption.js";
import { reportGarbage } from "../threads/garbage.js";
import { isPlaceholder, concatenateSql, recordOrPlaceholderSql, joinedRecordBytesMax } from "./large-records.js";
import type { RecordDecoder } from "../format/record-decoder.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf, limitParameter } from "../format/schema.js";

/** The approximate bytes in one slice, which take a few milliseconds to read. */
const sliceBytesMax = 1024 * 1024;

/**
 * A verified row of the history, with etcd's `main` and `sub` revision and a `rowKind`. Its record lies in `bytes` as
 * it is stored, with the trailer that holds its checksum from `end` on.
 */
export type ScannedRow = Readonly<{
  rowId: number;
  main: number;
  sub: number;
  kind: number;
  bytes: Uint8Array;
  start: number;
  end: number;
}>;

/** Reads the history in order and in slices of bounded size. It verifies every row, and decompresses none. */
export class HistoryScan {
  readonly decoder: RecordDecoder;
  readonly #path: string;
  readonly #rows: Statement;
  readonly #record: Statement;
  readonly #bytes: Statement;
  /** The average record size in the previous slice. */
  #averageBytes = 1024;

  /** @param origin the database that the rows were copied from, which errors about corrupt rows name. */
  constructor(db: Connection, origin: Connection = db) {
    this.#path = origin.name;
    this.decoder = decoderOf(origin);
    const record = recordOrPlaceholderSql({ size: "NULL" }, rowSqlOf(formatOf(db)).matchesChecksum);
    this.#rows = db
      .prepare(
        `SELECT ${concatenateSql("r")}, group_concat(seq || ',' || main || ',' || sub || ',' || kind)
         FROM (SELECT seq, main, sub, kind, ${record} AS r FROM history h
               WHERE seq >= ? AND seq < ? ORDER BY seq ${limitParameter})`,
      )
      .raw();
    const lengths = `SELECT octet_length(record) AS n FROM history WHERE seq >= ? AND seq < ? ORDER BY seq ${limitParameter}`;
    this.#bytes = db.prepare(`SELECT total(n) FROM (${lengths})`).pluck();
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
  }

  /** The next rows from `fromRowId` on and before `endRowId`: at most `limit`, and one at least if there is any. */
  *slice(fromRowId: number, endRowId: number, limit: number, bytesMax = sliceBytesMax): Generator<ScannedRow> {
    let rows = Math.min(limit, Math.ceil(bytesMax / this.#averageBytes));
    // Even at the largest record size, so few rows cannot exceed `bytesMax`.
    const isShort = (endRowId - fromRowId) * joinedRecordBytesMax <= bytesMax;
    // Earlier records may have been much smaller, and a slice is in memory twice.
    while (!isShort && rows > 1 && Number(this.#bytes.get(fromRowId, endRowId, rows)) > 1.5 * bytesMax) rows >>= 1;
    const [bytes, text] = this.#rows.get(fromRowId, endRowId, rows) as [Uint8Array | null, string | null];
    if (bytes === null || text === null) return;
    const { starts, ends } = this.decoder.split(bytes);
    const numbers = text.split(",");
    if (numbers.length !== 4 * starts.length) throw corruption(this.#path, "a row of the history has no record");
    let [count, largeBytes] = [0, 0];
    for (let last = fromRowId - 1; count < starts.length && largeBytes < bytesMax; count++) {
      const rowId = Number(numbers[4 * count]);
      if (!(rowId > last)) throw corruption(this.#path, "the rows of the history are out of order");
      last = rowId;
      const row = {
        rowId,
        main: Number(numbers[4 * count + 1]),
        sub: Number(numbers[4 * count + 2]),
        kind: Number(numbers[4 * count + 3]),
        bytes,
        start: starts[count] as number,
        end: ends[count] as number,
      };
      if (bytes[row.start + 1] === 0 && isPlaceholder(bytes.subarray(row.start, row.end))) {
        row.bytes = (this.#record.get(rowId) as Uint8Array | undefined) ?? new Uint8Array(0);
        row.start = 0;
        row.end = this.decoder.verify(row.bytes);
        largeBytes += row.end;
        reportGarbage(row.end);
      }
      yield row;
    }
    this.#averageBytes = Math.max(1, (bytes.length + largeBytes) / count);
    reportGarbage(bytes.length);
  }
}
