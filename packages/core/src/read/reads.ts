import type { Clock, Timer } from "@quorate/common";
import { RejectionLog, toError } from "@quorate/common/internal";
import { type MirrorState, MvccError, type RangeQuery, type Snapshot } from "@quorate/mvcc";
import { MemberListResponse, TxnRequest } from "@quorate/proto";
import {
  encodeRangeResponse,
  type Fault,
  type MemberState,
  memberToWire,
  MessageBuilder,
  openTxnSnapshot,
  type ResponseWriter,
  writeRange,
} from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import { ReadTxnBody } from "./read-txn-body.js";
import type { ResponseHeaders } from "../contract/response-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import type { ReadIndexQueue, WaitingRead } from "../lead/read-index-queue.js";
import { type ResponseDependencies, respond } from "../respond/responses.js";
import type { Flow, Flows } from "../schedule/flows.js";
import { scheduleRequest } from "../schedule/request-queue.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ReadSpan, ReadSpans } from "../tracing/read-spans.js";
import { ifSampled } from "../tracing/sampled.js";
import type { StageRecorder } from "../tracing/stages.js";
import { RangeStream } from "./range-streams.js";

/**
 * A read of keys or of the member list. With "replica-changes", a thread that serves client sockets (an API thread) requests
 * the latest changes for its read replica, from which it serves reads itself.
 */
type ReadRequest = Extract<ToCore, { kind: "range" | "range-stream" | "read-txn" | "member-list" | "replica-changes" }>;

type ReadDependencies = Readonly<{
  state: MemberState;
  readIndexQueue: ReadIndexQueue;
  progress: ApplyProgress;
  requests: PendingRequests;
  responses: ResponseDependencies;
  headers: ResponseHeaders;
  access: Access;
  spans: ReadSpans;
  /** Records when each request passes each stage, to explain slow ones. */
  stages: StageRecorder;
  scheduler: Scheduler;
  /** Maps a caller to its flow: the requests of one user on one connection, which are scheduled as a unit. */
  flows: Flows;
}>;

/** The most reads that may wait for a ReadIndex, or in the scheduler; more are rejected. */
const waitingMax = 100_000;

/** The longest that a serializable read waits for a revision that this member has not applied yet. */
const futureRevisionWaitMsMax = 1000;

/**
 * Serves reads. A serializable read is served from this member's current state. A linearizable read first waits for
 * a ReadIndex, until this member has applied everything that was committed when the read arrived. So does a
 * serializable read of a revision that is not applied here yet, because a client that rotates among members asks for
 * revisions that it has just seen on another one.
 */
export class Reads {
  readonly #dependencies: ReadDependencies;
  readonly #ports: Pick<CorePorts, "clock" | "observe" | "fatal">;
  readonly #timeoutLog: RejectionLog;
  readonly #chunkBytes: number;
  #isStopped = false;

