// The public interface of the store, a multi-version key-value store with etcd's semantics.
//
// Applying a log entry must not wait for a disk write. Changes therefore go to an in-memory write buffer, which a store
// thread flushes to a SQLite backend in one transaction with the applied index. Reads merge the two. After a crash, the
// caller replays its log from that index.
//
// A "record" is an encoded `mvccpb.KeyValue`. The "history" has one row for each change, in revision order, and a row
// ID (`rowId`) is the number of that row. "Side tables" are etcd's other buckets, for leases, members, users and the
// like. A "scrub" verifies the whole file. A method that returns `Steps` is a generator that yields between short
// steps, so that other work can run on the same thread.
import type {
  Clock,
  LeaseId,
  Logger,
  LogIndex,
  Meter,
  Revision,
  SpanContext,
  Steps,
  Term,
  Tracer,
  Wait,
  WaitingSteps,
} from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type { KeyRange } from "./record/key-range.js";
import type { UsageQuery, UsageReport } from "./record/usage-tally.js";

/** 1: releases up to 0.1.0. 2: checksums and compression. */
export type DataFormat = 1 | 2;

/** Options for opening a store. Sizes are in bytes. */
export type MvccOptions = Readonly<{
  /** The database file; its directory must exist. A missing file is created with mode 0600. */
  path: string;
  /** True (the default): SQLite is written by a thread of its own. False: in the calling thread, for simulation and small tools. */
  storeThread?: boolean;
  /**
   * The size of the write buffer ("head" in option and method names) at which `isHeadFull` becomes true. Default 64
   * MiB.
   */
  headBytesMax?: number;
  /**
   * Memory for the changes of one `write`. A larger write goes to the database in parts of this size. Default 2 MiB.
   */
  transactionBytes?: number;
  /** Buffered changes of this size are flushed at once; fewer wait for `flushDelayMs`. Default 16 MiB. */
  flushBytes?: number;
  /**
   * How long a change may remain unflushed under continuous writes. Default 2000, or 4000 with a store thread, so that
   * the periodic checkpoint comes first. After an idle checkpoint interval, a single change remains unflushed for 100 ms.
   */
  flushDelayMs?: number;
  /**
   * Memory for reading and writing the file: a quarter as page cache of the writing connection, an eighth of the reading
   * one, a quarter for records that are read often, and the rest for keys that were written lately. 128 MiB.
   */
  cacheBytes?: number;
  /** Bounds of single caches, in place of their shares of `cacheBytes`. 0 switches one off. */
  caches?: Partial<CacheBounds>;
  /**
   * The temporary file for cached blocks, each with the records of a key range, that do not fit into memory: beside the
   * database and at most 2 GiB by default. `bytesMax: 0` switches it off.
   */
  blockFile?: Readonly<{ directory?: string | undefined; bytesMax?: number | undefined }>;
  /** How much of the file is read into the page cache in the background after opening. Default 0. */
  preloadBytes?: number;
  /**
   * The maximum number of reader threads for a `PieceSink`. They start on demand. From 2 on, `prefetch` may add one.
   * Default 2.
   */
  readThreads?: number;
  /** A store with a smaller uncompressed size uses no reader threads while it is cached. Default 0. */
  readThreadsFromBytes?: number;
  /** Memory for the records that reader threads have read ahead. Default 8 MiB. */
  readAheadBytes?: number;
  /** How many copies and scrubs run at once, each in a thread of up to 30 MB. While that many run, ranges use no reader threads. No limit. */
  copyThreads?: number;
  /** Size of V8's young generation in the store thread. 24 MiB. */
  threadYoungBytes?: number;
  /** The format of a new file; 2 by default. An existing file keeps its format until `upgradeFormat`. */
  format?: DataFormat;
  /** A conversion to format 2 that makes the file larger waits while this many bytes are in use. No limit by default. */
  conversionBytesMax?: number;
  /**
   * A compaction that removes at least this much copies the other rows into a new file, if that is cheaper than
   * removing them in place. 0: whatever the cost. Default 8 MiB.
   */
  compactionRewriteBytes?: number | undefined;
  /**
   * For a fast replay of a log. Compactions still reject older reads at once, but they take no hash, and remove their rows
   * together once the store has grown by this much, or when `whenCompacted` or `defragment` waits. The default, 0, turns this off.
   */
  compactionBacklogBytes?: number | undefined;
  /**
   * Memory for the checksums with which the hash of a compaction skips unchanged records. They take less than 1% of the store's
   * size before compression. With less than that, more of the neighbors of each removed record are read. 32 MiB.
   */
  compactionHashBytes?: number | undefined;
  /** Each compaction reads and verifies this much of the unchanged records, in rotation. 16 MiB. */
  compactionVerifyBytes?: number | undefined;
  /** The limit that the caller enforces on `chargedBytes`. Near it, compactions work in place. None by default. */
  quotaBytes?: number | undefined;
  /** Page size of a new file: 4096 (the default), 8192, 16384. */
  pageBytes?: number;
  /** WAL size from which a checkpoint is started. 96 MiB. */
  checkpointBytes?: number;
  /**
   * The database file by itself, without SQLite's log, is at most this many milliseconds behind, as long as no backup is being made.
   * 3000 with a store thread. Without one there is no such bound by default, since each checkpoint blocks the caller.
   */
  checkpointIntervalMs?: number;
  /** Rows examined in one slice of a compaction. Default 1000. */
  compactionBatchLimit?: number;
  /** Pause between two slices of a compaction, in milliseconds. Default 10. */
  compactionSleepMs?: number;
}>;

