import type { LeaseExpiry } from "@quorate/lease";
import { decodeConfChange, type Entry, type RaftNode, type SoftState } from "@quorate/raft";
import type { RaftOptions } from "./contract/core-options.js";
import type { FeatureSet } from "./contract/feature-set.js";
import type { Inbox } from "./contract/inbox.js";
import type { Progress } from "./contract/progress.js";
import type { FrontReport } from "./lead/front-report.js";
import type { HeartbeatWatch } from "./lead/heartbeat-watch.js";
import type { LeaderLease } from "./lead/leader-lease.js";
import type { Leadership } from "./lead/leadership.js";
import type { ReadGate } from "./lead/read-gate.js";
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
import type { LeaderWaits } from "./peers/leader-waits.js";
import type { ProposalSpans } from "./tracing/proposal-spans.js";
import type { ClaimKeeper } from "./witness/claim-keeper.js";

type MilestoneParts = Readonly<{
  raft: RaftNode;
  inbox: Inbox;
  progress: Progress;
  spans: ProposalSpans;
  leaderWaits: LeaderWaits;
  gate: ReadGate;
  leadership: Leadership;
  leaderLease: LeaderLease;
  availability: Availability;
  claims: ClaimKeeper;
  heartbeats: HeartbeatWatch;
  report: FrontReport;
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
export class Milestones {
  readonly #parts: MilestoneParts;
  readonly #masksFaults: boolean;

  constructor(parts: MilestoneParts, options: RaftOptions) {
    this.#parts = parts;
    this.#masksFaults = options.masksFaults !== false;
  }

  /** A heartbeat interval has passed. @returns whether Raft should get this tick. */
  ticked(): boolean {
    const { availability, forwarded, leaderLease } = this.#parts;
    const isCounted = availability.ticked();
    this.#parts.claims.ticked();
    forwarded.ticked();
    leaderLease.ticked();
    if (this.#isUpToDate()) this.#parts.features.upToDate();
    this.#parts.catchUp.ticked();
    return isCounted;
  }

  /** The leader, or the role of this member, has changed. */
  leaderChanged(soft: SoftState): void {
    const { leadership, leaderLease, heartbeats, leaseExpiry, gate, spans, proposals, report } = this.#parts;
    const isOtherLeader = leadership.changed(soft);
    heartbeats.leaderChanged(leadership);
    leaderLease.leaderChanged();
    if (!leadership.isLeader) leaseExpiry.follow();
    if (isOtherLeader) {
      this.#parts.leaderWaits.leaderChanged();
      gate.leaderChanged({ asksAgain: this.#masksFaults });
      spans.leaderChanged();
      proposals.release();
      this.#parts.writes.leaderChanged();
    }
    this.#lookWhetherUpToDate();
    report.tell();
  }

  /** Entries were added to the log. A leader can propose nothing once its own removal is applied. */
  appendedAsLeader(entries: readonly Entry[]): void {
    const { raft, leaseExpiry } = this.#parts;
    for (const entry of entries) {
      if (entry.kind === "normal") continue;
      const decoded = decodeConfChange(entry.kind, entry.data);
      const changes = decoded.version === 1 ? [decoded.change] : decoded.changes;
      if (changes.some(({ kind, member }) => kind === "remove" && member === raft.id)) leaseExpiry.transferring();
    }
  }

  /** A batch of entries is committed, and has been passed to the applier. */
  committed(entries: readonly Entry[]): void {
    reportCommitted(this.#parts.leaseExpiry, entries, this.#parts.raft.term);
  }

  /** A batch of entries is applied. @param entry the last of them. */
  applied(entry: Entry): void {
    const { inbox, availability, logCompaction } = this.#parts;
    inbox.push({ kind: "applied", index: entry.index });
    availability.applied();
    this.#parts.features.applied();
    logCompaction.applied(entry.index);
    this.#goOn();
  }

  /** A snapshot has replaced the database: everything up to its entry counts as applied. */
  snapshotInstalled(): void {
    this.#parts.forwarded.snapshotInstalled();
    this.#parts.claims.membersChanged();
    this.#goOn();
  }

  /** Notifies the components that wait for the applied index to advance. */
  #goOn(): void {
    const { progress, gate, leaseExpiry, clusterVersion, publishMember, report } = this.#parts;
    this.#lookWhetherUpToDate();
    leaseExpiry.applied();
    this.#parts.leaseMemory.applied();
    clusterVersion.applied();
    publishMember.applied();
    gate.applied();
    this.#parts.forwarded.applied(progress.applied.term);
    progress.tell();
    this.#parts.writes.advance();
    report.tell();
  }

  /**
   * A member is up to date when it has applied an entry of the current term, and thus everything that earlier terms
   * committed. Only then may a leader start the lease timers, and a member publish its name and URLs.
   */
  #lookWhetherUpToDate(): void {
    const { leadership, leaseExpiry, clusterVersion, features, publishMember } = this.#parts;
    if (!this.#isUpToDate()) return;
    this.#parts.availability.advanced();
    if (leadership.isLeader && !leaseExpiry.isLeading) {
      clusterVersion.look();
      leaseExpiry.lead(this.#parts.raft.term);
    }
    features.upToDate(); // first, so that orphaned alarms are disarmed before clients are served
    publishMember.joined();
  }

  #isUpToDate(): boolean {
    const { raft, progress, leadership } = this.#parts;
    return leadership.leader !== undefined && progress.applied.term === raft.term;
  }
}
