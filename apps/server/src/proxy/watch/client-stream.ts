import { expectsProgress } from "@quorate/core/contract";
import { ResponseHeader, type WatchCreateRequest, type WatchRequest, WatchResponse } from "@quorate/proto";
import type { StreamCall } from "@quorate/transport";
import type { LatestHeader } from "../members/latest-header.js";
import type { ClientWatcher, WatchClient } from "./client-watcher.js";
import type { ClientBehavior } from "./client-behavior.js";
import { memberLostStatus } from "./rejection.js";
import { isSyncedTo, isLive } from "./upstream-watcher.js";
import { filterOf, specOf } from "./watch-spec.js";

/** The most requests of one client that wait for a member. At this limit, reading from the client pauses. */
const waitingMax = 1_000;
const noEvents = new Uint8Array(0);
const noWatcher = -1n;
/** The message is etcd's. */
const duplicateIdMessage = "mvcc: duplicate watch ID provided on the WatchStream";

/** Serves the watchers of all clients that share one stream to a member. */
export interface WatchGroup {
  join(client: WatchClient): void;
  create(watcher: ClientWatcher): void;
  leave(watcher: ClientWatcher): void;
  /** Called when the client can accept responses again. */
  resume(watcher: ClientWatcher): void;
  requestProgress(client: WatchClient): void;
  removeClient(client: WatchClient): void;
}

/**
 * A request that waits for its response: a creation, with the ID that the client has asked for, or any later request.
 */
type PendingRequest =
  | { readonly kind: "create"; readonly wantedId: bigint; readonly watcher: ClientWatcher }
  | { readonly kind: "other"; run(): void };

/** One client's watch stream. It assigns the watch IDs, and responds to requests in the order in which they arrived. */
export class ClientStream implements WatchClient {
  readonly #call: StreamCall;
  readonly #behavior: ClientBehavior;
  readonly #group: WatchGroup;
  readonly #latestHeader: LatestHeader;
  readonly #watchers = new Map<bigint, ClientWatcher>();
  /**
   * Watchers that a compaction has ended. Until the client cancels them, their IDs stay taken and no progress is
   * reported.
   */
  readonly #compacted = new Set<bigint>();
  #pending: PendingRequest[] = [];
  #nextId = 0n;
  #isFull = false;
  #isPaused = false;
  #isClosed = false;
  /** The client has asked for progress while one of its watchers was behind. */
  #wantsProgress = false;
  #hasRequestedProgress = false;

