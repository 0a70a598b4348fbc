import type { Clock, Timer } from "@quorate/common";
import { RejectionLog, toError } from "@quorate/common/internal";
import { type MirrorState, MvccError, type RangeQuery, type Snapshot } from "@quorate/mvcc";
import { MemberListResponse, TxnRequest } from "@quorate/proto";
import {
  encodeRangeResponse,
  type ErrorDetail,
  type MemberState,
  memberToWire,
  MessageBuilder,
  openTxnSnapshot,
  type ResponseWriter,
  writeRange,
} from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import { ReadTxnBody } from "./read-txn-body.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { Progress } from "../contract/progress.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { ReadGate, WaitingRead } from "../lead/read-gate.js";
import { type ResponseParts, respond } from "../respond/responses.js";
import type { Flow, Flows } from "../schedule/flows.js";
import { scheduleRequest } from "../schedule/request-queue.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ReadSpan, ReadSpans } from "../tracing/read-spans.js";
import { ifSampled } from "../tracing/sampled.js";
import type { Stages } from "../tracing/stages.js";
import { RangeStream } from "./range-streams.js";

/** A read of keys or of the member list. "store-news" requests an update for an API thread's read replica. */
type ReadRequest = Extract<ToCore, { kind: "range" | "range-stream" | "read-txn" | "member-list" | "store-news" }>;

type ReadParts = Readonly<{
  state: MemberState;
  gate: ReadGate;
  progress: Progress;
  requests: Requests;
  responses: ResponseParts;
  headers: AnswerHeaders;
  access: Access;
  spans: ReadSpans;
  stages: Stages;
  scheduler: Scheduler;
  flows: Flows;
}>;

/** The most reads that may wait for a ReadIndex, or in the scheduler; more are rejected. */
const waitingMax = 100_000;

/** The longest that a serializable read waits for a revision that this member has not applied yet. */
const catchUpMsMax = 1000;

/**
 * Serves reads. A serializable read is served from this member's current state. A linearizable read first waits for
 * a ReadIndex, until this member has applied everything that was committed when the read arrived. So does a
 * serializable read of a revision that is not applied here yet, because a client that rotates among members asks for
 * revisions that it has just seen on another one.
 */
export class Reads {
  readonly #parts: ReadParts;
  readonly #ports: Pick<CorePorts, "clock" | "observe" | "fatal">;
  readonly #timeouts: RejectionLog;
  readonly #chunkBytes: number;
  #isStopped = false;

