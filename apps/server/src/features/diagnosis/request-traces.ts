import type { Clock, Logger, LogIndex, MemberId, Timer } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { EntryPartsRequest, EntryPartsResponse, LeaderChange, type TraceSpan, TraceSummary } from "@quorate/proto";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { type MemberState, viewEntry } from "@quorate/state-machine";
import type { Limits } from "../../core/contract/core-options.js";
import { currentVoters } from "../../core/contract/quorum.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerRequestKind, type PeerRequests } from "../../core/peers/peer-requests.js";
import { type Interruption, interruptionKinds, type KnownLeader } from "../../core/tracing/interruptions.js";
import { traceField } from "../../core/tracing/sampled.js";
import type { StageRecorder } from "../../core/tracing/stages.js";
import type { RequestIds } from "../../core/wire/request-ids.js";
import { microseconds } from "../../core/tracing/microseconds.js";
import type { EndedCall } from "../../api/grpc/call-recorder.js";
import type { CallStep, RequestMark } from "../../api/grpc/call-steps.js";
import {
  encodablePart,
  encodablePiece,
  type MemberPart,
  partOf,
  pieceNamed,
  receivedPart,
  receivedPiece,
} from "./entry-part.js";
import { type Explanation, explainRequest } from "./explain-request.js";
import type { KeptRequest, Work } from "./kept-request.js";
import { RequestShelves } from "./request-shelves.js";
import { spansOf } from "./span-tree.js";
import { exportedSpansOf } from "./exported-tree.js";

/** Members overwrite an entry's stage timestamps within seconds, so they are collected this soon after a request. */
const gatherAfterMs = 250;
/** The most requests in one query to the peers. */
const gatheredMax = 64;
/** The most requests that wait for collection. Beyond this, the oldest are left without the peers' spans. */
const pendingMax = 256;
/** The number of entries at the end of the log that are searched for requests that were never applied. */
const tailMax = 10_000;
/** For a request that took this long, the peers' interruptions are collected even if it has no log entry. */
const interruptedMs = 100;
/** Collection is retried for this many requests that lack a peer's report, within `askedAgainMs` of their end. */
const askedAgainMax = 16;
const askedAgainMs = 30_000;
/** Shortest time between two log lines about slow requests. */
const complainEveryMs = 1000;

type Parts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  requestIds: RequestIds;
  stages: StageRecorder;
  otherMembers: OtherMembers;
  peerRequests: PeerRequests;
}>;

/**
 * Retains slow and failed requests, with the spans of every member that worked on them. Such requests cannot be sampled
 * in advance, so each member records stage timestamps for all requests in fixed-size buffers (`Stages`). A request is
 * selected when it has ended, and the peers' timestamps are collected before they are overwritten.
 */
