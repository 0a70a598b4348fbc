// The types of `WatchHub`, "the hub", which delivers a store's changes to its watchers. The type parameter `Handle` is
// the caller's own value for identifying a watcher.
import type { Revision } from "@quorate/common";
import type { KeyRange } from "../record/key-range.js";
import type { Mvcc } from "../mvcc.js";

/** The part of the store that the hub reads. */
export type WatchSource = Pick<Mvcc, "revision" | "compactedRevision" | "history"> &
  Partial<Pick<Mvcc, "openRevision" | "openHistory" | "searchHistory">>;

/** What to watch. */
export type WatchRequest<Handle> = Readonly<{
  /** An opaque value that identifies the watcher to the caller, such as its stream and watch ID. */
  handle: Handle;
  range: KeyRange;
  /** The first revision to deliver, in the past or future. Undefined means the one after the current revision. */
  startRevision: Revision | undefined;
  filters: Readonly<{ noPut: boolean; noDelete: boolean }>;
  /** etcd's prev_kv: events include the key's previous record, unless there was none or it is compacted. */
  previous: boolean;
  sink: WatchSink<Handle>;
}>;

/** One watch. Ends with `WatchHub.remove`, also after it was compacted. */
export interface Watcher<Handle> {
  readonly handle: Handle;
  readonly sink: WatchSink<Handle>;
  /** The requested start revision, or else the one after the revision at which the watcher was added. */
  readonly startRevision: Revision;
}

/**
 * Receives the events for one consumer, usually a stream with many watchers. The hub calls it from inside `publish` and
 * `advance`. A sink must not throw. It may call `add` and `remove`, but not `publish` or `advance`.
 */
export interface WatchSink<Handle> {
  /** True while `deliver` would return false. */
  readonly isFull: boolean;
  /**
   * Delivers the next events of a watcher. The batch is shared with other watchers and must not be changed.
   * @returns false if the sink is full and took nothing. A later `advance` resumes there once `isFull` is false.
   */
  deliver(watcher: Watcher<Handle>, batch: WatchBatch): boolean;
  /**
   * As `deliver`, for a revision above the hub's `revisionBytesMax`. A sink that takes the batch reads
   * it at its consumer's pace and closes it; until then it must be full.
   */
  deliverLarge?(watcher: Watcher<Handle>, batch: LargeBatch): boolean;
  /**
   * The watcher needs compacted revisions. It receives no more events, and counts as not synced until it is removed.
   */
  compacted(watcher: Watcher<Handle>, compactedRevision: Revision): void;
  /** The watcher needs a corrupt record, and has been removed. Without this method, the hub throws the error. */
  failed?(watcher: Watcher<Handle>, error: Error): void;
  /**
   * A watcher was added with a past revision, or is no longer up to date: this sink needs `advanceSink`. Called once for each
   * such watcher, from inside `add`, `publish` and `restore`. It must only schedule that work, and not call the hub.
   */
  fellBehind?(): void;
  /**
   * Called once at the end of a `publish` or `advance` that delivered to this sink, so that it can send everything in
   * one write.
   */
  flush?(): void;
}

/**
 * The events of whole revisions for one watcher, in order. Watchers that receive the same events share one encoding.
 */
export interface WatchBatch {
  /** The revision for the response header: that of live events, or the store's revision when the history was read. */
  readonly revision: Revision;
  /** Revisions of the first and the last event. */
  readonly firstRevision: Revision;
  readonly lastRevision: Revision;
  /** The number of events, which is at least one. */
  readonly count: number;
  /** Bytes of all `parts`. */
  readonly byteLength: number;
  /** For each event one `events` field of etcdserverpb.WatchResponse: tag, length, mvccpb.Event. Made on first use. */
  readonly parts: readonly Uint8Array[];
  /** All `parts` concatenated, ready to follow the other fields of the response. Created on first use. */
  readonly bytes: Uint8Array;
}

/** The events of one revision for one watcher, when they are too many to be in memory at once. */
export interface LargeBatch extends Pick<WatchBatch, "revision" | "firstRevision" | "count" | "byteLength"> {
  /**
   * Reads about `bytesMax` more of the revision. `parts` are as those of a `WatchBatch`, and may be none.
   * @throws MvccError "mvcc/replaced", "mvcc/closed".
   */
  next(bytesMax: number): Readonly<{ parts: readonly Uint8Array[]; isLast: boolean }>;
  /** Unpins the revision, so that physical compaction can continue. */
  close(): void;
}

/** Compacted history that some watchers can still read. It delays physical compaction until `review` returns false. */
export interface HistoryRetention<Handle> {
  /**
   * Releases the watchers that have passed the compacted revision, and those that `keeps` rejects.
   * @param keeps receives the number of revisions by which a watcher is behind the compaction.
   * @returns true while a watcher is left, here or in the retention of an earlier compaction.
   */
  review(keeps: (watcher: Watcher<Handle>, behind: number) => boolean): boolean;
}

/** The work left after an `advance`: continue at once, wait until a full sink has drained, or none. */
export type WatchProgress = "more" | "waiting" | "idle";

/** Numbers for metrics. */
export type WatchStats = Readonly<{
  /** Watchers that have been added and not removed. */
  watchers: number;
  /** Watchers that are catching up or waiting for a full sink. */
  slowWatchers: number;
  /** Watchers that were cancelled by a compaction and have not been removed yet. */
  compactedWatchers: number;
  /** Events in the batches that full sinks have rejected and not taken since. Later events are not counted. */
  pendingEvents: number;
  /** Events delivered, each counted for every watcher that got it. */
  eventsTotal: number;
  /** Event encodings. Each read of a revision encodes an event at most twice: with and without the previous record. */
  encodedTotal: number;
}>;