  constructor(call: StreamCall, behavior: ClientBehavior, group: WatchGroup, latestHeader: LatestHeader) {
    this.#behavior = behavior;
    this.#call = call;
    this.#group = group;
    this.#latestHeader = latestHeader;
    call.onCancel(() => this.#close());
    call.onDrain(() => this.#onDrain());
    group.join(this);
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  get isOver(): boolean {
    return this.#isClosed;
  }

  /** Whether this client's watches may be moved from a faulty member to another one. */
  get mayMove(): boolean {
    const { failover } = this.#behavior;
    const creating = this.#pending.flatMap((one) => (one.kind === "create" ? [one.watcher] : []));
    const watchers = [...this.#watchers.values(), ...creating];
    // A stream without watchers must not prevent the failover of the others that share its stream to the member.
    if (failover === "always" || watchers.length === 0) return true;
    return failover === "if-expecting-progress" && expectsProgress(watchers, this.#hasRequestedProgress);
  }

  handleRequest({ requestUnion }: WatchRequest): void {
    switch (requestUnion?.kind) {
      case "createRequest":
        return this.#create(requestUnion.value);
      case "cancelRequest":
        return this.#runInOrder(() => this.#cancel(requestUnion.value.watchId));
      case "progressRequest":
        this.#hasRequestedProgress = true;
        return this.#runInOrder(() => this.#requestProgress());
    }
  }

  onCreated(watcher: ClientWatcher, response: WatchResponse): boolean {
    this.#runPending(); // First run the requests that precede this creation.
    const [first] = this.#pending;
    if (this.#isClosed || first?.kind !== "create" || first.watcher !== watcher) return false;
    this.#pending.shift();
    const isCreated = !response.canceled && this.#register(watcher, first.wantedId, response);
    if (response.canceled) this.#send({ ...response, watchId: noWatcher });
    // Later requests need the watcher to be attached, which the caller does after this returns.
    queueMicrotask(() => this.#runPending());
    return isCreated;
  }

  send(responseFields: Partial<WatchResponse>, events: Uint8Array): void {
    if (this.#isClosed) return;
    const hasCapacity = this.#call.sendParts([WatchResponse.encode(responseFields), events]);
    if (!hasCapacity) this.#isFull = true;
    this.#updateBackpressure();
  }

  onCanceled(watcher: ClientWatcher, { header, compactRevision, cancelReason }: WatchResponse): void {
    if (!this.#watchers.delete(watcher.id)) return;
    if (compactRevision > 0n) this.#compacted.add(watcher.id);
    this.#group.leave(watcher);
    this.#send({ header, watchId: watcher.id, canceled: true, compactRevision, cancelReason });
  }

  onProgress({ header }: WatchResponse): void {
    const watchers = [...this.#watchers.values()];
    // A live watcher gets events as they happen, from a watcher that it shares with other clients. The rest are behind.
    this.#wantsProgress = !watchers.every(isLive);
    const areAllSynced = watchers.every((watcher) => isSyncedTo(watcher, header?.revision ?? 0n));
    if (areAllSynced && this.#compacted.size === 0) this.#send({ header, watchId: noWatcher });
  }

  onWatcherSynced(): void {
    if (this.#wantsProgress) this.#requestProgress();
  }

  onCredentialsRejected(): void {
    // Report each watcher's position first, as a member does. Otherwise the client would resume from a revision that
    // may be compacted, or from before its start.
    for (const { id, nextRevision, resumesAt } of this.#behavior.logsInLater ? this.#watchers.values() : []) {
      const header = ResponseHeader.create({ ...this.#latestHeader.current, revision: nextRevision - 1n });
      if (resumesAt < nextRevision) this.#send({ header, watchId: id });
    }
    this.fail(memberLostStatus);
  }

  fail(status: { code: number; message: string }): void {
    if (this.#isClosed) return;
    this.#call.fail(status);
    this.#close();
  }

  #create(request: WatchCreateRequest): void {
    const watcher: ClientWatcher = {
      client: this,
      spec: specOf(request),
      filter: filterOf(request),
      progressNotify: request.progressNotify,
      startRevision: request.startRevision,
      id: noWatcher,
      nextRevision: request.startRevision,
      resumesAt: request.startRevision,
      sharedWatcher: undefined,
      state: "late",
    };
    this.#enqueue({ kind: "create", wantedId: request.watchId, watcher });
    this.#group.create(watcher);
  }

  /** Assigns a watcher its ID and sends the response. @returns false if the requested ID is taken. */
  #register(watcher: ClientWatcher, wantedId: bigint, { header }: WatchResponse): boolean {
    const isTaken = (id: bigint): boolean => this.#watchers.has(id) || this.#compacted.has(id);
    if (wantedId !== 0n && isTaken(wantedId)) {
      this.#send({ header, watchId: noWatcher, created: true, canceled: true, cancelReason: duplicateIdMessage });
      return false;
    }
    watcher.id = wantedId;
    if (wantedId === 0n) {
      while (isTaken(this.#nextId)) this.#nextId += 1n;
      watcher.id = this.#nextId;
      this.#nextId += 1n;
    }
    this.#watchers.set(watcher.id, watcher);
    this.#send({ header, watchId: watcher.id, created: true });
    return true;
  }

  #cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher !== undefined) this.#group.leave(watcher);
    const isKnown = this.#watchers.delete(id) || this.#compacted.delete(id);
    if (isKnown) this.#send({ header: this.#latestHeader.current, watchId: id, canceled: true });
  }

  #requestProgress(): void {
    if (this.#watchers.size === 0 || this.#compacted.size > 0) return;
    this.#wantsProgress = ![...this.#watchers.values()].every(isLive);
    if (!this.#wantsProgress) this.#group.requestProgress(this);
  }

  /** Runs `run` once all earlier requests have been answered. */
  #runInOrder(run: () => void): void {
    if (this.#pending.length === 0) run();
    else this.#enqueue({ kind: "other", run });
  }

  #enqueue(one: PendingRequest): void {
    this.#pending.push(one);
    this.#updateBackpressure();
  }

  #runPending(): void {
    for (let [first] = this.#pending; first?.kind === "other"; [first] = this.#pending) {
      this.#pending.shift();
      first.run();
    }
    this.#updateBackpressure();
  }

  /** Pauses reading from a client that does not read its responses, or sends requests faster than members respond. */
  #updateBackpressure(): void {
    const isPaused = this.#isFull || this.#pending.length >= waitingMax;
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#call.pauseReading();
    else this.#call.resumeReading();
  }

  #send(response: Partial<WatchResponse>): void {
    this.send(response, noEvents);
  }

  #onDrain(): void {
    this.#isFull = false;
    this.#updateBackpressure();
    for (const watcher of this.#watchers.values()) if (!isLive(watcher)) this.#group.resume(watcher);
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pending = [];
    for (const watcher of this.#watchers.values()) this.#group.leave(watcher);
    this.#watchers.clear();
    this.#group.removeClient(this);
  }
}
