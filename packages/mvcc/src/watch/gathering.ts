import type { Revision } from "@quorate/common";
import { isDamage } from "../body/failures.js";
import type { Change } from "../mvcc.js";
import { Cohorts } from "./cohorts.js";
import { EventList, WatchEvent } from "./event-list.js";
import type { WatcherIndex } from "./watcher-index.js";
import type { WatcherState } from "./watcher-state.js";

/**
 * The state of one pass that matches changes to watchers and builds their batches. `plain` and `withPrevious` are the
 * empty lists from which all batches grow.
 */
export type Gathering<Handle> = {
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
export function newGathering<Handle>(
  index: WatcherIndex<WatcherState<Handle>>,
  revision: Revision,
  onEncode: () => void,
): Gathering<Handle> {
  const gathering: Gathering<Handle> = {
    index,
    plain: EventList.root(revision, { withPrevious: false }),
    withPrevious: EventList.root(revision, { withPrevious: true }),
    touched: [],
    bytes: 0,
    onEncode: (bytes) => {
      gathering.bytes += bytes;
      onEncode();
    },
  };
  return gathering;
}

/**
 * Appends whole revisions of `changes` to the watchers' lists until the events reach `bytesMax`. A revision whose
 * events exceed `revisionBytesMax` is left out, as are all later ones.
 * @returns the first revision that is left out; undefined when none is.
 */
export function gatherRevisions<Handle>(
  gathering: Gathering<Handle>,
  changes: readonly Change[],
  limits: Readonly<{ bytesMax: number; revisionBytesMax: number }>,
): Revision | undefined {
  const cohorts = changes.length > 1 ? new Cohorts<Handle>((changes[0] as Change).revision) : undefined;
  const leftOut = gatherChanges(gathering, changes, limits, cohorts);
  cohorts?.share(gathering.touched);
  return leftOut;
}

function gatherChanges<Handle>(
  gathering: Gathering<Handle>,
  changes: readonly Change[],
  limits: Readonly<{ bytesMax: number; revisionBytesMax: number }>,
  cohorts: Cohorts<Handle> | undefined,
): Revision | undefined {
  let revision: Revision | undefined;
  let bytesBefore = 0;
  for (const change of changes) {
    if (change.revision !== revision) {
      if (revision !== undefined && gathering.bytes >= limits.bytesMax) return change.revision;
      revision = change.revision;
      bytesBefore = gathering.bytes;
    } else if (gathering.bytes - bytesBefore > limits.revisionBytesMax) {
      for (const watcher of gathering.touched) watcher.list = watcher.list?.before(revision);
      return revision;
    }
    gather(gathering, change, cohorts);
  }
  return undefined;
}

/** Appends a change to the list of every watcher that it matches. */
function gather<Handle>(gathering: Gathering<Handle>, change: Change, cohorts: Cohorts<Handle> | undefined): void {
  const { revision } = change;
  const isPut = change.kind === "put";
  const event = new WatchEvent(change, gathering.onEncode);
  gathering.index.match(change.keyLatin1, (members) => {
    for (const watcher of cohorts?.representativesOf(members) ?? members) {
      if (watcher.next > revision || (isPut ? watcher.noPut : watcher.noDelete)) continue;
      let { list } = watcher;
      if (list === undefined) {
        gathering.touched.push(watcher);
        list = watcher.previous ? gathering.withPrevious : gathering.plain;
      }
      try {
        watcher.list = list.with(event);
      } catch (error) {
        if (!isDamage(error)) throw error;
        watcher.list = list;
        watcher.failure ??= error as Error;
      }
    }
  });
}