/**
 * Bytes in the caches of a store: for blocks of records, for the index of the block file, and for recently written
 * keys.
 */
type CacheUse = Readonly<{ blockBytes: number; blockIndexBytes: number; recentBytes: number }>;

/** Bytes that each cache may take, SQLite's page caches included. */
type CacheBounds = CacheUse & Readonly<{ writerPageBytes: number; readerPageBytes: number }>;

/** The injected dependencies of the store. */
export type MvccPorts = Readonly<{
  clock: Clock;
  logger: Logger;
  meter: Meter;
  tracer?: Tracer | undefined;
  /**
   * Called when background work finds corruption and the store continues without that work. By default it is logged.
   */
  damaged?: ((error: Error) => void) | undefined;
  /** Slows the background work of threads down. Absent: it runs at full speed. */
  pacing?: Pacing | undefined;
  /**
   * For simulation, with `storeThread: false`: decides when a job that writes to the file runs, or with which error it fails instead.
   * Absent: it runs immediately.
   */
  scheduleWrite?: ((run: () => void, fail: (error: Error) => void) => void) | undefined;
  /** For simulation, with `storeThread: false`: decides when the next slice of a copy or a scrub runs. Absent: it follows immediately. */
  scheduleSlice?: ((run: () => void) => void) | undefined;
  /** For simulation, with `storeThread: false`: the free space beside a file. */
  freeBytes?: ((path: string) => number) | undefined;
  /** Measures the free space for copies; undefined counts as enough. It must not reject. Absent: the file system is asked. */
  measureFreeBytes?: (() => Promise<number | undefined>) | undefined;
  /**
   * Called before each job on the file. The job waits for a returned promise, so the caller's own files reach the disk
   * first.
   */
  writeBarrier?: (() => Promise<void> | undefined) | undefined;
  /** Called when the store cannot continue (files removed, I/O error, broken invariant). The process must exit. */
  fatal: (error: Error) => void;
}>;

/** Identifies a log entry. Index 0 with term 0 precedes all entries. */
export type EntryId = Readonly<{ index: LogIndex; term: Term }>;

/** The metadata of a key. */
export type KeyMeta = Readonly<{
  createRevision: Revision;
  modRevision: Revision;
  version: number;
  lease: LeaseId | undefined;
}>;

/** What to order a range by. */
export type RangeSort = Readonly<{
  order: "none" | "ascend" | "descend";
  target: "key" | "version" | "create" | "mod" | "value";
}>;

/** Consecutive records of a range. While `needsValues` returns false, it may have neither `bytes` nor `records`. */
export type RangePiece = Readonly<{
  count: number;
  /** The length of `bytes`. */
  length: number;
  /** The records, encoded as the field `kvs` of a `RangeResponse`. The receiver owns this memory. */
  bytes: Uint8Array | undefined;
  /** Views of `bytes`. */
  records: readonly Uint8Array[];
}>;

/** Receives the chunks of a result that reader threads have fetched. */
export interface PieceSink {
  /** Called in place of `emit`, in the order of the result. */
  take(chunk: RangePiece): void;
  /**
   * The current step ends because a thread is reading. If the caller does not wait, the next step reads from the disk
   * itself.
   */
  waitFor(wait: Wait): void;
}

