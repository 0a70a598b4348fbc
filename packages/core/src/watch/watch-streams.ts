import type { Clock, Logger, Random, Revision, SpanContext, Timer } from "@quorate/common";
import { RejectionLog } from "@quorate/common/internal";
import {
  type Change,
  type Committed,
  isProbableBug,
  type LargeCommit,
  type Mvcc,
  MvccError,
  type WatchBatch,
  type Watcher,
  type WatchHub,
  type WatchSink,
} from "@quorate/mvcc";
import { type LargeBatch, splitBatch } from "@quorate/mvcc/internal";
import { type CompactionRequest, WatchRequest, type WatchCreateRequest } from "@quorate/proto";
import { type Fault, lengthOf, type MemberState } from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import { WatchAccess } from "../access/watch-access.js";
import type { ResponseHeaders } from "../contract/response-headers.js";
import type { ToCore, FromCore, Caller } from "../contract/core-link.js";
import {
  grpcOverheadBytes,
  type Limits,
  type SchedulingOptions,
  type CorePorts,
  messageBytesMax,
  watchStreamBytesMin,
} from "../contract/core-options.js";
import { describeClient } from "../respond/describe-client.js";
import type { ResponsePacer } from "../respond/pacer.js";
import type { ResponseMemory } from "../respond/response-memory.js";
import type { Flow, Flows, WatcherObserver } from "../schedule/flows.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { TracedRevisions } from "../tracing/traced-revisions.js";
import { CompactionGrace } from "./compaction-grace.js";
import { DeliverySpans } from "./delivery-spans.js";
import { LargeDelivery } from "./large-delivery.js";
import { ProgressRequests } from "./progress-requests.js";
import { StreamCatchUp } from "./stream-catch-up.js";
import { noWatcher, WatchResponseEncoder } from "./watch-response-encoder.js";
import { planWatch } from "./watch-request.js";
import type { Allocation, FairShare } from "../contract/fair-share.js";
import { expectsProgress } from "../contract/expects-progress.js";
import { watcherBytesOf, watcherShare } from "./watcher-memory.js";

/** Bytes that one stream may have in flight (sent, but not yet written to its socket) before its watchers wait. */
const inFlightBytesMax = 4_194_304;
/** Upper bound of the bytes that a message has besides its events. */
const messageOverheadBytes = 64;
/**
 * gRPC clients refuse messages above 4 MiB by default. A message of several revisions stays below that also as JSON,
 * which adds a third for base64, and field names to each event.
 */
const messageLimit = { bytesMax: 3_144_000, eventBytes: 256 };
/**
 * The charge of a delivery against `deliveryBytes`, the budget for delivering one entry to all watchers: a base cost
 * plus its events, up to the size beyond which they are not copied immediately.
 */
const deliveryCost = { baseBytes: 2048, eventBytesMax: 65_536 };
/**
 * The most responses that may wait on a stream while it sends a revision that does not fit into memory. A limit is
 * needed because the client can keep sending requests meanwhile.
 */
const heldMax = 100_000;
const progressBatchMsMax = 500;

/** One watcher of a stream, as its client knows it. */
export type Watch = {
  readonly id: bigint;
  /** The ID, encoded as the `watch_id` field of a response. */
  readonly idField: Uint8Array;
  /** Its part of the memory for watchers. */
  readonly allocation: Allocation;
  /** The user who created it; undefined if authentication was disabled then. */
  readonly user: string | undefined;
  readonly progressNotify: boolean;
  readonly fragment: boolean;
  readonly stream: Stream;
  /** Counts what is sent to this watcher, for the usage statistics. */
  readonly observer: WatcherObserver | undefined;
  /** Its registration in the `WatchHub`. Undefined until the response to its creation has been sent. */
  watcher: Watcher<Watch> | undefined;
  /** Events were sent since the last progress notification, so none is due. */
  hasSentEvents: boolean;
  /** Its start revision, or the one after its last event. Without either it is 0. */
  nextRevision: number;
};

