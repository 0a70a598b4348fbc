import type { Event, WatchCreateRequest } from "@quorate/proto";
import { WatchCreateRequest as createRequestCodec } from "@quorate/proto";
import type { ClientError } from "../client-error.js";
import type { Header } from "../kv/header.js";
import type { EventTraces } from "./event-traces.js";

/** What a watcher asks for, apart from where it begins. */
export type WatcherRequest = Pick<
  WatchCreateRequest,
  "key" | "rangeEnd" | "filters" | "prevKv" | "progressNotify" | "fragment"
>;

/** Receives the output of a watcher. */
export interface WatcherSink {
  /** Once, when the first member has created the watch. */
  started(revision: bigint): void;
  /** Whenever a member has created the watch, also again on a new stream. */
  created?(): void;
  /** Whole revisions, each event once, in order. No events: all up to the header's revision has been delivered. */
  batch(events: readonly Event[], header: Header, traces?: EventTraces): void;
  /** The watch has failed and ended. */
  failed(error: ClientError): void;
  /** Too much is waiting to be read. */
  readonly isFull: boolean;
}

/** How long a watcher waits for a member. */
export type WatchTimeouts = { readonly startTimeoutMs: number; readonly resumeTimeoutMs: number };

/** The state of one watch, which outlives the streams that it runs on. */
export class Watcher {
  /** Its id on the present stream, once it was created there. */
  id: bigint | undefined;
  /** The cluster in which it began. Its revisions mean nothing in another. */
  clusterId: bigint | undefined;
  /** Whether a progress request was outstanding when its creation was requested. */
  followsProgressRequest = false;
  /** The watch is cancelled on the member until its slow consumer has caught up. */
  isSuspended = false;
  /** How often the auth token was renewed since a member last created this watch. */
  tokenRenewals = 0;
  disconnectedSinceMs = 0;
  /** This only stands in for a cancelled watcher whose create request still awaits its response. */
  readonly isPlaceholder: boolean;
  readonly #request: WatcherRequest;
  readonly #sink: WatcherSink;
  readonly #timeouts: WatchTimeouts;
  #nextRevision: bigint;
  /** The store's revision when a member last created this watch. */
  #createdRevision = 0n;
  #isStarted = false;
  #isConnected = false;
  #fragments: Event[] = [];

  /** @param start the first revision that is wanted; 0n: what comes after the watch was created. */
  constructor(
    request: WatcherRequest,
    start: bigint,
    sink: WatcherSink,
    timeouts: WatchTimeouts,
    isPlaceholder = false,
  ) {
    this.#request = request;
    this.#sink = sink;
    this.#timeouts = timeouts;
    this.#nextRevision = start;
    this.isPlaceholder = isPlaceholder;
  }

  /** The first revision that has not been delivered; 0n while that is not known. */
  get nextRevision(): bigint {
    return this.#nextRevision;
  }

  get isFull(): boolean {
    return this.#sink.isFull;
  }

  createPlaceholder(): Watcher {
    return new Watcher(this.#request, this.#nextRevision, this.#sink, this.#timeouts, true);
  }

  createRequest(): WatchCreateRequest {
    // Periodic notifications advance the resume revision, also if the application does not want to see them.
    return createRequestCodec.create({ ...this.#request, progressNotify: true, startRevision: this.#nextRevision });
  }

  onCreated(revision: bigint): void {
    // Fixes the start revision, so that events before the first delivery are not lost if the stream breaks.
    if (this.#nextRevision === 0n) this.#nextRevision = revision + 1n;
    this.#createdRevision = revision;
    this.#isConnected = true;
    this.tokenRenewals = 0;
    this.#sink.created?.();
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#sink.started(revision);
  }

  /** Buffers the fragments of a response, and delivers the events when the last one has arrived. */
  receive(
    events: readonly Event[],
    part: { readonly header: Header; readonly isFragment: boolean },
    traces?: EventTraces,
  ): void {
    for (const event of events) {
      if ((event.kv?.modRevision ?? 0n) >= this.#nextRevision) this.#fragments.push(event);
    }
    if (part.isFragment || this.#fragments.length === 0) return;
    const completeEvents = this.#fragments;
    this.#fragments = [];
    // A response holds all events of its revisions, so the watch can resume at the next revision.
    this.#nextRevision = (completeEvents[completeEvents.length - 1]?.kv?.modRevision ?? 0n) + 1n;
    this.#sink.batch(completeEvents, part.header, traces);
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
    if (revision < this.#nextRevision || this.#fragments.length > 0) return false;
    return !this.followsProgressRequest || revision > this.#createdRevision;
  }

  advanceTo(revision: bigint): void {
    if (revision >= this.#nextRevision) this.#nextRevision = revision + 1n;
  }

  notifyProgress(header: Header): void {
    if (this.#request.progressNotify) this.#sink.batch([], header);
  }

  onStreamBroken(nowMs: number): void {
    this.id = undefined;
    this.forgetFragments();
    if (this.#isConnected) this.disconnectedSinceMs = nowMs;
    this.#isConnected = false;
  }

  /** Discards an incomplete response. Its events are sent again after the watcher is created again. */
  forgetFragments(): void {
    this.#fragments = [];
  }

  hasWaitedTooLong(nowMs: number): boolean {
    const timeoutMs = this.#isStarted ? this.#timeouts.resumeTimeoutMs : this.#timeouts.startTimeoutMs;
    return nowMs - this.disconnectedSinceMs >= timeoutMs;
  }

  fail(error: ClientError): void {
    this.#sink.failed(error);
  }
}
