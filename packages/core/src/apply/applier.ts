import type { LogFields, Wait, WaitingSteps } from "@quorate/common";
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
  type Fault,
  isAuthField,
  type KvOutcome,
  type MemberState,
  putOverheadBytes,
  reject,
  identityOfEntry,
  viewEntry,
} from "@quorate/state-machine";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { ChangeRecorder, LogGuard, WriteGuard } from "../contract/feature.js";
import type { LiveOptions } from "../contract/live-options.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Requesters } from "../contract/requesters.js";
import type { Availability } from "../availability/availability.js";
import type { LeaseKeyLists } from "../lease/lease-key-lists.js";
import type { ChangeMembers } from "../members/change-members.js";
import type { LeaveCluster } from "../members/leave-cluster.js";
import type { Peers } from "../peers/peers.js";
import type { ForwardedProposals } from "../propose/forwarded-proposals.js";
import type { Logins } from "../propose/logins.js";
import type { Proposals } from "../propose/proposals.js";
import type { SpaceAlarm } from "../propose/space-alarm.js";
import type { QueuedWrite, WriteQueue } from "../propose/write-queue.js";
import { type ResponseDependencies, respond } from "../respond/responses.js";
import type { Flows } from "../schedule/flows.js";
import type { Scheduler } from "../schedule/scheduler.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import type { StageRecorder } from "../tracing/stages.js";
import { quotaUsage } from "../contract/quota-usage.js";
import type { WatchStreams } from "../watch/watch-streams.js";
import { readConfChange } from "../wire/conf-change-id.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ClaimKeeper } from "../witness/claim-keeper.js";
import { whenCompacted } from "./compaction-response.js";
import { AlarmLog } from "./alarm-log.js";
import { ApplyQueue } from "./apply-queue.js";
import { logAuthChange } from "./log-auth-change.js";
import { logValueChanges } from "./log-value-changes.js";
import { touchedKeys } from "./touched-keys.js";
import { traceField } from "../tracing/sampled.js";

/** A request whose entry is being applied, and the state that was recorded before its apply began. */
type ApplyingRequest = Readonly<{
  entry: Entry;
  /** The entry's request ID and type, and the position of the request in its bytes. */
  view: EntryView;
  context: ApplyContext;
  span: ReturnType<ProposalSpans["applying"]>;
  revisionBefore: number;
  /** The bytes of unflushed changes in the store's write buffer. Measured only for a local client's request. */
  bufferedBefore: number;
  isOverQuota: boolean;
}>;

type ApplyResponse = Readonly<{ response: Uint8Array } | { fault: Fault }>;

/** The request types whose size counts against the quota. */
const quotaCheckedFields: ReadonlySet<number> = new Set([EntryField.put, EntryField.txn, EntryField.leaseGrant]);