/** Options that control how a `Snapshot` delivers the values of a large result. */
export type ValueDelivery = Readonly<{
  /** Called before each step. While it returns false, `pieces` may receive lengths without records. */
  needsValues?: (() => boolean) | undefined;
  /** Called once, at the first large records of a range, with an estimate of the bytes that are still to come. */
  expect?: ((bytes: number) => void) | undefined;
  /** With this, long ranges of large records in key order are read by threads. */
  pieces?: PieceSink | undefined;
}>;

/** A range read. Filters left out are off. */
export type RangeQuery = ValueDelivery &
  Readonly<{
    range: KeyRange;
    /** Undefined: the newest. */
    revision?: Revision | undefined;
    /** Undefined: all. */
    limit?: number | undefined;
    /** Undefined: byte order of the keys. */
    sort?: RangeSort | undefined;
    keysOnly?: boolean | undefined;
    countOnly?: boolean | undefined;
    minMod?: Revision | undefined;
    maxMod?: Revision | undefined;
    minCreate?: Revision | undefined;
    maxCreate?: Revision | undefined;
    /** A second limit, only for `range`: once the result has this size, it ends and `more` is set. */
    bytesMax?: number | undefined;
  }>;

/** The result of a range read. */
export type RangeResult = Readonly<{
  /** The store's revision at the time of the read, not the requested revision. */
  revision: Revision;
  /** Keys in the range at that revision, before filters and limit. */
  count: number;
  /** True when a limit cut something off. */
  more: boolean;
  /** Encoded mvccpb.KeyValue each, ready to be framed. May be views into one larger buffer. */
  records: readonly Uint8Array[];
}>;

/** The totals of a range, which are known once its whole result has been read. */
export type RangeTotals = Pick<RangeResult, "count" | "more">;

/** Takes the next records of a scan. @returns false when it wants no more. */
export type RecordConsumer = (records: readonly Uint8Array[]) => boolean;

/** The memory that a snapshot may use. No bound changes a result. */
export interface ReadMemory {
  /** The number of bytes to read in one step. Called for each step. */
  stepBytes(): number;
  /** Reserves memory for one pass of a sort. @returns its size. A larger result takes several passes. */
  reserveSort(): number;
  releaseSort(bytes: number): void;
  /** A sort of several passes is refused when its whole result would take more memory than this. */
  readonly sortedBytesMax: number;
  /** Reports that this many bytes have been read. */
  allocated(bytes: number): void;
}

/**
 * The store as of the moment when this was opened, read in steps of bounded time and memory. It
 * holds physical compaction off until it is closed. After `install`, reads throw "mvcc/replaced".
 */
export interface Snapshot {
  readonly revision: Revision;
  readonly compactedRevision: Revision | undefined;
  /** The oldest revision that a query may name. */
  readonly oldestRevision: Revision;
  get(key: Uint8Array): Uint8Array | undefined;
  getMeta(key: Uint8Array): KeyMeta | undefined;
  /** For loops over `get` and `getMeta`: true when they should yield. The next step begins with this call. */
  isStepOver(): boolean;
  /** Hands records to `take` in key order. With `keysOnly` they have no values. */
  scan(range: KeyRange, options: Readonly<{ keysOnly: boolean }>, take: RecordConsumer): Steps<void>;
  /**
   * Hands the result of a query to `emit`, in order. The result is whole when the steps have ended.
   * @throws MvccError "mvcc/compacted", "mvcc/future-revision", "mvcc/sort-too-large".
   */
  range(query: RangeQuery, emit: (records: readonly Uint8Array[]) => void, parent?: SpanContext): Steps<RangeTotals>;
  /**
   * Replays a write of the next revision in this snapshot only, so that reads without a revision see the state
   * inside of that transaction. The store does not change.
   */
  put(put: KeyPut): void;
  deleteRange(range: KeyRange): void;
  /** Reads the next revision from now on, which is equivalent to replaying all writes of its committed transaction. */
  readNextRevision(): void;
  /** Undoes `put`, `deleteRange` and `readNextRevision`. */
  discardWrites(): void;
  close(): void;
}

/** One chunk of a large range. A large record has its own buffer, which `free` of @quorate/common releases early. */
export type RangeChunk = Readonly<{ records: readonly Uint8Array[]; done: boolean }>;

