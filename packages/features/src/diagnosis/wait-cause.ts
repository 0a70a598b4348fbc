// Finds out why a slow request was waiting at a given moment. Each member records interruptions: periods in which it
// was stalled or starved of CPU time, had no leader, had a slow disk, or found a peer silent or late. A wait is blamed
// on an interruption of a member that the request needed, or else on the stage's normal cause.
import type { MemberId } from "@quorate/common";
import { isQuorumWithout, type Voters } from "@quorate/core/contract";
import type { Interruption, InterruptionKind, KnownLeader } from "@quorate/core/tracing";
import { leaderChangeReasons } from "./leader-change-reasons.js";
import type { NameOf } from "./span-tree.js";

/** The values of `RequestWait.kind`. */
export type WaitKind =
  "election" | "unreachable" | "link" | "cpu" | "stalled" | "down" | "disk" | "queue" | "work" | "other";

/** What a request waited for, as the end of a sentence, and the members responsible. */
export type WaitCause = Readonly<{ kind: WaitKind; description: string; culprits: readonly MemberId[] }>;

/** What a stage of a request normally waits for, and what else can hold it up. */
export type Stage = WaitCause &
  Readonly<{
    /** The members that must be running for the stage to end. */
    members: readonly MemberId[];
    /** The stage needs a leader with a quorum, and the link to that leader. */
    needsLeader?: boolean;
    /** The members whose slow disk can delay the stage. */
    disks?: readonly MemberId[];
  }>;

/** The cluster, as seen from the member that has served a request. */
export type ClusterView = Readonly<{ self: MemberId; voters: Voters; nameOf: NameOf }>;

/** The interruptions and leaders during a request. A member that has not reported has no entry. */
export type WaitContext = ClusterView &
  Readonly<{
    interruptions: ReadonlyMap<MemberId, readonly Interruption[]>;
    leaders: readonly KnownLeader[];
    startMs: number;
    endMs: number;
  }>;

/** A disk or a process that makes no progress for this long can cause a leader change. */
const stalledMs = 500;
/** A member that is starved for this share of a request is blamed for the delays of its links and its disk too. */
const starvedShare = 1 / 3;
const silentKinds: readonly InterruptionKind[] = ["link-cut", "peer-stopped"];
const lateKinds: readonly InterruptionKind[] = ["peer-starved", "link-slow", "link-late"];

/**
 * Finds why a stage was still waiting at `atMs`. A stage only measures elapsed time, so an interruption of its members
 * takes precedence over its normal cause. The most direct evidence is checked first.
 */
export function findWaitCause(stage: Stage, atMs: number, context: WaitContext): WaitCause {
  const cluster = new ClusterAtInstant(atMs, context);
  const { self } = context;
  const leader = stage.needsLeader === true ? cluster.lastLeader : undefined;
  const members = leader === undefined ? stage.members : [...stage.members, leader];
  // A member does not count its own pauses as the silence of a peer, so they do not explain a cut link.
  const cause =
    (stage.needsLeader === true ? cluster.missingLeader() : undefined) ??
    (cluster.isInterrupted(self, "starved") ? cluster.starved(self) : undefined) ??
    cluster.pauseOf(members) ??
    (leader === undefined ? undefined : cluster.faultyLinks(leader)) ??
    cluster.slowDisk(stage.disks ?? []) ??
    stage;
  // Between the pauses that ticks have noticed, a shortage of CPU time looks like a slow link or disk.
  // `measuredBy` lists, for each kind of cause, the members whose shortage could be mistaken for it.
  const measuredBy = { link: cause.culprits, disk: cause.culprits, unreachable: cause.culprits.slice(1) };
  const starved = measuredBy[cause.kind as keyof typeof measuredBy]?.find((member) => cluster.isMostlyStarved(member));
  return starved === undefined ? cause : cluster.starved(starved);
}