export class RequestTraces {
  readonly #parts: Parts;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #slowMs: number;
  readonly #shelves = new RequestShelves<KeptRequest>();
  #pending: KeptRequest[] = [];
  #timer: Timer | undefined;
  #complainedMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(
    parts: Parts,
    { slowRequestMs = Number.POSITIVE_INFINITY }: Pick<Limits, "slowRequestMs">,
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#parts = parts;
    this.#slowMs = slowRequestMs;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    parts.peerRequests.register(PeerRequestKind.entryParts, (body) =>
      this.#answerParts(EntryPartsRequest.decode(body)),
    );
  }

  /** Whether a successful call is among the slowest of its method. This runs for every call. */
  isSlow(path: string, endMs: number, tookMs: number): boolean {
    return this.#shelves.isSlow(path, endMs, tookMs);
  }

  keep(call: EndedCall): void {
    if (this.#isStopped) return;
    const request = this.#requestOf(call);
    if (call.isAsked) this.#shelves.addAsked(request);
    if (request.hasFailed || this.isSlow(call.path, call.endMs, request.tookMs)) this.#shelves.add(request);
    const staged = withStages(request);
    if (staged.length === 0) return;
    this.#pending.push(...staged);
    while (this.#pending.length > pendingMax) this.#pending.shift();
    this.#timer ??= this.#clock.after(gatherAfterMs, () => void this.#gatherPending());
  }

  /** Passes this member's spans of a call that is about to be answered to `take`, for the response's trailers. */
  stagesNow(call: EndedCall, take: (stages: { id: string; spans: readonly TraceSpan[] }) => void): void {
    const request = this.#requestOf(call);
    take({ id: request.id, spans: spansOf(request, this.#parts.state.member, this.#parts.otherMembers.nameOf) });
  }

  /** Collects at once for the pending requests, and again for the slowest ones that lack a peer's report. */
  async settle(): Promise<void> {
    const sinceMs = this.#clock.monotonicMs() - askedAgainMs;
    const memberCount = this.#members.length;
    const kept = this.list();
    // When many requests end at once, some are dropped from `#pending`. They still get the local interruptions.
    this.#noteOwnInterruptions(kept.flatMap(withStages).filter(({ interruptions }) => interruptions.size === 0));
    const again = kept
      .filter((request) => request.endMs >= sinceMs && isUnexplained(request, memberCount))
      .sort((a, b) => b.tookMs - a.tookMs)
      .slice(0, askedAgainMax);
    const requests = [...new Set([...this.#pending.slice(askedAgainMax - gatheredMax), ...again])];
    this.#locate(requests);
    await this.#gather(requests);
  }

  /** All requests that this member retains. */
  list(): readonly KeptRequest[] {
    return this.#shelves.list(this.#clock.monotonicMs());
  }

  /** The request with this ID, or all requests of the client's trace with it, slowest first. */
  find(id: string): KeptRequest[] {
    const found = this.list().filter((request) => request.id === id || request.clientTrace === id);
    return found.sort((a, b) => b.tookMs - a.tookMs);
  }

  /**
   * Collects the spans of a request that are missing or still open. A follower applies an entry only after the leader's
   * next message, so for a request that has just ended the collection is repeated once.
   */
  async complete(request: KeptRequest): Promise<void> {
    const staged = withStages(request);
    await this.#gather(staged);
    const ageMs = this.#clock.monotonicMs() - request.endMs;
    const isDone = staged.every((one) => one.work.kind !== "write" || isComplete(one, this.#members));
    if (isDone || ageMs > gatherAfterMs) return;
    await new Promise<void>((resolve) => void this.#clock.after(gatherAfterMs - ageMs, resolve));
    await this.#gather(staged);
  }

  summaryOf(request: KeptRequest): TraceSummary {
    const { member } = this.#parts.state;
    const { id, clientTrace, traceId, path, startWallMs, tookMs, code } = request;
    const { sentence, wait } = this.#explain(request);
    return TraceSummary.create({
      id,
      clientTrace,
      traceId,
      method: path.slice(1),
      memberId: member,
      memberName: this.#parts.otherMembers.nameOf(member),
      startUs: microseconds(startWallMs),
      durationUs: microseconds(tookMs),
      code,
      explanation: sentence,
      wait: wait && { kind: wait.kind, memberIds: [...wait.culprits], durationUs: microseconds(wait.ms) },
    });
  }

  spansOf(request: KeptRequest, { exportedNames }: { exportedNames: boolean }): TraceSpan[] {
    return (exportedNames ? exportedSpansOf : spansOf)(
      request,
      this.#parts.state.member,
      this.#parts.otherMembers.nameOf,
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #members(): readonly MemberId[] {
    return [this.#parts.state.member, ...this.#parts.otherMembers.ids];
  }

  #explain(request: KeptRequest): Explanation {
    const { state, raft, otherMembers: others } = this.#parts;
    return explainRequest(request, { self: state.member, voters: currentVoters(raft), nameOf: others.nameOf });
  }

  #requestOf(call: EndedCall): KeptRequest {
    const { path, question, startMs, endMs, code, refusal, clientTrace, traceId } = call;
    const { state, requestIds: ids } = this.#parts;
    const serial = question !== undefined && "serial" in question ? question.serial : ids.next();
    // A trace that began here has only this request, so one ID serves for both.
    const isRoot = traceId !== "" && traceId !== clientTrace;
    const id = isRoot ? traceId : state.member.toString(16).padStart(16, "0") + ids.hexOf(serial);
    const tookMs = endMs - startMs;
    const startWallMs = this.#clock.wallMs() - (this.#clock.monotonicMs() - startMs);
    const identity = { id, clientTrace, traceId, path, startMs, endMs, tookMs, startWallMs, code, refusal };
    const request = { ...identity, hasFailed: code !== 0, ...this.#stagesOf(question) };
    return { ...request, steps: call.steps?.map((step) => this.#stepOf(request, step)) };
  }

  #stepOf(request: KeptRequest, step: CallStep): KeptRequest {
    const { path, question, startMs, endMs = request.endMs } = step;
    // After a long wait for a lock, the stages of its first steps may have been overwritten.
    const isOpen = step.endMs === undefined;
    const isKnown =
      isOpen || (question?.serial !== undefined && this.#parts.stages.findServed(question.serial) !== undefined);
    const stages = this.#stagesOf(isKnown ? question : undefined);
    return { ...request, path, startMs, endMs, tookMs: endMs - startMs, hasFailed: isOpen, ...stages };
  }

  #stagesOf(
    question: RequestMark | undefined,
  ): Pick<KeptRequest, "work" | "queued" | "parts" | "silent" | "interruptions" | "leaders"> {
    const work = this.#workOf(question);
    const own = work.kind === "write" && work.index !== undefined ? this.#ownPart(work.index) : undefined;
    return {
      work,
      queued: question?.serial === undefined ? undefined : this.#parts.stages.findQueued(question.serial),
      parts: own === undefined ? [] : [own],
      silent: [],
      interruptions: new Map(),
      leaders: [],
    };
  }

  #workOf(question: RequestMark | undefined): Work {
    if (question?.serial === undefined) return { kind: "none" };
    if (question.kind === "range" || question.kind === "read-txn") {
      const servedMs = this.#parts.stages.findServed(question.serial)?.atMs;
      const isTxn = question.kind === "read-txn";
      const isAlone = this.#parts.otherMembers.ids.length === 0;
      return { kind: "read", isLinearizable: !question.serializable, isTxn, isAlone, servedMs };
    }
    if (question.kind !== "propose") return { kind: "none" };
    const { serial } = question;
    return { kind: "write", serial, index: this.#parts.stages.findServed(serial)?.index as LogIndex | undefined };
  }

  #ownPart(index: LogIndex): MemberPart | undefined {
    const { state, stages } = this.#parts;
    const { member, membership } = state;
    return partOf(stages.entry(index), { member, index, isAlone: membership.list().length < 2 });
  }

  async #gatherPending(): Promise<void> {
    const requests = this.#pending.splice(0, gatheredMax);
    this.#locate(requests);
    await this.#gather(requests);
    this.#explainSlowest(requests);
    this.#timer = undefined;
    if (this.#pending.length === 0 || this.#isStopped) return;
    this.#timer = this.#clock.after(gatherAfterMs, () => void this.#gatherPending());
  }

  /** Finds the entries of requests that failed before they were applied. */
  #locate(requests: readonly KeptRequest[]): void {
    const lost = new Map(
      requests.flatMap(({ work }) => (work.kind === "write" && work.index === undefined ? [[work.serial, work]] : [])),
    );
    if (lost.size === 0) return;
    const { log, requestIds: ids } = this.#parts;
    const end = Math.max(log.firstIndex, log.lastIndex - tailMax);
    for (let index = log.lastIndex; index >= end; index--) {
      const entry = log.at(index);
      if (entry?.kind !== "normal" || entry.data.length === 0) continue;
      const { proposer, serial } = viewEntry(entry.data);
      const work = proposer === ids.proposer ? lost.get(serial) : undefined;
      if (work !== undefined) work.index = index;
    }
  }

  #noteOwnInterruptions(requests: readonly KeptRequest[]): void {
    if (requests.length === 0) return;
    const { state, stages } = this.#parts;
    const interruptions = stages.recentInterruptions();
    for (const request of requests) {
      noteInterruptions(request, state.member, interruptions);
      if (request.leaders.length === 0) request.leaders = stages.interruptions.leaders;
    }
  }

  async #gather(requests: readonly KeptRequest[]): Promise<void> {
    const members = this.#members;
    const wanted = new Map<LogIndex, KeptRequest>();
    if (requests.length === 0) return;
    this.#noteOwnInterruptions(requests);
    for (const request of requests) {
      const { work } = request;
      if (work.kind !== "write" || work.index === undefined || isComplete(request, members)) continue;
      wanted.set(work.index, request);
      const own = this.#ownPart(work.index);
      if (own !== undefined) request.parts = withPart(request.parts, own);
    }
    if (wanted.size === 0 && !requests.some((request) => isUnexplained(request, members.length))) return;
    const question = EntryPartsRequest.encode({ indexes: [...wanted.keys()].map((index) => BigInt(index)) });
    const answers = await this.#parts.otherMembers.requestAll(PeerRequestKind.entryParts, question, EntryPartsResponse);
    for (const { member: from, response: answer, roundTripMs } of answers) {
      // Assume that the peer responded half a round trip ago.
      const answeredMs = this.#clock.monotonicMs() - roundTripMs / 2;
      const interruptions = receivedInterruptions(answer.interruptions, answeredMs);
      for (const request of requests) {
        noteInterruptions(request, from, interruptions);
        request.leaders = withReasons(request.leaders, answer.handOvers);
      }
      for (const part of answer.parts) {
        const request = wanted.get(Number(part.index) as LogIndex);
        if (request !== undefined) request.parts = withPart(request.parts, receivedPart(part, from, answeredMs));
      }
    }
    for (const request of wanted.values()) {
      const known = new Set(request.parts.map((part) => part.member));
      request.silent = members.filter((id) => !known.has(id));
    }
  }

  async #answerParts({ indexes }: EntryPartsRequest): Promise<Uint8Array> {
    const nowMs = this.#clock.monotonicMs();
    const parts = indexes.slice(0, gatheredMax).flatMap((wanted) => {
      const index = Number(wanted) as LogIndex;
      const part = this.#ownPart(index);
      return part === undefined ? [] : [encodablePart(part, index, nowMs)];
    });
    const interruptions = this.#parts.stages.recentInterruptions().map(({ kind, peer = 0n, startMs, endMs }) => ({
      ...encodablePiece({ name: kind, startMs, endMs }, nowMs),
      memberId: peer,
    }));
    const handOvers = this.#parts.stages.interruptions.leaders.flatMap(({ term, reason }) =>
      reason === undefined ? [] : [LeaderChange.create({ term: BigInt(term), reason })],
    );
    return EntryPartsResponse.encode({ parts, interruptions, handOvers });
  }

  /** Logs where the time of the slowest request went, at a limited rate. */
  #explainSlowest(requests: readonly KeptRequest[]): void {
    const slow = requests.filter(({ tookMs }) => tookMs > this.#slowMs);
    const nowMs = this.#clock.monotonicMs();
    if (slow.length === 0 || nowMs - this.#complainedMs < complainEveryMs) return;
    const slowest = slow.reduce((one, other) => (one.tookMs >= other.tookMs ? one : other));
    const explanation = this.#explain(slowest).sentence;
    if (explanation === "") return;
    this.#complainedMs = nowMs;
    this.#logger.warn("a request was slow", {
      explanation,
      took: formatGoDuration(slowest.tookMs),
      method: slowest.path.slice(1),
      "request-id": slowest.id,
      ...traceField(slowest.traceId),
      "slow-requests": slow.length,
    });
  }
}

/** The request itself or its steps, as far as they are reads or writes. */
function withStages(request: KeptRequest): KeptRequest[] {
  return (request.steps ?? [request]).filter(({ work }) => work.kind !== "none");
}

function isUnexplained({ work, tookMs, interruptions }: KeptRequest, memberCount: number): boolean {
  return work.kind !== "none" && tookMs >= interruptedMs && interruptions.size < memberCount;
}

/** True if every member has applied the entry and reported its spans, and none of them is open. */
function isComplete({ parts }: KeptRequest, members: readonly MemberId[]): boolean {
  const isOver = (part: MemberPart): boolean =>
    pieceNamed(part, "core.apply") !== undefined && part.pieces.every(({ endMs }) => endMs !== undefined);
  return members.every((id) => parts.some((part) => part.member === id && isOver(part)));
}

/** Stores the interruptions that overlap the request, unless an earlier report of that member was more complete. */
function noteInterruptions(request: KeptRequest, member: MemberId, recent: readonly Interruption[]): void {
  const during = recent.filter(({ startMs, endMs }) => startMs < request.endMs && endMs > request.startMs);
  const known = request.interruptions.get(member);
  const hasRestarted = during.some(({ kind }) => kind === "down") && known?.every(({ kind }) => kind !== "down");
  if (hasRestarted !== true && during.length >= (known?.length ?? 0)) request.interruptions.set(member, during);
}

/** Adds a peer's reasons for leadership transfers. The old leader's reason replaces the new leader's "transfer". */
function withReasons(leaders: readonly KnownLeader[], handOvers: readonly LeaderChange[]): readonly KnownLeader[] {
  if (handOvers.length === 0) return leaders;
  return leaders.map((known) => {
    const told = handOvers.find(({ term }) => Number(term) === known.term);
    return told !== undefined && (known.reason ?? "transfer") === "transfer"
      ? { ...known, reason: told.reason }
      : known;
  });
}

function receivedInterruptions(spans: readonly TraceSpan[], answeredMs: number): Interruption[] {
  return spans.flatMap((span) => {
    const { name, startMs, endMs = answeredMs } = receivedPiece(span, answeredMs);
    const kind = interruptionKinds.find((known) => known === name);
    const peer = span.memberId === 0n ? undefined : (span.memberId as MemberId);
    return kind === undefined ? [] : [{ kind, peer, startMs, endMs }];
  });
}

/** Replaces a member's spans with a newer report, unless some of its timestamps have been overwritten since. */
function withPart(parts: readonly MemberPart[], part: MemberPart): readonly MemberPart[] {
  const before = parts.find(({ member }) => member === part.member);
  if (before !== undefined && before.pieces.length > part.pieces.length) return parts;
  return [...parts.filter((one) => one !== before), part];
}