/**
 * Reads a large range in bounded chunks, at one revision and in key order. Blocks physical compaction until it is
 * closed.
 */
export interface RangeCursor {
  /** The revision that is read. */
  readonly revision: Revision;
  /** The store's revision when the cursor was opened. */
  readonly storeRevision: Revision;
  /** Keys in the range at `revision`. */
  readonly count: number;
  /** The next records: at most `maxRecords`, and no further one once `maxBytes` are reached. An empty chunk is the last one. */
  next(limits: { maxRecords: number; maxBytes: number }): RangeChunk;
  close(): void;
}

/** One change of one key. */
export interface Change {
  readonly kind: "put" | "delete";
  readonly key: Uint8Array;
  /** The key as a string with one character per byte. Such strings compare like their bytes. */
  readonly keyLatin1: string;
  readonly revision: Revision;
  /** The index among the changes of its revision, from 0: etcd's sub revision. */
  readonly sub: number;
  /** An encoded mvccpb.KeyValue. For a deletion it has only key and mod_revision. */
  readonly record: Uint8Array;
  /**
   * The length of the value, 0 for a deletion. The store's own changes provide it, because reading `record` may cost a
   * copy.
   */
  readonly valueBytes?: number;
  /** The length of the key. The changes of a commit provide it, because that is cheaper than creating `keyLatin1`. */
  readonly keyBytes?: number;
  /** The key's record one revision earlier, read lazily. Undefined if there was none or it has been compacted. */
  readonly previous: Uint8Array | undefined;
}

/** The result of a commit: the new revision and the changes in order. Without changes, the revision stays the same. */
export type Committed = Readonly<{ revision: Revision; changes: readonly Change[] }>;

/** A commit whose changes were too many to be kept in memory. They are in the history. */
export type LargeCommit = Readonly<{ revision: Revision; changeCount: number }>;

/**
 * A put. "keep" is etcd's ignore_value or ignore_lease, and requires an existing key. `value` must not change
 * afterwards.
 */
export type KeyPut = Readonly<{ key: Uint8Array; value: Uint8Array | "keep"; lease: LeaseId | undefined | "keep" }>;

/** One operation of `write`. */
export type Write =
  | (KeyPut & Readonly<{ kind: "put" }>)
  | Readonly<{ kind: "delete"; range: KeyRange }>
  /** Deletes the keys that are attached to a lease, in key order. It cannot be combined with "put" or "delete". */
  | Readonly<{ kind: "delete-leased"; lease: LeaseId }>
  /** Starts the next revision, unless the current one has no changes. */
  | Readonly<{ kind: "next-revision" }>
  | (BucketChange & Readonly<{ kind: "bucket" }>);

export type WriteOptions = Readonly<{
  /** As in `begin`. */
  link?: SpanContext | undefined;
  /** Sees the changes of a large commit in parts, before they are committed. A retry shows them again. */
  onPart?: ((changes: readonly Change[]) => void) | undefined;
}>;

/** The result of `write`. `counts` has the number of keys that each operation changed. */
export type Written = Readonly<{ committed: Committed | LargeCommit; counts: readonly number[] }>;

/** Reads the changes of one revision in chunks. Blocks physical compaction until it is closed. */
export interface RevisionReader {
  /**
   * False if the preceding revision was already compacted when the reader was opened. No change has a `previous` then.
   */
  readonly hasPrevious: boolean;
  /**
   * The changes whose `rowId` lies from `first` to `last`, in order. Valid until the store changes.
   * @throws MvccError "mvcc/replaced", "mvcc/closed".
   */
  changes(first: number, last: number): Iterable<Change & Readonly<{ rowId: number }>>;
  /** Opens another reader of the same changes, which must be closed separately. */
  copy(): RevisionReader;
  close(): void;
}

/**
 * Reads the history, including later writes, as if no later compaction had happened. Blocks those compactions
 * physically until it is closed.
 */
export interface HistoryReader extends Pick<Mvcc, "revision" | "compactedRevision" | "history" | "openRevision"> {
  /** False after `close`, and when the store has been closed or replaced. */
  readonly isOpen: boolean;
  close(): void;
}

/** Changes of whole revisions, ascending. */
export type HistoryBatch = Readonly<{
  changes: readonly Change[];
  /** The first revision that was not examined, or the store's revision + 1 if all were. */
  next: Revision;
}>;

