// The protocol between the store and its SQLite backend. The main thread must not block on writes, so it sends each one
// to the store thread as a job. Jobs run one at a time, and long work is divided into slices so that flushes can run in
// between. A "flush" job commits buffered changes; most others are maintenance.
import type { BucketChange, DataFormat } from "../mvcc.js";
import type { MvccFault } from "../mvcc-error.js";
import type { Latin1Span } from "../record/key-range.js";
import type { PrefixQuery, SpaceSums } from "../record/space-sums.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";
import type { PartitionEdits } from "./format/partitions.js";
import type { CompressionSavings } from "./format/compression-savings.js";

/** The counters in the table `meta`. The compaction revisions are stored plus one, so that 0 can mean "none". */
export type BackendState = CompressionSavings &
  Readonly<{
    appliedIndex: number;
    appliedTerm: number;
    revision: number;
    /** The revision of the last applied compaction + 1, or 0. */
    compactedPlusOne: number;
    /** The revision + 1 of the last compaction whose rows have been removed, or 0. */
    finishedPlusOne: number;
    /** Each change is one row of the history, and these rows are numbered from 1. */
    lastRowId: number;
    /** Rows of the history. */
    historyRows: number;
    /** Rows of all side tables, which are etcd's buckets other than "key". Only data format 2 counts them. */
    bucketRows: number;
    /** In an upgraded file, the row ID from which rows may still have format 1. It is 0 if none has. */
    unconvertedRowId: number;
    /** A checksum chained over the commits to this file, and its value before the last one. They tie SQLite's log to the file. */
    stamp: number;
    previousStamp: number;
  }>;

/** The state that is loaded when the backend is opened. */
export type BackendContents = Readonly<{
  state: BackendState;
  /** Consecutive key ranges, each with its first key and its number of keys. */
  partitions: readonly Readonly<{ key: string; count: number }>[];
  buckets: readonly Readonly<{ bucket: string; key: string; value: Uint8Array }>[];
  size: BackendSize;
}>;

/** The size of the file and of SQLite's log, after a job. */
export type BackendSize = CompressionSavings &
  Readonly<{
    pageBytes: number;
    pages: number;
    freePages: number;
    /**
     * The pages that a rewrite would save beyond the free ones, or undefined if that has not been measured in this
     * file.
     */
    unusedPages: number | undefined;
    walBytes: number;
    lastRowId: number;
    historyRows: number;
    format: DataFormat;
    /** Every row has format 2. */
    isConverted: boolean;
  }>;

/** The size that the file would have after a defragmentation. */
export function inUseBytesOf({ pages, freePages, unusedPages = 0, pageBytes }: BackendSize): number {
  const usedPages = pages - freePages;
  // The estimate of unused space is out of date while a compaction runs, and after an earlier release has written to
  // the file.
  return (unusedPages < usedPages ? usedPages - unusedPages : usedPages) * pageBytes;
}

/**
 * The state of a rewrite, which copies the database into a new, compact file:
 * - "copied": only newer changes are missing. "busy": nothing is missing, but a reader has blocked the checkpoint.
 * - "no-space", "failed": the new file has been removed.
 * - "mount-point": the file cannot be replaced, so nothing was begun. "unneeded": a compaction has just rewritten it.
 */
export type RewriteState = Readonly<
  | { kind: "copying" | "copied" | "busy" | "complete" }
  | { kind: "no-space"; neededBytes: number }
  | { kind: "mount-point" }
  | { kind: "unneeded" }
  | { kind: "failed"; fault: MvccFault }
>;

/**
 * The size of a compaction, estimated from the superseding rows. `leafBytes` excludes overflow pages, which are freed
 * without being written. `runs` counts the groups of adjacent rows.
 */
export type RemovalEstimate = Readonly<{ bytes: number; leafBytes: number; runs: number }>;

