import type { CallStep, EndedCall, RequestSummary } from "@quorate/api/grpc";
import type { Clock, Logger, LogIndex, MemberId, Timer } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { currentVoters, type Limits } from "@quorate/core/contract";
import { type OtherMembers, PeerRequestKind, type PeerRequests } from "@quorate/core/peers";
import {
  type Interruption,
  interruptionKinds,
  type KnownLeader,
  microseconds,
  type StageRecorder,
  traceField,
} from "@quorate/core/tracing";
import type { RequestIds } from "@quorate/core/wire";
import {
  EntryPartsRequest,
  EntryPartsResponse,
  LeaderChange,
  type TraceSpan,
  TraceSummary,
} from "@quorate/proto/internal";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { type MemberState, viewEntry } from "@quorate/state-machine";
import {
  toWireMemberSpans,
  toWireSpan,
  type MemberSpans,
  memberSpansOf,
  findSpan,
  fromWireMemberSpans,
  fromWireSpan,
} from "./entry-spans.js";
import { type Explanation, explainRequest } from "./explain-request.js";
import type { RetainedRequest, Work } from "./retained-request.js";
import { RetainedRequests } from "./retained-requests.js";
import { spansOf } from "./span-tree.js";
import { exportedSpansOf } from "./exported-tree.js";

/** Members overwrite an entry's stage timestamps within seconds, so they are collected this soon after a request. */
const collectDelayMs = 250;
/** The most requests in one query to the peers. */
const collectBatchMax = 64;
/** The most requests that wait for collection. Beyond this, the oldest are left without the peers' spans. */
const pendingMax = 256;
/** The number of entries at the end of the log that are searched for requests that were never applied. */
const logSearchEntriesMax = 10_000;
/**
 * For a request that took this long, the peers' interruptions (pauses, faulty links, slow disks) are collected even if
 * it has no log entry.
 */
const interruptionQueryMinMs = 100;
/** Collection is retried for this many requests that lack a peer's report, within `retryWindowMs` of their end. */
const retriedRequestsMax = 16;
const retryWindowMs = 30_000;
/** Shortest time between two log lines about slow requests. */
const slowLogIntervalMs = 1000;