/** Bounds of one `history` read. At least one whole revision is read, unless it is above `revisionBytesMax`. */
export type HistoryLimits = Readonly<{
  /** Revisions with at least one change in `range`. */
  revisionsMax: number;
  bytesMax: number;
  /** The read ends before a revision that takes more memory, even before the first: `next` is `from` then. */
  revisionBytesMax?: number | undefined;
  /** No further revision is begun after this many changes, those outside `range` included. Default 10,000. */
  rowsMax?: number | undefined;
  /** Undefined: all keys. */
  range?: KeyRange | undefined;
}>;

/** Bounds of a `HistorySearch`. Work is counted in rows that are looked at. */
export type HistorySearchLimits = Readonly<{
  /** Work of one step. */
  stepRows: number;
  /** If there are more changes, the search finds only the first ones, and its `end` is lower. */
  changesMax: number;
  /** The work above which the search is abandoned, given the rows that `history` would read instead. */
  workMax(scannedRows: number): number;
}>;

/** A search for the changes of one range. The store may change between its steps. It needs no closing. */
export interface HistorySearch {
  /** Rows that it has looked at. */
  readonly work: number;
  /** The first revision that it does not cover. */
  readonly end: Revision;
  /**
   * "abandoned": use `history`, because that is cheaper or a compaction has reached the first revision.
   * @throws MvccError "mvcc/corrupt", "mvcc/replaced", "mvcc/closed".
   */
  step(): "searching" | "found" | "abandoned";
  /** As `history`, for revisions before `end`. Call it right after a `step` that returned "found". */
  read(from: Revision, limits: Omit<HistoryLimits, "range">): HistoryBatch;
}

/** The state that a `put` replaced. `previous` is read lazily, and only until the transaction ends. */
export interface PutResult {
  readonly previous: Uint8Array | undefined;
  readonly previousLease: LeaseId | undefined;
}

/** What `deleteRange` removed, in byte order of the keys. */
export type DeleteResult = Readonly<{
  deleted: number;
  previous: readonly Uint8Array[];
  leases: readonly Readonly<{ key: Uint8Array; lease: LeaseId }>[];
}>;

/** All changes of one log entry. Nothing is visible outside before `commit`. */
export interface WriteTransaction {
  /** The revision of its changes: the store's revision + 1, plus one for each `nextRevision`. */
  readonly revision: Revision;
  /** True when a key was changed since the beginning, or since the last `nextRevision`. */
  readonly hasChanges: boolean;
  get(key: Uint8Array): { readonly meta: KeyMeta; readonly record: Uint8Array } | undefined;
  /** As `get`, without reading the value. */
  getMeta(key: Uint8Array): KeyMeta | undefined;
  /** Sees the transaction's own writes when no revision is named. */
  range(query: RangeQuery): RangeResult;
  /**
   * Puts one key. `value` must not change afterwards, because a long value is not copied until it is flushed.
   * @throws MvccError "mvcc/key-not-found" for "keep" on a key that does not exist; nothing has changed then.
   */
  put(put: KeyPut): PutResult;
  /**
   * @param options `previousBytesMax` limits the size of the previous records that are returned, but not the deletion.
   */
  deleteRange(range: KeyRange, options: { wantPrevious: boolean; previousBytesMax?: number }): DeleteResult;
  /** @throws MvccError "mvcc/compacted" at or below the last one, "mvcc/future-revision" above the current revision. */
  compact(revision: Revision): void;
  setBucket(bucket: string, key: string, value: Uint8Array | undefined): void;
  /**
   * Starts the next revision, unless the current one has no changes. For entries with several revisions, such as lease
   * expiry.
   */
  nextRevision(): void;
  commit(): Committed;
  abort(): void;
}

/** The hash of the whole history, as etcd's HashKV. */
export type HashKvResult = Readonly<{
  hash: number;
  /** The compaction the hash is relative to; undefined: never compacted. */
  compactRevision: Revision | undefined;
  hashRevision: Revision;
  /** The store's current revision. */
  revision: Revision;
}>;

/**
 * The recipient of a copy. A peer's copy waits only for other peers' copies. A client's also waits for an overdue
 * compaction.
 */
export type CopyPurpose = "peer" | "backup" | "client";

/** The purpose is "client" with `mayWait`, and otherwise "peer" by default. `client` names the receiver in the log. */
export type CopyOptions = Readonly<{ mayWait?: boolean; purpose?: CopyPurpose; client?: string | undefined }>;