  constructor(dependencies: ReadDependencies, options: Pick<CoreOptions, "limits">, ports: CorePorts) {
    this.#dependencies = dependencies;
    this.#ports = ports;
    this.#timeoutLog = new RejectionLog(
      "timed out waiting for read index response (local node might have slow network)",
      ports,
    );
    this.#chunkBytes = options.limits.requestBytesMax;
  }

  handle(request: ReadRequest): void {
    const isSerializable = request.kind === "member-list" ? !request.linearizable : request.serializable;
    const isFutureRevision = isSerializable && revisionWantedBy(request) > this.#dependencies.state.mvcc.revision;
    if (isSerializable && !isFutureRevision) return this.serve(request);
    const { readIndexQueue, requests, spans } = this.#dependencies;
    const { serial } = request;
    if (readIndexQueue.size >= waitingMax) return requests.fail(serial, { code: "server/too-many-requests" });
    if ("trace" in request) spans.waiting(serial, request.trace);
    const read = isFutureRevision
      ? new FutureRevisionRead(this, request, this.#ports.clock)
      : new ReadIndexRead(this, request);
    if (isFutureRevision || request.kind !== "range") requests.register(serial, read);
    readIndexQueue.wait(read);
  }

  /**
   * Passes a read that needs no further ReadIndex wait to the scheduler. Health probes and replica updates run at once.
   */
  serve(request: ReadRequest): void {
    const { flows, scheduler, requests } = this.#dependencies;
    if (request.kind === "replica-changes" || request.caller.isMember) return this.#execute(request, flows.internal);
    const flow = flows.of(request.caller);
    // Only API threads reach this limit. The main thread stops reading from such a connection long before.
    if (scheduler.size >= waitingMax && scheduler.isFlooding(flow))
      return requests.fail(request.serial, { code: "server/too-many-requests" });
    const isOneKey = request.kind === "range" && request.query.range.kind === "key";
    scheduleRequest(this.#dependencies, isOneKey ? "key" : "request", flow, request, this.#execute);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Executes a read on the current state. As in etcd, permissions are checked only here, after the wait, so a caller
   * without them first gets the error of a missing leader.
   */
  readonly #execute = (request: ReadRequest, flow: Flow): void => {
    const rejection = this.#findRejection(request);
    if (rejection !== undefined) return this.#dependencies.requests.fail(request.serial, rejection);
    switch (request.kind) {
      case "range":
        return this.#range(request, flow);
      case "range-stream":
        return this.#rangeStream(request, flow);
      case "read-txn":
        return this.#readTxn(request, flow);
      case "member-list":
        return this.#dependencies.requests.respond(request.serial, [this.#memberList()]);
      case "replica-changes":
        return this.#dependencies.requests.respond(request.serial, this.#encodeReplicaUpdate(request.replicaState));
    }
  };

  /** A read has stopped waiting for its ReadIndex. */
  endWaitSpan({ serial }: ReadRequest): void {
    this.#dependencies.spans.endWait(serial);
  }

  reject(request: ReadRequest, fault: Fault): void {
    this.endWaitSpan(request);
    this.#dependencies.requests.fail(request.serial, fault);
  }

  /** Times out a range. @returns false if no such read waits for a ReadIndex. */
  timeOut(serial: number): boolean {
    const read = this.#dependencies.readIndexQueue.find(serial);
    if (!(read instanceof ReadIndexRead)) return false;
    read.timeOut();
    return true;
  }

  /** The caller has gone. @returns false if no such read waits for a ReadIndex. */
  cancel(serial: number): boolean {
    const read = this.#dependencies.readIndexQueue.find(serial);
    if (!(read instanceof ReadIndexRead)) return false;
    read.cancel();
    return true;
  }

  /** Removes a read from the ReadIndex queue, because it was cancelled or has timed out. */
  dequeue(read: ReadIndexRead): void {
    this.#dependencies.readIndexQueue.remove(read);
    this.endWaitSpan(read.request);
  }

  timedOut(read: ReadIndexRead): void {
    this.dequeue(read);
    this.#ports.observe.readIndexSlow();
    this.#timeoutLog.add("etcdserver: request timed out");
    this.#dependencies.requests.fail(read.serial, { code: "server/timed-out" });
  }

  #findRejection(request: ReadRequest): Fault | undefined {
    const { access, progress } = this.#dependencies;
    if (this.#isStopped) return { code: "server/stopped" };
    if (progress.halt?.rejectsReads === true && request.kind !== "member-list") return progress.halt.fault;
    if (!access.isEnabled) return undefined;
    return request.kind === "replica-changes" ? { code: "auth/permission-denied" } : access.findRejection(request);
  }

  #encodeReplicaUpdate(replicaState: MirrorState): Uint8Array[] {
    const { state, headers } = this.#dependencies;
    const header = headers.current();
    return [Uint8Array.of(header.length), header, ...state.mvcc.news(replicaState)];
  }

  #range(request: Extract<ReadRequest, { kind: "range" }>, flow: Flow): void {
    const { serial, query, trace } = request;
    const { state, requests, responses, headers, spans, stages, access } = this.#dependencies;
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    stages.served(serial, startMs, 0);
    const span = spans.range(trace);
    try {
      // Most reads are of one small key, and need no snapshot.
      const result = query.range.kind === "key" ? state.mvcc.range(query, span?.trace) : undefined;
      const bytes = result?.records[0]?.length ?? 0;
      responses.memory.allocated(bytes);
      if (result !== undefined && responses.memory.maySendAtOnce(bytes)) {
        this.#recordRange(span, startMs, undefined);
        return requests.respond(serial, encodeRangeResponse(headers.atRevision(result.revision), result));
      }
      const snapshot = this.#openSnapshot(query);
      const header = headers.atRevision(snapshot.revision);
      const { revision } = access;
      let parent = result === undefined ? span?.trace : undefined;
      const write = (out: ResponseWriter) => writeRange(out.raw(header), snapshot, query, parent);
      const onFirstPassEnd = (failure: Fault | undefined): Fault | undefined => {
        parent = undefined; // A large response is encoded twice. Only the first pass has a span.
        const fault = failure ?? this.#findLateRejection(revision);
        this.#recordRange(span, startMs, fault);
        return fault;
      };
      respond(responses, {
        serial,
        account: { flow, request },
        body: { snapshot, write },
        // Unlike an applied write, a read has changed nothing, so it may still be rejected.
        isApplied: false,
        onFirstPassEnd,
      });
    } catch (error) {
      this.#fail(serial, error, (fault) => this.#recordRange(span, startMs, fault));
    }
  }

  #recordRange(span: ReadSpan | undefined, startMs: number, fault: Fault | undefined): void {
    const { clock, observe } = this.#ports;
    span?.end(fault);
    observe.rangeServed((clock.monotonicMs() - startMs) / 1000, fault === undefined);
  }

  /** A large read spans several event loop iterations, during which the caller may lose its permission. */
  #findLateRejection(authRevision: Access["revision"]): Fault | undefined {
    const { access } = this.#dependencies;
    return access.isEnabled && access.revision !== authRevision ? { code: "auth/old-revision" } : undefined;
  }

  #rangeStream(request: Extract<ReadRequest, { kind: "range-stream" }>, flow: Flow): void {
    const { state, responses, headers } = this.#dependencies;
    const { serial, query } = request;
    state.operations.add(1, 0, 0);
    // The check is repeated for each chunk; only the first one has spans.
    const findRejection = () => this.#findRejection({ ...request, trace: undefined });
    try {
      const snapshot = this.#openSnapshot(query);
      const call = { serial, account: { flow, request }, query, snapshot, findRejection, chunkBytes: this.#chunkBytes };
      new RangeStream(responses, { ...call, header: headers.current(), trace: ifSampled(request.trace) }).start();
    } catch (error) {
      this.#fail(serial, error);
    }
  }

  #readTxn(readRequest: Extract<ReadRequest, { kind: "read-txn" }>, flow: Flow): void {
    const { serial, request: encoded, trace } = readRequest;
    const { state, responses, headers, spans, stages, access } = this.#dependencies;
    stages.served(serial, this.#ports.clock.monotonicMs(), 0);
    const span = spans.readTxn(trace);
    const request = TxnRequest.decode(encoded);
    const snapshot = openTxnSnapshot(state.mvcc, request, responses.memory.forReads);
    const header = headers.current();
    const { revision } = access;
    const body = new ReadTxnBody(state, request, snapshot, header);
    body.trace = span?.trace;
    const onFirstPassEnd = (failure: Fault | undefined): Fault | undefined => {
      body.trace = undefined;
      const fault = failure ?? this.#findLateRejection(revision);
      span?.end(fault);
      return fault;
    };
    respond(responses, { serial, account: { flow, request: readRequest }, body, isApplied: false, onFirstPassEnd });
  }

  #openSnapshot({ revision }: RangeQuery): Snapshot {
    const { state, responses } = this.#dependencies;
    return state.mvcc.openSnapshot({ oldest: revision, memory: responses.memory.forReads });
  }

  /** The revision was compacted or lies in the future, or a snapshot has replaced the database. */
  #fail(serial: number, error: unknown, onError?: (fault: Fault) => void): void {
    if (!(error instanceof MvccError)) return this.#ports.fatal(toError(error));
    onError?.(error.fault);
    this.#dependencies.requests.fail(serial, error.fault);
  }

  #memberList(): Uint8Array {
    const { state, headers } = this.#dependencies;
    const members = state.membership.list().map(memberToWire);
    return new MessageBuilder().raw(headers.atRevision(0)).raw(MemberListResponse.encode({ members })).take();
  }
}