/** Work for the store thread. One job runs at a time, in order. */
export type BackendJob =
  | {
      kind: "flush";
      /** Sends what earlier flushes have left in SQLite's log to the disk meanwhile. */
      writesBack?: boolean;
      /** The flush batches, in order. */
      batches: readonly Uint8Array<ArrayBuffer>[];
      bucketChanges: readonly BucketChange[];
      state: Pick<BackendState, "appliedIndex" | "appliedTerm" | "revision" | "compactedPlusOne" | "lastRowId">;
      /** The transaction stays open for the next flush. Until that commits or is rolled back, no other job may run. */
      isPart?: boolean;
    }
  | { kind: "roll-back" }
  | { kind: "checkpoint" }
  /** Sends SQLite's log to the disk in small steps. Before a checkpoint, it does the same for the database file. */
  | { kind: "write-back"; isBeforeCheckpoint: boolean }
  /**
   * If at least `rewriteBytesMin` are obsolete, it first returns a `removal`, so that the caller can choose a rewrite.
   */
  | { kind: "compact"; from: number; to: number; afterRowId: number; rows: number; rewriteBytesMin?: number }
  /** Records that the rows of the compaction to revision `to` have been removed. */
  | { kind: "finish-compaction"; to: number }
  /** Returns up to `pages` free pages to the file system. */
  | { kind: "vacuum"; pages: number }
  /** Reinserts history rows in place, so that they fill fewer pages. */
  | { kind: "pack"; afterRowId: number; lastRowId: number }
  /** A checkpoint that also truncates SQLite's log, if no reader is using it. */
  | { kind: "trim" }
  /** A slice of a measurement of the unused space in the file. `begins` starts a new measurement. */
  | { kind: "survey"; begins: boolean }
  /**
   * A slice of a rewrite. Only the first has `begins`. With `compactedTo`, the new file leaves out the rows that this
   * compaction removes.
   */
  | { kind: "rewrite"; begins?: Readonly<{ compactedTo: number | undefined }> }
  /**
   * Continues the rewrite. If the result is "complete", the new file has replaced the old one. `guard` is a
   * `FileGuard`'s memory.
   */
  | { kind: "replace"; guard: SharedArrayBuffer }
  | { kind: "end-rewrite" }
  /** Switches the file to data format 2. "convert" then adds checksums and compression to the existing rows. */
  | { kind: "upgrade" }
  | { kind: "convert"; rows: number }
  /** Frees SQLite's page cache. */
  | { kind: "release-pages" }
  | { kind: "hash"; request: HashRequest | undefined; rows: number }
  /** A slice of a `UsageScan` or a `PrefixScan`. The first one has the query. */
  | { kind: "usage"; id: number; query: UsageQuery | PrefixQuery | undefined }
  | { kind: "end-usage"; id: number }
  /**
   * Prefetch: builds a cache block, with all latest records, for each of these key partitions. An empty `spans` ends
   * prefetching and closes its connection.
   */
  | { kind: "gather"; spans: readonly Latin1Span[] };

/**
 * One HashKV computation. `compacted` is the revision of the last applied compaction, and `finished` that of the last
 * one whose rows have been removed. Each is undefined if there is none.
 */
export type HashRequest = Readonly<{
  upTo: number;
  compacted: number | undefined;
  finished: number | undefined;
  /** True for the hash of a compaction, whose keep set includes the deletions at `upTo`, as in etcd. */
  isCompaction: boolean;
}>;

/** The contents of a `Block`: the records of a key partition in key order, and their offsets. */
export type PrefetchedBlock = Readonly<{ bytes: Uint8Array<ArrayBuffer>; starts: Uint32Array<ArrayBuffer> }>;

/** The result of a job. Most fields apply only to some kinds of jobs. */
export type BackendResult = Readonly<{
  size: BackendSize;
  partitionEdits?: PartitionEdits;
  /** Flush: returns its batches, whose memory may be reused from now on. */
  batches?: readonly Uint8Array<ArrayBuffer>[];
  /** Checkpoint: everything in the log file was written to the database file and synced. Survey: it is over. */
  isComplete?: boolean;
  rewrite?: RewriteState;
  /** The row ID after which the next slice resumes, or undefined if the work has finished. */
  afterRowId?: number | undefined;
  removal?: RemovalEstimate;
  /** Compact: SQLite's log has little space to grow. */
  isShortOfSpace?: boolean;
  hash?: number | undefined;
  /** The report, or until then the progress. */
  usage?: UsageReport | SpaceSums[] | number;
  /** Gather: a block for each span; undefined where records are too large for one. */
  blocks?: readonly (PrefetchedBlock | undefined)[];
  /** Rows looked at and removed, for spans and metrics. */
  rows?: number;
  removed?: number;
  /** Milliseconds the store thread worked on it. */
  workMs: number;
}>;

/** The writing side of the SQLite backend: the store thread, or a substitute in the calling thread. */
export interface Backend {
  readonly opened: BackendContents;
  /**
   * Runs a job, and calls `done` or `failed`, possibly synchronously. A failed job leaves nothing in the file, and the
   * next one may run. If the store thread has died, neither is called.
   */
  run(job: BackendJob, done: (result: BackendResult) => void, failed: (error: Error) => void): void;
  /** Ends the connection and the thread. No job may be running. */
  close(): Promise<void>;
}

/** A copy or a verification. It yields after each slice. In a thread of its own, it may yield a promise to wait for. */
export type Slices<Result> = Generator<unknown, Result>;

/** `report` receives the completed fraction. `pause` blocks for pacing, so only a job in its own thread has it. */
export type JobHost = Readonly<{ report(fraction: number): void; pause?: () => void }>;
