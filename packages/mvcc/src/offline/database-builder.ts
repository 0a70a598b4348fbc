import { assert, type Revision } from "@quorate/common";
import { BackendWriter } from "../backend/write/writer.js";
import { fileBytes, syncFile } from "../backend/file/files.js";
import { WritableFile } from "../backend/file/writable-file.js";
import { readBuckets } from "../backend/format/backend-state.js";
import { type Connection, isBlankSql, openForBuilding, reopenForBuilding } from "../backend/format/schema.js";
import { reportGarbage } from "../backend/threads/garbage.js";
import type { BucketChange, DataFormat, EntryId } from "../mvcc.js";
import { blankRecord, keyEndOf } from "../record/record.js";
import { checkRecord, type RecordPosition } from "./check-record.js";
import { PendingKeys } from "./pending-keys.js";
import { RecordBatch } from "./record-batch.js";
import type { StoredRecord } from "./stored-record.js";

const cacheBytesDefault = 32 * 1024 * 1024;
/** Both tables are written in order, which needs few pages. */
const pageCacheShare = 1 / 4;
/** A batch of records this small stays in the processor's cache until it is written. */
const batchShare = 1 / 64;
/** The disk writes the file in steps of this size while it is built, so that little is left for the sync. */
const writeBackBytes = 16 * 1024 * 1024;

type BuilderOptions = Readonly<{
  /** The memory for keys that are sorted together, 32 MiB by default. The page cache and buffers grow with it. */
  cacheBytes?: number | undefined;
  /** 2 by default. */
  format?: DataFormat | undefined;
  /** Continues a verified copy of a database instead of creating a file. Its side tables are emptied. */
  keepsRecords?: boolean | undefined;
  /** Is called with each added record, as a `DatabaseReader` will return it. Its bytes are valid during the call. */
  onRecord?: ((stored: StoredRecord) => void) | undefined;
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
  readonly #keys: PendingKeys;
  readonly #bucketChanges: BucketChange[] = [];
  readonly #batch: RecordBatch;
  readonly #onRecord: BuilderOptions["onRecord"];
  #file: WritableFile | undefined;
  /** The length of the file when its write-back was last started. */
  #writtenBackBytes = 0;
  #lastRowId = 0;
  /** Undefined until the records that were kept have been searched. */
  #lastBlankRowId: number | undefined;
  /** The position of the last record. */
  #last: RecordPosition | undefined;

  /** @throws MvccError "mvcc/cannot-open" when there is a file already, or none can be made. */
  constructor(path: string, options: BuilderOptions = {}) {
    const { cacheBytes = cacheBytesDefault, format, keepsRecords } = options;
    this.#batch = new RecordBatch(Math.ceil(cacheBytes * batchShare));
    this.#path = path;
    this.#onRecord = options.onRecord;
    const settings = { path, pageBytes: 4096, cacheBytes: cacheBytes * pageCacheShare, format };
    const db = (keepsRecords ? reopenForBuilding : openForBuilding)(settings);
    this.#db = db;
    this.#writer = new BackendWriter(db);
    this.#keys = new PendingKeys(db, this.#writer, cacheBytes);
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
    const numbers = checkRecord(stored, this.#last);
    const isBlank = record.length === 0;
    // A deletion is stored with nothing but its key.
    const bytes = isBlank ? blankRecord : isDeletion ? record.subarray(0, keyEndOf(record)) : record;
    if (!this.#batch.fits(bytes)) this.#write();
    const supersededRowId = this.#keys.add(bytes, main, numbers);
    const previousRowId = isBlank ? this.#replaceBlank() : supersededRowId;
    this.#batch.add(bytes, { revision: main, sub, version: numbers.version, previousRowId });
    this.#lastRowId++;
    this.#last = { main, sub };
    this.#onRecord?.({ main, sub, isDeletion: isDeletion && !isBlank, record: isBlank ? record : bytes });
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
    this.#keys.write();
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
    this.#close();
    syncFile(this.#path);
  }

  /** Ends the work. The unfinished file is left to the caller. */
  abort(): void {
    this.#close();
  }

  #close(): void {
    this.#db.close();
    this.#file?.close();
  }

  /** All batches are one transaction, which `finish` commits, so that no page is written for each of them. */
  #write(): void {
    if (this.#batch.bytes === 0) return;
    const state = { lastRowId: this.#lastRowId, revision: this.revision };
    this.#writer.flush({ batches: [this.#batch.take()], bucketChanges: [], state, isPart: true, defersKeys: true });
    this.#startWriteBack();
  }

  #startWriteBack(): void {
    const end = fileBytes(this.#path);
    if (end - this.#writtenBackBytes < writeBackBytes) return;
    this.#file ??= WritableFile.openIfPossible(this.#path);
    this.#file?.writeBack([[this.#writtenBackBytes, end]], "start");
    this.#writtenBackBytes = end;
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
    this.#lastBlankRowId = this.#lastRowId + 1;
    return previousRowId;
  }
}
