import type { Revision } from "@quorate/common";
import { isCorruptionError } from "../backend/failures.js";
import type { Change } from "../mvcc.js";
import { Cohorts } from "./cohorts.js";
import { EventList, WatchEvent } from "./event-list.js";
import type { WatcherIndex } from "./watcher-index.js";
import type { WatcherState } from "./watcher-state.js";

/**
 * The state of one pass that matches changes to watchers and builds their batches. `plain` and `withPrevious` are the
 * empty lists from which all batches grow. `Handle` is the caller's own value for identifying a watcher.
 */
export type BatchingPass<Handle> = {
  readonly index: WatcherIndex<WatcherState<Handle>>;
  readonly plain: EventList;
  readonly withPrevious: EventList;
  /** The watchers with at least one event, in the order of their first one. */
  readonly touched: WatcherState<Handle>[];
  /** Bytes of the events that were encoded. */
  bytes: number;
  readonly onEncode: (bytes: number) => void;
};

/** Starts a pass. `revision` is for the response headers. */
export function newBatchingPass<Handle>(
  index: WatcherIndex<WatcherState<Handle>>,
  revision: Revision,
  onEncode: () => void,
): BatchingPass<Handle> {
  const batching: BatchingPass<Handle> = {
    index,
    plain: EventList.root(revision, { withPrevious: false }),
    withPrevious: EventList.root(revision, { withPrevious: true }),
    touched: [],
    bytes: 0,
    onEncode: (bytes) => {
      batching.bytes += bytes;
      onEncode();
    },
  };
  return batching;
}

/**
 * Appends whole revisions of `changes` to the watchers' lists until the events reach `bytesMax`. A revision whose
 * events exceed `revisionBytesMax` is left out, as are all later ones.
 * @returns the first revision that is left out; undefined when none is.
 */
export function batchRevisions<Handle>(
  batching: BatchingPass<Handle>,
  changes: readonly Change[],
  limits: Readonly<{ bytesMax: number; revisionBytesMax: number }>,
): Revision | undefined {
  // A cohort is a set of watchers that get the same events, so only one of them is matched.
  const cohorts = changes.length > 1 ? new Cohorts<Handle>((changes[0] as Change).revision) : undefined;
  const leftOut = batchChanges(batching, changes, limits, cohorts);
  cohorts?.share(batching.touched);
  return leftOut;
}

function batchChanges<Handle>(
  batching: BatchingPass<Handle>,
  changes: readonly Change[],
  limits: Readonly<{ bytesMax: number; revisionBytesMax: number }>,
  cohorts: Cohorts<Handle> | undefined,
): Revision | undefined {
  let revision: Revision | undefined;
  let bytesBefore = 0;
  for (const change of changes) {
    if (change.revision !== revision) {
      if (revision !== undefined && batching.bytes >= limits.bytesMax) return change.revision;
      revision = change.revision;
      bytesBefore = batching.bytes;
    } else if (batching.bytes - bytesBefore > limits.revisionBytesMax) {
      for (const watcher of batching.touched) watcher.list = watcher.list?.before(revision);
      return revision;
    }
    appendChange(batching, change, cohorts);
  }
  return undefined;
}

/** Appends a change to the list of every watcher that it matches. */
function appendChange<Handle>(
  batching: BatchingPass<Handle>,
  change: Change,
  cohorts: Cohorts<Handle> | undefined,
): void {
  const { revision } = change;
  const isPut = change.kind === "put";
  const event = new WatchEvent(change, batching.onEncode);
  batching.index.match(change.keyLatin1, (members) => {
    for (const watcher of cohorts?.representativesOf(members) ?? members) {
      if (watcher.next > revision || (isPut ? watcher.noPut : watcher.noDelete)) continue;
      let { list } = watcher;
      if (list === undefined) {
        batching.touched.push(watcher);
        list = watcher.previous ? batching.withPrevious : batching.plain;
      }
      try {
        watcher.list = list.with(event);
      } catch (error) {
        if (!isCorruptionError(error)) throw error;
        watcher.list = list;
        watcher.failure ??= error as Error;
      }
    }
  });
}
