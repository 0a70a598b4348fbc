import type { BucketChange, DataFormat } from "../mvcc.js";
import type { MvccFault } from "../mvcc-error.js";
import type { TextSpan } from "../record/key-range.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";
import type { FenceEdits } from "./format/fences.js";
import type { Savings } from "./format/savings.js";

/** Numbers kept in table `meta`. 0 stands for "none yet" of the two compaction numbers (no compaction is at 0 with rows). */
export type BodyState = Savings &
  Readonly<{
    appliedIndex: number;
    appliedTerm: number;
    revision: number;
    /** Logical compaction + 1; 0: never. */
    compactedPlusOne: number;
    /** Finished compaction + 1; 0: never. */
    finishedPlusOne: number;
    lastSeq: number;
    /** Rows of the history. */
    historyRows: number;
    /** Rows of all side tables. Only format 2 counts them. */
    bucketRows: number;
    /** In an upgraded file: rows from here on may still have format 1. 0: none has. */
    unconvertedSeq: number;
    /** A checksum chained over the commits to this file, and its value before the last one. They tie SQLite's log to the file. */
    stamp: number;
    previousStamp: number;
  }>;

/** What the body was found to hold when it was opened. */
export type BodyOpened = Readonly<{
  state: BodyState;
  fences: readonly Readonly<{ key: string; count: number }>[];
  buckets: readonly Readonly<{ bucket: string; key: string; value: Uint8Array }>[];
  size: BodySize;
}>;

/** Pages of the file and of its log, after a job. */
export type BodySize = Savings &
  Readonly<{
    pageBytes: number;
    pages: number;
    freePages: number;
    /** See `slack.ts`. Undefined: not measured in this file. */
    slackPages: number | undefined;
    walBytes: number;
    lastSeq: number;
    historyRows: number;
    format: DataFormat;
    /** Every row has format 2. */
    isConverted: boolean;
  }>;

/** The size that the file would have after a defragmentation. */
export function inUseBytesOf({ pages, freePages, slackPages = 0, pageBytes }: BodySize): number {
  const usedPages = pages - freePages;
  // The slack is out of date while a compaction runs, and after an earlier release has written to the file.
  return (slackPages < usedPages ? usedPages - slackPages : usedPages) * pageBytes;
}

/**
 * Where the rewrite of the file stands. `copied`: only newer changes are missing. `busy`: nothing is, but a
 * reader has held the checkpoint back. After `no-space` and `failed` the new file is gone.
 * `mount-point`: the file cannot be replaced, so nothing was begun. `unneeded`: a compaction has just rewritten it.
 */
export type RewriteState = Readonly<
  | { kind: "copying" | "copied" | "busy" | "complete" }
  | { kind: "no-space"; neededBytes: number }
  | { kind: "mount-point" }
  | { kind: "unneeded" }
  | { kind: "failed"; fault: MvccFault }
>;

/** What a compaction has to remove, estimated from the superseding rows. `leafBytes` lacks overflow pages, which are freed without being written. */
export type Removal = Readonly<{ bytes: number; leafBytes: number; runs: number }>;

