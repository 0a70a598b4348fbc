import type { Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { readState } from "../backend/format/backend-state.js";
import { HistoryScan } from "../backend/query/history-scan.js";
import { NumberList } from "../backend/query/number-list.js";
import { isCompressedAt, originalAt } from "../backend/format/record-decoder.js";
import { trailer } from "../backend/format/record-encoder.js";
import {
  closeOnError,
  type Connection,
  formatOf,
  limitParameter,
  openForReading,
  withCheckedDatabase,
  rowKind,
  withOpenErrors,
} from "../backend/format/schema.js";
import { type DatabaseFacts, databaseMetadataOf } from "./inspect-database.js";
import { blankRecord, isBlank } from "../record/record.js";
import type { StoredRecord } from "./stored-record.js";
import { crossCheck } from "../backend/verify/cross-check.js";
import { reportGarbage } from "../backend/threads/garbage.js";
import { corruption } from "../backend/verify/corruption.js";
import { UsageScan } from "../backend/query/usage-scan.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";

const cacheBytes = 1024 * 1024;
const sliceRows = 2000;
const sliceBytes = 512 * 1024;
const slabBytes = 256 * 1024;
const noRecord = new Uint8Array(0);

/**
 * `isFrozen`: the writer only appends to the history while it is read, as for a `CopyRequest`. No
 * transaction stays open then, so the writer's checkpoints are not held back.
 */
type ReaderOptions = Readonly<{ isFrozen?: boolean | undefined }>;

/** `target` must have exactly `length` bytes. */
type DeferredRecord = Readonly<{ length: number; writeTo(target: Uint8Array): void }>;

/**
 * Reads a consistent snapshot of a database file in a few megabytes of memory, while others may write to it.
 */
export class DatabaseReader {
  readonly facts: DatabaseFacts;
  /** The last compaction whose rows are gone; undefined: none. */
  readonly finishedCompaction: Revision | undefined;
  readonly #db: Connection;
  readonly #scan: HistoryScan;
  readonly #history: Readonly<{ endRowId: number; rows: number }>;

  private constructor(db: Connection, { isFrozen: isAppendOnly }: ReaderOptions) {
    this.#db = db;
    // A transaction sees the state of its first read.
    db.exec("BEGIN");
    this.facts = databaseMetadataOf(db);
    const { finishedPlusOne, lastRowId, historyRows } = readState(db);
    this.#history = { endRowId: lastRowId + 1, rows: historyRows };
    this.#scan = new HistoryScan(db);
    if (isAppendOnly === true) {
      // Only the history is read, but a store with a wrong index may have written wrong changes into it.
      crossCheck(db);
      db.exec("COMMIT");
    }
    this.finishedCompaction = finishedPlusOne === 0 ? undefined : ((finishedPlusOne - 1) as Revision);
  }

  /**
   * @throws MvccError "mvcc/cannot-open", "mvcc/foreign-file", "mvcc/newer-format", "mvcc/corrupt",
   * each with the path.
   */
  static open(path: string, options: ReaderOptions = {}): DatabaseReader {
    withCheckedDatabase(path, () => {});
    return withOpenErrors(path, () => {
      const db = openForReading({ path, cacheBytes });
      return closeOnError(db, () => new DatabaseReader(db, options));
    });
  }

  /** All changes that are kept, in order. @throws MvccError "mvcc/corrupt". */
  *records(): Generator<StoredRecord> {
    const slab = new ByteSlab(slabBytes);
    for (const { main, sub, isDeletion, record: given } of this.deferredRecords()) {
      const record = given instanceof Uint8Array ? given : slab.take(given.length);
      if (!(given instanceof Uint8Array)) {
        given.writeTo(record);
        reportGarbage(record.length);
      }
      yield { main, sub, isDeletion, record };
    }
  }

  /**
   * Like `records`, but a compressed record is decompressed only by its `writeTo`, into the caller's memory. `writeTo`
   * throws the same errors.
   */
  *deferredRecords(): Generator<Omit<StoredRecord, "record"> & Readonly<{ record: Uint8Array | DeferredRecord }>> {
    const scan = this.#scan;
    let count = 0;
    for (let fromRowId = -1, next = 0; next > fromRowId;) {
      fromRowId = next;
      const rows = scan.slice(fromRowId, this.#history.endRowId, sliceRows, sliceBytes);
      for (const { rowId, main, sub, kind, bytes, start, end } of rows) {
        const isDeletion = kind === rowKind.deletion;
        if (isCompressedAt(bytes, end)) {
          const writeTo = (target: Uint8Array): void =>
            scan.decoder.decodeInto(bytes.subarray(start), end - start, target);
          yield { main, sub, isDeletion, record: { length: originalAt(bytes, end).bytes, writeTo } };
        } else {
          const record = bytes.subarray(start, end);
          yield { main, sub, isDeletion, record: isBlank(record) ? noRecord : record };
        }
        next = rowId + 1;
        count++;
      }
    }
    const { rows } = this.#history;
    if (count !== rows) throw corruption(this.#db.name, `there are ${count} changes, and ${rows} are counted`);
  }

  /** The kinds of the same changes and the lengths of their records. Nothing is verified until they are read. */
  *recordLengths(): Generator<Readonly<{ isDeletion: boolean; bytes: number }>> {
    const bytes =
      formatOf(this.#db) === 1
        ? "octet_length(record)"
        : `ifnull(size, octet_length(record) - iif(checksum IS NULL, 0, ${trailer.plainBytes}))`;
    // Each number that SQL turns into text costs about as much as visiting a row, so a row has only one.
    const slice = this.#db
      .prepare(
        `SELECT max(seq), group_concat(number)
         FROM (SELECT seq, 2 * ${bytes} + (kind = ${rowKind.deletion}) AS number FROM history
               WHERE seq > ? AND seq < ? ORDER BY seq ${limitParameter})`,
      )
      .raw();
    for (let after = 0; ;) {
      const [lastRowId, text] = slice.get(after, this.#history.endRowId, sliceRows) as [number, string | null];
      if (text === null) return;
      if (!(lastRowId > after)) throw corruption(this.#db.name, "the rows of the history are out of order");
      after = lastRowId;
      for (const numbers = new NumberList(text); !numbers.isOver;) {
        const number = numbers.number();
        const length = Math.floor(number / 2);
        yield { isDeletion: number % 2 === 1, bytes: length === blankRecord.length ? 0 : length };
      }
    }
  }

  /** As `Mvcc.usage`. @throws MvccError "mvcc/corrupt". */
  usage(query: UsageQuery, onProgress?: (fraction: number) => void): UsageReport {
    const scan = new UsageScan(this.#db, query);
    for (;;) {
      const usage = scan.advance(this.#db, readState(this.#db).lastRowId);
      if (typeof usage !== "number") return usage;
      onProgress?.(usage);
    }
  }

  close(): void {
    this.#db.close();
  }
}