export function diskWaitCause(member: MemberId, nameOf: NameOf): WaitCause {
  return { kind: "disk", description: `waiting for fdatasync on member ${nameOf(member)}`, culprits: [member] };
}

class ClusterAtInstant {
  readonly #atMs: number;
  readonly #context: WaitContext;

  constructor(atMs: number, context: WaitContext) {
    this.#atMs = atMs;
    this.#context = context;
  }

  /** The last known leader at this moment, even if it had been lost by then. */
  get lastLeader(): MemberId | undefined {
    return this.#context.leaders.findLast(({ sinceMs }) => sinceMs <= this.#atMs)?.leader;
  }

  isInterrupted(member: MemberId, kind: InterruptionKind): boolean {
    return this.#currentInterruptionsOf(member).some((one) => one.kind === kind);
  }

  /** Whether the member had such an interruption at any time during the request. */
  wasEverInterrupted(member: MemberId, kind: InterruptionKind, peer?: MemberId): boolean {
    return this.#interruptionsOf(member).some((one) => one.kind === kind && (peer === undefined || one.peer === peer));
  }

  isMostlyStarved(member: MemberId): boolean {
    return this.#totalMs(member, "starved") >= starvedShare * (this.#context.endMs - this.#context.startMs);
  }

  /** The cause for a wait on a member that is short of CPU time. */
  starved(member: MemberId): WaitCause {
    const description = `waiting for member ${this.#context.nameOf(member)}, which was short of CPU time`;
    return { kind: "cpu", description, culprits: [member] };
  }

