import type { Tracer } from "@opentelemetry/api";
import { type Event, ProtoError, WatchRequest, WatchResponse } from "@quorate/proto";
import type { StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError, errorOfReason } from "../client-error.js";
import { type Header, headerOf } from "../kv/header.js";
import { PersistentStream } from "../persistent-stream.js";
import { streamPaths } from "../rpc.js";
import { type EventTraces, readEventTraces } from "./event-traces.js";
import { ProgressRequests } from "./progress-requests.js";
import type { Watcher } from "./watcher.js";

const compactedText = "etcdserver: mvcc: required revision has been compacted";

/**
 * Multiplexes watchers on one stream. Each watcher tracks the next revision that it needs. When the stream breaks, all
 * are created again from there on a new stream, so that each event is delivered exactly once.
 */
export class WatchHub {
  readonly #caller: Caller;
  readonly #options: StreamOptions;
  readonly #stream: PersistentStream;
  readonly #watchers = new Set<Watcher>();
  /** Watchers whose create request has no response yet. Members respond in order. */
  #creating: Watcher[] = [];
  readonly #byId = new Map<bigint, Watcher>();
  readonly #onEmpty: () => void;
  #progress: ProgressRequests | undefined;

  /** @param onEmpty called when the last watcher has ended. */
  constructor(caller: Caller, options: StreamOptions, onEmpty: () => void) {
    this.#onEmpty = onEmpty;
    this.#caller = caller;
    this.#options = options;
    this.#stream = new PersistentStream(caller, streamPaths.watch, options, {
      onOpen: () => this.#createAll(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#onBroken(error, isFinal),
    });
  }

  get tracer(): Tracer {
    return this.#caller.ports.tracer;
  }

  /** The number of active watchers. */
  get size(): number {
    return this.#watchers.size;
  }

  add(watcher: Watcher): void {
    watcher.disconnectedSinceMs = this.#caller.ports.clock.nowMs();
    this.#watchers.add(watcher);
    this.#stream.link(watcher);
    if (this.#stream.isOpen) this.#create(watcher);
    else this.#stream.start();
  }

  /** Cancels a watcher. */
  remove(watcher: Watcher): void {
    if (!this.#watchers.delete(watcher)) return;
    this.#stream.unlink(watcher);
    this.#cancelOnStream(watcher);
    if (this.#watchers.size === 0) this.#stop();
  }

  /** Cancels a watcher on the member until `resume`, because its consumer is too slow. */
  suspend(watcher: Watcher): void {
    watcher.isSuspended = true;
    this.#cancelOnStream(watcher);
  }

  resume(watcher: Watcher): void {
    watcher.isSuspended = false;
    if (this.#watchers.has(watcher) && this.#stream.isOpen) this.#create(watcher);
  }

  /** Requests a progress notification. The member sends it to all watchers, once all have caught up. */
  requestProgress(): void {
    if (this.#stream.isOpen) this.#progress?.requestForApplication();
  }

  /** @param error the error with which every watch fails. */
  close(error: ClientError): void {
    const watchers = [...this.#watchers];
    this.#watchers.clear();
    this.#stop();
    for (const watcher of watchers) watcher.fail(error);
  }

  #stop(): void {
    this.#creating = [];
    this.#byId.clear();
    this.#progress?.stop();
    this.#stream.stop();
    this.#onEmpty();
  }

  #createAll(): void {
    this.#progress = new ProgressRequests(this.#caller, { ...this.#options, endpoint: this.#stream.endpoint }, () =>
      this.#stream.send(WatchRequest.encode({ requestUnion: { kind: "progressRequest", value: {} } })),
    );
    for (const watcher of this.#watchers) {
      if (!watcher.isSuspended) this.#create(watcher);
    }
  }

  #create(watcher: Watcher): void {
    watcher.forgetFragments();
    // The response to an outstanding progress request may arrive ahead of this watcher's events, and must not advance
    // it.
    watcher.followsProgressRequest = this.#progress?.isOutstanding === true;
    this.#creating.push(watcher);
    const value = watcher.createRequest();
    this.#stream.send(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
  }

  #cancelOnStream(watcher: Watcher): void {
    const id = watcher.id;
    if (id === undefined) {
      // The watch has no ID yet. A placeholder keeps its position in the queue, and is cancelled when the ID arrives.
      const at = this.#creating.indexOf(watcher);
      if (at >= 0) this.#creating[at] = watcher.createPlaceholder();
      return;
    }
    watcher.id = undefined;
    watcher.forgetFragments();
    this.#byId.delete(id);
    this.#sendCancel(id);
  }

  #sendCancel(watchId: bigint): void {
    this.#stream.send(WatchRequest.encode({ requestUnion: { kind: "cancelRequest", value: { watchId } } }));
  }

  #receive(message: Uint8Array): void {
    let response: WatchResponse;
    let traces: EventTraces | undefined;
    try {
      response = WatchResponse.decode(message);
      traces = readEventTraces(message);
    } catch (error) {
      if (!(error instanceof ProtoError)) throw error;
      this.#stream.restart(this.#badResponse("a response is not a WatchResponse", error));
      return;
    }
    if (response.created) this.#onCreated(response);
    else if (response.watchId === -1n && !response.canceled) this.#onStreamProgress(response);
    else this.#deliver(response, traces);
  }

  #onCreated(response: WatchResponse): void {
    const watcher = this.#creating.shift();
    if (watcher === undefined) {
      this.#stream.restart(this.#badResponse("the server created a watch that was not requested"));
      return;
    }
    if (response.canceled) {
      if (!watcher.isPlaceholder) this.#onRejected(watcher, response);
      return;
    }
    if (watcher.isPlaceholder) {
      this.#sendCancel(response.watchId);
      return;
    }
    // etcd's gRPC proxy sends no cluster ID for a watch that joins another.
    const clusterId = response.header?.clusterId || watcher.clusterId || 0n;
    watcher.clusterId ||= clusterId;
    if (clusterId !== watcher.clusterId) {
      this.#sendCancel(response.watchId);
      this.#fail(watcher, otherClusterError(watcher.clusterId, clusterId));
      return;
    }
    this.#stream.markHealthy();
    watcher.id = response.watchId;
    this.#byId.set(response.watchId, watcher);
    watcher.onCreated(response.header?.revision ?? 0n);
    if (response.events.length > 0) this.#deliver(response);
  }

  #deliver(response: WatchResponse, traces?: EventTraces): void {
    const watcher = this.#byId.get(response.watchId);
    if (watcher === undefined) return; // cancelled by us a moment ago
    if (response.canceled) {
      this.#byId.delete(response.watchId);
      watcher.id = undefined;
      if (response.compactRevision > 0n) {
        // A member keeps a compacted watch, and sends no progress notifications, until the client cancels it.
        this.#sendCancel(response.watchId);
        this.#fail(watcher, this.#compactedError(watcher, response.compactRevision, headerOf(response)));
      } else this.#onRejected(watcher, response);
      return;
    }
    const header = headerOf(response);
    if (response.events.length === 0 && !response.fragment) watcher.progress(header);
    else watcher.receive(response.events as readonly Event[], { header, isFragment: response.fragment }, traces);
    if (watcher.isFull && !watcher.isSuspended) this.suspend(watcher);
  }

  #onStreamProgress(response: WatchResponse): void {
    const header = headerOf(response);
    const isForApplication = this.#progress?.received();
    for (const watcher of this.#byId.values()) {
      if (watcher.mayAdvanceTo(header.revision) && this.#progress?.isReliable(header.memberId))
        watcher.advanceTo(header.revision);
      if (isForApplication) watcher.notifyProgress(header);
    }
  }

  /** Handles a watch that the member has rejected or cancelled for a reason other than compaction. */
  #onRejected(watcher: Watcher, response: WatchResponse): void {
    const { cancelReason: reason } = response;
    const header = headerOf(response);
    const callTarget = { method: streamPaths.watch, endpoint: this.#stream.endpoint, header };
    const error = errorOfReason(reason === "" ? "etcdserver: watch canceled" : reason, callTarget);
    if (this.#caller.mayAuthenticateAgain(error, watcher.tokenRenewals, this.#options)) {
      watcher.tokenRenewals += 1;
      this.#stream.restart(error); // the token travels with the stream
      return;
    }
    this.#fail(watcher, reason === compactedText ? this.#compactedError(watcher, undefined, header) : error);
  }

  #onBroken(error: ClientError, isFinal: boolean): void {
    this.#progress?.stop();
    this.#creating = [];
    this.#byId.clear();
    const nowMs = this.#caller.ports.clock.nowMs();
    for (const watcher of [...this.#watchers]) {
      watcher.onStreamBroken(nowMs);
      if (isFinal || watcher.hasWaitedTooLong(nowMs)) this.#fail(watcher, error);
    }
  }

  #fail(watcher: Watcher, error: ClientError): void {
    if (!this.#watchers.delete(watcher)) return;
    this.#stream.unlink(watcher);
    if (this.#watchers.size === 0) this.#stop();
    watcher.fail(error);
  }

  #compactedError(watcher: Watcher, compactRevision: bigint | undefined, header: Header): ClientError {
    const at = compactRevision === undefined ? "" : `; the oldest left is ${compactRevision}`;
    return new ClientError({
      code: "etcd/compacted",
      message: `events from revision ${watcher.nextRevision} on are needed and were compacted away${at}`,
      status: 11,
      method: streamPaths.watch,
      endpoint: this.#stream.endpoint,
      compactRevision,
      header,
    });
  }

  #badResponse(message: string, cause?: unknown): ClientError {
    const endpoint = this.#stream.endpoint;
    return new ClientError({ code: "client/bad-answer", message, method: streamPaths.watch, endpoint, cause });
  }
}

function otherClusterError(before: bigint, now: bigint): ClientError {
  return new ClientError({
    code: "client/other-cluster",
    message: `the watch began in cluster ${before.toString(16)} and would go on in ${now.toString(16)}: revisions do not match`,
    method: streamPaths.watch,
  });
}
