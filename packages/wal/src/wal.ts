import type { Clock, Disk, Logger, LogIndex, Meter, Random, SpanContext, Tracer } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type { LockFile } from "./file-lock.js";

/**
 * One log entry, whose bytes are opaque to the WAL. An appended entry may have a `head`, which is stored as a prefix of
 * `data`, so that the caller need not copy large data to prepend a header. Entries that are read back have no `head`.
 */
export type WalEntry = Readonly<{ index: LogIndex; head?: Uint8Array; data: Uint8Array }>;

/** Records that a snapshot up to `index` is stored elsewhere. `data` is opaque, such as the term and the membership. */
export type WalSnapshot = Readonly<{ index: LogIndex; data: Uint8Array }>;

/** The records of one append. A crash preserves all of them or none. */
export type WalBatch = Readonly<{
  /**
   * A received snapshot that replaces the whole log, written before `entries`. It discards all earlier entries, even
   * those beyond its index, and the next entry must follow that index.
   */
  reset?: WalSnapshot | undefined;
  entries: readonly WalEntry[];
  /** Opaque state, such as Raft's hard state. It replaces the previously recorded state. */
  state?: Uint8Array | undefined;
  /** If false, the batch is written without a sync, which suffices when only the commit index has changed. */
  mustSync: boolean;
  /** Spans of the requests inside. Each sampled one gets a `wal.append` child; the batch's own `wal.sync` links to all. */
  links?: readonly SpanContext[] | undefined;
}>;

/** What a log held when it was opened. */
export type Recovered = Readonly<{
  isNew: boolean;
  /** As given when the log was made. */
  metadata: Uint8Array;
  /** The last state recorded. */
  state: Uint8Array | undefined;
  /** The last snapshot recorded. */
  snapshot: WalSnapshot | undefined;
  /**
   * The entries after the snapshot's index, without a gap. Entries that a later append has overwritten are left out.
   */
  entries: readonly WalEntry[];
  /** Bytes of torn, never acknowledged batches that were cut off. */
  repairedBytes: number;
}>;

export type WalOptions = Readonly<{
  /** The log's own directory. */
  directory: string;
  /** A segment that has reached this size is followed by a new one. Default 64_000_000. */
  segmentBytesMax?: number | undefined;
  /** The number of segments to keep even if they are released. Default 5. */
  segmentsKept?: number | undefined;
  /** Bytes that may wait for the disk before `append` throws. Default 256 MiB. */
  pendingBytesMax?: number | undefined;
  /** True: the log writes in a thread of its own, on the machine's disk. */
  thread?: boolean | undefined;
  /**
   * Locks the file `owner.lock` in the directory until the log is closed, so that a second owner is refused. Turn it off only
   * if you hold another lock. Default true; a `disk` port other than `RealDisk` is never locked.
   */
  lock?: boolean | undefined;
  /** Written into a new log, and carried from segment to segment. */
  metadata: Uint8Array;
  /**
   * Recover the complete log from index 1, without a snapshot, because the snapshotted state has been lost. This has no
   * effect if the first entries have been deleted.
   */
  isWhole?: boolean | undefined;
  /** Never wait for the disk: a crash of the machine may lose acknowledged entries. */
  unsafeNoSync?: boolean | undefined;
}>;

export type WalPorts = Readonly<{
  /** Not used by a log with its own thread. Default: the machine's disk. */
  disk?: Disk | undefined;
  /** How files are locked. Default: a system call. */
  lockFile?: LockFile | undefined;
  clock: Clock;
  logger: Logger;
  tracer?: Tracer | undefined;
  meter: Meter;
  /** The source of the random salt that identifies the batch headers of each segment. Default: the system's. */
  random?: Random | undefined;
  /** Receives the duration of each sync, so that it can throttle other work on the disk. */
  pacing?: Pick<Pacing, "noteSync"> | undefined;
  /** A sync failed, a write failed for another reason than a full disk, the log was removed, or the thread died: nothing more is acknowledged, and the process has to end. */
  fatal: (error: Error) => void;
}>;

export type WalStats = Readonly<{
  /** Segments on disk. */
  segments: number;
  /** Bytes used in the last segment. */
  segmentBytes: number;
  /** Calls whose `done` has not run. */
  pendingAppends: number;
  /** Batches written since the log was opened. */
  batches: number;
  /** Syncs of batches since the log was opened. */
  syncs: number;
  /** Entries and bytes written since the log was opened. */
  entries: number;
  bytes: number;
  /** True while a write waits for free space on the disk. */
  isDiskFull?: boolean;
}>;

/**
 * A write-ahead log with a single appender. `done` callbacks run in call order, and never before their call has
 * returned. After `fatal`, calls do nothing and nothing more is acknowledged.
 */
export interface Wal {
  /**
   * Appends entries and a state. `done` runs once they are synced, or only written if `mustSync` is false. An empty
   * batch completes after the earlier ones. The bytes are copied before the call returns.
   * @throws WalError "wal/gap", "wal/too-much-pending", "wal/closed"; nothing was appended then.
   */
  append(batch: WalBatch, done: () => void): void;
  /** Records that a snapshot exists; synced. @throws WalError as `append`. */
  saveSnapshot(snapshot: WalSnapshot, done: () => void): void;
  /**
   * Allows the deletion of segments that contain only entries up to `upTo`. The `segmentsKept` newest segments are
   * kept, as are those that no recorded snapshot covers.
   */
  release(upTo: LogIndex): void;
  /**
   * Starts a new segment because an existing one is corrupt. The existing ones are deleted once released, regardless of
   * `segmentsKept`.
   */
  retireSegments(): void;
  /**
   * Writes and syncs all appends, then closes the files. Appends that wait for free space are dropped unacknowledged.
   */
  close(): Promise<void>;
  stats(): WalStats;
}
