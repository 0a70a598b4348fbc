import { type Clock, RefusalLog, type SpanContext, type Timer } from "@quorate/common";
import { type MirrorState, MvccError, type RangeQuery, type RangeResult } from "@quorate/mvcc";
import { MemberListResponse, TxnRequest } from "@quorate/proto";
import type { Fault } from "../../public-errors.js";
import type { Access } from "../access/access.js";
import { readPlan, tooLargeFault } from "../apply/txn-execute.js";
import { planTxn } from "../apply/txn-plan.js";
import { findPlanFault } from "../apply/txn-validate.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { ReadGate, WaitingRead } from "../lead/read-gate.js";
import { memberToWire } from "../state/membership.js";
import type { MemberState } from "../state/replicated-state.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { ifSampled } from "../tracing/sampled.js";
import type { Stages } from "../tracing/stages.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { lengthOf } from "../wire/range-reply.js";
import { RangeJobs } from "./range-jobs.js";
import { RangeStreams } from "./range-streams.js";

/** What a client reads: keys, or the members. News are what it takes to read keys elsewhere. */
type ReadRequest = Extract<ToCore, { kind: "range" | "range-stream" | "read-txn" | "member-list" | "store-news" }>;

type ReadParts = Readonly<{
  state: MemberState;
  gate: ReadGate;
  requests: Requests;
  headers: AnswerHeaders;
  access: Access;
  spans: ReadSpans;
  stages: Stages;
}>;

/** Reads that may wait for the leader's answer at once; more are refused. */
const waitingMax = 100_000;

/** A transaction may read this much while there is no memory for responses. */
const smallBytesMax = 16_384;

/** How long a serializable read waits at most for a revision that is not here yet. */
const catchUpMsMax = 1000;

/** A plan that only reads never asks for a key to keep. */
const noKeys = { get: () => undefined };

/**
 * Answers reads. A serializable one is answered at once from what this member has. A linearizable
 * one first waits at the gate until this member has applied everything that was committed when the
 * read came. So does a serializable one that names a revision which is not here yet: clients that
 * talk to all members in turn name what another one has just told them.
 */
export class Reads {
  readonly #parts: ReadParts;
  readonly #ports: Pick<CorePorts, "clock" | "observe" | "fatal" | "memoryGauge">;
  readonly #timeouts: RefusalLog;
  readonly #ranges: RangeJobs;
  readonly #streams: RangeStreams;

