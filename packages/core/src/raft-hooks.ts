import type { LeaseExpiry } from "@quorate/lease";
import { decodeConfChange, type Entry, type RaftNode, type SoftState } from "@quorate/raft";
import type { RaftOptions } from "./contract/core-options.js";
import type { FeatureSet } from "./contract/feature-set.js";
import type { InputQueue } from "./contract/input-queue.js";
import type { ApplyProgress } from "./contract/apply-progress.js";
import type { ApiStateReporter } from "./lead/api-state-reporter.js";
import type { HeartbeatMonitor } from "./lead/heartbeat-monitor.js";
import type { LeaderLease } from "./lead/leader-lease.js";
import type { Leadership } from "./lead/leadership.js";
import type { ReadIndexQueue } from "./lead/read-index-queue.js";
import type { Availability } from "./availability/availability.js";
import { reportCommitted } from "./lease/lease-log.js";
import type { LeaseMemory } from "./lease/lease-memory.js";
import type { ClusterVersion } from "./members/cluster-version.js";
import type { PublishMember } from "./members/publish-member.js";
import type { ForwardedProposals } from "./propose/forwarded-proposals.js";
import type { Proposals } from "./propose/proposals.js";
import type { WriteQueue } from "./propose/write-queue.js";
import type { CatchUp } from "./snapshot/catch-up.js";
import type { LogCompaction } from "./snapshot/log-compaction.js";
import type { ElectionWaitTracer } from "./peers/election-wait-tracer.js";
import type { ProposalSpans } from "./tracing/proposal-spans.js";
import type { RequestWaits } from "./tracing/request-waits.js";
import type { ClaimKeeper } from "./witness/claim-keeper.js";

type RaftHookDependencies = Readonly<{
  raft: RaftNode;
  inputQueue: InputQueue;
  progress: ApplyProgress;
  spans: ProposalSpans;
  electionWaitTracer: ElectionWaitTracer;
  requestWaits: RequestWaits | undefined;
  readIndexQueue: ReadIndexQueue;
  leadership: Leadership;
  leaderLease: LeaderLease;
  /** Moves clients and the leadership away from a faulty member (fault masking). */
  availability: Availability;
  /** Lets one of two voters become a quorum by itself, through a claim at the witness. */
  witness: ClaimKeeper;
  heartbeats: HeartbeatMonitor;
  apiStateReporter: ApiStateReporter;
  proposals: Proposals;
  writes: WriteQueue;
  forwarded: ForwardedProposals;
  leaseExpiry: LeaseExpiry;
  leaseMemory: LeaseMemory;
  publishMember: PublishMember;
  clusterVersion: ClusterVersion;
  logCompaction: LogCompaction;
  catchUp: CatchUp;
  features: FeatureSet;
}>;

/** Notifies the core's components of ticks, leader changes, commits and applied entries, in a fixed order. */
export class RaftHooks {
  readonly #dependencies: RaftHookDependencies;
  readonly #masksFaults: boolean;

  constructor(dependencies: RaftHookDependencies, options: RaftOptions) {
    this.#dependencies = dependencies;
    this.#masksFaults = options.masksFaults !== false;
  }

  /** A heartbeat interval has passed. @returns whether Raft should get this tick. */
  ticked(): boolean {
    const { availability, forwarded, leaderLease } = this.#dependencies;
    const isCounted = availability.ticked();
    this.#dependencies.witness.ticked();
    forwarded.ticked();
    leaderLease.ticked();
    if (this.#isUpToDate()) this.#dependencies.features.upToDate();
    this.#dependencies.catchUp.ticked();
    return isCounted;
  }

  /** The leader, or the role of this member, has changed. */
  leaderChanged(softState: SoftState): void {
    const { leadership, leaderLease, heartbeats, leaseExpiry, readIndexQueue, spans, proposals, apiStateReporter } =
      this.#dependencies;
    const isNewLeader = leadership.update(softState);
    this.#dependencies.requestWaits?.leaderChanged({ hasLeader: softState.leader !== undefined });
    heartbeats.leaderChanged(leadership);
    leaderLease.leaderChanged();
    if (!leadership.isLeader) leaseExpiry.follow();
    if (isNewLeader) {
      this.#dependencies.electionWaitTracer.leaderChanged();
      readIndexQueue.leaderChanged({ retries: this.#masksFaults });
      spans.leaderChanged();
      proposals.releaseHeld();
      this.#dependencies.writes.leaderChanged();
    }
    this.#runIfUpToDate();
    apiStateReporter.report();
  }

  /** Entries were added to the log. A leader can propose nothing once its own removal is applied. */
  appendedAsLeader(entries: readonly Entry[]): void {
    const { raft, leaseExpiry } = this.#dependencies;
    for (const entry of entries) {
      if (entry.kind === "normal") continue;
      const decoded = decodeConfChange(entry.kind, entry.data);
      const changes = decoded.version === 1 ? [decoded.change] : decoded.changes;
      if (changes.some(({ kind, member }) => kind === "remove" && member === raft.id)) leaseExpiry.transferring();
    }
  }

  /** A batch of entries is committed, and has been passed to the applier. */
  committed(entries: readonly Entry[]): void {
    reportCommitted(this.#dependencies.leaseExpiry, entries, this.#dependencies.raft.term);
  }

  /** A batch of entries is applied. @param entry the last of them. */
  applied(entry: Entry): void {
    const { inputQueue, availability, logCompaction } = this.#dependencies;
    inputQueue.push({ kind: "applied", index: entry.index });
    availability.applied();
    this.#dependencies.features.applied();
    logCompaction.applied(entry.index);
    this.#notifyApplyWaiters();
  }

  /** A snapshot has replaced the database: everything up to its entry counts as applied. */
  snapshotInstalled(): void {
    this.#dependencies.forwarded.snapshotInstalled();
    this.#dependencies.witness.membersChanged();
    this.#notifyApplyWaiters();
  }

  /** Notifies the components that wait for the applied index to advance. */
  #notifyApplyWaiters(): void {
    const { progress, readIndexQueue, leaseExpiry, clusterVersion, publishMember, apiStateReporter } =
      this.#dependencies;
    this.#runIfUpToDate();
    leaseExpiry.applied();
    this.#dependencies.leaseMemory.applied();
    clusterVersion.applied();
    publishMember.applied();
    readIndexQueue.applied();
    this.#dependencies.forwarded.applied(progress.applied.term);
    progress.notifyWaiters();
    this.#dependencies.writes.advance();
    apiStateReporter.report();
  }

  /**
   * A member is up to date when it has applied an entry of the current term, and thus everything that earlier terms
   * committed. Only then may a leader start the lease timers, and a member publish its name and URLs.
   */
  #runIfUpToDate(): void {
    const { leadership, leaseExpiry, clusterVersion, features, publishMember } = this.#dependencies;
    if (!this.#isUpToDate()) return;
    this.#dependencies.availability.reconsiderService();
    if (leadership.isLeader && !leaseExpiry.isLeading) {
      clusterVersion.check();
      leaseExpiry.lead(this.#dependencies.raft.term);
    }
    // This comes first, so that the alarms of removed members are disarmed before clients are served.
    features.upToDate();
    publishMember.joined();
  }

  #isUpToDate(): boolean {
    const { raft, progress, leadership } = this.#dependencies;
    return leadership.leader !== undefined && progress.applied.term === raft.term;
  }
}
