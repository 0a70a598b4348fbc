import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto/internal";
import type { RaftEvent } from "@quorate/raft";
import { fullService, type ServiceStatus, ServiceLevel } from "../contract/service-level.js";
import { thresholds } from "../contract/thresholds.js";
import type { ClaimIntent } from "../witness/claims.js";
import type { Action, Emit, TimerName } from "./action.js";
import { ApplyLag } from "./apply-lag.js";
import { ClaimPolicy } from "./claim-policy.js";
import { CpuShortage } from "./cpu-shortage.js";
import { decideSuccessor, isLeaderUnusable } from "./decide-leader.js";
import { canLead, decideService, isHealthy } from "./decide-service.js";
import { DiskStall } from "./disk-stall.js";
import { ElectionTimer } from "./election-timer.js";
import type { Facts, Settings } from "./facts.js";
import { LeaderTerm, membersWith } from "./leader-term.js";
import type { MemberStatus } from "./link-report.js";
import type { LinkView } from "./link.js";
import { Links } from "./links.js";
import { hasMoreCpu, leaderLink, type AvailabilityView } from "./view.js";

const { leader: limits, time } = thresholds;
const noActions: readonly Action[] = [];

/**
 * Fault masking: hides a faulty member or link from clients. Raft stays safe under a stalled disk, a lossy link or a
 * starved CPU, but may stay slow for as long as the fault lasts. This machine therefore decides whether this member
 * accepts requests, which member should lead, and when to campaign.
 *
 * It has no clock, timer or socket: it receives facts and events, and queues actions. A wrong decision costs time,
 * never safety.
 * @see contributing/decisions/0067-fault-masking.md
 */
