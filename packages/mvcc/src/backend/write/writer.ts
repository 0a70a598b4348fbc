import type { BucketChange, DataFormat } from "../../mvcc.js";
import { assert } from "@quorate/common";
import { crc32c } from "@quorate/common/internal/crc32c";
import type { Statement } from "better-sqlite3";
import { bytesFromLatin1 } from "../../record/key-range.js";
import { FlushBatchCursor } from "../../record/flush-batch.js";
import { addToDigest, computeDigest, digestNames, storedDigest } from "../format/bucket-digest.js";
import { advanceStamp, metaChecksumName, readBuckets, readMeta, stateNames, stateOf } from "../format/backend-state.js";
import { ChangeWriter, type IndexedChanges } from "./change-writer.js";
import { PartitionWriter } from "./partition-writer.js";
import type { SortedKeys } from "./sorted-keys.js";
import type { PartitionEdits } from "../format/partitions.js";
import type { BackendContents, BackendSize, BackendState } from "../jobs.js";
import { bucketChecksum, metaChecksum } from "../format/row-checksums.js";
import { noSavings, type CompressionSavings } from "../format/compression-savings.js";
import { type Connection, formatOf } from "../format/schema.js";
import { hasUnusedPagesTable, readUnusedPages, writeUnusedPages } from "../format/unused-pages.js";

/**
 * What a flush writes: `batches` of packed key changes, and changes to the side tables (etcd's other buckets). With
 * `isPart`, the transaction stays open for the next flush. With `defersKeys`, only the history is written, and
 * `flushKeys` must index the changes before the commit.
 */
type FlushedChanges = Readonly<{
  batches: readonly Uint8Array[];
  bucketChanges: readonly BucketChange[];
  state: Partial<BackendState> & Pick<BackendState, "lastRowId" | "revision">;
  isPart?: boolean;
  defersKeys?: boolean;
}>;

/**
 * Writes flush batches, side tables and counters to the backend, in one transaction per flush. It belongs to one
 * connection and thread.
 */
export class BackendWriter {
  readonly #db: Connection;
  readonly #partitions: PartitionWriter;
  readonly #format: DataFormat;
  /** Table `meta` as this writer has left it. After a failed transaction, a new writer is needed. */
  readonly #meta: Map<string, number>;
  #end: { lastRowId: number; lastRevision: number };
  readonly #pageBytes: number;
  /** The pages that a defragmentation would save beyond the free ones, if that has been measured. */
  #unusedPages: number | undefined;
  /** A checksum of the changes since the last commit. */
  #contentChecksum = 0;
  #changes: ChangeWriter | undefined;
  readonly #putBucket: Statement;
  readonly #deleteBucket: Statement;
  readonly #getChecksum: Statement;
  /** The sum of the side tables' row checksums, which reveals a lost write. */
  #digest = 0;
  readonly #putMeta: Statement;

  constructor(db: Connection) {
    this.#db = db;
    this.#format = formatOf(db);
    this.#partitions = new PartitionWriter(db);
    this.#pageBytes = db.pragma("page_size", { simple: true }) as number;
    this.#putBucket = db.prepare(`INSERT OR REPLACE INTO bucket VALUES (?, ?, ?${this.#format === 1 ? "" : ", ?"})`);
    this.#deleteBucket = db.prepare("DELETE FROM bucket WHERE name = ? AND key = ?");
    this.#getChecksum = db
      .prepare(`SELECT ${this.#format === 1 ? 0 : "checksum"} FROM bucket WHERE name = ? AND key = ?`)
      .pluck();
    this.#putMeta = db.prepare("INSERT OR REPLACE INTO meta VALUES (?, ?)");
    this.#meta = readMeta(db);
    this.#unusedPages = readUnusedPages(db);
    this.#end = { lastRowId: this.state.lastRowId, lastRevision: this.state.revision };
  }

