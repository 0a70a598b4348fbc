import type { Revision } from "@quorate/common";
import type { HistoryReader } from "../mvcc.js";
import type { EventList } from "./event-list.js";
import type { Watcher, WatchRequest, WatchSink } from "./watch-types.js";
import { type IndexItem, type WatchedRange, watchedRangeOf } from "./watcher-index.js";

/**
 * The status of a watcher:
 * - "synced": it is in the live index, and has all events up to the current revision or starts in the future;
 * - "behind": it is queued to catch up from the history, like an unsynced watcher in etcd;
 * - "blocked": its sink was full, like a victim in etcd, and it resumes at `next` once the sink has drained;
 * - "large": revision `next` does not fit into memory, and the watcher waits for a `RevisionMeasurement` to measure it;
 * - "compacted": it has been notified that its revisions are compacted, and waits to be removed;
 * - "removed": it has ended.
 */
export type WatcherStatus = "synced" | "behind" | "blocked" | "large" | "compacted" | "removed";

/** The rows that a watcher's events span in a large revision, and their number and encoded size. */
export type EventExtent = {
  /** Whether previous values were still available, not compacted, when this was measured. */
  readonly hasPrevious: boolean;
  readonly firstRowId: number;
  lastRowId: number;
  count: number;
  byteLength: number;
};

/**
 * The hub's state for one sink, which is a consumer such as a watch stream, including its watchers that are not synced.
 */
export type SinkState<Handle> = {
  readonly sink: WatchSink<Handle>;
  watchers: number;
  readonly behind: Set<WatcherState<Handle>>;
  /** The number of its watchers with the status "large". */
  largeWaiters: number;
  readonly blocked: Set<WatcherState<Handle>>;
  /** True if the sink has been notified in the current hub call, and must be flushed at its end. */
  needsFlush: boolean;
};

/** The state that `WatchHub` keeps for one watcher. `Handle` is the caller's own value for identifying it. */
export class WatcherState<Handle> implements Watcher<Handle>, IndexItem {
  readonly handle: Handle;
  readonly sinkState: SinkState<Handle>;
  readonly watchedRange: WatchedRange;
  readonly startRevision: Revision;
  readonly isStartGiven: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  /** etcd's prev_kv. */
  readonly previous: boolean;
  status: WatcherStatus = "removed";
  groupPosition: number | undefined = undefined;
  /** Events of this revision and later ones have not been delivered. */
  next: Revision;
  /** The events collected for delivery while a revision or a slice of the history is being matched. */
  list: EventList | undefined = undefined;
  /** Set while `list` is built, if one of the watcher's events has a corrupt record. */
  failure: Error | undefined = undefined;
  /** Set once revision `next` has been measured as a large revision. */
  measured: EventExtent | undefined = undefined;
  /** A pinned view of the history, which lets the watcher survive a compaction that would have cancelled it. */
  retained: HistoryReader | undefined = undefined;
  /** The number of events in the batch that its sink last rejected. */
  pendingEvents = 0;
  /** The number of scan steps before the watcher may try an index search again. */
  scansBeforeSearch = 0;
  /** True if its last step advanced only watchers that were further behind. */
  hasWaited = false;

  /** @param present the store's current revision. */
  constructor(request: WatchRequest<Handle>, sinkState: SinkState<Handle>, present: Revision) {
    this.handle = request.handle;
    this.sinkState = sinkState;
    this.watchedRange = watchedRangeOf(request.range);
    this.startRevision = request.startRevision ?? nextRevision(present);
    this.isStartGiven = request.startRevision !== undefined;
    this.noPut = request.filters.noPut;
    this.noDelete = request.filters.noDelete;
    this.previous = request.previous;
    this.next = this.startRevision;
  }

  get sink(): WatchSink<Handle> {
    return this.sinkState.sink;
  }
}

/** True if the watcher must read the history to become synced. */
export function isLagging({ status }: Readonly<{ status: WatcherStatus }>): boolean {
  return status === "behind" || status === "blocked" || status === "large";
}

/** The revision that follows. */
export function nextRevision(revision: Revision): Revision {
  return (revision + 1) as Revision;
}