/** A point-in-time copy of the store in a temporary file. */
export interface StoreCopy {
  readonly sizeBytes: number;
  /**
   * Reads the file from `fromByte` on, in chunks of at most `bytes` that the caller owns. May be called repeatedly and
   * concurrently.
   */
  chunks(bytes: number, fromByte?: number): AsyncIterable<Uint8Array>;
  /** Removes the copy. */
  close(): void;
}

/** A consistent copy of the database itself. */
export interface Backup extends StoreCopy {
  /** The file, which may be read until the copy is closed. */
  readonly path?: string;
  /** The last entry in the copy. It is at least the entry that was applied when the backup was requested. */
  readonly applied: EntryId;
  /** The revision after that entry. */
  readonly revision: Revision;
  /** A side table as the copy has it. */
  bucket(name: string): ReadonlyMap<string, Uint8Array>;
}

/**
 * The database file itself, which is verified while it is read. `chunks` withholds the last chunk until all bytes
 * are verified, and throws if verification fails or the store needs the file again.
 */
export interface LiveBackup extends Backup {
  readonly verified: Promise<void>;
  /** Resolves when it has ended, for whatever reason, and no longer holds the file. */
  readonly released: Promise<void>;
  /** The highest offset that any reader has reached. */
  readonly readBytes: number;
}

/** Bytes of the database file, and an estimate of those that it would have after `defragment`. */
export type StoreSize = Readonly<{ totalBytes: number; inUseBytes: number }>;

/** What a scrub has verified. `uncheckedRecords` have format 1, so only their structure could be checked. */
export type ScrubResult = Readonly<{ records: number; uncheckedRecords: number }>;

/** `onProgress` gets a fraction that never decreases. */
export type UsageOptions = Readonly<{ signal?: AbortSignal | undefined; onProgress?: (fraction: number) => void }>;

export type ScrubOptions = Readonly<{
  signal?: AbortSignal | undefined;
  onProgress?: ((fraction: number) => void) | undefined;
}>;

/** A number of keys and their total length. */
export type KeyVolume = Readonly<{ keys: number; bytes: number }>;

/** A key and the lease that it is attached to. */
export type Attachment = Readonly<{ lease: LeaseId; key: Uint8Array }>;

/**
 * The store: the revisions of keys, the side tables, and the log entry that they reflect. It has one writer at a time,
 * and all reads are synchronous.
 */
