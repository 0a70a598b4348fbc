import { type Event, type WatchCreateRequest, WatchResponse } from "@quorate/proto";
import type { ClientWatcher, SharedWatcher } from "./client-watcher.js";
import type { WatchSpec } from "./watch-spec.js";

const noEvents = new Uint8Array(0);

/** Counts the events that coalescing has saved the members from sending. */
export type CoalescingStats = { events: number };

/** A watcher at a member, and the client watchers to which its events are delivered. */
export class UpstreamWatcher implements SharedWatcher {
  /** The keys and options that it watches. */
  readonly spec: WatchSpec;
  readonly watchers = new Set<ClientWatcher>();
  /** The first revision that has not been delivered. After a reconnect the watcher resumes here. */
  nextRevision: bigint;
  /**
   * No event of this or a later revision has been delivered yet, so a client watcher that has all earlier ones can
   * join. It is lower than `nextRevision` if the revisions in between had no matching events.
   */
  coversFrom: bigint;
  /** True between the fragments of a response. */
  isMidFragment = false;
  readonly #coalescingStats: CoalescingStats;

  constructor(spec: WatchSpec, nextRevision: bigint, coalescingStats: CoalescingStats) {
    this.spec = spec;
    this.nextRevision = nextRevision;
    this.coversFrom = nextRevision;
    this.#coalescingStats = coalescingStats;
  }

  /** The request that creates this watcher at a member, starting at `nextRevision`. */
  request(watchId: bigint): Partial<WatchCreateRequest> {
    const { key, rangeEnd, prevKv, fragment } = this.spec;
    return { key, rangeEnd, prevKv, fragment, watchId, startRevision: this.nextRevision, progressNotify: true };
  }

  /** Delivers a response's events to the client watchers that `isRecipient` selects. */
  deliver(response: WatchResponse, isRecipient: (watcher: ClientWatcher) => boolean): void {
    const { events, fragment, header } = response;
    const last = events.at(-1)?.kv?.modRevision ?? 0n;
    const recipients = [...this.watchers].filter(isRecipient);
    // Encode once for all client watchers that want every event.
    let allEncoded: Uint8Array | undefined;
    for (const watcher of recipients) {
      const wanted = wantedBy(watcher, events);
      if (wanted.length > 0) {
        const wantsAll = wanted.length === events.length;
        const encoded = wantsAll && allEncoded !== undefined ? allEncoded : WatchResponse.encode({ events: wanted });
        if (wantsAll) allEncoded = encoded;
        watcher.client.send({ header, watchId: watcher.id, fragment }, encoded);
        if (!fragment) watcher.resumesAt = (wanted.at(-1)?.kv?.modRevision ?? 0n) + 1n;
      }
      // The rest of a revision may be in the next fragment.
      if (!fragment && watcher.nextRevision <= last) watcher.nextRevision = last + 1n;
    }
    if (recipients.length > 1) this.#coalescingStats.events += events.length * (recipients.length - 1);
    if (this.coversFrom <= last) this.coversFrom = last + 1n;
    if (!fragment && this.nextRevision <= last) this.nextRevision = last + 1n;
    this.isMidFragment = fragment;
  }

  /** Records that all events up to this revision have been delivered. */
  advanceTo(revision: bigint, isRecipient: (watcher: ClientWatcher) => boolean): void {
    if (this.nextRevision <= revision) this.nextRevision = revision + 1n;
    for (const watcher of this.watchers)
      if (watcher.nextRevision <= revision && isRecipient(watcher)) watcher.nextRevision = revision + 1n;
  }

  /** Forwards a progress notification to the client watchers that have requested them. */
  notify({ header }: WatchResponse): void {
    const revision = header?.revision ?? 0n;
    this.advanceTo(revision, isLive);
    for (const watcher of this.watchers) {
      if (!watcher.progressNotify || !isSyncedTo(watcher, revision)) continue;
      watcher.client.send({ header, watchId: watcher.id }, noEvents);
    }
  }
}

/** Whether a client watcher gets its events from its shared watcher. */
export function isLive({ state }: ClientWatcher): boolean {
  return state === "live";
}

/** Whether a client watcher has reached its start revision, and has received every event up to `revision`. */
export function isSyncedTo(watcher: ClientWatcher, revision: bigint): boolean {
  return isLive(watcher) && watcher.startRevision <= revision && watcher.nextRevision <= revision + 1n;
}

/** The events that are new to a client watcher and pass its filter. Events come in the order of their revisions. */
function wantedBy({ nextRevision, filter }: ClientWatcher, events: readonly Event[]): Event[] {
  const isNew = ({ kv }: Event): boolean => (kv?.modRevision ?? 0n) >= nextRevision;
  const [first] = events;
  if (filter === undefined && first !== undefined && isNew(first)) return events as Event[];
  return events.filter((event) => isNew(event) && filter?.(event) !== false);
}