  constructor(parts: ReadParts, options: Pick<CoreOptions, "limits">, ports: CorePorts) {
    this.#parts = parts;
    this.#ports = ports;
    this.#timeouts = new RejectionLog(
      "timed out waiting for read index response (local node might have slow network)",
      ports,
    );
    this.#chunkBytes = options.limits.requestBytesMax;
  }

  take(request: ReadRequest): void {
    const isSerializable = request.kind === "member-list" ? !request.linearizable : request.serializable;
    const isAhead = isSerializable && revisionWantedBy(request) > this.#parts.state.mvcc.revision;
    if (isSerializable && !isAhead) return this.serve(request);
    const { gate, requests, spans } = this.#parts;
    const { serial } = request;
    if (gate.size >= waitingMax) return requests.fail(serial, { code: "server/too-many-requests" });
    if ("trace" in request) spans.waiting(serial, request.trace);
    const read = isAhead ? new AheadRead(this, request, this.#ports.clock) : new GatedRead(this, request);
    if (isAhead || request.kind !== "range") requests.enter(serial, read);
    gate.wait(read);
  }

  /**
   * Passes a read that needs no further ReadIndex wait to the scheduler. Health probes and replica updates run at once.
   */
  serve(request: ReadRequest): void {
    const { flows, scheduler, requests } = this.#parts;
    if (request.kind === "store-news" || request.caller.isMember) return this.#answer(request, flows.internal);
    const flow = flows.of(request.caller);
    // Only API threads reach this limit. The main thread stops reading from such a connection long before.
    if (scheduler.size >= waitingMax && scheduler.isFlooding(flow))
      return requests.fail(request.serial, { code: "server/too-many-requests" });
    const isOneKey = request.kind === "range" && request.query.range.kind === "key";
    scheduleRequest(this.#parts, isOneKey ? "key" : "request", flow, request, this.#answer);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Executes a read on the current state. As in etcd, permissions are checked only here, after the wait, so a caller
   * without them first gets the error of a missing leader.
   */
  readonly #answer = (request: ReadRequest, flow: Flow): void => {
    const refusal = this.#findRefusal(request);
    if (refusal !== undefined) return this.#parts.requests.fail(request.serial, refusal);
    switch (request.kind) {
      case "range":
        return this.#range(request, flow);
      case "range-stream":
        return this.#rangeStream(request, flow);
      case "read-txn":
        return this.#readTxn(request, flow);
      case "member-list":
        return this.#parts.requests.reply(request.serial, [this.#memberList()]);
      case "store-news":
        return this.#parts.requests.reply(request.serial, this.#news(request.seen));
    }
  };

  /** A read has stopped waiting for its ReadIndex. */
  waited({ serial }: ReadRequest): void {
    this.#parts.spans.waited(serial);
  }

  refuse(request: ReadRequest, fault: ErrorDetail): void {
    this.waited(request);
    this.#parts.requests.fail(request.serial, fault);
  }

  /** Times out a range. @returns false if no such read waits for a ReadIndex. */
  giveUp(serial: number): boolean {
    const read = this.#parts.gate.find(serial);
    if (!(read instanceof GatedRead)) return false;
    read.giveUp();
    return true;
  }

  /** The caller has gone. @returns false if no such read waits for a ReadIndex. */
  cancel(serial: number): boolean {
    const read = this.#parts.gate.find(serial);
    if (!(read instanceof GatedRead)) return false;
    read.cancel();
    return true;
  }

  /** Removes a read from the ReadIndex queue, because it was cancelled or has timed out. */
  takeBack(read: GatedRead): void {
    this.#parts.gate.forget(read);
    this.waited(read.request);
  }

  timedOut(read: GatedRead): void {
    this.takeBack(read);
    this.#ports.observe.readIndexSlow();
    this.#timeouts.add("etcdserver: request timed out");
    this.#parts.requests.fail(read.serial, { code: "server/timed-out" });
  }

  #findRefusal(request: ReadRequest): ErrorDetail | undefined {
    const { access, progress } = this.#parts;
    if (this.#isStopped) return { code: "server/stopped" };
    if (progress.halt?.refusesReads === true && request.kind !== "member-list") return progress.halt.fault;
    if (!access.isEnabled) return undefined;
    return request.kind === "store-news" ? { code: "auth/permission-denied" } : access.findRefusal(request);
  }

  #news(seen: MirrorState): Uint8Array[] {
    const { state, headers } = this.#parts;
    const header = headers.now();
    return [Uint8Array.of(header.length), header, ...state.mvcc.news(seen)];
  }

  #range(request: Extract<ReadRequest, { kind: "range" }>, flow: Flow): void {
    const { serial, query, trace } = request;
    const { state, requests, responses, headers, spans, stages, access } = this.#parts;
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    stages.served(serial, startMs, 0);
    const span = spans.range(trace);
    try {
      // Most reads are of one small key, and need no snapshot.
      const result = query.range.kind === "key" ? state.mvcc.range(query, span?.trace) : undefined;
      const bytes = result?.records[0]?.length ?? 0;
      responses.memory.allocated(bytes);
      if (result !== undefined && responses.memory.maySendWhole(bytes)) {
        this.#ranged(span, startMs, undefined);
        return requests.reply(serial, encodeRangeResponse(headers.at(result.revision), result));
      }
      const snapshot = this.#openSnapshot(query);
      const header = headers.at(snapshot.revision);
      const { revision } = access;
      let parent = result === undefined ? span?.trace : undefined;
      const write = (out: ResponseWriter) => writeRange(out.raw(header), snapshot, query, parent);
      const read = (failure: ErrorDetail | undefined): ErrorDetail | undefined => {
        parent = undefined; // Only the first pass has a span.
        const fault = failure ?? this.#findLateRefusal(revision);
        this.#ranged(span, startMs, fault);
        return fault;
      };
      respond(responses, { serial, account: { flow, request }, body: { snapshot, write }, isApplied: false, read });
    } catch (error) {
      this.#fail(serial, error, (fault) => this.#ranged(span, startMs, fault));
    }
  }

  #ranged(span: ReadSpan | undefined, startMs: number, fault: ErrorDetail | undefined): void {
    const { clock, observe } = this.#ports;
    span?.end(fault);
    observe.ranged((clock.monotonicMs() - startMs) / 1000, fault === undefined);
  }

  /** A large read spans several event loop iterations, during which the caller may lose its permission. */
  #findLateRefusal(authRevision: Access["revision"]): ErrorDetail | undefined {
    const { access } = this.#parts;
    return access.isEnabled && access.revision !== authRevision ? { code: "auth/old-revision" } : undefined;
  }

  #rangeStream(request: Extract<ReadRequest, { kind: "range-stream" }>, flow: Flow): void {
    const { state, responses, headers } = this.#parts;
    const { serial, query } = request;
    state.operations.add(1, 0, 0);
    // The check is repeated for each chunk; only the first one has spans.
    const findRefusal = () => this.#findRefusal({ ...request, trace: undefined });
    try {
      const snapshot = this.#openSnapshot(query);
      const call = { serial, account: { flow, request }, query, snapshot, findRefusal, chunkBytes: this.#chunkBytes };
      new RangeStream(responses, { ...call, header: headers.now(), trace: ifSampled(request.trace) }).start();
    } catch (error) {
      this.#fail(serial, error);
    }
  }

  #readTxn(asked: Extract<ReadRequest, { kind: "read-txn" }>, flow: Flow): void {
    const { serial, request: encoded, trace: caller } = asked;
    const { state, responses, headers, spans, stages, access } = this.#parts;
    stages.served(serial, this.#ports.clock.monotonicMs(), 0);
    const span = spans.readTxn(caller);
    const request = TxnRequest.decode(encoded);
    const snapshot = openTxnSnapshot(state.mvcc, request, responses.memory.forReads);
    const header = headers.now();
    const { revision } = access;
    const body = new ReadTxnBody(state, request, snapshot, header);
    body.trace = span?.trace;
    const read = (failure: ErrorDetail | undefined): ErrorDetail | undefined => {
      body.trace = undefined;
      const fault = failure ?? this.#findLateRefusal(revision);
      span?.end(fault);
      return fault;
    };
    respond(responses, { serial, account: { flow, request: asked }, body, isApplied: false, read });
  }

  #openSnapshot({ revision }: RangeQuery): Snapshot {
    const { state, responses } = this.#parts;
    return state.mvcc.openSnapshot({ oldest: revision, memory: responses.memory.forReads });
  }

  /** The revision was compacted or lies in the future, or a snapshot has replaced the database. */
  #fail(serial: number, error: unknown, note?: (fault: ErrorDetail) => void): void {
    if (!(error instanceof MvccError)) return this.#ports.fatal(toError(error));
    note?.(error.fault);
    this.#parts.requests.fail(serial, error.fault);
  }

  #memberList(): Uint8Array {
    const { state, headers } = this.#parts;
    const members = state.membership.list().map(memberToWire);
    return new MessageBuilder().raw(headers.at(0)).raw(MemberListResponse.encode({ members })).take();
  }
}

