import type { Statement } from "better-sqlite3";
import { decoderOf } from "../format/backend-state.js";
import { corruption } from "../verify/corruption.js";
import { reportGarbage } from "../threads/garbage.js";
import { isPlaceholder, concatenateSql, recordOrPlaceholderSql, joinedRecordBytesMax } from "./large-records.js";
import { NumberList } from "./number-list.js";
import type { RecordDecoder } from "../format/record-decoder.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf, limitParameter } from "../format/schema.js";

/** The approximate bytes in one slice, which take a few milliseconds to read. */
const sliceBytesMax = 1024 * 1024;
/** A slice is planned for this fraction of its limit, which leaves space for records that are larger than the last ones. */
const plannedShare = 1 / 3;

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

/** The records of a slice, how many of its rows have all numbers, and a list for each column of numbers. */
type JoinedRows = [records: Uint8Array | null, numberedRows: number, ...columns: string[]];
type NumberColumns = [rowIds: NumberList, mains: NumberList, subs: NumberList, kinds: NumberList];

/** Reads the history in order and in slices of bounded size. It verifies every row, and decompresses none. */
export class HistoryScan {
  readonly decoder: RecordDecoder;
  readonly #path: string;
  readonly #rows: Statement;
  readonly #record: Statement;
  /** The average record size in the previous slice. */
  #averageBytes = 1024;

  /** @param origin the database that the rows were copied from, which errors about corrupt rows name. */
  constructor(db: Connection, origin: Connection = db) {
    this.#path = origin.name;
    this.decoder = decoderOf(origin);
    const record = recordOrPlaceholderSql({ size: "NULL" }, rowSqlOf(formatOf(db)).matchesChecksum, "@recordBytesMax");
    this.#rows = db
      .prepare(
        `SELECT ${concatenateSql("r")}, count(main + sub + kind),
           group_concat(seq), group_concat(main), group_concat(sub), group_concat(kind)
         FROM (SELECT seq, main, sub, kind, ${record} AS r FROM history h
               WHERE seq >= ? AND seq < ? ORDER BY seq ${limitParameter})`,
      )
      .raw();
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
  }

  /** The next rows from `fromRowId` on and before `endRowId`: at most `limit`, and one at least if there is any. */
  *slice(fromRowId: number, endRowId: number, limit: number, bytesMax = sliceBytesMax): Generator<ScannedRow> {
    const rows = Math.min(limit, endRowId - fromRowId, Math.ceil((plannedShare * bytesMax) / this.#averageBytes));
    if (rows <= 0) return;
    // Earlier records may have been much smaller. Those above their share of the slice are read one at a time.
    const recordBytesMax = BigInt(Math.min(joinedRecordBytesMax, Math.ceil(bytesMax / rows)));
    const [joined, numberedRows, ...columns] = this.#rows.get(fromRowId, endRowId, rows, {
      recordBytesMax,
    }) as JoinedRows;
    if (joined === null) return;
    // A view of a plain array is much cheaper to make than one of a `Buffer`.
    const bytes = new Uint8Array(joined.buffer, joined.byteOffset, joined.length);
    const { starts, ends } = this.decoder.split(bytes);
    if (numberedRows !== starts.length) throw corruption(this.#path, "a row of the history has no record");
    const [rowIds, mains, subs, kinds] = columns.map((text) => new NumberList(text)) as NumberColumns;
    let [count, largeBytes] = [0, 0];
    for (let last = fromRowId - 1; count < starts.length && largeBytes < bytesMax; count++) {
      const rowId = rowIds.number();
      if (!(rowId > last)) throw corruption(this.#path, "the rows of the history are out of order");
      last = rowId;
      const row = {
        rowId,
        main: mains.number(),
        sub: subs.number(),
        kind: kinds.number(),
        bytes: bytes as Uint8Array,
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
