import { assert, type Revision } from "@quorate/common";
import type { Statement } from "better-sqlite3";
import { BackendWriter } from "../backend/write/writer.js";
import { syncFile } from "../backend/file/files.js";
import { type Connection, openForBuilding } from "../backend/format/schema.js";
import type { BucketChange, DataFormat, EntryId } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { blankRecord, keyEndOf, keyLatin1Of, keyOf, parseRecord } from "../record/record.js";
import { encodeFlushBatch, type BatchChange, FlushBatchPool } from "../record/flush-batch.js";
import type { StoredRecord } from "./stored-record.js";

const cacheBytesDefault = 32 * 1024 * 1024;
/** The size of a batch of records that are sorted and written together. Larger batches revisit fewer pages. */
const batchShareOfCache = 1 / 4;
const batchRecordsMax = 25_000;
/** The approximate memory of a record in addition to its bytes. */
const recordOverheadBytes = 200;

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
  readonly #batchBytesMax: number;
  readonly #db: Connection;
  readonly #writer: BackendWriter;
  readonly #latest: Statement;
  readonly #bucketChanges: BucketChange[] = [];
  /** Reuses the buffers into which batches are encoded. */
  readonly #memory = new FlushBatchPool();
  #batch: StoredRecord[] = [];
  #batchBytes = 0;
  #lastRowId = 0;
  #lastBlankRowId = 0;
  #last: StoredRecord | undefined;

  /**
   * @param options `cacheBytes` is the size of the page cache, 32 MiB by default. Buffers grow with it.
   *   `format` is 2 by default.
   * @throws MvccError "mvcc/cannot-open" when there is a file already, or none can be made.
   */
  constructor(path: string, options: { cacheBytes?: number | undefined; format?: DataFormat | undefined } = {}) {
    const { cacheBytes = cacheBytesDefault, format } = options;
    this.#batchBytesMax = cacheBytes * batchShareOfCache;
    this.#path = path;
    this.#db = openForBuilding({ path, pageBytes: 4096, cacheBytes, format });
    this.#writer = new BackendWriter(this.#db);
    this.#latest = this.#db.prepare("SELECT seq FROM latest WHERE key = ?").pluck();
  }

  /**
   * Adds the record that comes next. Its bytes must not change any more.
   * @throws MvccError "mvcc/bad-record"; SQLite's error (no space).
   */
  add(record: StoredRecord): void {
    const { main, sub } = record;
    const last = this.#last;
    if (last !== undefined && (main < last.main || (main === last.main && sub <= last.sub))) {
      throw this.#badRecord(record, `it comes after revision ${last.main}, change ${last.sub}`);
    }
    this.#last = record;
    this.#batch.push(record);
    this.#batchBytes += record.record.length + recordOverheadBytes;
    if (this.#batchBytes >= this.#batchBytesMax || this.#batch.length >= batchRecordsMax) this.#write();
  }

  /** Sets an entry of a side table, such as etcd's bucket of leases or members. @param key latin1. */
  setBucket(bucket: string, key: string, value: Uint8Array): void {
    this.#bucketChanges.push({ bucket, key, value });
  }

  /** Writes the remaining records and the state, and syncs the file. @throws as `add`. */
  finish(state: BuiltState): void {
    const { applied, revision, compactedRevision, finishedCompaction } = state;
    assert(revision >= (this.#last?.main ?? 1), "a store's revision is that of its last record, or later");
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

  #write(): void {
    if (this.#batch.length === 0) return;
    const flushBatch = encodeFlushBatch(this.#changesOf(this.#batch), this.#memory);
    this.#lastRowId += this.#batch.length;
    const state = { lastRowId: this.#lastRowId, revision: (this.#batch.at(-1) as StoredRecord).main };
    this.#writer.flush({ batches: [flushBatch], bucketChanges: [], state });
    this.#memory.recycle([flushBatch]);
    this.#batch = [];
    this.#batchBytes = 0;
  }

  /** Assigns each record its row ID, and finds that of the record which it supersedes. */
  #changesOf(records: readonly StoredRecord[]): BatchChange[] {
    const rowIds = new Map<string, number>();
    return records.map((stored, i) => {
      const { main: revision, sub, isDeletion, record } = stored;
      const rowId = this.#lastRowId + 1 + i;
      const location = { memory: record, start: 0, end: record.length, longRecord: undefined, revision, sub };
      if (record.length === 0) {
        // etcd indexes empty records, which a restore writes to raise the revision, as versions of the empty key. A
        // compaction therefore keeps only the last one.
        const previousRowId = this.#lastBlankRowId;
        this.#lastBlankRowId = rowId;
        return { ...location, memory: blankRecord, end: blankRecord.length, previousRowId, version: 1 };
      }
      const version = isDeletion ? 0 : this.#versionOf(stored);
      const key = keyLatin1Of(record);
      // The first version of a key supersedes nothing, so it needs no lookup.
      const previousRowId = version === 1 ? 0 : (rowIds.get(key) ?? this.#latestRowIdOf(record));
      rowIds.set(key, isDeletion ? 0 : rowId);
      return { ...location, end: isDeletion ? keyEndOf(record) : record.length, previousRowId, version };
    });
  }

  /** The row ID of a key's last written record, or 0 if the key does not exist. */
  #latestRowIdOf(record: Uint8Array): number {
    return (this.#latest.get(keyOf(record)) as number | undefined) ?? 0;
  }

  #versionOf(stored: StoredRecord): number {
    try {
      const { version, modRevision, keyEnd } = parseRecord(stored.record);
      if (keyEnd > 0 && version > 0 && modRevision === stored.main) return version;
    } catch (error) {
      throw this.#badRecord(stored, "it is no key with a value", error);
    }
    throw this.#badRecord(stored, "its own revision or version is another");
  }

  #badRecord({ main, sub }: StoredRecord, reason: string, cause?: unknown): MvccError {
    return new MvccError({ code: "mvcc/bad-record", revision: main as Revision, change: sub, reason }, { cause });
  }
}