type ApplierDependencies = Readonly<{
  state: MemberState;
  live: LiveOptions;
  raft: RaftNode;
  log: MemoryLog;
  ids: RequestIds;
  progress: ApplyProgress;
  requests: PendingRequests;
  requesters: Requesters;
  /** What is needed to send a large response in chunks. */
  responses: ResponseDependencies;
  scheduler: Scheduler;
  flows: Flows;
  leaseKeys: LeaseKeyLists;
  /** The writes of local clients. It is told how long each took to apply. */
  writes: WriteQueue;
  proposals: Proposals;
  /** The proposals that were sent to the leader, and are kept until they are applied. */
  forwarded: ForwardedProposals;
  spans: ProposalSpans;
  /** Records when each request reached each stage, to explain slow requests. */
  stages: StageRecorder;
  /** Records the client and the time of each revision. */
  changes: ChangeRecorder;
  watches: WatchStreams;
  spaceAlarm: SpaceAlarm;
  logins: Logins;
  availability: Pick<Availability, "membersChanged">;
  /** Follows the addition and removal of the witness. */
  witness: Pick<ClaimKeeper, "membersChanged">;
  peers: Peers;
  changeMembers: ChangeMembers;
  leaveCluster: LeaveCluster;
  /** While the cluster migrates from etcd, it delays an entry or overrides its apply, to match the etcd members. */
  logGuard: Pick<LogGuard, "delayOf" | "examine">;
  writeGuard: Pick<WriteGuard, "applied">;
  hooks: {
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
  readonly #dependencies: ApplierDependencies;
  readonly #options: Pick<CoreOptions, "limits" | "bootstrap">;
  readonly #alarmLog: AlarmLog;
  readonly #ports: CorePorts;
  readonly #queue: ApplyQueue;
  /** Entries up to this one were in the log when the member started. */
  readonly #lastIndexAtStart: number;
  /** The local client's write that has just been applied. */
  #finishedWrite: QueuedWrite | undefined;
  /** Receives the changes of a large entry in parts, before its commit. */
  readonly #onPart: ApplyContext["onPart"] = (changes) => {
    this.#dependencies.watches.announce(changes);
    this.#ports.observe.changedPart?.(changes);
  };

  constructor(dependencies: ApplierDependencies, options: Pick<CoreOptions, "limits" | "bootstrap">, ports: CorePorts) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#ports = ports;
    this.#alarmLog = new AlarmLog(dependencies.state.alarms, ports);
    const { mvcc } = dependencies.state;
    this.#lastIndexAtStart = dependencies.log.lastIndex;
    this.#queue = new ApplyQueue(
      {
        apply: (entry, nowMs) => this.#apply(entry, nowMs),
        finished: (ms, nowMs, busyMs) => {
          if (this.#finishedWrite !== undefined) dependencies.writes.applied(this.#finishedWrite, ms, nowMs, busyMs);
          this.#finishedWrite = undefined;
        },
        onCorruption: (error) => this.#handleCorruption(error),
        hasBufferSpace: () => !mvcc.isHeadFull(),
        onBufferSpace: (run) => {
          const flushed = dependencies.spans.entries.awaitingFlush();
          mvcc.onHeadDrained(() => {
            flushed();
            run();
          });
        },
        applied: (entry) => {
          dependencies.progress.backlog = this.#queue.backlog;
          dependencies.hooks.applied(entry);
        },
      },
      dependencies.scheduler,
      ports,
    );
  }

  /** Prefetches the keys that these entries will read, while the entries are written to the WAL. */
  prefetch(entries: readonly Entry[]): void {
    this.#dependencies.state.mvcc.prefetch(touchedKeys(entries));
  }

  /** Queues a batch of committed entries. */
  push(entries: readonly Entry[]): void {
    this.#queue.push(entries);
    this.#dependencies.progress.backlog = this.#queue.backlog;
  }

  /** Discards the entries that are not applied yet, because a snapshot that is about to be installed covers them. */
  discardPending(): void {
    this.#queue.discardPending();
    this.#dependencies.progress.backlog = 0;
  }

  stop(): void {
    this.#queue.stop();
  }

  #handleCorruption(error: Error): void {
    if (this.#ports.onCorruption === undefined) this.#ports.fatal(error);
    else this.#ports.onCorruption(error, { halts: true });
  }

  #apply(entry: Entry, nowMs: number): WaitingSteps<void> | undefined {
    // A member that corruption has halted waits on a function that never calls back, so it applies nothing more.
    const delay =
      this.#dependencies.progress.halt === undefined ? this.#dependencies.logGuard.delayOf(entry) : () => {};
    return delay === undefined ? this.#applyNow(entry, nowMs) : this.#applyAfter(delay, entry);
  }

  *#applyAfter(delay: Wait, entry: Entry): WaitingSteps<void> {
    yield delay;
    yield* this.#applyNow(entry, this.#ports.clock.monotonicMs()) ?? [];
  }

  #applyNow(entry: Entry, nowMs: number): WaitingSteps<void> | undefined {
    const etcdOverrides = this.#dependencies.logGuard.examine(entry);
    if (entry.kind === "normal" && entry.data.length > 0) {
      return this.#applyRequest(
        etcdOverrides?.data === undefined ? entry : { ...entry, data: etcdOverrides.data },
        etcdOverrides,
        nowMs,
      );
    }
    const applied = { index: entry.index, term: entry.term };
    this.#dependencies.progress.applied = applied;
    if (entry.kind === "normal") this.#dependencies.state.mvcc.markApplied(applied);
    else this.#applyConfChange(entry, etcdOverrides);
    return undefined;
  }

  #applyConfChange(entry: Entry, etcdOverrides: EtcdApplyOverrides | undefined): void {
    const { index, term } = entry;
    const { state, raft, ids, availability, peers, changeMembers, leaveCluster } = this.#dependencies;
    const { change, id } = readConfChange(decodeConfChange(entry.kind, entry.data));
    const isAwaited = id !== undefined && ids.mayBeAwaited(id);
    const nowMs = this.#ports.clock.monotonicMs();
    const context = { index, term, nowMs, isAwaited, identity: undefined, isReplay: false };
    const span = this.#dependencies.spans.applying(index, isAwaited ? id.serial : undefined);
    const outcome = applyConfChange(state, raft, change, context, this.#options.bootstrap.learnersMax, etcdOverrides);
    span?.end(outcome.kind === "refused" ? { fault: outcome.fault.code } : { committed: undefined });
    availability.membersChanged();
    this.#dependencies.witness.membersChanged();
    peers.membersChanged();
    changeMembers.applied(change, outcome, isAwaited ? id.serial : undefined);
    leaveCluster.membersChanged();
  }

  #applyRequest(
    entry: Entry,
    etcdOverrides: EtcdApplyOverrides | undefined,
    nowMs: number,
  ): WaitingSteps<void> | undefined {
    const { state, ids, spans, responses } = this.#dependencies;
    const { index, term } = entry;
    const view = viewEntry(entry.data);
    const isAwaited = ids.mayBeAwaited(view);
    const isOverQuota = quotaCheckedFields.has(view.field) && this.#isOverQuota(view.end - view.start);
    const span = spans.applying(index, isAwaited ? view.serial : undefined);
    const identity = view.authRevision === 0 ? undefined : identityOfEntry(entry.data, view);
    const isReplay = index <= this.#lastIndexAtStart;
    const trace = span?.context;
    const memory = responses.memory.forWrites;
    // The checks that this apply skips, because the etcd members of a migrating cluster do not make them.
    const waived = etcdOverrides?.waived;
    const context = { index, term, nowMs, isAwaited, identity, isReplay, trace, memory, waived, onPart: this.#onPart };
    const [revisionBefore, bufferedBefore] = [state.mvcc.revision, isAwaited ? state.mvcc.writeBufferBytes() : 0];
    const applying = { entry, view, context, span, revisionBefore, bufferedBefore, isOverQuota };
    if (isAwaited) this.#dependencies.forwarded.delete(view.serial);
    if (view.field === EntryField.compaction) {
      this.#dependencies.watches.compacting(CompactionRequest.decode(entry.data, view.start, view.end), trace);
    } else if (view.field === EntryField.namedValues) {
      // This precedes the change, which may be a log level that hides the line.
      logValueChanges(this.#ports.logger, entry.data, view, this.#requesterOf(applying));
    }
    const rejection = etcdOverrides?.rejection;
    const outcome = rejection === undefined ? applyRequest(state, entry.data, view, context) : reject(rejection);
    const first = "kind" in outcome ? { done: true as const, value: outcome } : outcome.next();
    if (first.done !== true) return this.#runRemainingSteps(applying, outcome as WaitingSteps<KvOutcome>, first.value);
    this.#finish(applying, first.value);
    return undefined;
  }

  /** Runs the steps of a request that did not end with its first one. */
  *#runRemainingSteps(
    applying: ApplyingRequest,
    steps: WaitingSteps<KvOutcome>,
    first: Wait | undefined,
  ): WaitingSteps<void> {
    const { progress } = this.#dependencies;
    if (applying.context.isAwaited) this.#suspendTimeout(applying.view.serial);
    try {
      for (let wait = first; ;) {
        progress.applySteps++;
        yield wait;
        const step = steps.next();
        if (step.done === true) return this.#finish(applying, step.value);
        wait = step.value;
      }
    } catch (error) {
      if (!(error instanceof MvccError)) throw error;
      // The store was closed or has failed. The entry is in the log for the next start.
      if (isCorruptionError(error)) this.#handleCorruption(error);
      else if (error.fault.code !== "mvcc/closed") this.#ports.fatal(error);
      yield () => {};
    } finally {
      steps.return(reject({ code: "server/stopped" }));
    }
  }

  /** Keeps a request from timing out for as long as its apply makes progress. */
  #suspendTimeout(serial: number): void {
    const { requests, progress, proposals } = this.#dependencies;
    let { applySteps } = progress;
    requests.register(serial, {
      timeOut: (_, waitedMs) => {
        if (progress.applySteps === applySteps) proposals.timeOut(serial, waitedMs);
        applySteps = progress.applySteps;
      },
    });
  }

  #finish(applying: ApplyingRequest, outcome: KvOutcome): void {
    const { entry, view, context, span, revisionBefore, bufferedBefore, isOverQuota } = applying;
    const { state, watches, stages, changes, spaceAlarm, progress, responses } = this.#dependencies;
    const { observe, clock } = this.#ports;
    const { index, term, nowMs, isAwaited } = context;
    progress.applied = { index, term };
    const tookMs = clock.monotonicMs() - nowMs;
    observe.applied(view.field, tookMs / 1000, outcome.kind === "done");
    stages.applied(index, nowMs, tookMs);
    if (isAwaited) {
      stages.served(view.serial, nowMs, index);
      this.#dependencies.writeGuard.applied(view.serial);
      this.#finishedWrite = this.#dependencies.writes.find(view.serial);
      progress.ownBufferedBytes += Math.max(0, state.mvcc.writeBufferBytes() - bufferedBefore);
    }
    if (tookMs > this.#options.limits.slowApplyMs) this.#warnSlow(view, tookMs, span?.context.traceId);
    if (outcome.kind === "refused") {
      state.mvcc.markApplied({ index, term });
      span?.end({ fault: outcome.fault.code });
      if (isAwaited) this.#respond(view, entry.data, { fault: outcome.fault });
      return;
    }
    const { committed, ttlSeconds } = outcome;
    if (ttlSeconds !== undefined) observe.leaseGranted?.(ttlSeconds);
    if (committed !== undefined && committed.revision > revisionBefore) {
      if ("changes" in committed) {
        observe.changed(committed);
        this.#dependencies.leaseKeys.committed(committed);
      } else observe.changedLarge?.(committed);
      changes.changed(view, context, revisionBefore, committed.revision, nowMs + tookMs);
      if (span === undefined) watches.publish(committed);
      else watches.publishTraced(committed, revisionBefore, span.context);
      if (watches.streamCount > 0) stages.delivered(nowMs + tookMs);
    }
    span?.end({ committed });
    if (isAuthField(view.field)) {
      watches.permissionsChanged(span?.context);
      logAuthChange(this.#ports.logger, entry.data, view, this.#requesterOf(applying));
    } else if (view.field === EntryField.alarm) {
      this.#alarmLog.applied(state.alarms, this.#requesterOf(applying));
      spaceAlarm.applied();
    }
    if (!isAwaited) return;
    const { response } = outcome;
    if (isOverQuota) {
      if (!(response instanceof Uint8Array)) response.snapshot.close();
      spaceAlarm.raise();
      this.#respond(view, entry.data, { fault: { code: "server/no-space" } });
    } else if (response instanceof Uint8Array) this.#respond(view, entry.data, { response });
    else {
      if (span?.call !== undefined) response.traceNext?.(span.call);
      // The client to which the time for sending the response is charged.
      const account = this.#finishedWrite ?? { flow: this.#dependencies.flows.internal, request: undefined };
      respond(responses, { serial: view.serial, account, body: response, isApplied: true });
    }
  }

  #requesterOf({ view, context }: ApplyingRequest): LogFields {
    return this.#dependencies.requesters.fieldsOf(context.isAwaited ? view.serial : undefined, context.identity?.user);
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

  #respond(view: EntryView, data: Uint8Array, response: ApplyResponse): void {
    const { requests, state, logins } = this.#dependencies;
    if (view.field === EntryField.authenticate) return logins.applied(view.serial, response);
    if (view.field === EntryField.namedValues) return requests.valuesChanged(view.serial);
    if (view.field === EntryField.compaction) {
      const dependencies = { mvcc: state.mvcc, requests };
      whenCompacted(dependencies, { data, view }, () => sendResponse(requests, view.serial, response), this.#ports);
    } else sendResponse(requests, view.serial, response);
  }

  #isOverQuota(requestBytes: number): boolean {
    const quota = this.#dependencies.live.quotaBytes;
    if (quota === undefined) return false;
    return (
      quotaUsage(this.#dependencies.state.mvcc, this.#dependencies.progress) + putOverheadBytes + requestBytes >= quota
    );
  }
}

function sendResponse(requests: PendingRequests, serial: number, response: ApplyResponse): void {
  if ("fault" in response) requests.fail(serial, response.fault);
  else requests.respond(serial, [response.response]);
}
