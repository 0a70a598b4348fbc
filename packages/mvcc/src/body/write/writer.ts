import type { BucketChange, DataFormat } from "../../mvcc.js";
import { crc32c } from "@node-rs/crc32";
import { assert } from "@quorate/common";
import type { Statement } from "better-sqlite3";
import { bytesFromLatin1 } from "../../record/key-range.js";
import { PackedChanges } from "../../record/run.js";
import { addToDigest, computeDigest, digestNames, storedDigest } from "../format/bucket-digest.js";
import { advanceStamp, metaChecksumName, readBuckets, readMeta, stateNames, stateOf } from "../format/body-state.js";
import { ChangeWriter } from "./change-writer.js";
import { FenceKeeper } from "./fence-keeper.js";
import type { FenceEdits } from "../format/fences.js";
import type { BodyOpened, BodySize, BodyState } from "../jobs.js";
import { bucketChecksum, metaChecksum } from "../format/row-checksums.js";
import { noSavings, type Savings } from "../format/savings.js";
import { type Connection, formatOf } from "../format/schema.js";
import { hasSlack, readSlack, writeSlack } from "../format/slack.js";

/** What a flush writes. */
type FlushedChanges = Readonly<{
  runs: readonly Uint8Array[];
  bucketChanges: readonly BucketChange[];
  state: Partial<BodyState> & Pick<BodyState, "lastSeq" | "revision">;
  isPart?: boolean;
}>;

/**
 * Writes flush batches, side tables and counters to the backend, in one transaction per flush. It belongs to one
 * connection and thread.
 */
export class BodyWriter {
  readonly #db: Connection;
  readonly #fences: FenceKeeper;
  readonly #format: DataFormat;
  /** Table `meta` as this writer has left it. After a failed transaction, a new writer is needed. */
  readonly #meta: Map<string, number>;
  #end: { lastSeq: number; lastRevision: number };
  readonly #pageBytes: number;
  #slackPages: number | undefined;
  /** A checksum of the changes since the last commit. */
  #content = 0;
  #changes: ChangeWriter | undefined;
  readonly #putBucket: Statement;
  readonly #deleteBucket: Statement;
  readonly #getChecksum: Statement;
  #digest = 0;
  readonly #putMeta: Statement;

  constructor(db: Connection) {
    this.#db = db;
    this.#format = formatOf(db);
    this.#fences = new FenceKeeper(db);
    this.#pageBytes = db.pragma("page_size", { simple: true }) as number;
    this.#putBucket = db.prepare(`INSERT OR REPLACE INTO bucket VALUES (?, ?, ?${this.#format === 1 ? "" : ", ?"})`);
    this.#deleteBucket = db.prepare("DELETE FROM bucket WHERE name = ? AND key = ?");
    this.#getChecksum = db
      .prepare(`SELECT ${this.#format === 1 ? 0 : "checksum"} FROM bucket WHERE name = ? AND key = ?`)
      .pluck();
    this.#putMeta = db.prepare("INSERT OR REPLACE INTO meta VALUES (?, ?)");
    this.#meta = readMeta(db);
    this.#slackPages = readSlack(db);
    this.#end = { lastSeq: this.state.lastSeq, lastRevision: this.state.revision };
  }

  get state(): BodyState {
    return stateOf(this.#meta);
  }

  /** The stored size of the records that this writer has added to the history. */
  get addedBytes(): number {
    return this.#changes?.storedBytes ?? 0;
  }

  /** Reads the state that the store keeps in memory. That is a few thousand rows, and never the keys. */
  readOpened(): BodyOpened {
    const { fences } = this.#fences;
    return {
      state: this.state,
      fences: Array.from({ length: fences.length }, (_, i) => ({ key: fences.keyAt(i), count: fences.countAt(i) })),
      buckets: readBuckets(this.#db),
      size: this.size(),
    };
  }

  /** Where the history ends, and how many keys there are. */
  end(): { lastSeq: number; lastRevision: number; keyCount: number } {
    return { ...this.#end, keyCount: this.#fences.fences.total };
  }

  /** Writes consecutive flush batches, with their side table changes and the new state, in one transaction. */
  flush(job: FlushedChanges, step?: () => void): FenceEdits {
    const { bucketChanges, state } = job;
    const changes = new PackedChanges(job.runs);
    const firstSeq = this.#end.lastSeq + 1;
    assert(firstSeq + changes.length === state.lastSeq + 1, "a flush holds the changes it announces");
    const writer = changes.length === 0 ? undefined : this.#changeWriter();
    const write = (): FenceEdits => {
      for (const run of job.runs) this.#content = crc32c(run, this.#content);
      const savings = writer?.write(changes, firstSeq, step) ?? noSavings;
      let { bucketRows, appliedIndex } = this.state;
      if (this.#format === 2) this.#digest = storedDigest(this.#meta, appliedIndex) ?? computeDigest(this.#db);
      for (const change of bucketChanges) bucketRows += this.#changeBucket(change);
      if (this.#format === 2) this.#writeDigest(state.appliedIndex ?? appliedIndex);
      this.writeState(this.#format === 1 || bucketChanges.length === 0 ? state : { ...state, bucketRows });
      this.count(changes.length, savings);
      return this.#fences.settle();
    };
    const edits = this.inTransaction(write, { staysOpen: job.isPart === true });
    this.#end = { lastSeq: state.lastSeq, lastRevision: state.revision };
    return edits;
  }

  /**
   * Updates the counters for added or removed rows and their compression savings. Call it in the transaction that wrote
   * them.
   */
  count(rows: number, { savedBytes, extremeBytes }: Savings): void {
    const { state } = this;
    if (rows !== 0) this.writeState({ historyRows: state.historyRows + rows });
    if (savedBytes !== 0) this.writeState({ savedBytes: state.savedBytes + savedBytes });
    if (extremeBytes !== 0) this.writeState({ extremeBytes: state.extremeBytes + extremeBytes });
  }

  /** Call it in `inTransaction`, which writes the checksum. */
  writeState(state: Partial<BodyState>): void {
    for (const [field, value] of Object.entries(state)) {
      const name = stateNames[field as keyof BodyState];
      this.#meta.set(name, value);
      this.#putMeta.run(name, value);
    }
  }

  /** Call it in a transaction. */
  writeSlack(pages: number | undefined): void {
    writeSlack(this.#db, pages);
    this.#slackPages = pages;
  }

  size(): BodySize {
    const { lastSeq, historyRows, savedBytes, extremeBytes, unconvertedSeq } = this.state;
    return {
      pageBytes: this.#pageBytes,
      pages: this.#db.pragma("page_count", { simple: true }) as number,
      freePages: this.#db.pragma("freelist_count", { simple: true }) as number,
      slackPages: this.#slackPages,
      lastSeq,
      historyRows,
      savedBytes,
      extremeBytes,
      format: this.#format,
      isConverted: this.#format === 2 && unconvertedSeq === 0,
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
  touch(): void {
    const write = (): void => this.writeSlack(this.#slackPages);
    if (!hasSlack(this.#db)) this.inTransaction(write);
    else this.#db.transaction(write).immediate();
  }

  #commit(): void {
    const { stamp, previousStamp } = stateOf(advanceStamp(this.#meta, this.#content));
    this.#content = 0;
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
    this.#changes ??= new ChangeWriter(this.#db, this.#fences, this.#format);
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
