import type { Watcher, WatchHub, WatchSink } from "@quorate/mvcc";

/** Requests of one stream that may wait. Further ones share their responses. etcd drops them beyond 128. */
const waitingMax = 1024;

/** `Handle` is the caller's own object for a watcher. `sink` receives the events of the stream's watchers. */
type Stream<Handle> = Readonly<{
  sink: WatchSink<Handle>;
  watches: ReadonlyMap<bigint, Readonly<{ watcher: Watcher<Handle> | undefined }>>;
}>;

/**
 * Responds to a stream's progress requests as soon as all its watchers have all events. etcd ignores a request while a
 * watcher lags, but here watchers also lag when the member has postponed their events, so the request waits.
 */
export class ProgressRequests<Handle, OwnStream extends Stream<Handle>> {
  readonly #watchHub: WatchHub<Handle>;
  readonly #respond: (stream: OwnStream) => void;
  /** The number of unanswered requests of each stream. */
  readonly #waiting = new Map<OwnStream, number>();
  /** Streams that wait only because the store has a revision that is not published (delivered to the watchers) yet. */
  readonly #awaitingPublish = new Set<OwnStream>();

  constructor(watchHub: WatchHub<Handle>, respond: (stream: OwnStream) => void) {
    this.#watchHub = watchHub;
    this.#respond = respond;
  }

  add(stream: OwnStream): void {
    this.#waiting.set(stream, Math.min((this.#waiting.get(stream) ?? 0) + 1, waitingMax));
    this.check(stream);
  }

  /** The stream's watchers may have caught up. */
  check(stream: OwnStream): void {
    const requests = this.#waiting.size === 0 ? undefined : this.#waiting.get(stream);
    if (requests === undefined || this.#watchHub.progressOf(stream.sink) !== "idle") return;
    const state = this.#stateOf(stream);
    if (state === "unpublished") this.#awaitingPublish.add(stream);
    else this.forget(stream);
    if (state === "synced") for (let i = 0; i < requests; i++) this.#respond(stream);
  }

  /** The store's current revision has been published to the watchers. */
  published(): void {
    if (this.#awaitingPublish.size === 0) return;
    const streams = [...this.#awaitingPublish];
    this.#awaitingPublish.clear();
    for (const stream of streams) this.check(stream);
  }

  forget(stream: OwnStream): void {
    this.#waiting.delete(stream);
    this.#awaitingPublish.delete(stream);
  }

  /** As in etcd, a stream gets no response while it has no watcher, a compacted one, or one that starts in the future. */
  #stateOf({ watches }: OwnStream): "synced" | "unpublished" | "ignored" {
    for (const { watcher } of watches.values()) {
      if (watcher === undefined) return "ignored";
      if (!this.#watchHub.isSynced(watcher)) return this.#watchHub.isCatchingUp(watcher) ? "unpublished" : "ignored";
    }
    return watches.size === 0 ? "ignored" : "synced";
  }
}