  /** The cause if one of these members is down, stalled or short of CPU time at this moment. */
  pauseOf(members: readonly MemberId[]): WaitCause | undefined {
    for (const member of members) {
      const [name, culprits] = [this.#context.nameOf(member), [member]];
      // A member reports all time before its start as "down", so the local member must also have seen it stopped.
      if (
        this.isInterrupted(member, "down") &&
        this.#peersWithLinkState(this.#context.self, ["peer-stopped"]).includes(member)
      )
        return { kind: "down", description: `waiting for member ${name} to start`, culprits };
      const isStalled = this.isInterrupted(member, "stalled");
      if (this.isInterrupted(member, "starved") || (isStalled && this.wasEverInterrupted(member, "starved")))
        return this.starved(member);
      if (isStalled) return { kind: "stalled", description: `waiting for member ${name}, which was stalled`, culprits };
    }
    return undefined;
  }

  /** The cause if this member cannot reach a quorum, has no leader, or has one that is about to be replaced. */
  missingLeader(): WaitCause | undefined {
    const { self, leaders, endMs, nameOf } = this.#context;
    if (this.#isPausedFor(self, stalledMs)) return undefined;
    const cutOff = this.#lostQuorumCause(self);
    if (cutOff !== undefined) return cutOff;
    const oldLeader = this.lastLeader;
    const next = leaders.find(({ sinceMs }) => sinceMs > this.#atMs);
    const isLeaderless = this.isInterrupted(self, "leaderless");
    if (oldLeader !== undefined && next !== undefined) {
      // A silent leader is detected only after a delay. The delay is longer for a leader that often pauses, so such a
      // leader can be replaced while it still only counts as late.
      const isGone = !this.#hasReport(oldLeader) && next.sinceMs <= endMs;
      const kinds = isGone ? [...silentKinds, ...lateKinds] : silentKinds;
      const fallsSilent = this.#interruptionsOf(self).some(
        (one) =>
          kinds.includes(one.kind) && one.peer === oldLeader && one.endMs > this.#atMs && one.startMs < next.sinceMs,
      );
      if (isLeaderless || fallsSilent) {
        const description = `waiting for the election of member ${nameOf(next.leader)}, because leader ${nameOf(oldLeader)} ${leaderChangeReasons.get(next.reason ?? "") ?? this.#failureOf(oldLeader, next.reason === "transfer")}`;
        return { kind: "election", description, culprits: [oldLeader] };
      }
    }
    if (!isLeaderless) return undefined;
    const fault =
      oldLeader === undefined || oldLeader === self
        ? undefined
        : (this.pauseOf([oldLeader]) ?? this.#linkToLeader(oldLeader));
    return (
      fault ??
      this.#lateQuorum(self) ?? { kind: "election", description: "waiting for a leader election", culprits: [] }
    );
  }

  faultyLinks(leader: MemberId): WaitCause | undefined {
    return this.#linkToLeader(leader) ?? this.#lostQuorumCause(leader) ?? this.#lateQuorum(leader);
  }

  slowDisk(members: readonly MemberId[]): WaitCause | undefined {
    const member = members.find((one) => this.isInterrupted(one, "disk"));
    return member === undefined ? undefined : diskWaitCause(member, this.#context.nameOf);
  }

  /** Link states that are observed after a long pause say nothing about the time during the pause. */
  #isPausedFor(member: MemberId, ms: number): boolean {
    return this.#currentInterruptionsOf(member).some((one) => one.kind === "stalled" && one.endMs - one.startMs >= ms);
  }

  /** @param hasHandedOver the new leader was asked to take over, so the old one was running and could reach it. */
  #failureOf(oldLeader: MemberId, hasHandedOver: boolean): string {
    const { self, nameOf } = this.#context;
    const peer = oldLeader === self ? undefined : oldLeader;
    if (this.isMostlyStarved(oldLeader)) return "was short of CPU time";
    if (oldLeader !== self && this.wasEverInterrupted(self, "peer-stopped", oldLeader)) return "had stopped";
    if (hasHandedOver && !this.#hasReport(oldLeader) && this.wasEverInterrupted(self, "peer-starved", oldLeader)) {
      // A long pause looks like a cut link, and only the old leader knows which it was.
      const orLink = this.wasEverInterrupted(self, "link-cut", oldLeader)
        ? `, or had a cut link to member ${nameOf(self)}`
        : "";
      return `had reported a shortage of CPU time${orLink}`;
    }
    if (this.wasEverInterrupted(self, "link-cut", peer)) {
      if (oldLeader === self) return "had a cut link";
      return hasHandedOver || this.#ranWithoutLink(oldLeader)
        ? `had a cut link to member ${nameOf(self)}`
        : "did not respond";
    }
    if (this.#interruptionsOf(oldLeader).some((one) => one.kind === "disk" && one.endMs - one.startMs >= stalledMs))
      return "had a stalled disk";
    if (!lateKinds.some((kind) => this.wasEverInterrupted(self, kind, peer))) return "gave up the leadership";
    if (this.#blamesLink(self, oldLeader)) return "had slow links";
    return hasHandedOver ? `responded late to member ${nameOf(self)}` : "did not respond";
  }

  /** True if the peer itself reports that it never paused for long, and could not reach this member either. */
  #ranWithoutLink(peer: MemberId): boolean {
    return this.wasEverInterrupted(peer, "link-cut", this.#context.self) && this.#totalMs(peer, "stalled") < stalledMs;
  }

  #linkToLeader(leader: MemberId): WaitCause | undefined {
    const { self, nameOf } = this.#context;
    if (this.#peersWithLinkState(self, lateKinds).includes(leader)) return this.#latePeersCause(self, [leader]);
    if (!this.#peersWithLinkState(self, silentKinds).includes(leader)) return undefined;
    const description = `waiting for leader ${nameOf(leader)}, which member ${nameOf(self)} could not reach`;
    return { kind: "unreachable", description, culprits: [self, leader] };
  }

  #lostQuorumCause(member: MemberId): WaitCause | undefined {
    const silent = this.#peersWithLinkState(member, silentKinds);
    if (this.#hasQuorumWithout(silent)) return undefined;
    // If the link itself was cut, the other end has noticed that too.
    const pause = this.pauseOf(silent.filter((peer) => !this.wasEverInterrupted(peer, "link-cut", member)));
    if (pause !== undefined) return pause;
    const description = `waiting for a quorum, because member ${this.#context.nameOf(member)} could not reach ${this.#formatMemberList(silent)}`;
    return { kind: "unreachable", description, culprits: [member, ...silent] };
  }

  /** The cause if the member has no quorum without the peers that respond late. */
  #lateQuorum(member: MemberId): WaitCause | undefined {
    if (this.#hasQuorumWithout(this.#peersWithLinkState(member, [...lateKinds, ...silentKinds]))) return undefined;
    return this.#latePeersCause(member, this.#peersWithLinkState(member, lateKinds));
  }

  #latePeersCause(member: MemberId, peers: readonly MemberId[]): WaitCause {
    const { nameOf } = this.#context;
    const pause = this.pauseOf(peers);
    if (pause !== undefined) return pause;
    const starved = this.#peersWithLinkState(member, ["peer-starved"]).find(
      (peer) => peers.includes(peer) && !this.#hasReport(peer),
    );
    if (starved !== undefined) {
      const description = `waiting for member ${nameOf(starved)}, which had reported a shortage of CPU time`;
      return { kind: "cpu", description, culprits: [starved] };
    }
    const culprits = [member, ...peers];
    if (!peers.every((peer) => this.#blamesLink(member, peer))) {
      const description = `waiting for ${this.#formatMemberList(peers)}, which responded late to member ${nameOf(member)}`;
      return { kind: "unreachable", description, culprits };
    }
    const links = peers.length === 1 ? "link" : "links";
    const description = `waiting for the slow or lossy ${links} between member ${nameOf(member)} and ${this.#formatMemberList(peers)}`;
    return { kind: "link", description, culprits };
  }

  /**
   * True if a pause of the peer is ruled out as the reason why it was late: the peer has reported its own pauses, or
   * the member has rated the link itself as slow.
   */
  #blamesLink(member: MemberId, peer: MemberId): boolean {
    return this.#hasReport(peer) || this.wasEverInterrupted(member, "link-slow", peer);
  }

  /**
   * True if the member's interruptions at this moment are known. A slow or unreachable member often has not reported.
   */
  #hasReport(member: MemberId): boolean {
    return this.#context.interruptions.has(member) && !this.isInterrupted(member, "down");
  }

  #hasQuorumWithout(missing: readonly MemberId[]): boolean {
    return missing.length === 0 || isQuorumWithout(this.#context.voters, missing);
  }

  /** The voters to which a member's links were in one of these states. */
  #peersWithLinkState(member: MemberId, kinds: readonly InterruptionKind[]): MemberId[] {
    const faulty = this.#currentInterruptionsOf(member).filter(({ kind }) => kinds.includes(kind));
    return this.#context.voters.ids.filter((voter) => faulty.some(({ peer }) => peer === voter));
  }

  #formatMemberList(members: readonly MemberId[]): string {
    return `${members.length === 1 ? "member" : "members"} ${members.map(this.#context.nameOf).sort().join(" and ")}`;
  }

  /** The total time of these interruptions within the request. */
  #totalMs(member: MemberId, kind: InterruptionKind): number {
    const { startMs, endMs } = this.#context;
    const periods = this.#interruptionsOf(member).filter((one) => one.kind === kind);
    return periods.reduce((sum, one) => sum + Math.min(one.endMs, endMs) - Math.max(one.startMs, startMs), 0);
  }

  #interruptionsOf(member: MemberId): readonly Interruption[] {
    return this.#context.interruptions.get(member) ?? [];
  }

  #currentInterruptionsOf(member: MemberId): Interruption[] {
    return this.#interruptionsOf(member).filter(({ startMs, endMs }) => startMs <= this.#atMs && this.#atMs < endMs);
  }
}