/** A read that waits for a ReadIndex. */
class ReadIndexRead implements WaitingRead, RequestOwner {
  readonly serial: number;
  readonly request: ReadRequest;
  readonly #reads: Reads;

  constructor(reads: Reads, request: ReadRequest) {
    this.#reads = reads;
    this.request = request;
    this.serial = request.serial;
  }

  serve(): void {
    this.#reads.endWaitSpan(this.request);
    this.#reads.serve(this.request);
  }

  reject(fault: Fault): void {
    this.#reads.reject(this.request, fault);
  }

  cancel(): void {
    this.#reads.dequeue(this);
  }

  timeOut(): void {
    this.#reads.timedOut(this);
  }
}

/**
 * A serializable read of a revision that this member has not applied yet. It needs no quorum, so if the ReadIndex does
 * not arrive in time, it is served from the current state. At a leader change it is rejected like other reads, because
 * clients retry that error, but not that of a future revision.
 */
class FutureRevisionRead extends ReadIndexRead {
  readonly #timer: Timer;

  constructor(reads: Reads, request: ReadRequest, clock: Clock) {
    super(reads, request);
    this.#timer = clock.after(futureRevisionWaitMsMax, () => this.timeOut());
  }

  override serve(): void {
    this.#timer.cancel();
    super.serve();
  }

  override reject(fault: Fault): void {
    this.#timer.cancel();
    super.reject(fault);
  }

  override cancel(): void {
    this.#timer.cancel();
    super.cancel();
  }

  override timeOut(): void {
    this.cancel();
    this.serve();
  }
}

/** The highest revision that a serializable read specifies, or 0. */
function revisionWantedBy(request: ReadRequest): number {
  if (request.kind === "member-list" || request.kind === "replica-changes") return 0;
  return (request.kind === "read-txn" ? request.newestRevision : request.query.revision) ?? 0;
}