/** A client's watch stream, with its watchers and its flow control state. */
type Stream = {
  readonly id: number;
  readonly caller: Caller;
  /** True once its credentials are invalid and another login would help. */
  readonly needsLogin: (() => boolean) | undefined;
  /** The user and connection to which the scheduler charges the stream's work. */
  readonly flow: Flow;
  /** The last request that created a watcher. Time spent on catching up is attributed to it. */
  request: ToCore | undefined;
  readonly watches: Map<bigint, Watch>;
  /** The callbacks through which the `WatchHub` delivers events to this stream. */
  readonly sink: WatchSink<Watch>;
  /** The call's span, when it is traced. */
  trace: SpanContext | undefined;
  /** Its client has asked for the trace contexts of its events. */
  readonly wantsTraces: boolean;
  nextId: bigint;
  inFlightBytes: number;
  /** Since when the stream has had a backlog of which the client has read nothing. */
  unreadSinceMs: number | undefined;
  /** The delivery of a revision that does not fit into memory. While it lasts, other responses wait in `held`. */
  largeDelivery: LargeDelivery | undefined;
  held: (readonly Uint8Array[])[];
  /** When progress is due next, in monotonic milliseconds. */
  progressAtMs: number;
  /** Its client has sent a progress request, so all its watches expect responses without events. */
  hasRequestedProgress: boolean;
};

/**
 * Serves etcd's Watch streams. The store's `WatchHub` matches changes to watchers. This class creates and cancels
 * watchers, encodes their responses, and applies flow control.
 *
 * A synced watcher gets its events right after apply. Events are never queued for a slow client: when its stream is
 * full, the delivery is declined, and the watcher later catches up from the history (`StreamCatchUp`). So each watcher
 * gets its events in order and without gaps, while the memory of a stream stays bounded.
 */
