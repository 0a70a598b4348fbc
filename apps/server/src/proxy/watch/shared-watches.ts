import type { ClientError } from "@quorate/client";
import { WatchCreateRequest, WatchProgressRequest, type WatchResponse } from "@quorate/proto";
import type { Clock, Timer } from "@quorate/common";
import type { CatchUpPool } from "./catch-up-pool.js";
import {
  type DecodeResponse,
  type WatchStream,
  type OpenWatchStream,
  tryDecodeResponse,
  sendRequest,
  type TrustsProgress,
} from "./watch-stream.js";
import type { ClientWatcher, SharedWatcher, WatchClient } from "./client-watcher.js";
import { isAuthRejection, memberLostStatus } from "./rejection.js";
import { isLive, type CoalescingStats, UpstreamWatcher } from "./upstream-watcher.js";

/** How long clients that allow failover wait for a working member. The others wait without a limit, as on etcd. */
const reconnectTimeoutMs = 10_000;
/** The timeout of a progress request. */
const progressTimeoutMs = 1_000;
/**
 * How often a progress request advances the watchers' resume revisions. A stale one may be compacted before a
 * reconnect. `moving` applies if the stream may fail over to another member, and `staying` if it may not.
 */
const positionRefreshMs = { moving: 2_000, staying: 30_000 };

/** The watch id of answers that belong to no watcher. */
const noWatcher = -1n;

/**
 * A watcher that waits for the member's `created` response. Members respond in the order of the requests. `upstream` is
 * the watcher at the member, and `watcher` the client's, which is undefined for one that is created again after a
 * reconnect.
 */
type Creation = {
  readonly upstream: UpstreamWatcher;
  readonly id: bigint;
  readonly watcher: ClientWatcher | undefined;
};

/** The dependencies of a `SharedWatches`. */
export type SharedWatchesPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeResponse;
  /** Whether the sender of a progress response sends one only when its watchers have caught up. */
  trustsProgress: TrustsProgress;
  catchUpPool: CatchUpPool;
  coalescingStats: CoalescingStats;
  /** The clients have set `hasleader`: their streams must fail while the member has no leader. */
  needsLeader: boolean;
}>;

/**
 * Coalesces the watchers of all clients with the same credentials, on one stream to a member.
 *
 * Each client watcher is first created at the member, which validates the request and reports its start revision. If
 * the stream already has a watcher for the same keys, the one that starts later is canceled at once, since the other
 * delivers all its events. So members keep one watcher for each distinct request, and every client gets the responses
 * that it would get from a member.
 */
export class SharedWatches {
  readonly #ports: SharedWatchesPorts;
  readonly #stream: WatchStream;
  readonly #clients = new Set<WatchClient>();
  /** The watchers at the member, by their watch IDs there. */
  readonly #upstreams = new Map<bigint, UpstreamWatcher>();
  readonly #idsBySpec = new Map<string, bigint>();
  #creations: Creation[] = [];
  #lastId = 0n;
  #brokenSinceMs: number | undefined;
  /** The clients that wait for the progress request in flight, and those that asked after it was sent. */
  #awaitingProgress = new Set<WatchClient>();
  #awaitingNextProgress = new Set<WatchClient>();
  #isProgressInFlight = false;
  #progressTimer: Timer | undefined;
  #positionTimer: Timer | undefined;