export interface Mvcc {
  /** The current revision, which is 1 in a new store. */
  readonly revision: Revision;
  /**
   * Reads below this revision are rejected, even if the rows still exist. Undefined if the store was never compacted.
   */
  readonly compactedRevision: Revision | undefined;
  /** The last entry applied, in memory. */
  readonly applied: EntryId;
  /** The last entry in the database file. A power failure may lose it. */
  readonly flushed: EntryId;
  /** The last entry that survived a synced checkpoint: the log may drop entries up to it. */
  readonly durable: EntryId;
  /** The format of the file. `install` can lower it. */
  readonly format: DataFormat;
  /** True when the file has format 2, and no row of format 1 is left. */
  readonly isConverted: boolean;
  /**
   * @param link the span of the request behind the entry, if it is sampled: `mvcc.txn` is its child, and the flush that writes the changes links to it.
   * @throws AssertionError when another transaction is open or the entry is not later than `applied`.
   */
  begin(entry: EntryId, link?: SpanContext): WriteTransaction;
  /**
   * Applies the writes of one entry atomically, in bounded memory and in steps of bounded time,
   * however many keys they change. Small writes take one step. No other entry may be applied before
   * the steps have ended, and the last step must be followed by `WatchHub.publish` without a pause.
   * A full disk makes it wait.
   * @throws MvccError "mvcc/key-not-found"; nothing has changed then.
   */
  write(entry: EntryId, writes: readonly Write[], options?: WriteOptions): WaitingSteps<Written>;
  /** A hint that these keys will soon be written. Only while the file is known to be uncached, a thread reads the first of them ahead. */
  prefetch(keys: Iterable<Uint8Array>): void;
  /** Advances `applied` past an entry that does not change the store. */
  markApplied(entry: EntryId): void;
  /**
   * @param parent the span of the request, if it is sampled: `mvcc.range` is its child.
   * @throws MvccError "mvcc/compacted", "mvcc/future-revision".
   */
  range(query: RangeQuery, parent?: SpanContext): RangeResult;
  /**
   * Reads in key order and ignores `limit`, sort, filters and `keysOnly`: see `recordsNeeded` and `arrangeRecords`.
   * @throws as `range`.
   */
  openRange(query: RangeQuery, parent?: SpanContext): RangeCursor;
  /**
   * @param options `oldest`: the oldest revision that will be read; the present one by default.
   * @throws as `range`, about `oldest`.
   */
  openSnapshot(options?: Readonly<{ oldest?: Revision | undefined; memory?: ReadMemory | undefined }>): Snapshot;
  /** @throws as `range`. */
  openRevision(revision: Revision): RevisionReader;
  /** Keeps the history that is readable now. The caller closes it. Only for `WatchHub`; it can change in any release. */
  openHistory(): HistoryReader;
  /** The keys from `from` on that are attached to a lease, in byte order. Valid until the store changes. */
  leasedKeys(lease: LeaseId, from?: Uint8Array): Iterable<Uint8Array>;
  /**
   * Estimates the keys of a range or a lease. Deletions that have not been flushed are not subtracted.
   * A long range is sampled; for a lease, the time grows with the number of its keys.
   */
  keyVolume(selection: KeyRange | LeaseId): KeyVolume;
  /** @throws as `range`. */
  count(range: KeyRange, revision?: Revision): number;
  /** @throws MvccError "mvcc/compacted" when `from` is below the compacted revision. */
  history(from: Revision, limits: HistoryLimits): HistoryBatch;
  /** Finds the changes of a range from a revision on, at the cost of its own keys and changes. `history` reads those of all keys. */
  searchHistory(range: KeyRange, from: Revision, limits: HistorySearchLimits): HistorySearch;
  /** The key's record as of `revision`; undefined when it did not exist or that has been compacted. */
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined;
  /** The argument for opening a read replica (`Mirror`), which serves ranges in another thread of this process. */
  readonly replicaLocation: MirrorPlace;
  /**
   * Encodes the update that brings a read replica from `seen` to the current state. The caller joins the parts into one
   * message. No transaction may be open.
   */
  news(seen: MirrorState): Uint8Array[];
  /** @throws MvccError "mvcc/compacted", "mvcc/future-revision". */
  hashKv(revision: Revision | undefined, parent?: SpanContext): Promise<HashKvResult>;
  /** CRC-32C over the whole logical content, side tables included, the applied entry excluded. */
  hash(parent?: SpanContext): Promise<number>;
  /** Waits until the physical work up to the present compaction revision is over, and `size` reflects it. */
  whenCompacted(): Promise<void>;
  size(): StoreSize;
  /** The bytes that would be in use without compression. */
  uncompressedBytes(): number;
  /**
   * The size that a quota should count: the file, with records that shrink to less than 1/64 at their original size.
   * Otherwise a small file could expand to terabytes in a response or a snapshot.
   */
  chargedBytes(): number;
  keyCount(): number;
  /** The memory that unflushed changes take. */
  writeBufferBytes(): number;
  /** True when the write buffer has reached its limit. Apply should then wait for `onHeadDrained`. */
  isHeadFull(): boolean;
  /** True while a write to the database waits for free space. */
  isDiskFull(): boolean;
  /** Calls `run` once, as soon as the write buffer is at most half full. */
  onHeadDrained(run: () => void): void;
  /**
   * The keys that are attached to a lease in the database file. Call it at startup, before the first transaction.
   * @throws AssertionError when something was applied since the file was opened.
   */
  attachments(): Iterable<Attachment>;
  /** A small side table, by latin1 key. */
  bucket(name: string): ReadonlyMap<string, Uint8Array>;
  /** An index at and after which the side table has had its current content. */
  bucketUnchangedSince(name: string): LogIndex;
  /** Waits until all that is applied now is in the database file. */
  flush(): Promise<void>;
  /** Flushes and syncs, which advances `durable`. */
  checkpoint(): Promise<void>;
  /**
   * Physical compaction waits while a copy is made. Copies are written one at a time, and given up before the disk is full.
   * @param options `mayWait`: a compaction that copies have delayed by a minute comes first.
   * @throws MvccError "mvcc/corrupt" when the store fails verification; "mvcc/no-space".
   */
  backup(signal?: AbortSignal, options?: Readonly<{ mayWait?: boolean }>): Promise<Backup>;
  /**
   * A backup without a temporary file. Checkpoints and physical compaction wait until it is closed. It fails if that
   * takes longer than 30 s plus 1 s for each 10 MB, if SQLite's log grows too much, or if a write fails.
   * @returns undefined when `backup` should be used: another reader holds the file, or most of it is unused.
   */
  liveBackup(): Promise<LiveBackup | undefined>;
  /** Like `backup` with `mayWait`, but `program` writes the copy in a format of its own: see `DatabaseReader`. */
  copy(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy>;
  /**
   * Like `copy`, but it resolves once the size is known. The bytes are produced on demand, and can be read only once.
   * A file is only written when a slow reader holds a compaction up.
   */
  stream(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy>;
  /** Verifies the whole file in the background. @throws MvccError "mvcc/corrupt", "mvcc/replaced"; the signal's reason. */
  scrub(options?: ScrubOptions): Promise<ScrubResult>;
  /**
   * Adds up live keys and history by prefix at one revision, in the background. It reads the whole history.
   * A compaction beyond that revision waits; what an earlier one removes meanwhile may or may not be counted.
   * @throws as `scrub`.
   */
  usage(query: UsageQuery, options?: UsageOptions): Promise<UsageReport>;
  /**
   * Switches the file to format 2, which releases up to 0.1.0 cannot open. The switch is immediate;
   * the existing rows are converted in the background.
   */
  upgradeFormat(): Promise<void>;
  /**
   * Replaces the database with the complete, synced file at `path`, such as a snapshot from another member. That file
   * is moved, and supplies the revision, compaction, applied entry and side tables. Reads use the old file until the
   * switch. Work in progress on the old file (cursors, hashes, backups, waits for a flush) fails with "mvcc/replaced".
   * The new state is durable when the promise resolves.
   *
   * A crash in between may leave the old file without its last changes, and the new one at `path`. Call
   * `replaceDatabase` at the next start in that case.
   * @throws MvccError "mvcc/cannot-open", "mvcc/foreign-file", "mvcc/newer-format" or "mvcc/corrupt" for the file at
   * `path`; nothing has changed then. AssertionError if a transaction is open.
   */
  install(path: string): Promise<void>;
  /**
   * Waits for the compactions that have been applied, and rewrites the database into a new file without
   * their records. Reads and writes go on. Without space for that, it frees what it can in place.
   * @throws MvccError "mvcc/no-space", whose reason says what was freed and what was not; "mvcc/corrupt";
   * "mvcc/replaced". The data is unchanged then.
   */
  defragment(parent?: SpanContext): Promise<void>;
  /** Frees the page caches and spare write memory, for an idle store. They fill again on demand. */
  releasePages(): void;
  /** Empties all caches that can be emptied, for a process that is short of memory. */
  evictCaches(): void;
  cacheUse(): CacheUse;
  /** Flushes, syncs and closes. Later calls that need the file fail with "mvcc/closed". */
  close(): Promise<void>;
}

/** One change of a side table. `value` undefined: removed. */
export type BucketChange = Readonly<{ bucket: string; key: string; value: Uint8Array | undefined }>;

/**
 * Tells a read replica where its store is. It is plain data, so it can be sent to another thread. `guard` is a mutex
 * that is held while the file is opened or replaced.
 */
export type MirrorPlace = Readonly<{ path: string; guard: SharedArrayBuffer }>;

/** How far a read replica has caught up with its store. `file` is -1 before it has opened a file. */
export type MirrorState = Readonly<{
  /** The generation of the database file, which increases whenever the file is replaced. */
  file: number;
  /** The row ID of the last change that the replica has found in the file. */
  flushedRowId: number;
  /** The row ID of the last change that the replica has, flushed or not. */
  lastRowId: number;
}>;

/**
 * Writes a copy in a format of its own. `write` does so in the calling thread. `thread` is a worker module that does
 * the same, with the request as its `workerData`.
 */
export type CopyProgram = Readonly<{ thread: URL; write(request: CopyRequest): void }>;

/**
 * The source and target of a copy. `to` is an empty file. The history of `from` is append-only during the copy,
 * so it can be read with `isFrozen`.
 */
export type CopyRequest = Readonly<{
  from: string;
  to: string;
  /** The `memory` of a `Pacing`. */
  pacing?: SharedArrayBuffer | undefined;
  /** For `stream`, the ring buffer of a `CopyOutput`, to which the thread writes instead of the file. */
  ring?: SharedArrayBuffer | undefined;
}>;