  constructor(parts: ReadParts, options: Pick<CoreOptions, "limits" | "memory">, ports: CorePorts) {
    this.#parts = parts;
    this.#ports = ports;
    this.#timeouts = new RefusalLog(
      "timed out waiting for read index response (local node might have slow network)",
      ports,
    );
    const { mvcc } = parts.state;
    this.#ranges = new RangeJobs({ ...parts, mvcc }, ports, options.memory);
    this.#streams = new RangeStreams({ ...parts, mvcc }, { chunkBytes: options.limits.requestBytesMax }, ports);
  }

  /** Bytes of range responses that are being built. */
  get rangeBytes(): number {
    return this.#ranges.bytes;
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
   * Answers from what this member has now. Rights are checked only here, after the wait, as in
   * etcd: a caller without the right to read learns first that there is no leader.
   */
  serve(request: ReadRequest): void {
    const refusal = this.#findRefusal(request);
    if (refusal !== undefined) return this.#parts.requests.fail(request.serial, refusal);
    switch (request.kind) {
      case "range":
        return this.#range(request);
      case "range-stream":
        return this.#rangeStream(request);
      case "read-txn":
        this.#parts.stages.served(request.serial, this.#ports.clock.monotonicMs(), 0);
        return this.#parts.spans.readTxn(request.trace, (trace) => this.#readTxn(request, trace));
      case "member-list":
        return this.#parts.requests.reply(request.serial, [this.#memberList()]);
      case "store-news":
        return this.#parts.requests.reply(request.serial, this.#news(request.seen));
    }
  }

  /** The wait of a read at the gate is over. */
  waited({ serial }: ReadRequest): void {
    this.#parts.spans.waited(serial);
  }

  refuse(request: ReadRequest, fault: Fault): void {
    this.waited(request);
    this.#parts.requests.fail(request.serial, fault);
  }

  /**
   * The caller of a range has waited as long as it may.
   * @returns false when no such range waits.
   */
  giveUp(serial: number): boolean {
    const read = this.#parts.gate.find(serial);
    if (!(read instanceof GatedRead)) return false;
    read.giveUp();
    return true;
  }

  /** Takes a read from the gate, because its caller has gone or has waited as long as it may. */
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

  stop(): void {
    this.#ranges.stop();
    this.#streams.stop();
  }

  #findRefusal(request: ReadRequest): Fault | undefined {
    const { access } = this.#parts;
    if (!access.isEnabled) return undefined;
    return request.kind === "store-news" ? { code: "auth/permission-denied" } : access.findRefusal(request);
  }

  #news(seen: MirrorState): Uint8Array[] {
    const { state, headers } = this.#parts;
    const header = headers.now();
    return [Uint8Array.of(header.length), header, ...state.mvcc.news(seen)];
  }

  #range({ serial, query, trace }: Extract<ReadRequest, { kind: "range" }>): void {
    const { requests, spans, stages, access } = this.#parts;
    const { clock, observe } = this.#ports;
    const { revision } = access;
    const startMs = clock.monotonicMs();
    stages.served(serial, startMs, 0);
    const answer = spans.range(trace, {
      reply: (parts) => {
        // A large range takes several turns, in which the caller may have lost the right to read
        // it.
        if (access.isEnabled && access.revision !== revision) {
          return requests.fail(serial, { code: "auth/old-revision" });
        }
        observe.ranged((clock.monotonicMs() - startMs) / 1000, true);
        requests.reply(serial, parts);
      },
      refuse: (fault) => {
        observe.ranged((clock.monotonicMs() - startMs) / 1000, false);
        requests.fail(serial, fault);
      },
    });
    this.#ranges.start(serial, query, answer);
  }

  #rangeStream(request: Extract<ReadRequest, { kind: "range-stream" }>): void {
    if (this.#ranges.isFull(this.#ranges.bytes))
      return this.#parts.requests.fail(request.serial, { code: "server/too-many-requests" });
    // The check is repeated for each chunk; only the first one has spans.
    const untraced = { ...request, trace: undefined };
    this.#streams.start(request.serial, request.query, () => this.#findRefusal(untraced), ifSampled(request.trace));
  }

  #readTxn({ serial, request }: Extract<ReadRequest, { kind: "read-txn" }>, trace: SpanContext | undefined): void {
    const { state, requests, headers } = this.#parts;
    try {
      const range = (query: RangeQuery): RangeResult => {
        const result = state.mvcc.range(query, trace);
        this.#ports.memoryGauge?.allocated(lengthOf(result.records));
        return result;
      };
      const view = { revision: state.mvcc.revision, range };
      const plan = planTxn(TxnRequest.decode(request), view);
      const fault = findPlanFault(state, noKeys, plan);
      if (fault !== undefined) return requests.fail(serial, fault);
      const isFull = this.#ranges.isFull(this.#ranges.bytes);
      const body = readPlan(view, plan, isFull ? smallBytesMax : state.txnBytesMax);
      if (body === undefined)
        return requests.fail(serial, isFull ? { code: "server/too-many-requests" } : tooLargeFault(state));
      requests.reply(serial, [headers.now(), body]);
    } catch (error) {
      if (error instanceof MvccError) requests.fail(serial, error.fault);
      else this.#ports.fatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #memberList(): Uint8Array {
    const { state, headers } = this.#parts;
    const members = state.membership.list().map(memberToWire);
    return new MessageBuilder().raw(headers.at(0)).raw(MemberListResponse.encode({ members })).take();
  }
}

/** A read that waits at the gate. */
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

  refuse(fault: Fault): void {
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
 * A serializable read of a revision that is not here yet. It needs no quorum: when that does not
 * answer in time, what this member has decides. When the leader changes it is refused like others,
 * since clients try again then, which they do not with a revision "in the future".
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

  override refuse(fault: Fault): void {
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

/** The revision that a member needs to have for a serializable read: the newest that it names, or 0. */
function revisionWantedBy(request: ReadRequest): number {
  if (request.kind === "member-list" || request.kind === "store-news") return 0;
  return (request.kind === "read-txn" ? request.newestRevision : request.query.revision) ?? 0;
}