export class WatchStreams {
  readonly #watchHub: WatchHub<Watch>;
  readonly #mvcc: Pick<Mvcc, "revision" | "compactedRevision">;
  readonly #responseEncoder: WatchResponseEncoder;
  readonly #access: WatchAccess;
  readonly #emit: (message: FromCore) => void;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #progressMs: number;
  /** A response of this size is split, if its watcher has asked for fragments. */
  readonly #fragmentBytes: number;
  readonly #watcherMemory: FairShare;
  readonly #memory: ResponseMemory;
  readonly #pacer: ResponsePacer;
  readonly #scheduler: Scheduler;
  readonly #flows: Flows;
  readonly #rejectionLog: RejectionLog;
  readonly #streams = new Map<number, Stream>();
  #inFlightTotal = 0;
  /**
   * While all streams together have more than this in flight, each gets only `#inFlightBytesMin`, and history is read
   * in chunks of that size. Otherwise a few hundred slow readers would exceed what a listener may queue, and be
   * disconnected.
   */
  get #inFlightTotalMax(): number {
    return this.#memory.bounds.watchBytes;
  }
  readonly #inFlightBytesMin: number;
  readonly #onCorruption: CorePorts["onCorruption"];
  readonly #deliveryBytes: number;
  /** What is left of the budget for delivering an entry to its watchers. Finite only while an entry is published. */
  #deliveryBytesLeft = Number.POSITIVE_INFINITY;
  readonly #spans: DeliverySpans;
  /** The trace of the last compaction, if it was sampled. */
  #compaction: ReturnType<DeliverySpans["causeOf"]>;
  readonly #catchUp: StreamCatchUp<Watch>;
  /** Delays the physical compaction for watchers that still need the compacted revisions. */
  readonly #grace: CompactionGrace<Watch>;
  readonly #progressRequests: ProgressRequests<Watch, Stream>;
  #progressTimer: Timer | undefined;

  constructor(
    parts: {
      watchHub: WatchHub<Watch>;
      state: Pick<MemberState, "mvcc" | "auth">;
      headers: ResponseHeaders;
      access: Access;
      memory: ResponseMemory;
      pacer: ResponsePacer;
      scheduler: Scheduler;
      flows: Flows;
      tracedRevisions: TracedRevisions;
      emit(message: FromCore): void;
    },
    options: { limits: Limits } & Pick<SchedulingOptions, "deliveryBytes">,
    ports: { clock: Clock; random: Random; logger: Logger } & Pick<
      CorePorts,
      "memoryGauge" | "onCorruption" | "tracer"
    >,
  ) {
    this.#onCorruption = ports.onCorruption;
    this.#spans = new DeliverySpans(parts.tracedRevisions, ports);
    this.#memory = parts.memory;
    this.#pacer = parts.pacer;
    this.#scheduler = parts.scheduler;
    this.#flows = parts.flows;
    this.#inFlightBytesMin = watchStreamBytesMin(parts.memory.bounds);
    this.#watchHub = parts.watchHub;
    const stepBytes = () => (this.#inFlightTotal > this.#inFlightTotalMax ? this.#inFlightBytesMin : undefined);
    this.#catchUp = new StreamCatchUp({ watchHub: parts.watchHub, scheduler: parts.scheduler, stepBytes }, ports);
    this.#grace = new CompactionGrace(
      {
        watchHub: parts.watchHub,
        owner: parts.state.mvcc.owner,
        stalledMs: ({ stream }) => this.#stalledMs(stream),
        describeClient: ({ stream }) => describeClient(stream.flow),
      },
      ports.clock,
    );
    this.#progressRequests = new ProgressRequests(parts.watchHub, (stream) =>
      this.#sendOrHold(stream, [this.#responseEncoder.progress(noWatcher, this.#mvcc.revision)]),
    );
    this.#mvcc = parts.state.mvcc;
    this.#responseEncoder = new WatchResponseEncoder(parts.headers);
    this.#access = new WatchAccess(parts.state, parts.access);
    this.#emit = (message) => parts.emit(message);
    this.#deliveryBytes = options.deliveryBytes;
    this.#progressMs = options.limits.watchProgressMs;
    this.#fragmentBytes = Math.min(options.limits.requestBytesMax + grpcOverheadBytes, messageLimit.bytesMax);
    this.#watcherMemory = watcherShare(options.limits, ports);
    this.#clock = ports.clock;
    this.#random = ports.random;
    this.#rejectionLog = new RejectionLog("refused watchers", ports);
  }

  get streamCount(): number {
    return this.#streams.size;
  }

  /** Handles a watch message from the API layer. */
  handle(message: Extract<ToCore, { kind: `watch-${string}` }>): void {
    switch (message.kind) {
      case "watch-open":
        return this.#open(message);
      case "watch-request":
        return this.#schedule(message);
      case "watch-drained":
        return this.#drained(message.stream, message.bytes);
      case "watch-move":
        return this.#move(message);
      case "watch-close":
        return this.#close(message.stream);
    }
  }

  #open({ stream: id, caller, reauthenticates, wantsTraces = false }: Extract<ToCore, { kind: "watch-open" }>): void {
    const isFull = (): boolean => this.#isFull(stream);
    const stream: Stream = {
      id,
      caller,
      needsLogin: reauthenticates === true ? this.#access.loginCheck(caller) : undefined,
      flow: this.#flows.of(caller),
      request: undefined,
      watches: new Map(),
      sink: {
        get isFull() {
          return isFull();
        },
        fellBehind: () => this.#catchUp.wake(stream),
        flush: () => this.#progressRequests.check(stream),
        deliver: (watcher, batch) => this.#deliver(watcher.handle, batch),
        deliverLarge: (watcher, batch) => this.#deliverLarge(watcher.handle, batch),
        compacted: (watcher, revision) => this.#compacted(watcher.handle, revision),
        failed: (watcher, error) => this.#failed(watcher.handle, error),
      },
      trace: undefined,
      wantsTraces,
      nextId: 0n,
      inFlightBytes: 0,
      unreadSinceMs: undefined,
      largeDelivery: undefined,
      held: [],
      progressAtMs: this.#nextProgress(),
      hasRequestedProgress: false,
    };
    this.#streams.set(id, stream);
    this.#progressTimer ??= this.#clock.after(this.#progressMs, () => this.#tickProgress(), "coarse");
  }

  #close(id: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#streams.delete(id);
    this.#inFlightTotal -= stream.inFlightBytes;
    stream.largeDelivery?.cancel();
    this.#catchUp.forget(stream);
    this.#progressRequests.forget(stream);
    for (const watch of stream.watches.values()) this.#remove(watch);
  }

  #remove(watch: Watch): void {
    if (!watch.stream.watches.delete(watch.id)) return;
    watch.observer?.removed();
    this.#watcherMemory.release(watch.stream.flow, watch.allocation);
    if (watch.watcher !== undefined) this.#watchHub.remove(watch.watcher);
  }

  /** The requests of a stream share one scheduler queue, so they keep their order. */
  #schedule(request: Extract<ToCore, { kind: "watch-request" }>): void {
    const flow = this.#streams.get(request.stream)?.flow;
    if (flow === undefined) return;
    const task = { flow, request, run: () => this.#handleRequest(request) };
    if (this.#scheduler.canRunNow) this.#scheduler.runNow(task);
    else this.#scheduler.enqueue("watch", task);
  }

  /** Handles one `WatchRequest` of a client. */
  #handleRequest(message: Extract<ToCore, { kind: "watch-request" }>): void {
    const { stream: id, request: bytes, trace } = message;
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    stream.trace = trace;
    const union = WatchRequest.decode(bytes).requestUnion;
    switch (union?.kind) {
      case "createRequest":
        stream.request = message;
        return this.#create(stream, union.value);
      case "cancelRequest":
        return this.#cancel(stream, union.value.watchId);
      case "progressRequest":
        stream.hasRequestedProgress = true;
        return this.#progressRequests.add(stream);
      case undefined: // a kind this version does not know is ignored, as in etcd
        return;
    }
  }

  /** The API layer has written bytes to the socket, so the stream may have capacity again. */
  #drained(id: number, bytes: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    const wasFull = this.#isFull(stream);
    const drained = Math.min(bytes, stream.inFlightBytes);
    stream.inFlightBytes -= drained;
    this.#inFlightTotal -= drained;
    stream.unreadSinceMs = stream.inFlightBytes < this.#inFlightBytesMin ? undefined : this.#clock.monotonicMs();
    stream.largeDelivery?.resume();
    if (wasFull && !this.#isFull(stream)) this.#catchUp.wake(stream);
  }

  /** Bytes of events on their way to clients. */
  get inFlightBytes(): number {
    return this.#inFlightTotal;
  }

  #isFull({ inFlightBytes, largeDelivery }: Stream): boolean {
    if (largeDelivery !== undefined) return true;
    return inFlightBytes >= (this.#inFlightTotal > this.#inFlightTotalMax ? this.#inFlightBytesMin : inFlightBytesMax);
  }

  #stalledMs(stream: Stream): number {
    const { unreadSinceMs } = stream;
    return unreadSinceMs === undefined || !this.#isFull(stream) ? 0 : this.#clock.monotonicMs() - unreadSinceMs;
  }

  /** A compaction is about to be applied. @param trace the span of that apply. */
  compacting(request: CompactionRequest, trace: SpanContext | undefined): void {
    const isValid = request.revision > (this.#mvcc.compactedRevision ?? 0) && request.revision <= this.#mvcc.revision;
    if (isValid) this.#compaction = this.#spans.causeOf(trace);
    this.#grace.begin(Number(request.revision) as Revision);
  }

  /** Like `publish`, for a sampled entry. @param trace the span of its apply. */
  publishTraced(committed: Committed | LargeCommit, revisionBefore: number, trace: SpanContext): void {
    const publish = (): void => this.publish(committed);
    const hasStreams = this.#streams.size > 0;
    this.#spans.applied(
      { first: revisionBefore + 1, last: committed.revision },
      trace,
      hasStreams ? publish : undefined,
    );
    if (!hasStreams) publish();
  }

  /** Delivers an entry's changes to the synced watchers. Watchers on full streams catch up later. */
  publish(committed: Committed | LargeCommit): void {
    this.#deliveryBytesLeft = this.#deliveryBytes;
    this.#watchHub.publish(committed);
    this.#deliveryBytesLeft = Number.POSITIVE_INFINITY;
    if ("changes" in committed) this.#catchUp.applied(committed.changes);
    this.#progressRequests.published();
  }

  /** Passes on a part of a large entry's changes before its commit. @see WatchHub.announce */
  announce(changes: readonly Change[]): void {
    this.#watchHub.announce(changes);
  }

  /**
   * Users, roles or permissions may have changed. Cancels every watcher whose user may no longer read all its keys,
   * before the next change is delivered. etcd checks only when a watcher is created.
   * @param trace the span of the entry's apply.
   */
  permissionsChanged(trace?: SpanContext): void {
    if (!this.#access.hasChanged()) return;
    const cause = this.#spans.causeOf(trace);
    for (const stream of this.#streams.values()) {
      const watches = [...stream.watches.values()];
      // Watchers that were added while authentication was disabled belong to the same user as the others.
      const user = watches.find((watch) => watch.user !== undefined)?.user;
      if (user === undefined && watches.length > 0 && this.#endIfLoginNeeded(stream)) continue;
      // A proxy passes these on to its Go clients, which then log in and resume.
      if (user === undefined && this.#access.hasInvalidCredentials(stream.caller))
        this.#sendResumeProgress(watches.filter(({ progressNotify }) => progressNotify));
      for (const watch of watches) {
        if (watch.watcher === undefined) continue;
        const rejection = this.#access.findRevocationReason(stream.caller, user, this.#watchHub.rangeOf(watch.watcher));
        if (rejection === undefined) continue;
        this.#spans.cancelled(stream, cause, "auth/permission-denied");
        this.#end(watch, this.#responseEncoder.ended(watch.id, this.#mvcc.revision, rejection));
      }
    }
  }

  stop(): void {
    this.#catchUp.stop();
    this.#grace.stop();
    this.#progressTimer?.cancel();
    for (const id of [...this.#streams.keys()]) this.#close(id);
  }

  /**
   * Ends a stream whose client will log in again and resume its watches. The client closes them all if that login
   * fails, so this is only for a stream without a watcher that could continue.
   * @returns false if the stream stays open.
   */
  #endIfLoginNeeded(stream: Stream): boolean {
    if (stream.needsLogin?.() !== true) return false;
    // Only a stream from before authentication was enabled has watches here. Without the notification, its client would
    // resume each from its last event, which may be compacted, or from before its start.
    this.#sendResumeProgress([...stream.watches.values()]);
    this.#fail(stream, { code: "server/stream-needs-login" });
    return true;
  }

  /**
   * Ends a stream so that its client moves to another member. It does nothing until the watches have all events,
   * because only then can they resume from this member's revision.
   */
  #move({ stream: id, hasOptedIn }: Extract<ToCore, { kind: "watch-move" }>): void {
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.largeDelivery !== undefined) return;
    const watches = [...stream.watches.values()];
    if (!hasOptedIn && !expectsProgress(watches, stream.hasRequestedProgress)) return;
    if (watches.some(({ watcher }) => watcher === undefined || this.#watchHub.isCatchingUp(watcher))) return;
    this.#sendResumeProgress(watches.filter(({ progressNotify }) => progressNotify || stream.hasRequestedProgress));
    this.#fail(stream, { code: "server/try-another-member" });
  }

  /** Sends a progress notification to watches that are about to end, so that they know where to resume. */
  #sendResumeProgress(watches: readonly Watch[]): void {
    const { revision } = this.#mvcc;
    for (const watch of watches) {
      // Older Go clients resume at a notification's revision, and would receive an event of that revision again.
      if (watch.nextRevision <= revision && this.#isCaughtUp(watch))
        this.#sendOrHold(watch.stream, [this.#responseEncoder.progress(watch.id, revision)]);
    }
  }

  #fail(stream: Stream, fault: Fault): void {
    this.#close(stream.id);
    this.#emit({ kind: "fail", serial: stream.id, fault });
  }

  #create(stream: Stream, request: WatchCreateRequest): void {
    if (stream.watches.size === 0 && this.#endIfLoginNeeded(stream)) return;
    let user: string | undefined;
    const plan = planWatch(request, (range) => {
      const permission = this.#access.authorizeWatcher(stream.caller, range, stream.trace);
      if ("rejection" in permission) return permission.rejection;
      user = permission.user;
      return undefined;
    });
    if ("reason" in plan) return this.#reject(stream, plan.reason);
    const allocation = this.#watcherMemory.acquire(
      stream.flow,
      watcherBytesOf(plan.range, { isFirst: stream.watches.size === 0 }),
    );
    if (allocation === undefined) return this.#rejectForMemory(stream);
    const id = this.#chooseId(stream, request.watchId);
    if (id === undefined) {
      this.#watcherMemory.release(stream.flow, allocation);
      return this.#reject(stream, "mvcc: duplicate watch ID provided on the WatchStream");
    }
    const { range, progressNotify, fragment } = plan;
    const idField = this.#responseEncoder.idField(id);
    const observer = this.#flows.observer?.watcherAdded(stream.flow, range);
    const watch: Watch = {
      id,
      idField,
      allocation,
      user,
      progressNotify,
      fragment,
      observer,
      stream,
      watcher: undefined,
      hasSentEvents: false,
      nextRevision: Number(request.startRevision),
    };
    stream.watches.set(id, watch);
    this.#memory.allocated(allocation.bytes);
    this.#sendOrHold(stream, [this.#responseEncoder.created(id, this.#mvcc.revision)]);
    if (!this.#streams.has(stream.id)) return; // Sending may have ended the stream.
    watch.watcher = this.#watchHub.add({
      handle: watch,
      range,
      startRevision: plan.startRevision,
      filters: { noPut: plan.noPut, noDelete: plan.noDelete },
      previous: plan.previous,
      sink: stream.sink,
    });
  }

  /** A stream without watchers ends too, because a client that leaks streams would keep it open. */
  #rejectForMemory(stream: Stream): void {
    const { watchers } = this.#watchHub.stats();
    const advice = "cancel unused ones, spread watchers over more members, or raise --memory-limit";
    const reason = `too many watchers: this member has ${watchers} and no memory for more; ${advice}`;
    this.#rejectionLog.add(reason);
    this.#reject(stream, reason);
    if (stream.watches.size > 0 || !this.#streams.has(stream.id)) return;
    this.#fail(stream, { code: "server/too-many-requests" });
  }

  #reject(stream: Stream, reason: string): void {
    this.#sendOrHold(stream, [this.#responseEncoder.rejected(this.#mvcc.revision, reason)]);
  }

  /**
   * Returns the ID that the client requested, or else the stream's next free one. Undefined if the requested ID is in
   * use.
   */
  #chooseId(stream: Stream, requestedId: bigint): bigint | undefined {
    if (requestedId !== 0n) return stream.watches.has(requestedId) ? undefined : requestedId;
    while (stream.watches.has(stream.nextId)) stream.nextId++;
    return stream.nextId++;
  }

  #cancel(stream: Stream, id: bigint): void {
    const watch = stream.watches.get(id);
    if (watch !== undefined) this.#end(watch, this.#responseEncoder.canceled(id, this.#mvcc.revision));
  }

  #end(watch: Watch, response: Uint8Array): void {
    this.#remove(watch);
    this.#sendOrHold(watch.stream, [response]);
  }

  /**
   * @returns false if the stream is full or the entry's delivery budget is spent. The hub offers the events again
   * later.
   */
  #deliver(watch: Watch, batch: WatchBatch): boolean {
    const { stream } = watch;
    if (this.#isFull(stream) || this.#deliveryBytesLeft <= 0) return false;
    this.#deliveryBytesLeft -= deliveryCost.baseBytes + Math.min(batch.byteLength, deliveryCost.eventBytesMax);
    watch.hasSentEvents = true;
    watch.nextRevision = batch.lastRevision + 1;
    watch.observer?.sent(batch.byteLength);
    const { revision } = batch;
    const isTraced = this.#spans.isTracedFrom(batch.firstRevision);
    if (this.#isFragmented(watch, batch)) {
      const traces = isTraced ? this.#spans.delivering(stream, batch, batch.bytes) : undefined;
      this.#sendFragments(watch, revision, batch.parts, { isLast: true, traces });
      return true;
    }
    for (const events of splitBatch(batch, messageLimit)) {
      const parts = [this.#responseEncoder.header(revision), watch.idField, events];
      const traces = isTraced ? this.#spans.delivering(stream, batch, events) : undefined;
      this.#send(stream, traces === undefined ? parts : [...parts, traces]);
    }
    return true;
  }

  /**
   * Like `#deliver`, for a revision that does not fit into memory. Without fragments it is one message, sent in chunks.
   */
  #deliverLarge(watch: Watch, batch: LargeBatch): boolean {
    const { stream } = watch;
    if (this.#isFull(stream)) return false;
    const { revision } = batch;
    const isFragmented = this.#isFragmented(watch, batch);
    if (!isFragmented && batch.byteLength + messageOverheadBytes > messageBytesMax) {
      batch.close();
      const reason = `the events of revision ${batch.firstRevision} exceed the largest gRPC message; watch with fragment`;
      this.#end(watch, this.#responseEncoder.ended(watch.id, revision, reason));
      return true;
    }
    watch.hasSentEvents = true;
    watch.nextRevision = batch.firstRevision + 1;
    watch.observer?.sent(batch.byteLength);
    const { firstRevision } = batch;
    const traces = this.#spans.delivering(stream, { firstRevision, lastRevision: firstRevision });
    const prefix = [this.#responseEncoder.header(revision), watch.idField, ...(traces ? [traces] : [])];
    const bytesMin = this.#inFlightBytesMin;
    stream.largeDelivery = new LargeDelivery({ pacer: this.#pacer, memory: this.#memory }, batch, {
      account: stream,
      stalledMs: () => this.#stalledMs(stream),
      get hasCapacity() {
        return stream.inFlightBytes < bytesMin;
      },
      send: (events, remainingBytes) => {
        if (isFragmented) this.#sendFragments(watch, revision, events, { isLast: remainingBytes === 0, traces });
        else this.#send(stream, [...prefix.splice(0), joined(events)], remainingBytes);
      },
      ended: (fault) => this.#largeEnded(stream, fault),
    });
    stream.largeDelivery.start();
    return true;
  }

  /**
   * A watcher could not read a record. The stream ends, because another member may have an intact copy. A probable bug
   * would recur there, so it ends only the watcher.
   */
  #failed(watch: Watch, error: Error): void {
    this.#onCorruption?.(error);
    const fault: Fault =
      error instanceof MvccError ? error.fault : { code: "mvcc/corrupt", path: "", reason: error.message };
    if (isProbableBug(error)) {
      const reason = "an event of this watch has a record that cannot be decoded, which is probably a bug";
      return this.#end(watch, this.#responseEncoder.ended(watch.id, this.#mvcc.revision, reason));
    }
    this.#fail(watch.stream, fault);
  }

  #largeEnded(stream: Stream, fault: Fault | undefined): void {
    stream.largeDelivery = undefined;
    if (fault !== undefined) return this.#fail(stream, fault);
    for (const parts of stream.held.splice(0)) this.#send(stream, parts);
    this.#catchUp.wake(stream);
  }

  #isFragmented(watch: Watch, batch: Pick<WatchBatch, "count" | "byteLength">): boolean {
    return watch.fragment && batch.count > 1 && batch.byteLength + messageOverheadBytes >= this.#fragmentBytes;
  }

  /** Splits events over messages below the bound, at least one in each. The last fragment carries `traces`. */
  #sendFragments(
    watch: Watch,
    revision: Revision,
    events: readonly Uint8Array[],
    { isLast, traces }: { isLast: boolean; traces: Uint8Array | undefined },
  ): void {
    let parts: Uint8Array[] = [];
    let bytes = messageOverheadBytes;
    const flush = (isFragment: boolean): void => {
      const { id, idField, stream } = watch;
      const prefix = isFragment
        ? [this.#responseEncoder.fragmentPrefix(id, revision)]
        : [this.#responseEncoder.header(revision), idField, ...(traces ? [traces] : [])];
      this.#send(stream, [...prefix, ...parts]);
      parts = [];
      bytes = messageOverheadBytes;
    };
    for (const event of events) {
      if (parts.length > 0 && bytes + event.length >= this.#fragmentBytes) flush(true);
      parts.push(event);
      bytes += event.length;
    }
    flush(!isLast);
  }

  #compacted(watch: Watch, compacted: Revision): void {
    this.#spans.cancelled(watch.stream, this.#compaction, "mvcc/compacted");
    this.#sendOrHold(watch.stream, [this.#responseEncoder.compacted(watch.id, compacted)]);
  }

  #isCaughtUp(watch: Watch): boolean {
    return watch.watcher !== undefined && this.#watchHub.isSynced(watch.watcher);
  }

  #tickProgress(): void {
    const now = this.#clock.monotonicMs();
    let nextMs = this.#progressMs;
    for (const stream of this.#streams.values()) {
      if (stream.progressAtMs <= now) {
        this.#sendPeriodicProgress(stream);
        stream.progressAtMs = this.#nextProgress();
      }
      nextMs = Math.min(nextMs, stream.progressAtMs - now);
    }
    this.#progressTimer = this.#clock.after(
      Math.max(1, nextMs, this.#progressBatchMs),
      () => this.#tickProgress(),
      "coarse",
    );
  }

  #sendPeriodicProgress(stream: Stream): void {
    for (const watch of stream.watches.values()) {
      if (watch.progressNotify && !watch.hasSentEvents && this.#isCaughtUp(watch)) {
        this.#sendOrHold(stream, [this.#responseEncoder.progress(watch.id, this.#mvcc.revision)]);
      }
      watch.hasSentEvents = false;
    }
  }

  /** Notifications that fall due within this time share a wake-up. */
  get #progressBatchMs(): number {
    return Math.min(this.#progressMs / 10, progressBatchMsMax);
  }

  /** The interval and, with the wait for a batch, up to a tenth more, so that not all streams are notified at once. */
  #nextProgress(): number {
    const spread = this.#random.integer(0, Math.floor(this.#progressMs / 10 - this.#progressBatchMs));
    return this.#clock.monotonicMs() + this.#progressMs + spread;
  }

  /** Sends a response without events, or holds it while the stream is delivering a large revision. */
  #sendOrHold(stream: Stream, parts: readonly Uint8Array[]): void {
    if (stream.largeDelivery === undefined) this.#send(stream, parts);
    else if (stream.held.push(parts) > heldMax) stream.largeDelivery.abort({ code: "server/too-many-requests" });
  }

  /** @param remainingBytes is given when `parts` are only a chunk of a message. */
  #send(stream: Stream, parts: readonly Uint8Array[], remainingBytes?: number): void {
    const bytes = lengthOf(parts);
    stream.inFlightBytes += bytes;
    if (stream.inFlightBytes >= this.#inFlightBytesMin) stream.unreadSinceMs ??= this.#clock.monotonicMs();
    if (this.#streams.has(stream.id)) this.#inFlightTotal += bytes;
    this.#emit({ kind: "watch", stream: stream.id, parts, remainingBytes });
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
}
