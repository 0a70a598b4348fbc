import type { Event, WatchCreateRequest } from "@quorate/proto";
import { WatchCreateRequest as createRequestCodec } from "@quorate/proto";
import type { ClientError } from "../client-error.js";
import type { Header } from "../kv/header.js";

/** What a watcher asks for, apart from where it begins. */
export type WatcherRequest = Pick<
  WatchCreateRequest,
  "key" | "rangeEnd" | "filters" | "prevKv" | "progressNotify" | "fragment"
>;

/** Receives the output of a watcher. */
export interface WatcherSink {
  /** Once, when the first member has created the watch. */
  started(revision: bigint): void;
  /** Whole revisions, each event once, in order. No events: all up to the header's revision has been delivered. */
  batch(events: readonly Event[], header: Header): void;
  /** The watch has failed and ended. */
  failed(error: ClientError): void;
  /** Too much is waiting to be read. */
  readonly isFull: boolean;
}

/** How long a watcher waits for a member. */
export type Patience = { readonly toStartMs: number; readonly toGoOnMs: number };

/** The state of one watch, which outlives the streams that it runs on. */
export class Watcher {
  /** Its id on the present stream, once it was created there. */
  id: bigint | undefined;
  /** The cluster in which it began. Its revisions mean nothing in another. */
  clusterId: bigint | undefined;
  /** Whether a progress request was outstanding when its creation was requested. */
  followsProgressRequest = false;
  isSuspended = false;
  renewals = 0;
  silentSinceMs = 0;
  /** This only stands in for a cancelled watcher whose create request still awaits its response. */
  readonly isGhost: boolean;
  readonly #request: WatcherRequest;
  readonly #sink: WatcherSink;
  readonly #patience: Patience;
  #next: bigint;
  #createdRevision = 0n;
  #isStarted = false;
  #isConnected = false;
  #fragments: Event[] = [];

  /** @param start the first revision that is wanted; 0n: what comes after the watch was created. */
  constructor(request: WatcherRequest, start: bigint, sink: WatcherSink, patience: Patience, isGhost = false) {
    this.#request = request;
    this.#sink = sink;
    this.#patience = patience;
    this.#next = start;
    this.isGhost = isGhost;
  }

  /** The first revision that has not been delivered; 0n while that is not known. */
  get nextRevision(): bigint {
    return this.#next;
  }

  get isFull(): boolean {
    return this.#sink.isFull;
  }

  ghost(): Watcher {
    return new Watcher(this.#request, this.#next, this.#sink, this.#patience, true);
  }

  createRequest(): WatchCreateRequest {
    // Periodic notifications advance the resume revision, also if the application does not want to see them.
    return createRequestCodec.create({ ...this.#request, progressNotify: true, startRevision: this.#next });
  }

  created(revision: bigint): void {
    // Fixes the start revision, so that events before the first delivery are not lost if the stream breaks.
    if (this.#next === 0n) this.#next = revision + 1n;
    this.#createdRevision = revision;
    this.#isConnected = true;
    this.renewals = 0;
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#sink.started(revision);
  }

  /** Buffers the fragments of a response, and delivers the events when the last one has arrived. */
  receive(events: readonly Event[], part: { readonly header: Header; readonly isPart: boolean }): void {
    for (const event of events) {
      if ((event.kv?.modRevision ?? 0n) >= this.#next) this.#fragments.push(event);
    }
    if (part.isPart || this.#fragments.length === 0) return;
    const whole = this.#fragments;
    this.#fragments = [];
    // A response holds all events of its revisions, so the watch can resume at the next revision.
    this.#next = (whole[whole.length - 1]?.kv?.modRevision ?? 0n) + 1n;
    this.#sink.batch(whole, part.header);
  }

  /** The member says that this watcher has everything up to the header's revision. */
  progress(header: Header): void {
    this.advanceTo(header.revision);
    this.notifyProgress(header);
  }

  /**
   * Whether a progress notification for the whole stream advances this watcher, and is valid for it. In etcd, the
   * response to an earlier progress request can arrive after the creation, ahead of the watcher's history.
   */
  mayAdvanceTo(revision: bigint): boolean {
    if (revision < this.#next || this.#fragments.length > 0) return false;
    return !this.followsProgressRequest || revision > this.#createdRevision;
  }

  advanceTo(revision: bigint): void {
    if (revision >= this.#next) this.#next = revision + 1n;
  }

  notifyProgress(header: Header): void {
    if (this.#request.progressNotify) this.#sink.batch([], header);
  }

  broken(nowMs: number): void {
    this.id = undefined;
    this.forgetFragments();
    if (this.#isConnected) this.silentSinceMs = nowMs;
    this.#isConnected = false;
  }

  /** Discards an incomplete response. Its events are sent again after the watcher is created again. */
  forgetFragments(): void {
    this.#fragments = [];
  }

  hasWaitedTooLong(nowMs: number): boolean {
    const patienceMs = this.#isStarted ? this.#patience.toGoOnMs : this.#patience.toStartMs;
    return nowMs - this.silentSinceMs >= patienceMs;
  }

  fail(error: ClientError): void {
    this.#sink.failed(error);
  }
}