export class AvailabilityMachine {
  /** These three directly receive the events of the peer network, of the disk and of Raft's messages. */
  readonly links: Links;
  readonly stall: DiskStall;
  readonly election: ElectionTimer;
  readonly #settings: Settings;
  readonly #cpu: CpuShortage;
  readonly #lag = new ApplyLag();
  readonly #claimPolicy = new ClaimPolicy();
  readonly #emit: Emit = (action) => void this.#actions.push(action);
  #actions: Action[] = [];
  #service: ServiceStatus = fullService;
  #peers: readonly LinkView[] = [];
  #claimIntent: ClaimIntent = "rest";
  /** Clients are being sent to other members. */
  #isSendingClientsAway = false;
  /** The time that ticks have counted. The following times are on this clock. */
  #tickedMs = 0;
  #leaderlessMs = 0;
  #unavailableMs = 0;
  #leaderUnusableMs = 0;
  #handedOverAtMs = Number.NEGATIVE_INFINITY;
  /**
   * After it has given up the leadership or abandoned a leader, this member is not chosen as a successor until then.
   */
  #backoff = { untilMs: Number.NEGATIVE_INFINITY, factor: 0 };
  #leaderTerm: LeaderTerm | undefined;
  /** The last terms in which this member campaigned at the leader's request, and in which it led. */
  #transferTerm = 0;
  #ledTerm = 0;
  /** The last term whose leader has stepped down or been abandoned, as far as this member knows. */
  #endedTerm = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#cpu = new CpuShortage(settings.timing);
    this.links = new Links(settings, this.#emit);
    this.stall = new DiskStall(settings.timing, this.#emit);
    this.election = new ElectionTimer(settings, this.#emit);
  }

  get service(): ServiceStatus {
    return this.#service;
  }

  /** Whether this member is short of CPU time, regardless of whether another member has more. */
  get isStarved(): boolean {
    return this.#cpu.starvation !== "none";
  }

  get wasPaused(): boolean {
    return this.#cpu.wasPaused;
  }

  /** The time before the last tick in which the main thread had work and did not run. */
  get lostCpuMs(): number {
    return this.#cpu.lastLostMs;
  }

  /** The links as of the last decision. */
  get peers(): readonly LinkView[] {
    return this.#peers;
  }

  /**
   * What this member should do at its witness, as of the last tick. A claim there lets one of two voters continue
   * alone.
   */
  get claimIntent(): ClaimIntent {
    return this.#claimIntent;
  }

  /** A stalled member fails the requests and probes that require a leader, as a partitioned one does. */
  get hidesLeader(): boolean {
    return this.stall.stage >= 2 && this.#peers.length > 0;
  }

  takeActions(): readonly Action[] {
    return this.#actions.length === 0 ? noActions : this.#actions.splice(0);
  }

  /** A heartbeat interval has passed. @returns whether Raft gets this tick. */
  ticked(facts: Facts): boolean {
    const { heartbeatMs } = this.#settings.timing;
    this.#tickedMs += heartbeatMs;
    this.#leaderlessMs = facts.leader === undefined ? this.#leaderlessMs + heartbeatMs : 0;
    this.stall.ticked(facts);
    this.links.ticked(facts);
    this.#cpu.ticked(facts);
    this.#trackRole(facts);
    const view = this.#buildView(facts);
    this.#setService(decideService(view));
    if (this.#service.level >= ServiceLevel.unavailable) this.#unavailableMs += heartbeatMs;
    this.#tickLeader(view, facts);
    this.#tickFollower(view, facts);
    this.#claimIntent = facts.witness === undefined ? "rest" : this.#claimPolicy.ticked(view, facts, facts.witness);
    this.links.publish(this.#status(view, facts), facts);
    return this.election.ticked(view, facts, { hasResigned: this.#ledTerm === facts.term && view.isBackingOff });
  }

  /** There is a new leader, or entries have been applied. A member that can serve again does not wait for its tick. */
  reconsiderService(facts: Facts): void {
    if (this.#service.level < ServiceLevel.unavailable || facts.leader === undefined) return;
    this.#leaderlessMs = 0;
    this.#setService(decideService(this.#buildView(facts)));
  }

  handleRaftEvent(event: RaftEvent, nowMs: number): void {
    if (event.kind === "became-candidate" && event.isTransfer) this.#transferTerm = event.term;
    this.election.handleRaftEvent(event, nowMs);
  }

  connectionRefused(peer: MemberId, facts: Facts): void {
    this.links.connectionRefused(peer);
    this.election.connectionRefused(peer, facts);
  }

  timerFired(name: TimerName, facts: Facts): void {
    if (name === "campaign") this.election.campaignIsDue(facts.nowMs);
    else this.election.pollPeers(facts);
  }

  conditionsPolled(term: number, conditions: readonly MemberCondition[]): void {
    if (this.#leaderTerm?.term === term) this.#leaderTerm.conditionsPolled(conditions);
  }

  /** The voter that should lead when this member stops. */
  successor(facts: Facts): MemberId | undefined {
    const { replication } = facts;
    return decideSuccessor(this.#buildView(facts), replication ? membersWith(replication, replication.commit) : []);
  }

  #buildView(facts: Facts): AvailabilityView {
    const { self, timing, isMasking } = this.#settings;
    const { voters, leader, apply, isDiskFull, cpu } = facts;
    this.#peers = this.links.views(facts);
    return {
      self,
      timing,
      isMasking,
      voters: this.#peers.some(({ id, status }) => id === leader && status?.isAlone)
        ? { ...voters, soloVoter: leader }
        : voters,
      mayPeerClaim: facts.witness?.namesOnlySelf === false,
      links: this.#peers.filter(({ id }) => voters.ids.includes(id)),
      peers: this.#peers,
      leader,
      leaderlessMs: this.#leaderlessMs,
      unavailableMs: this.#unavailableMs,
      lagMs: this.#lag.measure(this.#tickedMs, apply.index, this.#furthestPeerIndex(leader)),
      stall: this.stall,
      isDiskFull,
      starvation: this.#cpu.starvation,
      wasPaused: this.#cpu.wasPaused,
      isLimited: cpu.isThrottled || cpu.wasThrottled,
      isBackingOff: this.#tickedMs < this.#backoff.untilMs,
    };
  }

  #furthestPeerIndex(leader: MemberId | undefined): number | undefined {
    let furthest: number | undefined;
    for (const { status, ageMs } of this.#peers)
      if (status !== undefined && ageMs <= 2 * this.#settings.timing.heartbeatMs)
        furthest = Math.max(furthest ?? 0, status.appliedIndex);
    // If the leader sends no reports, the long gaps between the other followers' reports must not count as lag.
    return furthest ?? (this.#peers.some(({ id, grade }) => id === leader && grade === "unknown") ? 0 : undefined);
  }

  #status(view: AvailabilityView, { apply, cpu }: Facts): MemberStatus {
    const leader = leaderLink(view);
    // A starved follower is no successor of a leader that has more CPU time, also between its pauses.
    const starved: AvailabilityView = {
      ...view,
      starvation: view.starvation === "ending" ? "present" : view.starvation,
    };
    const isImpaired = apply.isHalted || (view.isMasking && leader !== undefined && hasMoreCpu(starved, leader));
    return {
      isHealthy: isHealthy(view) && !isImpaired && !this.#cpu.wasPaused,
      canLead: canLead(view) && !isImpaired,
      isBackingOff: view.isBackingOff,
      isThrottled: cpu.isOftenThrottled || this.#cpu.isPausing,
      hasSpareCpu: this.#cpu.hasSpare,
      isUnlimited: !cpu.hasLimit,
      isAlone: view.voters.soloVoter === view.self,
      isLogOverdue: view.stall.isLogOverdue,
      appliedIndex: apply.index,
      endedTerm: this.#endedTerm,
      links: new Map(this.#peers.map(({ id, grade }) => [id, grade])),
    };
  }

  #setService(service: ServiceStatus): void {
    this.#service = service;
    if (service.level < ServiceLevel.unavailable) this.#unavailableMs = 0;
    // A member that waits for its peers at the start has no clients to send away.
    const isSendingClientsAway = service.level !== ServiceLevel.serving && this.#leaderlessMs < this.#tickedMs;
    if (isSendingClientsAway !== this.#isSendingClientsAway) this.#emit({ kind: "diverting", service });
    this.#isSendingClientsAway = isSendingClientsAway;
  }

  /** Notices the beginning and the end of a term in which this member leads. */
  #trackRole({ term, leader }: Facts): void {
    const { self, timing } = this.#settings;
    const nowMs = this.#tickedMs;
    if (this.#leaderTerm !== undefined && (leader !== self || term !== this.#leaderTerm.term)) {
      this.#ledTerm = this.#leaderTerm.term;
      this.#endedTerm = this.#ledTerm;
      this.#leaderTerm = undefined;
      if (nowMs - this.#handedOverAtMs <= time.pause * timing.periodMs) this.#backOff();
    }
    if (leader !== self || this.#leaderTerm !== undefined) return;
    const start = { term, nowMs, isByTransfer: term === this.#transferTerm };
    this.#leaderTerm = new LeaderTerm(start, this.#settings, this.#emit);
  }

  #tickLeader(view: AvailabilityView, facts: Facts): void {
    const change = this.#leaderTerm?.ticked(this.#tickedMs, view, facts);
    if (change === undefined) return;
    const { to, reason } = change;
    if (reason !== "disk-stalled" && reason !== "slow-disk") this.#handedOverAtMs = this.#tickedMs;
    this.#emit({ kind: "hand-over", to, reason });
  }

  /**
   * Abandons an unusable leader. Followers spread that decision to each other, because an election needs a quorum of
   * them at the same time.
   */
  #tickFollower(view: AvailabilityView, facts: Facts): void {
    const { self, timing } = this.#settings;
    const { leader, term } = facts;
    // A queue of delayed messages that has just been released makes the link look too slow for a moment.
    this.#leaderUnusableMs = isLeaderUnusable(view) ? this.#leaderUnusableMs + timing.heartbeatMs : 0;
    // Either this member finds the leader unusable, or a peer reports that the leader's term has ended.
    const isGivenUp = this.#leaderUnusableMs > time.brief * timing.periodMs;
    const isNewlyEnded = this.#endedTerm !== term;
    const hasEnded = this.#peers.some(
      ({ id, status }) => status?.endedTerm === term && (isNewlyEnded || id === leader),
    );
    if (leader === self || !(isGivenUp || hasEnded)) return;
    if (isGivenUp && !view.isBackingOff) this.#backOff();
    this.#endedTerm = term;
    this.election.abandonLeader(facts);
  }

  /** Doubles the backoff, or resets it if the last one ended more than the longest backoff ago. */
  #backOff(): void {
    const { untilMs, factor: last } = this.#backoff;
    const firstMs = limits.backoff * this.#settings.timing.periodMs;
    const isRepeated = this.#tickedMs - untilMs < limits.backoffFactorMax * firstMs;
    const factor = isRepeated ? Math.min(2 * last, limits.backoffFactorMax) : 1;
    this.#backoff = { untilMs: this.#tickedMs + factor * firstMs, factor };
  }
}
