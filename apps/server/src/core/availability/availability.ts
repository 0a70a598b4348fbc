import { formatGoDuration, type MemberId } from "@quorate/common";
import type { RaftEvent, RaftNode } from "@quorate/raft";
import { throttledPercentMin } from "../condition/disk-speed.js";
import type { MemberConditions } from "../condition/member-condition.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import type { Progress } from "../contract/progress.js";
import { fullService, type Service, ServiceLevel } from "../contract/service-level.js";
import type { DiskStall } from "../lead/disk-stall.js";
import type { Failover } from "../lead/failover.js";
import type { Leadership } from "../lead/leadership.js";
import { ApplyLag } from "./apply-lag.js";
import type { LeaderChange } from "./decide-leader.js";
import { decide } from "./decide.js";
import type { Facts, LinkFacts, Office } from "./facts.js";
import { Links } from "./links.js";
import { membersWith, TermOfOffice } from "./term-of-office.js";
import { type Timing, timingOf } from "./timing.js";

/** Periods for which a member is no successor after it has ended a term because of links. Each time doubles it. */
const restPeriods = { first: 10, max: 640 };
/** A leader that was elected later than `startMs` after its start leads for `leadsMs` before it leaves a slow disk. */
const slowDisk = { startMs: 15_000, leadsMs: 600_000 };

type Parts = Readonly<{
  raft: RaftNode;
  inbox: Pick<Inbox, "push">;
  progress: Progress;
  stall: DiskStall;
  leadership: Pick<Leadership, "move">;
  failover: Pick<Failover, "giveUp" | "abstains" | "isLeaderThrottled" | "isLeaderDeaf" | "areVotersDistant">;
  conditions: Pick<MemberConditions, "all" | "links" | "leaders">;
}>;

/** Collects the facts for `decide` with each tick, and carries out the decision. */
export class Availability {
  readonly links: Links;
  /** As of the last tick. */
  service: Service = fullService;
  peers: readonly LinkFacts[] = [];
  readonly #parts: Parts;
  readonly #options: CoreOptions;
  readonly #ports: CorePorts;
  readonly #timing: Timing;
  readonly #lag = new ApplyLag();
  /** The time that ticks have counted. */
  #nowMs = 0;
  #lagMs = 0;
  #leaderlessMs = 0;
  #unavailableMs = 0;
  #givingUpMs = 0;
  #wasRefusing = false;
  #office: TermOfOffice | undefined;
  #transferTerm = 0;
  #resignedTerm = 0;
  #endedTerm = 0;
  #handedOverAtMs = Number.NEGATIVE_INFINITY;
  #rest = { untilMs: Number.NEGATIVE_INFINITY, periods: 0 };