  get state(): BackendState {
    return stateOf(this.#meta);
  }

  /** The stored size of the records that this writer has added to the history. */
  get addedBytes(): number {
    return this.#changes?.storedBytes ?? 0;
  }

  /** Reads the state that the store keeps in memory. That is a few thousand rows, and never the keys. */
  readContents(): BackendContents {
    const { partitions } = this.#partitions;
    return {
      state: this.state,
      partitions: Array.from({ length: partitions.length }, (_, i) => ({
        key: partitions.keyAt(i),
        count: partitions.countAt(i),
      })),
      buckets: readBuckets(this.#db),
      size: this.size(),
    };
  }

  /** Where the history ends, and how many keys there are. */
  end(): { lastRowId: number; lastRevision: number; keyCount: number } {
    return { ...this.#end, keyCount: this.#partitions.partitions.total };
  }

  /**
   * Writes consecutive flush batches, with their side table changes and the new state, in one transaction.
   * @param step is called at intervals, so that the caller can send earlier pages to the disk meanwhile.
   */
  flush(job: FlushedChanges, step?: () => void): PartitionEdits {
    const { bucketChanges, state } = job;
    const changes = new FlushBatchCursor(job.batches);
    const firstRowId = this.#end.lastRowId + 1;
    assert(firstRowId + changes.length === state.lastRowId + 1, "a flush holds the changes it announces");
    const writer = changes.length === 0 ? undefined : this.#changeWriter();
    const write = (): PartitionEdits => {
      for (const run of job.batches) this.#contentChecksum = crc32c(run, this.#contentChecksum);
      const savings =
        (job.defersKeys ? writer?.appendHistory(changes, firstRowId) : writer?.write(changes, firstRowId, step)) ??
        noSavings;
      let { bucketRows, appliedIndex } = this.state;
      if (this.#format === 2) this.#digest = storedDigest(this.#meta, appliedIndex) ?? computeDigest(this.#db);
      for (const change of bucketChanges) bucketRows += this.#changeBucket(change);
      if (this.#format === 2) this.#writeDigest(state.appliedIndex ?? appliedIndex);
      this.writeState(this.#format === 1 || bucketChanges.length === 0 ? state : { ...state, bucketRows });
      this.count(changes.length, savings);
      return this.#partitions.finishFlush();
    };
    const edits = this.inTransaction(write, { staysOpen: job.isPart === true });
    this.#end = { lastRowId: state.lastRowId, lastRevision: state.revision };
    return edits;
  }

  /** Indexes the changes of any number of flushes with `defersKeys`, and leaves the transaction open. */
  flushKeys(changes: IndexedChanges, keys: SortedKeys, firstRowId: number): void {
    const writer = this.#changeWriter();
    const write = (): void => {
      writer.writeKeys(changes, keys, firstRowId);
      this.#partitions.finishFlush();
    };
    this.inTransaction(write, { staysOpen: true });
  }

  /**
   * Updates the counters for added or removed rows and their compression savings. Call it in the transaction that wrote
   * them.
   */
  count(rows: number, { savedBytes, extremeSavedBytes }: CompressionSavings): void {
    const { state } = this;
    if (rows !== 0) this.writeState({ historyRows: state.historyRows + rows });
    if (savedBytes !== 0) this.writeState({ savedBytes: state.savedBytes + savedBytes });
    if (extremeSavedBytes !== 0) this.writeState({ extremeSavedBytes: state.extremeSavedBytes + extremeSavedBytes });
  }

  /** Call it in `inTransaction`, which writes the checksum. */
  writeState(state: Partial<BackendState>): void {
    for (const [field, value] of Object.entries(state)) {
      const name = stateNames[field as keyof BackendState];
      this.#meta.set(name, value);
      this.#putMeta.run(name, value);
    }
  }

  /** Call it in a transaction. */
  writeUnusedPages(pages: number | undefined): void {
    writeUnusedPages(this.#db, pages);
    this.#unusedPages = pages;
  }

  size(): BackendSize {
    const { lastRowId, historyRows, savedBytes, extremeSavedBytes, unconvertedRowId } = this.state;
    return {
      pageBytes: this.#pageBytes,
      pages: this.#db.pragma("page_count", { simple: true }) as number,
      freePages: this.#db.pragma("freelist_count", { simple: true }) as number,
      unusedPages: this.#unusedPages,
      lastRowId,
      historyRows,
      savedBytes,
      extremeSavedBytes,
      format: this.#format,
      isConverted: this.#format === 2 && unconvertedRowId === 0,
      walBytes: this.#db.inTransaction ? 0 : this.#uncheckpointedFrames() * this.#pageBytes,
    };
  }

  /** @param options `staysOpen`: the next call continues the transaction. */
  inTransaction<T>(run: () => T, { staysOpen } = { staysOpen: false }): T {
    if (!this.#db.inTransaction) this.#db.exec("BEGIN IMMEDIATE");
    try {
      const result = run();
      if (!staysOpen) this.#commit();
      return result;
    } catch (error) {
      if (this.#db.inTransaction) this.#db.exec("ROLLBACK");
      throw error;
    }
  }

  /** Commits a dummy write of one page, which the file does not need to be complete. */
  commitDummyWrite(): void {
    const write = (): void => this.writeUnusedPages(this.#unusedPages);
    if (!hasUnusedPagesTable(this.#db)) this.inTransaction(write);
    else this.#db.transaction(write).immediate();
  }

  #commit(): void {
    // The stamp is a checksum chained over all commits, by which a start tells whether SQLite's log belongs to the
    // file.
    const { stamp, previousStamp } = stateOf(advanceStamp(this.#meta, this.#contentChecksum));
    this.#contentChecksum = 0;
    this.writeState({ stamp, previousStamp });
    if (this.#format === 2) this.#putMeta.run(metaChecksumName, metaChecksum(this.#meta));
    this.#db.exec("COMMIT");
  }

  /** The frames of SQLite's log that are not in the database file yet. A NOOP checkpoint only reports them. */
  #uncheckpointedFrames(): number {
    const [row] = this.#db.pragma("wal_checkpoint(NOOP)") as { log: number; checkpointed: number }[];
    return row === undefined ? 0 : row.log - row.checkpointed;
  }

  /** Created on the first write, so that startup does not wait for it. */
  #changeWriter(): ChangeWriter {
    this.#changes ??= new ChangeWriter(this.#db, this.#partitions, this.#format);
    return this.#changes;
  }

  #writeDigest(appliedIndex: number): void {
    for (const [name, value] of [
      [digestNames.sum, this.#digest],
      [digestNames.index, appliedIndex],
    ] as const) {
      if (this.#meta.get(name) === value) continue;
      this.#meta.set(name, value);
      this.#putMeta.run(name, value);
    }
  }

  /** @returns how the number of rows has changed. */
  #changeBucket({ bucket, key: text, value }: BucketChange): number {
    const key = bytesFromLatin1(text);
    const former = this.#getChecksum.get(bucket, key) as number | undefined;
    const checksum = value === undefined || this.#format === 1 ? 0 : bucketChecksum(bucket, key, value);
    this.#digest = addToDigest(this.#digest, bucket, checksum - (former ?? 0));
    if (value === undefined) return -this.#deleteBucket.run(bucket, key).changes;
    if (this.#format === 1) this.#putBucket.run(bucket, key, value);
    else this.#putBucket.run(bucket, key, value, checksum);
    return former === undefined ? 1 : 0;
  }
}
