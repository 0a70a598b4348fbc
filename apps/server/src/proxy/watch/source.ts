import { type Event, type WatchCreateRequest, WatchResponse } from "@quorate/proto";
import type { Reader, SharedWatcher } from "./reader.js";
import type { WatchSpec } from "./watch-spec.js";

const noEvents = new Uint8Array(0);

/** Counts what sharing spares. */
export type SharingCount = { events: number };

/** A watcher at a member, and the watchers of clients that hear what it hears. */
export class Source implements SharedWatcher {
  readonly spec: WatchSpec;
  readonly readers = new Set<Reader>();
  /** The first revision that is still to come. A new stream has to begin here. */
  next: bigint;
  /**
   * Every event from this revision on is still to come. It is lower than `next` where nothing has happened since: whoever joins
   * has to know nothing more than this.
   */
  coversFrom: bigint;
  /** An answer has come in part. */
  isInPieces = false;
  readonly #shared: SharingCount;

  constructor(spec: WatchSpec, next: bigint, shared: SharingCount) {
    this.spec = spec;
    this.next = next;
    this.coversFrom = next;
    this.#shared = shared;
  }

  /** What a member is asked for, from `next` on. */
  request(watchId: bigint): Partial<WatchCreateRequest> {
    const { key, rangeEnd, prevKv, fragment } = this.spec;
    return { key, rangeEnd, prevKv, fragment, watchId, startRevision: this.next, progressNotify: true };
  }

  /** Hands events on. @param isFor says which readers hear of them. */
  deliver(answer: WatchResponse, isFor: (reader: Reader) => boolean): void {
    const { events, fragment, header } = answer;
    const last = events.at(-1)?.kv?.modRevision ?? 0n;
    const hearing = [...this.readers].filter(isFor);
    // The same bytes for all that want everything.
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
      // The rest of a revision may be in the next piece.
      if (!fragment && reader.next <= last) reader.next = last + 1n;
    }
    if (hearing.length > 1) this.#shared.events += events.length * (hearing.length - 1);
    if (this.coversFrom <= last) this.coversFrom = last + 1n;
    if (!fragment && this.next <= last) this.next = last + 1n;
    this.isInPieces = fragment;
  }

  /** Everything up to this revision has been handed on. */
  passed(revision: bigint, isFor: (reader: Reader) => boolean): void {
    if (this.next <= revision) this.next = revision + 1n;
    for (const reader of this.readers) if (reader.next <= revision && isFor(reader)) reader.next = revision + 1n;
  }

  /** Tells those who asked for it that nothing has happened up to now. */
  notify({ header }: WatchResponse): void {
    const revision = header?.revision ?? 0n;
    this.passed(revision, isLive);
    for (const reader of this.readers) {
      if (!reader.progressNotify || !hasHeard(reader, revision)) continue;
      reader.client.send({ header, watchId: reader.id }, noEvents);
    }
  }
}

/** Whether a reader hears what its home hears. */
export function isLive({ state }: Reader): boolean {
  return state === "live";
}

/** Whether a watcher has begun, and has been told everything up to a revision. */
export function hasHeard(reader: Reader, revision: bigint): boolean {
  return isLive(reader) && reader.start <= revision && reader.next <= revision + 1n;
}

/** Events come in the order of their revisions. */
function wantedBy({ next, filter }: Reader, events: readonly Event[]): Event[] {
  const isNew = ({ kv }: Event): boolean => (kv?.modRevision ?? 0n) >= next;
  const [first] = events;
  if (filter === undefined && first !== undefined && isNew(first)) return events as Event[];
  return events.filter((event) => isNew(event) && filter?.(event) !== false);
}
