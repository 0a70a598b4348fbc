import { assert, type Revision } from "@quorate/common";
import type { Statement } from "better-sqlite3";
import { BackendWriter } from "../backend/write/writer.js";
import { syncFile } from "../backend/file/files.js";
import { readBuckets } from "../backend/format/backend-state.js";
import { type Connection, isBlankSql, openForBuilding, reopenForBuilding } from "../backend/format/schema.js";
import { reportGarbage } from "../backend/threads/garbage.js";
import type { BucketChange, DataFormat, EntryId } from "../mvcc.js";
import { blankRecord, keyEndOf } from "../record/record.js";
import { checkRecord, type RecordPosition } from "./check-record.js";
import { RecordBatch } from "./record-batch.js";
import type { StoredRecord } from "./stored-record.js";

const cacheBytesDefault = 32 * 1024 * 1024;
/** The size of a batch of records that are sorted and written together. Larger batches revisit fewer pages. */
const batchShareOfCache = 1 / 4;
const batchRecordsMax = 25_000;

type BuilderOptions = Readonly<{
  /** The size of the page cache, 32 MiB by default. Buffers grow with it. */
  cacheBytes?: number | undefined;
  /** 2 by default. */
  format?: DataFormat | undefined;
  /** Continues a verified copy of a database instead of creating a file. Its side tables are emptied. */
  keepsRecords?: boolean | undefined;
}>;

/** The state of a store apart from its records. */
export type BuiltState = Readonly<{
  applied: EntryId;
  revision: Revision;
  compactedRevision: Revision | undefined;
  /** The last compaction whose superseded records are not among those that were added. */
  finishedCompaction: Revision | undefined;
}>;

/**
 * Builds a database file from existing records, such as those of a backup or another store. They keep their revisions.
 * Memory use is bounded regardless of their number.
 */
export class DatabaseBuilder {
  readonly #path: string;
  readonly #db: Connection;
  readonly #writer: BackendWriter;
  readonly #latest: Statement;
  readonly #bucketChanges: BucketChange[] = [];
  readonly #batch: RecordBatch;
  #lastRowId = 0;
  /** Undefined until the records that were kept have been searched. */
  #lastBlankRowId: number | undefined;
  /** The position of the last record. */
  #last: RecordPosition | undefined;

  /** @throws MvccError "mvcc/cannot-open" when there is a file already, or none can be made. */
  constructor(path: string, options: BuilderOptions = {}) {
    const { cacheBytes = cacheBytesDefault, format, keepsRecords } = options;
    this.#batch = new RecordBatch(Math.ceil(cacheBytes * batchShareOfCache));
    this.#path = path;
    const db = (keepsRecords ? reopenForBuilding : openForBuilding)({ path, pageBytes: 4096, cacheBytes, format });
    this.#db = db;
    this.#writer = new BackendWriter(db);
    this.#latest = db.prepare("SELECT seq FROM latest WHERE key = ?").pluck();
    this.#lastRowId = this.#writer.state.lastRowId;
    this.#last = db.prepare<[], RecordPosition>("SELECT main, sub FROM history ORDER BY seq DESC LIMIT 1").get();
    this.#lastBlankRowId = keepsRecords ? undefined : 0;
    for (const { bucket, key } of readBuckets(db)) this.#bucketChanges.push({ bucket, key, value: undefined });
  }

  /** The revision of the last record, or 1 if there is none. */
  get revision(): number {
    return this.#last?.main ?? 1;
  }

  /**
   * Adds the record that comes next.
   * @throws MvccError "mvcc/bad-record"; SQLite's error (no space).
   */
  add(stored: StoredRecord): void {
    const { main, sub, isDeletion, record } = stored;
    const version = checkRecord(stored, this.#last);
    const isBlank = record.length === 0;
    // A deletion is stored with nothing but its key.
    const bytes = isBlank ? blankRecord : isDeletion ? record.subarray(0, keyEndOf(record)) : record;
    if (this.#batch.count === batchRecordsMax || !this.#batch.fits(bytes)) this.#write();
    this.#batch.add(bytes, { revision: main, sub, version, previousRowId: isBlank ? this.#replaceBlank() : 0 });
    this.#last = { main, sub };
    reportGarbage(record.length); // The caller has read it into a buffer that is no longer needed.
  }

  /** Sets an entry of a side table, such as etcd's bucket of leases or members. @param key latin1. */
  setBucket(bucket: string, key: string, value: Uint8Array): void {
    this.#bucketChanges.push({ bucket, key, value });
  }

  /** Writes the remaining records and the state, and syncs the file. @throws as `add`. */
  finish(state: BuiltState): void {
    const { applied, revision, compactedRevision, finishedCompaction } = state;
    assert(revision >= this.revision, "a store's revision is that of its last record, or later");
    this.#write();
    this.#writer.flush({
      batches: [],
      bucketChanges: this.#bucketChanges,
      state: {
        appliedIndex: applied.index,
        appliedTerm: applied.term,
        revision,
        compactedPlusOne: compactedRevision === undefined ? 0 : compactedRevision + 1,
        lastRowId: this.#lastRowId,
      },
    });
    this.#writer.inTransaction(() =>
      this.#writer.writeState({ finishedPlusOne: finishedCompaction === undefined ? 0 : finishedCompaction + 1 }),
    );
    this.#db.close();
    syncFile(this.#path);
  }

  /** Ends the work. The unfinished file is left to the caller. */
  abort(): void {
    this.#db.close();
  }

  /** All batches are one transaction, which `finish` commits, so that no page is written for each of them. */
  #write(): void {
    if (this.#batch.count === 0) return;
    const firstRowId = this.#lastRowId + 1;
    this.#lastRowId += this.#batch.count;
    const batch = this.#batch.take(firstRowId, (key) => (this.#latest.get(key) as number | undefined) ?? 0);
    const state = { lastRowId: this.#lastRowId, revision: this.revision };
    this.#writer.flush({ batches: [batch], bucketChanges: [], state, isPart: true });
  }

  /**
   * etcd indexes empty records, which a restore writes to raise the revision, as versions of the empty key. A
   * compaction therefore keeps only the last one.
   * @returns the row of the previous one, or 0.
   */
  #replaceBlank(): number {
    const previousRowId =
      this.#lastBlankRowId ??
      (this.#db.prepare(`SELECT ifnull(max(seq), 0) FROM history WHERE ${isBlankSql}`).pluck().get() as number);
    this.#lastBlankRowId = this.#lastRowId + this.#batch.count + 1;
    return previousRowId;
  }
}