type Dependencies = Readonly<{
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
 * in advance, so each member records stage timestamps for all requests in fixed-size buffers (`StageRecorder`). A request is
 * selected when it has ended, and the peers' timestamps are collected before they are overwritten.
 */
export class RequestTraces {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #slowMs: number;
  readonly #retained = new RetainedRequests<RetainedRequest>();
  #pending: RetainedRequest[] = [];
  #timer: Timer | undefined;
  #lastSlowLogMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(
    dependencies: Dependencies,
    { slowRequestMs = Number.POSITIVE_INFINITY }: Pick<Limits, "slowRequestMs">,
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#dependencies = dependencies;
    this.#slowMs = slowRequestMs;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    dependencies.peerRequests.register(PeerRequestKind.entryParts, (payload) =>
      this.#handleEntrySpansRequest(EntryPartsRequest.decode(payload)),
    );
  }

  /** Whether a successful call is among the slowest of its method. This runs for every call. */
  isSlow(path: string, endMs: number, tookMs: number): boolean {
    return this.#retained.isSlow(path, endMs, tookMs);
  }

  retain(call: EndedCall): void {
    if (this.#isStopped) return;
    const request = this.#requestOf(call);
    if (call.wantsTrace) this.#retained.addExplicitlyTraced(request);
    if (request.hasFailed || this.isSlow(call.path, call.endMs, request.tookMs)) this.#retained.add(request);
    // Only reads and writes pass through stages whose timestamps must be collected.
    const staged = readsAndWritesOf(request);
    if (staged.length === 0) return;
    this.#pending.push(...staged);
    while (this.#pending.length > pendingMax) this.#pending.shift();
    this.#timer ??= this.#clock.after(collectDelayMs, () => void this.#collectPending());
  }

  /** Passes this member's spans of a call that is about to be answered to `take`, for the response's trailers. */
  getStages(call: EndedCall, take: (stages: { id: string; spans: readonly TraceSpan[] }) => void): void {
    const request = this.#requestOf(call);
    take({
      id: request.id,
      spans: spansOf(request, this.#dependencies.state.member, this.#dependencies.otherMembers.nameOf),
    });
  }

  /** Collects at once for the pending requests, and again for the slowest ones that lack a peer's report. */
  async collectOutstanding(): Promise<void> {
    const sinceMs = this.#clock.monotonicMs() - retryWindowMs;
    const memberCount = this.#members.length;
    const kept = this.list();
    // When many requests end at once, some are dropped from `#pending`. They still get the local interruptions.
    this.#recordLocalInterruptions(
      kept.flatMap(readsAndWritesOf).filter(({ interruptions }) => interruptions.size === 0),
    );
    const again = kept
      .filter((request) => request.endMs >= sinceMs && lacksInterruptionReports(request, memberCount))
      .sort((a, b) => b.tookMs - a.tookMs)
      .slice(0, retriedRequestsMax);
    const requests = [...new Set([...this.#pending.slice(retriedRequestsMax - collectBatchMax), ...again])];
    this.#findEntryIndexes(requests);
    await this.#collect(requests);
  }

  /** All requests that this member retains. */
  list(): readonly RetainedRequest[] {
    return this.#retained.list(this.#clock.monotonicMs());
  }

  /** The request with this ID, or all requests of the client's trace with it, slowest first. */
  find(id: string): RetainedRequest[] {
    const found = this.list().filter((request) => request.id === id || request.clientTrace === id);
    return found.sort((a, b) => b.tookMs - a.tookMs);
  }

  /**
   * Collects the spans of a request that are missing or still open. A follower applies an entry only after the leader's
   * next message, so for a request that has just ended the collection is repeated once.
   */
  async complete(request: RetainedRequest): Promise<void> {
    const staged = readsAndWritesOf(request);
    // `staged` holds the reads and writes, which are the only requests that have stage timestamps.
    await this.#collect(staged);
    const ageMs = this.#clock.monotonicMs() - request.endMs;
    const isDone = staged.every((one) => one.work.kind !== "write" || isComplete(one, this.#members));
    if (isDone || ageMs > collectDelayMs) return;
    await new Promise<void>((resolve) => void this.#clock.after(collectDelayMs - ageMs, resolve));
    await this.#collect(staged);
  }

  summaryOf(request: RetainedRequest): TraceSummary {
    const { member } = this.#dependencies.state;
    const { id, clientTrace, traceId, path, startWallMs, tookMs, code } = request;
    const { sentence, wait } = this.#explain(request);
    return TraceSummary.create({
      id,
      clientTrace,
      traceId,
      method: path.slice(1),
      memberId: member,
      memberName: this.#dependencies.otherMembers.nameOf(member),
      startUs: microseconds(startWallMs),
      durationUs: microseconds(tookMs),
      code,
      explanation: sentence,
      wait: wait && { kind: wait.kind, memberIds: [...wait.culprits], durationUs: microseconds(wait.ms) },
    });
  }

  /**
   * With `exportedNames`, the spans have the names and parents of a trace that is sent to an OpenTelemetry collector.
   */
  spansOf(request: RetainedRequest, { exportedNames }: { exportedNames: boolean }): TraceSpan[] {
    return (exportedNames ? exportedSpansOf : spansOf)(
      request,
      this.#dependencies.state.member,
      this.#dependencies.otherMembers.nameOf,
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #members(): readonly MemberId[] {
    return [this.#dependencies.state.member, ...this.#dependencies.otherMembers.ids];
  }

  #explain(request: RetainedRequest): Explanation {
    const { state, raft, otherMembers } = this.#dependencies;
    return explainRequest(request, { self: state.member, voters: currentVoters(raft), nameOf: otherMembers.nameOf });
  }

  #requestOf(call: EndedCall): RetainedRequest {
    const { path, request: query, startMs, endMs, code, rejection, clientTraceId, traceId } = call;
    const { state, requestIds } = this.#dependencies;
    const serial = query !== undefined && "serial" in query ? query.serial : requestIds.next();
    // A trace that began here has only this request, so one ID serves for both.
    const isRoot = traceId !== "" && traceId !== clientTraceId;
    const id = isRoot ? traceId : state.member.toString(16).padStart(16, "0") + requestIds.hexOf(serial);
    const tookMs = endMs - startMs;
    const startWallMs = this.#clock.wallMs() - (this.#clock.monotonicMs() - startMs);
    const identity = {
      id,
      clientTrace: clientTraceId,
      traceId,
      path,
      startMs,
      endMs,
      tookMs,
      startWallMs,
      code,
      rejection,
    };
    const request = { ...identity, hasFailed: code !== 0, ...this.#stagesOf(query) };
    return { ...request, steps: call.steps?.map((step) => this.#stepOf(request, step)) };
  }

  /** A step is a call that the member has made to itself to serve a lock or an election. */
  #stepOf(request: RetainedRequest, step: CallStep): RetainedRequest {
    const { path, request: query, startMs, endMs = request.endMs } = step;
    // After a long wait for a lock, the stages of its first steps may have been overwritten.
    const isOpen = step.endMs === undefined;
    const isKnown =
      isOpen || (query?.serial !== undefined && this.#dependencies.stages.findServed(query.serial) !== undefined);
    const stages = this.#stagesOf(isKnown ? query : undefined);
    return { ...request, path, startMs, endMs, tookMs: endMs - startMs, hasFailed: isOpen, ...stages };
  }

  /**
   * What this member has recorded of a request. `work` says whether it is a read or a write, and `queued` holds the
   * times at which it waited in the scheduler's queue.
   */
  #stagesOf(
    request: RequestSummary | undefined,
  ): Pick<RetainedRequest, "work" | "queued" | "memberSpans" | "silentMembers" | "interruptions" | "leaders"> {
    const work = this.#workOf(request);
    const own = work.kind === "write" && work.index !== undefined ? this.#localSpans(work.index) : undefined;
    return {
      work,
      queued: request?.serial === undefined ? undefined : this.#dependencies.stages.findQueued(request.serial),
      memberSpans: own === undefined ? [] : [own],
      silentMembers: [],
      interruptions: new Map(),
      leaders: [],
    };
  }

  #workOf(request: RequestSummary | undefined): Work {
    if (request?.serial === undefined) return { kind: "none" };
    if (request.kind === "range" || request.kind === "read-txn") {
      const servedMs = this.#dependencies.stages.findServed(request.serial)?.atMs;
      const isTxn = request.kind === "read-txn";
      const isOnlyMember = this.#dependencies.otherMembers.ids.length === 0;
      return { kind: "read", isLinearizable: !request.serializable, isTxn, isOnlyMember, servedMs };
    }
    if (request.kind !== "propose") return { kind: "none" };
    const { serial } = request;
    return {
      kind: "write",
      serial,
      index: this.#dependencies.stages.findServed(serial)?.index as LogIndex | undefined,
    };
  }

  #localSpans(index: LogIndex): MemberSpans | undefined {
    const { state, stages } = this.#dependencies;
    const { member, membership } = state;
    return memberSpansOf(stages.entry(index), { member, index, isOnlyMember: membership.list().length < 2 });
  }

  async #collectPending(): Promise<void> {
    const requests = this.#pending.splice(0, collectBatchMax);
    this.#findEntryIndexes(requests);
    await this.#collect(requests);
    this.#logSlowest(requests);
    this.#timer = undefined;
    if (this.#pending.length === 0 || this.#isStopped) return;
    this.#timer = this.#clock.after(collectDelayMs, () => void this.#collectPending());
  }

  /** Finds the entries of requests that failed before they were applied. */
  #findEntryIndexes(requests: readonly RetainedRequest[]): void {
    const withoutIndex = new Map(
      requests.flatMap(({ work }) => (work.kind === "write" && work.index === undefined ? [[work.serial, work]] : [])),
    );
    if (withoutIndex.size === 0) return;
    const { log, requestIds } = this.#dependencies;
    const end = Math.max(log.firstIndex, log.lastIndex - logSearchEntriesMax);
    for (let index = log.lastIndex; index >= end; index--) {
      const entry = log.at(index);
      if (entry?.kind !== "normal" || entry.data.length === 0) continue;
      const { proposer, serial } = viewEntry(entry.data);
      const work = proposer === requestIds.proposer ? withoutIndex.get(serial) : undefined;
      if (work !== undefined) work.index = index;
    }
  }

  #recordLocalInterruptions(requests: readonly RetainedRequest[]): void {
    if (requests.length === 0) return;
    const { state, stages } = this.#dependencies;
    const interruptions = stages.recentInterruptions();
    for (const request of requests) {
      recordInterruptions(request, state.member, interruptions);
      if (request.leaders.length === 0) request.leaders = stages.interruptions.leaders;
    }
  }

  async #collect(requests: readonly RetainedRequest[]): Promise<void> {
    const members = this.#members;
    const wanted = new Map<LogIndex, RetainedRequest>();
    if (requests.length === 0) return;
    this.#recordLocalInterruptions(requests);
    for (const request of requests) {
      const { work } = request;
      if (work.kind !== "write" || work.index === undefined || isComplete(request, members)) continue;
      wanted.set(work.index, request);
      const own = this.#localSpans(work.index);
      if (own !== undefined) request.memberSpans = withMemberSpans(request.memberSpans, own);
    }
    if (wanted.size === 0 && !requests.some((request) => lacksInterruptionReports(request, members.length))) return;
    const request = EntryPartsRequest.encode({ indexes: [...wanted.keys()].map((index) => BigInt(index)) });
    const responses = await this.#dependencies.otherMembers.requestAll(
      PeerRequestKind.entryParts,
      request,
      EntryPartsResponse,
    );
    for (const { member: from, response, roundTripMs } of responses) {
      // Assume that the peer responded half a round trip ago.
      const answeredMs = this.#clock.monotonicMs() - roundTripMs / 2;
      const interruptions = receivedInterruptions(response.interruptions, answeredMs);
      for (const request of requests) {
        recordInterruptions(request, from, interruptions);
        request.leaders = withReasons(request.leaders, response.handOvers);
      }
      for (const part of response.parts) {
        const request = wanted.get(Number(part.index) as LogIndex);
        if (request !== undefined)
          request.memberSpans = withMemberSpans(request.memberSpans, fromWireMemberSpans(part, from, answeredMs));
      }
    }
    for (const request of wanted.values()) {
      const known = new Set(request.memberSpans.map((part) => part.member));
      request.silentMembers = members.filter((id) => !known.has(id));
    }
  }

  /** Responds to a peer with this member's spans (`parts`) for the given entries, and with its interruptions. */
  async #handleEntrySpansRequest({ indexes }: EntryPartsRequest): Promise<Uint8Array> {
    const nowMs = this.#clock.monotonicMs();
    const parts = indexes.slice(0, collectBatchMax).flatMap((wanted) => {
      const index = Number(wanted) as LogIndex;
      const part = this.#localSpans(index);
      return part === undefined ? [] : [toWireMemberSpans(part, index, nowMs)];
    });
    const interruptions = this.#dependencies.stages
      .recentInterruptions()
      .map(({ kind, peer = 0n, startMs, endMs }) => ({
        ...toWireSpan({ name: kind, startMs, endMs }, nowMs),
        memberId: peer,
      }));
    const handOvers = this.#dependencies.stages.interruptions.leaders.flatMap(({ term, reason }) =>
      reason === undefined ? [] : [LeaderChange.create({ term: BigInt(term), reason })],
    );
    return EntryPartsResponse.encode({ parts, interruptions, handOvers });
  }

  /** Logs where the time of the slowest request went, at a limited rate. */
  #logSlowest(requests: readonly RetainedRequest[]): void {
    const slow = requests.filter(({ tookMs }) => tookMs > this.#slowMs);
    const nowMs = this.#clock.monotonicMs();
    if (slow.length === 0 || nowMs - this.#lastSlowLogMs < slowLogIntervalMs) return;
    const slowest = slow.reduce((one, other) => (one.tookMs >= other.tookMs ? one : other));
    const explanation = this.#explain(slowest).sentence;
    if (explanation === "") return;
    this.#lastSlowLogMs = nowMs;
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
function readsAndWritesOf(request: RetainedRequest): RetainedRequest[] {
  return (request.steps ?? [request]).filter(({ work }) => work.kind !== "none");
}

function lacksInterruptionReports({ work, tookMs, interruptions }: RetainedRequest, memberCount: number): boolean {
  return work.kind !== "none" && tookMs >= interruptionQueryMinMs && interruptions.size < memberCount;
}

/** True if every member has applied the entry and reported its spans, and none of them is open. */
function isComplete({ memberSpans }: RetainedRequest, members: readonly MemberId[]): boolean {
  const isFinished = (part: MemberSpans): boolean =>
    findSpan(part, "core.apply") !== undefined && part.spanRecords.every(({ endMs }) => endMs !== undefined);
  return members.every((id) => memberSpans.some((part) => part.member === id && isFinished(part)));
}

/** Stores the interruptions that overlap the request, unless an earlier report of that member was more complete. */
function recordInterruptions(request: RetainedRequest, member: MemberId, recent: readonly Interruption[]): void {
  const during = recent.filter(({ startMs, endMs }) => startMs < request.endMs && endMs > request.startMs);
  const known = request.interruptions.get(member);
  const hasRestarted = during.some(({ kind }) => kind === "down") && known?.every(({ kind }) => kind !== "down");
  if (hasRestarted !== true && during.length >= (known?.length ?? 0)) request.interruptions.set(member, during);
}

/** Adds a peer's reasons for leadership transfers. The old leader's reason replaces the new leader's "transfer". */
function withReasons(leaders: readonly KnownLeader[], handOvers: readonly LeaderChange[]): readonly KnownLeader[] {
  if (handOvers.length === 0) return leaders;
  return leaders.map((known) => {
    const handOver = handOvers.find(({ term }) => Number(term) === known.term);
    return handOver !== undefined && (known.reason ?? "transfer") === "transfer"
      ? { ...known, reason: handOver.reason }
      : known;
  });
}

function receivedInterruptions(spans: readonly TraceSpan[], answeredMs: number): Interruption[] {
  return spans.flatMap((span) => {
    const { name, startMs, endMs = answeredMs } = fromWireSpan(span, answeredMs);
    const kind = interruptionKinds.find((known) => known === name);
    const peer = span.memberId === 0n ? undefined : (span.memberId as MemberId);
    return kind === undefined ? [] : [{ kind, peer, startMs, endMs }];
  });
}

/** Replaces a member's spans with a newer report, unless some of its timestamps have been overwritten since. */
function withMemberSpans(parts: readonly MemberSpans[], part: MemberSpans): readonly MemberSpans[] {
  const before = parts.find(({ member }) => member === part.member);
  if (before !== undefined && before.spanRecords.length > part.spanRecords.length) return parts;
  return [...parts.filter((one) => one !== before), part];
}