/** A read that waits for a ReadIndex. */
class GatedRead implements WaitingRead, RequestOwner {
  readonly serial: number;
  readonly request: ReadRequest;
  readonly #reads: Reads;

  constructor(reads: Reads, request: ReadRequest) {
    this.#reads = reads;
    this.request = request;
    this.serial = request.serial;
  }

  serve(): void {
    this.#reads.waited(this.request);
    this.#reads.serve(this.request);
  }

  refuse(fault: ErrorDetail): void {
    this.#reads.refuse(this.request, fault);
  }

  cancel(): void {
    this.#reads.takeBack(this);
  }

  giveUp(): void {
    this.#reads.timedOut(this);
  }
}

/**
 * A serializable read of a revision that this member has not applied yet. It needs no quorum, so if the ReadIndex does
 * not arrive in time, it is served from the current state. At a leader change it is rejected like other reads, because
 * clients retry that error, but not that of a future revision.
 */
class AheadRead extends GatedRead {
  readonly #timer: Timer;

  constructor(reads: Reads, request: ReadRequest, clock: Clock) {
    super(reads, request);
    this.#timer = clock.after(catchUpMsMax, () => this.giveUp());
  }

  override serve(): void {
    this.#timer.cancel();
    super.serve();
  }

  override refuse(fault: ErrorDetail): void {
    this.#timer.cancel();
    super.refuse(fault);
  }

  override cancel(): void {
    this.#timer.cancel();
    super.cancel();
  }

  override giveUp(): void {
    this.cancel();
    this.serve();
  }
}

/** The highest revision that a serializable read specifies, or 0. */
function revisionWantedBy(request: ReadRequest): number {
  if (request.kind === "member-list" || request.kind === "store-news") return 0;
  return (request.kind === "read-txn" ? request.newestRevision : request.query.revision) ?? 0;
}
