import type { Wait, WaitingSteps } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { MvccError } from "@quorate/mvcc";
import { isCorruptionError } from "@quorate/mvcc/internal";
import { CompactionRequest } from "@quorate/proto";
import { decodeConfChange, type Entry, type RaftNode, type MemoryLog } from "@quorate/raft";
import {
  applyConfChange,
  type ApplyContext,
  applyRequest,
  EntryField,
  type EntryView,
  type EtcdApplyOverrides,
  type ErrorDetail,
  isAuthField,
  type KvOutcome,
  type MemberState,
  putOverheadBytes,
  reject,
  identityOfEntry,
  viewEntry,
} from "@quorate/state-machine";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { ChangeRecorder, LogGuard } from "../contract/feature.js";
import type { Progress } from "../contract/progress.js";
import type { Requests } from "../contract/requests.js";
import type { Availability } from "../availability/availability.js";
import type { LeaseKeyLists } from "../lease/lease-key-lists.js";
import type { ChangeMembers } from "../members/change-members.js";
import type { LeaveCluster } from "../members/leave-cluster.js";
import type { Peers } from "../peers/peers.js";
import type { ForwardedProposals } from "../propose/forwarded-proposals.js";
import type { Logins } from "../propose/logins.js";
import type { Proposals } from "../propose/proposals.js";
import type { SpaceAlarm } from "../propose/space-alarm.js";
import type { Write, WriteQueue } from "../propose/write-queue.js";
import { type ResponseParts, respond } from "../respond/responses.js";
import type { Flows } from "../schedule/flows.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import type { Stages } from "../tracing/stages.js";
import { quotaUsage } from "../contract/quota-usage.js";
import type { WatchStreams } from "../watch/watch-streams.js";
import { readConfChange } from "../wire/conf-change-id.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ClaimKeeper } from "../witness/claim-keeper.js";
import { whenCompacted } from "./answer-compaction.js";
import { AlarmLog } from "./alarm-log.js";
import { ApplyQueue } from "./apply-queue.js";
import { logAuthChange } from "./log-auth-change.js";
import { touchedKeys } from "./touched-keys.js";
import { traceField } from "../tracing/sampled.js";

/** A request whose entry is being applied, and the state that was recorded before its apply began. */
type Applying = Readonly<{
  entry: Entry;
  view: EntryView;
  context: ApplyContext;
  span: ReturnType<ProposalSpans["applying"]>;
  revisionBefore: number;
  bufferedBefore: number;
  isOverQuota: boolean;
}>;

type Answer = Readonly<{ reply: Uint8Array } | { fault: ErrorDetail }>;

/** The request types whose size counts against the quota. */
const costly: ReadonlySet<number> = new Set([EntryField.put, EntryField.txn, EntryField.leaseGrant]);

type ApplierParts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  ids: RequestIds;
  progress: Progress;
  requests: Requests;
  responses: ResponseParts;
  scheduler: Scheduler;
  flows: Flows;
  leaseKeys: LeaseKeyLists;
  writes: WriteQueue;
  proposals: Proposals;
  forwarded: ForwardedProposals;
  spans: ProposalSpans;
  stages: Stages;
  changes: ChangeRecorder;
  watches: WatchStreams;
  spaceAlarm: SpaceAlarm;
  logins: Logins;
  availability: Pick<Availability, "membersChanged">;
  claims: Pick<ClaimKeeper, "membersChanged">;
  peers: Peers;
  changeMembers: ChangeMembers;
  leaveCluster: LeaveCluster;
  logGuard: Pick<LogGuard, "delayOf" | "examine">;
  milestones: {
    /** All entries up to this one are applied. Called once for each batch of entries. */
    applied(entry: Entry): void;
  };
}>;

/**
 * Applies committed entries to the member's state, in log order. The state change itself is deterministic, and is made
 * by `applyRequest`. This class adds the effects that are local to a member: it notifies watchers, and responds if the
 * request ID in the entry shows that the client called this member.
 *
 * A large entry is applied in steps, between which other work runs. Those steps are a generator, which yields either
 * nothing or a `Wait`: a function that calls back when the next step may run.
 */