  constructor(ports: SharedWatchesPorts) {
    this.#ports = ports;
    this.#stream = ports.open({
      onOpen: () => this.#onOpen(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#onBroken(error, isFinal),
    });
  }

  /** The number of client watchers that need no watcher of their own at the member. */
  get coalescedWatchers(): number {
    return [...this.#upstreams.values()].reduce((sum, { watchers }) => sum + watchers.size - 1, 0);
  }

  /** Whether no client is left. */
  get isEmpty(): boolean {
    return this.#clients.size === 0;
  }

  /** The other members may have compacted, so the streams to a faulty member leave it only if every client allows that. */
  get mayMove(): boolean {
    return [...this.#clients].every(({ mayMove }) => mayMove);
  }

  /** A client has opened a watch stream. */
  join(client: WatchClient): void {
    this.#clients.add(client);
    if (this.#ports.needsLeader) this.#stream.start();
  }

  /** Creates a watcher at the member. The outcome is reported to its client. */
  create(watcher: ClientWatcher): void {
    // A past start revision is served by a catch-up stream later. A negative one is passed on for the member to reject.
    const upstream = new UpstreamWatcher(
      watcher.spec,
      watcher.nextRevision < 0n ? watcher.nextRevision : 0n,
      this.#ports.coalescingStats,
    );
    const creation = { upstream, id: this.#newId(), watcher };
    this.#creations.push(creation);
    if (this.#stream.isOpen) this.#request(creation);
    else this.#stream.start();
  }

  /** A client has ended a watcher, or is gone. */
  leave(watcher: ClientWatcher): void {
    this.#ports.catchUpPool.leave(watcher);
    const { sharedWatcher } = watcher;
    watcher.sharedWatcher = undefined;
    sharedWatcher?.watchers.delete(watcher);
    if (sharedWatcher?.watchers.size === 0) this.#end(sharedWatcher);
  }

  /** Requests a progress notification for a client. It gets none if one of its watchers is behind. */
  requestProgress(client: WatchClient): void {
    this.#awaitingNextProgress.add(client);
    if (!this.#isProgressInFlight) this.#startProgressRound();
  }

  /** The client is gone. */
  removeClient(client: WatchClient): void {
    this.#clients.delete(client);
    this.#awaitingProgress.delete(client);
    this.#awaitingNextProgress.delete(client);
    // On an open stream the creations in flight must stay, since responses are matched to them by order.
    if (!this.#stream.isOpen) this.#creations = this.#creations.filter(isWanted);
    if (this.isEmpty) this.#close();
    else this.#closeIfIdle();
  }

  /** Whether the stream has no watchers and no pending creations. */
  get #isIdle(): boolean {
    return this.#upstreams.size === 0 && this.#creations.length === 0;
  }

  get #positionRefreshMs(): number {
    return this.mayMove ? positionRefreshMs.moving : positionRefreshMs.staying;
  }

  #closeIfIdle(): void {
    if (this.#isIdle && !this.#ports.needsLeader) this.#close();
  }

  #close(): void {
    this.#stream.stop();
    this.#progressTimer?.cancel();
    this.#positionTimer?.cancel();
    this.#positionTimer = undefined;
    this.#isProgressInFlight = false;
  }

  #newId(): bigint {
    this.#lastId += 1n;
    return this.#lastId;
  }

  #request({ upstream, id }: Creation): void {
    sendRequest(this.#stream, { kind: "createRequest", value: WatchCreateRequest.create(upstream.request(id)) });
  }

  /** Creates all watchers again on a new stream, and records the order in which the responses are expected. */
  #onOpen(): void {
    const waiting = this.#creations.filter((creation) => creation.watcher !== undefined && isWanted(creation));
    const known = [...this.#upstreams].map(([id, upstream]) => ({ upstream, id, watcher: undefined }));
    // After a restore, the member's revision can be lower than where these resume, and new watchers must not join them.
    for (const { upstream } of known)
      if (upstream.coversFrom < upstream.nextRevision) upstream.coversFrom = upstream.nextRevision;
    this.#creations = [...known, ...waiting];
    for (const creation of this.#creations) this.#request(creation);
    if (this.#isIdle) this.#stream.markHealthy(); // No response will come to show that the stream works.
    if (this.#isProgressInFlight) this.#sendProgress();
    this.#positionTimer ??= this.#ports.clock.after(this.#positionRefreshMs, () => this.#updatePositions());
  }

  #receive(message: Uint8Array): void {
    this.#stream.markHealthy();
    this.#brokenSinceMs = undefined;
    const response = tryDecodeResponse(this.#ports.decode, message);
    if (response === undefined) return;
    if (response.created) return this.#onCreated(response);
    const upstream = this.#upstreams.get(response.watchId);
    if (response.canceled) return upstream === undefined ? undefined : this.#onCanceled(upstream, response);
    if (response.events.length > 0) return upstream === undefined ? undefined : this.#deliver(upstream, response);
    if (response.watchId === noWatcher) this.#onProgress(response);
    else upstream?.notify(response);
  }

  #onCreated(response: WatchResponse): void {
    const creation = this.#creations.shift();
    if (creation === undefined) return;
    const { upstream, id, watcher } = creation;
    if (response.canceled) {
      if (watcher === undefined) this.#onCanceled(upstream, response);
      else watcher.client.onCreated(watcher, response);
    } else if (watcher !== undefined) {
      const revision = response.header?.revision ?? 0n;
      upstream.nextRevision = revision + 1n;
      upstream.coversFrom = upstream.nextRevision;
      if (watcher.nextRevision === 0n) watcher.nextRevision = upstream.nextRevision;
      if (watcher.client.onCreated(watcher, response)) this.#attach(watcher, this.#coalesce(upstream, id));
      else this.#cancel(id);
    }
    this.#closeIfIdle();
  }

  /** Keeps only one member watcher for the same keys. @returns the one that is kept. */
  #coalesce(fresh: UpstreamWatcher, id: bigint): UpstreamWatcher {
    const { coalescingKey } = fresh.spec;
    const knownId = this.#idsBySpec.get(coalescingKey);
    const known = knownId === undefined ? undefined : this.#upstreams.get(knownId);
    if (known !== undefined && known.coversFrom <= fresh.coversFrom) {
      this.#cancel(id);
      return known;
    }
    this.#upstreams.set(id, fresh);
    this.#idsBySpec.set(coalescingKey, id);
    if (known === undefined || knownId === undefined) return fresh;
    // The old watcher has delivered an event that the new one has yet to deliver, so keep the new one. Client watchers
    // that already have the event skip it.
    for (const watcher of known.watchers) {
      watcher.sharedWatcher = fresh;
      fresh.watchers.add(watcher);
    }
    known.watchers.clear();
    this.#upstreams.delete(knownId);
    this.#cancel(knownId);
    return fresh;
  }

  #attach(watcher: ClientWatcher, sharedWatcher: UpstreamWatcher): void {
    watcher.sharedWatcher = sharedWatcher;
    sharedWatcher.watchers.add(watcher);
    // `coversFrom` is the first revision from which the shared watcher will still deliver every event.
    if (watcher.nextRevision >= sharedWatcher.coversFrom) watcher.state = "live";
    else this.#ports.catchUpPool.catchUp(watcher);
  }

  #deliver(upstream: UpstreamWatcher, response: WatchResponse): void {
    // Nothing is buffered for a client that cannot accept events now. It catches up from history later.
    if (!upstream.isMidFragment) {
      for (const watcher of upstream.watchers) if (isLive(watcher) && watcher.client.isFull) watcher.state = "late";
    }
    upstream.deliver(response, isLive);
  }

  /** The member has canceled a watcher, or has rejected its creation after a reconnect. */
  #onCanceled(upstream: UpstreamWatcher, response: WatchResponse): void {
    const watchers = [...upstream.watchers];
    this.#end(upstream);
    for (const watcher of watchers) {
      watcher.sharedWatcher = undefined;
      this.#ports.catchUpPool.leave(watcher);
      if (isAuthRejection(response)) watcher.client.onCredentialsRejected();
      else watcher.client.onCanceled(watcher, response);
    }
  }

  #end(upstream: SharedWatcher): void {
    upstream.watchers.clear();
    const id = this.#idsBySpec.get(upstream.spec.coalescingKey);
    if (id === undefined || this.#upstreams.get(id) !== upstream) return;
    this.#upstreams.delete(id);
    this.#idsBySpec.delete(upstream.spec.coalescingKey);
    this.#cancel(id);
    this.#closeIfIdle();
  }

  #cancel(watchId: bigint): void {
    if (this.#stream.isOpen) sendRequest(this.#stream, { kind: "cancelRequest", value: { watchId } });
  }

  #startProgressRound(): void {
    this.#awaitingProgress = new Set([...this.#awaitingProgress, ...this.#awaitingNextProgress]);
    this.#awaitingNextProgress = new Set();
    this.#isProgressInFlight = true;
    if (this.#stream.isOpen) this.#sendProgress();
  }

  #sendProgress(): void {
    this.#progressTimer?.cancel();
    sendRequest(this.#stream, { kind: "progressRequest", value: WatchProgressRequest.create() });
    // Members do not respond while a watcher is behind. Clients then repeat the request, as they would at a member.
    this.#progressTimer = this.#ports.clock.after(progressTimeoutMs, () => this.#endProgressRound());
  }

  #endProgressRound(): void {
    this.#progressTimer?.cancel();
    this.#isProgressInFlight = false;
    this.#awaitingProgress = new Set();
    if (this.#awaitingNextProgress.size > 0) this.#startProgressRound();
  }

  #onProgress(response: WatchResponse): void {
    if (this.#ports.trustsProgress(response)) {
      for (const upstream of this.#upstreams.values()) upstream.advanceTo(response.header?.revision ?? 0n, isLive);
    }
    for (const client of this.#awaitingProgress) client.onProgress(response);
    this.#endProgressRound();
  }

  #updatePositions(): void {
    this.#positionTimer = this.#ports.clock.after(this.#positionRefreshMs, () => this.#updatePositions());
    if (!this.#isProgressInFlight) this.#startProgressRound();
  }

  #onBroken(error: ClientError, isFinal: boolean): void {
    const nowMs = this.#ports.clock.monotonicMs();
    this.#brokenSinceMs ??= nowMs;
    // Clients that require a leader must be told at once that there is none.
    const isOver = isFinal || error.code === "etcd/no-leader";
    const isOverdue = nowMs - this.#brokenSinceMs > reconnectTimeoutMs;
    const status = { code: error.status ?? memberLostStatus.code, message: error.message };
    const interrupted = [...this.#upstreams.values()].filter((upstream) => upstream.isMidFragment);
    const lost = [
      ...interrupted.flatMap(({ watchers }) => Array.from(watchers, ({ client }) => client)),
      ...[...this.#clients].filter((client) => isOver || (isOverdue && client.mayMove)),
    ];
    for (const client of lost) client.fail(status);
    if (isOver || isOverdue) this.#brokenSinceMs = undefined;
  }
}

/** Whether the client that requested the watcher is still connected. */
function isWanted({ watcher }: Creation): boolean {
  return watcher?.client.isOver !== true;
}
