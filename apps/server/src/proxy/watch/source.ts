import { type Event, type WatchCreateRequest, WatchResponse } from "@quorate/proto";
import type { Reader, SharedWatcher } from "./reader.js";
import type { WatchSpec } from "./watch-spec.js";

const noEvents = new Uint8Array(0);

/** Counts the events that coalescing has saved the members from sending. */
export type SharingCount = { events: number };

/** A watcher at a member, and the client watchers to which its events are delivered. */
export class Source implements SharedWatcher {
  readonly spec: WatchSpec;
  readonly readers = new Set<Reader>();
  /** The first revision that has not been delivered. After a reconnect the watcher resumes here. */
  next: bigint;
  /**
   * No event of this or a later revision has been delivered yet, so a client watcher that has all earlier ones can
   * join. It is lower than `next` if the revisions in between had no matching events.
   */
  coversFrom: bigint;
  /** True between the fragments of a response. */
  isInPieces = false;
  readonly #shared: SharingCount;

  constructor(spec: WatchSpec, next: bigint, shared: SharingCount) {
    this.spec = spec;
    this.next = next;
    this.coversFrom = next;
    this.#shared = shared;
  }

  /** The request that creates this watcher at a member, starting at `next`. */
  request(watchId: bigint): Partial<WatchCreateRequest> {
    const { key, rangeEnd, prevKv, fragment } = this.spec;
    return { key, rangeEnd, prevKv, fragment, watchId, startRevision: this.next, progressNotify: true };
  }

  /** Delivers a response's events to the client watchers that `isFor` selects. */
  deliver(answer: WatchResponse, isFor: (reader: Reader) => boolean): void {
    const { events, fragment, header } = answer;
    const last = events.at(-1)?.kv?.modRevision ?? 0n;
    const hearing = [...this.readers].filter(isFor);
    // Encode once for all client watchers that want every event.
    let whole: Uint8Array | undefined;
    for (const reader of hearing) {
      const wanted = wantedBy(reader, events);
      if (wanted.length > 0) {
        const isWhole = wanted.length === events.length;
        const encoded = isWhole && whole !== undefined ? whole : WatchResponse.encode({ events: wanted });
        if (isWhole) whole = encoded;
        reader.client.send({ header, watchId: reader.id, fragment }, encoded);
        if (!fragment) reader.resumesAt = (wanted.at(-1)?.kv?.modRevision ?? 0n) + 1n;
      }
      // The rest of a revision may be in the next fragment.
      if (!fragment && reader.next <= last) reader.next = last + 1n;
    }
    if (hearing.length > 1) this.#shared.events += events.length * (hearing.length - 1);
    if (this.coversFrom <= last) this.coversFrom = last + 1n;
    if (!fragment && this.next <= last) this.next = last + 1n;
    this.isInPieces = fragment;
  }

  /** Records that all events up to this revision have been delivered. */
  passed(revision: bigint, isFor: (reader: Reader) => boolean): void {
    if (this.next <= revision) this.next = revision + 1n;
    for (const reader of this.readers) if (reader.next <= revision && isFor(reader)) reader.next = revision + 1n;
  }

  /** Forwards a progress notification to the client watchers that have requested them. */
  notify({ header }: WatchResponse): void {
    const revision = header?.revision ?? 0n;
    this.passed(revision, isLive);
    for (const reader of this.readers) {
      if (!reader.progressNotify || !hasHeard(reader, revision)) continue;
      reader.client.send({ header, watchId: reader.id }, noEvents);
    }
  }
}

/** Whether a client watcher gets its events from its shared watcher. */
export function isLive({ state }: Reader): boolean {
  return state === "live";
}

/** Whether a client watcher has reached its start revision, and has received every event up to `revision`. */
export function hasHeard(reader: Reader, revision: bigint): boolean {
  return isLive(reader) && reader.start <= revision && reader.next <= revision + 1n;
}

/** The events that are new to a client watcher and pass its filter. Events come in the order of their revisions. */
function wantedBy({ next, filter }: Reader, events: readonly Event[]): Event[] {
  const isNew = ({ kv }: Event): boolean => (kv?.modRevision ?? 0n) >= next;
  const [first] = events;
  if (filter === undefined && first !== undefined && isNew(first)) return events as Event[];
  return events.filter((event) => isNew(event) && filter?.(event) !== false);
}