  constructor(parts: Parts, options: CoreOptions, ports: CorePorts) {
    this.#parts = parts;
    this.#options = options;
    this.#ports = ports;
    this.#timing = timingOf(options);
    this.links = new Links(parts.raft.id, this.#timing, ports);
  }

  noted(event: RaftEvent): void {
    this.#parts.conditions.leaders.noted(event);
    if (event.kind === "became-candidate" && event.isTransfer) this.#transferTerm = event.term;
  }

  ticked(): void {
    const { raft, progress, failover } = this.#parts;
    const { heartbeatMs } = this.#timing;
    const { leader } = raft;
    this.#nowMs += heartbeatMs;
    this.#leaderlessMs = leader === undefined ? this.#leaderlessMs + heartbeatMs : 0;
    this.#followOffice();
    const ids = this.#peerIds();
    const status = this.#office && ids.length > 0 ? raft.status() : undefined;
    const isLoaded = status?.progress.some(({ state }) => state === "snapshot") === true;
    this.peers = this.links.ticked(ids, leader, { isLoaded });
    this.#lagMs = this.#lag.measure(this.#nowMs, progress.applied.index, this.#furthestPeerIndex());

    const disk = this.#disk();
    const facts = this.#facts(disk, status && this.#office?.ticked(this.#nowMs, status, disk, this.peers));
    const { service, leaderChange, givesUpLeader, isLeaderDeaf, abstains, isHealthy, isFit } = decide(facts);
    this.#serve(service);
    failover.abstains = abstains;
    failover.isLeaderThrottled = this.peers.some(({ id, standing }) => id === leader && standing?.isThrottled === true);
    failover.isLeaderDeaf = isLeaderDeaf;
    failover.areVotersDistant = facts.links.every(
      (link) => link.id === leader || (link.roundTripMs ?? 0) > 2 * heartbeatMs,
    );
    if (service.level >= ServiceLevel.unavailable) this.#unavailableMs += heartbeatMs;
    const wanted = status?.transferee === undefined || leaderChange?.to === undefined ? leaderChange : undefined;
    if (this.#office?.isDue(wanted, this.#nowMs) === true) this.#handOver(wanted as LeaderChange);
    this.#followOrGiveUp(givesUpLeader);
    const standing = {
      isHealthy: isHealthy && progress.halt === undefined,
      isFit: isFit && progress.halt === undefined,
      isResting: facts.isResting,
      isThrottled: ids.length > 0 && 100 * (this.#ports.cpuLimit?.throttledShare() ?? 0) >= throttledPercentMin,
      appliedIndex: progress.applied.index,
      endedTerm: this.#endedTerm,
      links: new Map(this.peers.map(({ id, grade }) => [id, grade])),
    };
    this.#parts.conditions.links.ticked(this.peers, this.#timing);
    this.#parts.conditions.leaders.ticked(raft, this.#parts.conditions.links.isRefusing);
    this.links.publish(standing, leader);
  }

  /** There is a new leader, or entries have been applied. A member that can serve again does not wait for its tick. */
  advanced(): void {
    const { raft, progress } = this.#parts;
    if (this.service.level < ServiceLevel.unavailable || raft.leader === undefined) return;
    this.#leaderlessMs = 0;
    this.peers = this.links.facts(this.#peerIds());
    this.#lagMs = this.#lag.measure(this.#nowMs, progress.applied.index, this.#furthestPeerIndex());
    this.#serve(decide(this.#facts(this.#disk(), undefined)).service);
  }

  /** The voter that should lead when this member stops. */
  successor(): MemberId | undefined {
    const status = this.#parts.raft.status();
    const current = membersWith(status, status.commit);
    const office = { current, conditions: undefined, tried: [], isAppointed: false, mayLeaveSlowDisk: false };
    this.peers = this.links.facts(this.#peerIds());
    return decide(this.#facts(this.#disk(), { ...office, isStopping: true })).leaderChange?.to;
  }

  #peerIds(): MemberId[] {
    const { id, confState } = this.#parts.raft;
    return [...confState.voters, ...confState.learners].filter((other) => other !== id);
  }

  #disk(): Facts["disk"] {
    const { cause, waitMs } = this.#parts.stall;
    return { stall: cause, waitMs, isFull: this.#ports.hasRoom?.() === false };
  }

  #facts(disk: Facts["disk"], office: Office | undefined): Facts {
    const { id: self, leader, term, confState } = this.#parts.raft;
    return {
      timing: this.#timing,
      isMasking: this.#options.raft.masksFaults !== false,
      self,
      voters: confState.voters,
      links: this.peers.filter(({ id }) => confState.voters.includes(id)),
      leader,
      leaderlessMs: this.#leaderlessMs,
      unavailableMs: this.#unavailableMs,
      lagMs: this.#lagMs,
      disk,
      isResting: this.#nowMs < this.#rest.untilMs,
      hasResigned: this.#resignedTerm === term && this.#nowMs < this.#rest.untilMs,
      office,
    };
  }

  #furthestPeerIndex(): number | undefined {
    let furthest: number | undefined;
    for (const { standing, ageMs } of this.peers)
      if (standing !== undefined && ageMs <= 2 * this.#timing.heartbeatMs)
        furthest = Math.max(furthest ?? 0, standing.appliedIndex);
    // Beside a leader that sends no reports, the gaps between the other followers' are no lag.
    const { leader } = this.#parts.raft;
    return furthest ?? (this.peers.some(({ id, grade }) => id === leader && grade === "unknown") ? 0 : undefined);
  }

  #followOffice(): void {
    const { raft, conditions } = this.#parts;
    const nowMs = this.#nowMs;
    if (this.#office !== undefined && (!raft.isLeader || raft.term !== this.#office.term)) {
      this.#resignedTerm = this.#office.term;
      this.#endedTerm = this.#office.term;
      this.#office = undefined;
      if (nowMs - this.#handedOverAtMs <= 2 * this.#timing.periodMs) this.#beginRest();
    }
    if (!raft.isLeader || this.#office !== undefined) return;
    const fromMs = nowMs < slowDisk.startMs ? slowDisk.startMs : nowMs + slowDisk.leadsMs;
    const start = {
      term: raft.term,
      isByTransfer: raft.term === this.#transferTerm,
      slowDiskFromMs: this.#options.maintenance?.leavesSlowDisk === true ? fromMs : Number.POSITIVE_INFINITY,
      poll: () => conditions.all(),
    };
    this.#office = new TermOfOffice(start, this.#timing);
  }

  /** Followers pass the end of a term on to each other, because an election needs a quorum of them at the same time. */
  #followOrGiveUp(givesUpLeader: boolean): void {
    const { raft, failover } = this.#parts;
    const { leader, term } = raft;
    // A backlog that has just been released looks like a trickle for a moment.
    this.#givingUpMs = givesUpLeader ? this.#givingUpMs + this.#timing.heartbeatMs : 0;
    const isGivenUp = this.#givingUpMs > this.#timing.periodMs / 2;
    const isNews = this.#endedTerm !== term;
    const hasEnded = this.peers.some(({ id, standing }) => standing?.endedTerm === term && (isNews || id === leader));
    if (raft.isLeader || !(isGivenUp || hasEnded)) return;
    if (isGivenUp) this.#beginRest();
    this.#endedTerm = term;
    if (leader !== undefined) failover.giveUp(leader);
  }

  #beginRest(): void {
    const { periodMs } = this.#timing;
    const isRepeated = this.#nowMs - this.#rest.untilMs < restPeriods.max * periodMs;
    const periods = isRepeated ? Math.min(2 * this.#rest.periods, restPeriods.max) : restPeriods.first;
    this.#rest = { untilMs: this.#nowMs + periods * periodMs, periods };
  }

  #serve(service: Service): void {
    const { logger } = this.#ports;
    this.service = service;
    const { level, cause } = service;
    if (level < ServiceLevel.unavailable) this.#unavailableMs = 0;
    const isRefusing = level !== ServiceLevel.serving && this.#hasHadLeader;
    if (isRefusing === this.#wasRefusing) return;
    this.#wasRefusing = isRefusing;
    if (isRefusing) logger.warn("sending clients to other members", { cause, links: this.#describeLinks() });
    else logger.info("serving all clients");
  }

  /** A member that waits for its peers at the start has no clients to send away. */
  get #hasHadLeader(): boolean {
    return this.#leaderlessMs < this.#nowMs;
  }

  #handOver({ to, reason }: LeaderChange): void {
    const { leadership, inbox, stall } = this.#parts;
    const { logger } = this.#ports;
    this.#parts.conditions.leaders.resigning(reason);
    const fields = { reason, "transferee-member-id": to?.toString(16) ?? "" };
    if (reason === "disk-stalled") {
      const wait = { "waiting-for": stall.cause ?? "", waited: formatGoDuration(stall.waitMs) };
      logger.warn("transferring leadership because the disk is stalled or full", { ...fields, ...wait });
    } else if (reason === "slow-disk") logger.warn("hands leadership to a member with a faster disk", fields);
    else {
      this.#handedOverAtMs = this.#nowMs;
      logger.warn("giving up leadership because of this member's links", { ...fields, links: this.#describeLinks() });
    }
    if (to === undefined) inbox.push({ kind: "step-down" });
    else leadership.move(to, () => {}); // A later tick tries again while the reason lasts.
  }

  #describeLinks(): string {
    return this.peers.map(({ id, grade }) => `${id.toString(16)}=${grade}`).join(",");
  }
}