export class Applier {
  readonly #parts: ApplierParts;
  readonly #options: Pick<CoreOptions, "store" | "limits" | "bootstrap">;
  readonly #alarmLog: AlarmLog;
  readonly #ports: CorePorts;
  readonly #queue: ApplyQueue;
  /** Entries up to this one were in the log when the member started. */
  readonly #lastOfStart: number;
  /** The local client's write that has just been applied. */
  #finishedWrite: Write | undefined;
  readonly #onPart: ApplyContext["onPart"] = (changes) => {
    this.#parts.watches.announce(changes);
    this.#ports.observe.changedPart?.(changes);
  };

  constructor(parts: ApplierParts, options: Pick<CoreOptions, "store" | "limits" | "bootstrap">, ports: CorePorts) {
    this.#parts = parts;
    this.#options = options;
    this.#ports = ports;
    this.#alarmLog = new AlarmLog(parts.state.alarms, ports);
    const { mvcc } = parts.state;
    this.#lastOfStart = parts.log.lastIndex;
    this.#queue = new ApplyQueue(
      {
        apply: (entry, nowMs) => this.#apply(entry, nowMs),
        finished: (ms, nowMs, busyMs) => {
          if (this.#finishedWrite !== undefined) parts.writes.applied(this.#finishedWrite, ms, nowMs, busyMs);
          this.#finishedWrite = undefined;
        },
        damaged: (error) => this.#damaged(error),
        hasRoom: () => !mvcc.isHeadFull(),
        onRoom: (run) => mvcc.onHeadDrained(run),
        applied: (entry) => {
          parts.progress.backlog = this.#queue.backlog;
          parts.milestones.applied(entry);
        },
      },
      parts.scheduler,
      ports,
    );
  }

  /** Prefetches the keys that these entries will read, while the entries are written to the WAL. */
  prefetch(entries: readonly Entry[]): void {
    this.#parts.state.mvcc.prefetch(touchedKeys(entries));
  }

  /** Queues a batch of committed entries. */
  push(entries: readonly Entry[]): void {
    this.#queue.push(entries);
    this.#parts.progress.backlog = this.#queue.backlog;
  }

  /** Discards the entries that are not applied yet, because a snapshot that is about to be installed covers them. */
  drop(): void {
    this.#queue.drop();
    this.#parts.progress.backlog = 0;
  }

  stop(): void {
    this.#queue.stop();
  }

  #damaged(error: Error): void {
    if (this.#ports.damaged === undefined) this.#ports.fatal(error);
    else this.#ports.damaged(error, { halts: true });
  }

  #apply(entry: Entry, nowMs: number): WaitingSteps<void> | undefined {
    // A halted member waits on a function that never calls back, so it applies nothing more.
    const delay = this.#parts.progress.halt === undefined ? this.#parts.logGuard.delayOf(entry) : () => {};
    return delay === undefined ? this.#applyNow(entry, nowMs) : this.#applyAfter(delay, entry);
  }

  *#applyAfter(delay: Wait, entry: Entry): WaitingSteps<void> {
    yield delay;
    yield* this.#applyNow(entry, this.#ports.clock.monotonicMs()) ?? [];
  }

  #applyNow(entry: Entry, nowMs: number): WaitingSteps<void> | undefined {
    const ruling = this.#parts.logGuard.examine(entry);
    if (entry.kind === "normal" && entry.data.length > 0) {
      return this.#applyRequest(ruling?.data === undefined ? entry : { ...entry, data: ruling.data }, ruling, nowMs);
    }
    const applied = { index: entry.index, term: entry.term };
    this.#parts.progress.applied = applied;
    if (entry.kind === "normal") this.#parts.state.mvcc.markApplied(applied);
    else this.#applyConfChange(entry, ruling);
    return undefined;
  }

  #applyConfChange(entry: Entry, ruling: EtcdApplyOverrides | undefined): void {
    const { index, term } = entry;
    const { state, raft, ids, availability, peers, changeMembers, leaveCluster } = this.#parts;
    const { change, id } = readConfChange(decodeConfChange(entry.kind, entry.data));
    const isAwaited = id !== undefined && ids.mayBeAwaited(id);
    const nowMs = this.#ports.clock.monotonicMs();
    const context = { index, term, nowMs, isAwaited, identity: undefined, isReplay: false };
    const span = this.#parts.spans.applying(index, isAwaited ? id.serial : undefined);
    const outcome = applyConfChange(state, raft, change, context, this.#options.bootstrap.learnersMax, ruling);
    span?.end(outcome.kind === "refused" ? { fault: outcome.errorDetail.code } : { committed: undefined });
    availability.membersChanged();
    this.#parts.claims.membersChanged();
    peers.membersChanged();
    changeMembers.applied(change, outcome, isAwaited ? id.serial : undefined);
    leaveCluster.membersChanged();
  }

  #applyRequest(entry: Entry, ruling: EtcdApplyOverrides | undefined, nowMs: number): WaitingSteps<void> | undefined {
    const { state, ids, spans, responses } = this.#parts;
    const { index, term } = entry;
    const view = viewEntry(entry.data);
    const isAwaited = ids.mayBeAwaited(view);
    const isOverQuota = costly.has(view.field) && this.#isOverQuota(view.end - view.start);
    const span = spans.applying(index, isAwaited ? view.serial : undefined);
    const identity = view.authRevision === 0 ? undefined : identityOfEntry(entry.data, view);
    const isReplay = index <= this.#lastOfStart;
    const trace = span?.context;
    const memory = responses.memory.forWrites;
    const waived = ruling?.waived;
    const context = { index, term, nowMs, isAwaited, identity, isReplay, trace, memory, waived, onPart: this.#onPart };
    const [revisionBefore, bufferedBefore] = [state.mvcc.revision, isAwaited ? state.mvcc.writeBufferBytes() : 0];
    const applying = { entry, view, context, span, revisionBefore, bufferedBefore, isOverQuota };
    if (isAwaited) this.#parts.forwarded.delete(view.serial);
    if (view.field === EntryField.compaction) {
      this.#parts.watches.compacting(CompactionRequest.decode(entry.data, view.start, view.end));
    }
    const refusal = ruling?.rejection;
    const outcome = refusal === undefined ? applyRequest(state, entry.data, view, context) : reject(refusal);
    const first = "kind" in outcome ? { done: true as const, value: outcome } : outcome.next();
    if (first.done !== true) return this.#goOn(applying, outcome as WaitingSteps<KvOutcome>, first.value);
    this.#finish(applying, first.value);
    return undefined;
  }

  /** Runs the steps of a request that did not end with its first one. */
  *#goOn(applying: Applying, steps: WaitingSteps<KvOutcome>, first: Wait | undefined): WaitingSteps<void> {
    const { progress } = this.#parts;
    if (applying.context.isAwaited) this.#keepWaiting(applying.view.serial);
    try {
      for (let wait = first; ; ) {
        progress.steps++;
        yield wait;
        const step = steps.next();
        if (step.done === true) return this.#finish(applying, step.value);
        wait = step.value;
      }
    } catch (error) {
      if (!(error instanceof MvccError)) throw error;
      // The store was closed or has failed. The entry is in the log for the next start.
      if (isCorruptionError(error)) this.#damaged(error);
      else if (error.fault.code !== "mvcc/closed") this.#ports.fatal(error);
      yield () => {};
    } finally {
      steps.return(reject({ code: "server/stopped" }));
    }
  }

  /** Keeps a request from timing out for as long as its apply makes progress. */
  #keepWaiting(serial: number): void {
    const { requests, progress, proposals } = this.#parts;
    let { steps } = progress;
    requests.enter(serial, {
      giveUp: (_, waitedMs) => {
        if (progress.steps === steps) proposals.giveUp(serial, waitedMs);
        steps = progress.steps;
      },
    });
  }

  #finish(applying: Applying, outcome: KvOutcome): void {
    const { entry, view, context, span, revisionBefore, bufferedBefore, isOverQuota } = applying;
    const { state, watches, stages, changes, spaceAlarm, progress, responses } = this.#parts;
    const { observe, clock } = this.#ports;
    const { index, term, nowMs, isAwaited } = context;
    progress.applied = { index, term };
    const tookMs = clock.monotonicMs() - nowMs;
    observe.applied(view.field, tookMs / 1000, outcome.kind === "done");
    stages.applied(index, nowMs, tookMs);
    if (isAwaited) {
      stages.served(view.serial, nowMs, index);
      this.#finishedWrite = this.#parts.writes.find(view.serial);
      progress.ownBufferedBytes += Math.max(0, state.mvcc.writeBufferBytes() - bufferedBefore);
    }
    if (tookMs > this.#options.limits.slowApplyMs) this.#warnSlow(view, tookMs, span?.context.traceId);
    if (outcome.kind === "refused") {
      state.mvcc.markApplied({ index, term });
      span?.end({ fault: outcome.errorDetail.code });
      if (isAwaited) this.#answer(view, entry.data, { fault: outcome.errorDetail });
      return;
    }
    const { committed, ttlSeconds } = outcome;
    if (ttlSeconds !== undefined) observe.leaseGranted?.(ttlSeconds);
    if (committed !== undefined && committed.revision > revisionBefore) {
      if ("changes" in committed) {
        observe.changed(committed);
        this.#parts.leaseKeys.committed(committed);
      } else observe.changedLarge?.(committed);
      changes.changed(view, context, revisionBefore, committed.revision, nowMs + tookMs);
      if (span === undefined || watches.streamCount === 0) watches.publish(committed);
      else span.watch((delivered) => watches.publish(committed, delivered));
      if (watches.streamCount > 0) stages.delivered(nowMs + tookMs);
    }
    span?.end({ committed });
    if (isAuthField(view.field)) {
      watches.rightsChanged();
      logAuthChange(this.#ports.logger, entry.data, view);
    } else if (view.field === EntryField.alarm) {
      this.#alarmLog.applied(state.alarms);
      spaceAlarm.applied();
    }
    if (!isAwaited) return;
    const { response: reply } = outcome;
    if (isOverQuota) {
      if (!(reply instanceof Uint8Array)) reply.snapshot.close();
      spaceAlarm.raise();
      this.#answer(view, entry.data, { fault: { code: "server/no-space" } });
    } else if (reply instanceof Uint8Array) this.#answer(view, entry.data, { reply });
    else {
      if (span?.call !== undefined) reply.traceNext?.(span.call);
      const account = this.#finishedWrite ?? { flow: this.#parts.flows.internal, request: undefined };
      respond(responses, { serial: view.serial, account, body: reply, isApplied: true });
    }
  }

  #warnSlow(view: EntryView, tookMs: number, traceId: string | undefined): void {
    this.#ports.logger.warn("apply request took too long", {
      took: formatGoDuration(tookMs),
      "expected-duration": formatGoDuration(this.#options.limits.slowApplyMs),
      prefix: "",
      request: `ID:${view.serial} field:${view.field} size:${view.end - view.start}`,
      ...traceField(traceId),
    });
  }

  #answer(view: EntryView, data: Uint8Array, answer: Answer): void {
    const { requests, state, logins } = this.#parts;
    if (view.field === EntryField.authenticate) return logins.applied(view.serial, answer);
    if (view.field === EntryField.compaction) {
      const parts = { mvcc: state.mvcc, requests };
      whenCompacted(parts, { data, view }, () => tell(requests, view.serial, answer), this.#ports);
    } else tell(requests, view.serial, answer);
  }

  #isOverQuota(requestBytes: number): boolean {
    const quota = this.#options.store.quotaBytes;
    if (quota === undefined) return false;
    return quotaUsage(this.#parts.state.mvcc, this.#parts.progress) + putOverheadBytes + requestBytes >= quota;
  }
}

function tell(requests: Requests, serial: number, answer: Answer): void {
  if ("fault" in answer) requests.fail(serial, answer.fault);
  else requests.reply(serial, [answer.reply]);
}