/** Work for the store thread. One job runs at a time, in order. */
export type BodyJob =
  | {
      kind: "flush";
      /** Sends what earlier flushes have left in SQLite's log to the disk meanwhile. */
      writesBack?: boolean;
      /** Packed changes, in order. */
      runs: readonly Uint8Array<ArrayBuffer>[];
      bucketChanges: readonly BucketChange[];
      state: Pick<BodyState, "appliedIndex" | "appliedTerm" | "revision" | "compactedPlusOne" | "lastSeq">;
      /** The transaction stays open for the next flush. Until that commits or is rolled back, no other job may run. */
      isPart?: boolean;
    }
  | { kind: "roll-back" }
  | { kind: "checkpoint" }
  /** Sends SQLite's log to the disk in small steps. Before a checkpoint, it does the same for the database file. */
  | { kind: "write-back"; isBeforeCheckpoint: boolean }
  /** If it finds `rewriteBytesMin` to remove, it reports that `removal` before it removes anything. */
  | { kind: "compact"; from: number; to: number; afterSeq: number; rows: number; rewriteBytesMin?: number }
  | { kind: "finish-compaction"; to: number }
  | { kind: "vacuum"; pages: number }
  | { kind: "pack"; afterSeq: number; lastSeq: number }
  /** A checkpoint that also truncates SQLite's log, if no reader is using it. */
  | { kind: "trim" }
  | { kind: "survey"; begins: boolean }
  /** With `compactedTo`, the new file leaves out the `removal` of that compaction. */
  | { kind: "rewrite"; begins?: Readonly<{ compactedTo: number | undefined }> }
  /** Goes on with the rewrite. If the result is "complete", the new file has replaced the old one. `guard` is a `FileGuard`'s memory. */
  | { kind: "replace"; guard: SharedArrayBuffer }
  | { kind: "end-rewrite" }
  | { kind: "upgrade" }
  | { kind: "convert"; rows: number }
  | { kind: "release-pages" }
  | { kind: "hash"; request: HashRequest | undefined; rows: number }
  /** A slice of a `UsageScan`. The first one has the query. */
  | { kind: "usage"; id: number; query: UsageQuery | undefined }
  | { kind: "end-usage"; id: number }
  /** Reads blocks of whole fences. No spans: that was all for now, and its connection can be closed. */
  | { kind: "gather"; spans: readonly TextSpan[] };

/** One HashKV computation. Revisions that do not exist are undefined. */
export type HashRequest = Readonly<{
  upTo: number;
  compacted: number | undefined;
  finished: number | undefined;
  /** The hash taken by a compaction: deletions at `upTo` belong to the keep set (storage.md 1.4). */
  isCompaction: boolean;
}>;

/** The records of a fence in key order, and where each begins: what a `Block` is made of. */
export type GatheredBlock = Readonly<{ bytes: Uint8Array<ArrayBuffer>; starts: Uint32Array<ArrayBuffer> }>;

/** What a job answers. */
export type BodyResult = Readonly<{
  size: BodySize;
  fenceEdits?: FenceEdits;
  /** Flush: its runs again. Their memory may hold something else from now on. */
  runs?: readonly Uint8Array<ArrayBuffer>[];
  /** Checkpoint: everything in the log file was written to the database file and synced. Survey: it is over. */
  isComplete?: boolean;
  rewrite?: RewriteState;
  /** Where a job in slices stands; undefined: it is over. */
  afterSeq?: number | undefined;
  removal?: Removal;
  /** Compact: SQLite's log has little space to grow. */
  isShortOfSpace?: boolean;
  hash?: number | undefined;
  /** The report, or until then the progress. */
  usage?: UsageReport | number;
  /** Gather: a block for each span; undefined where records are too large for one. */
  blocks?: readonly (GatheredBlock | undefined)[];
  /** Rows looked at and removed, for spans and metrics. */
  rows?: number;
  removed?: number;
  /** Milliseconds the store thread worked on it. */
  workMs: number;
}>;

/** The store thread, or what stands in for it. */
export interface Body {
  readonly opened: BodyOpened;
  /**
   * Runs a job; one of the two is called, later or at once. After a failure nothing of the job is in the file, and the next job may run. If
   * the body itself is gone, neither is called.
   */
  run(job: BodyJob, done: (result: BodyResult) => void, failed: (error: Error) => void): void;
  /** Ends the connection and the thread. No job may be running. */
  close(): Promise<void>;
}

/** A copy or a verification. It yields after each slice. In a thread of its own, it may yield a promise to wait for. */
export type Slices<Result> = Generator<unknown, Result>;

/** `report` takes the fraction that is done. Only a job in a thread of its own has `rest`, which blocks. */
export type JobHost = Readonly<{ report(fraction: number): void; rest?: () => void }>;
