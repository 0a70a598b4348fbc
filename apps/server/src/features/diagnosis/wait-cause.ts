// Finds out why a slow request was waiting at a given moment. Each member records interruptions: periods in which it
// was stalled or starved of CPU time, had no leader, had a slow disk, or found a peer silent or late. A wait is blamed
// on an interruption of a member that the request needed, or else on the stage's normal cause.
import type { MemberId } from "@quorate/common";
import { isQuorumWithout, type Voters } from "../../core/contract/quorum.js";
import type { Interruption, InterruptionKind, KnownLeader } from "../../core/tracing/interruptions.js";
import { leaderChangeReasons } from "./leader-change-reasons.js";
import type { NameOf } from "./span-tree.js";

/** The values of `RequestWait.kind`. */
export type WaitKind =
  | "election"
  | "unreachable"
  | "link"
  | "cpu"
  | "stalled"
  | "down"
  | "disk"
  | "queue"
  | "work"
  | "other";

/** What a request waited for, as the end of a sentence, and the members responsible. */
export type WaitCause = Readonly<{ kind: WaitKind; what: string; culprits: readonly MemberId[] }>;

/** What a stage of a request normally waits for, and what else can hold it up. */
export type Stage = WaitCause &
  Readonly<{
    /** The members that must be running for the stage to end. */
    members: readonly MemberId[];
    /** The stage needs a leader with a quorum, and the link to that leader. */
    needsLeader?: boolean;
    disks?: readonly MemberId[];
  }>;

/** The cluster, as seen from the member that has served a request. */
export type Viewpoint = Readonly<{ self: MemberId; voters: Voters; nameOf: NameOf }>;

/** The interruptions and leaders during a request. A member that has not reported has no entry. */
export type Circumstances = Viewpoint &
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
export function findWaitCause(stage: Stage, atMs: number, given: Circumstances): WaitCause {
  const moment = new Moment(atMs, given);
  const { self } = given;
  const leader = stage.needsLeader === true ? moment.lastLeader : undefined;
  const members = leader === undefined ? stage.members : [...stage.members, leader];
  // A member does not count its own pauses as the silence of a peer, so they do not explain a cut link.
  const cause =
    (stage.needsLeader === true ? moment.missingLeader() : undefined) ??
    (moment.has(self, "starved") ? moment.starved(self) : undefined) ??
    moment.pauseOf(members) ??
    (leader === undefined ? undefined : moment.faultyLinks(leader)) ??
    moment.slowDisk(stage.disks ?? []) ??
    stage;
  // Between the pauses that ticks have noticed, a shortage of CPU time looks like a slow link or disk.
  const measuredBy = { link: cause.culprits, disk: cause.culprits, unreachable: cause.culprits.slice(1) };
  const starved = measuredBy[cause.kind as keyof typeof measuredBy]?.find((member) => moment.isMostlyStarved(member));
  return starved === undefined ? cause : moment.starved(starved);
}

export function diskOf(member: MemberId, nameOf: NameOf): WaitCause {
  return { kind: "disk", what: `waiting for fdatasync on member ${nameOf(member)}`, culprits: [member] };
}

class Moment {
  readonly #atMs: number;
  readonly #given: Circumstances;

  constructor(atMs: number, given: Circumstances) {
    this.#atMs = atMs;
    this.#given = given;
  }

  /** The last known leader at this moment, even if it had been lost by then. */
  get lastLeader(): MemberId | undefined {
    return this.#given.leaders.findLast(({ sinceMs }) => sinceMs <= this.#atMs)?.leader;
  }

  has(member: MemberId, kind: InterruptionKind): boolean {
    return this.#current(member).some((one) => one.kind === kind);
  }

  /** Whether the member had such an interruption at any time during the request. */
  had(member: MemberId, kind: InterruptionKind, peer?: MemberId): boolean {
    return this.#all(member).some((one) => one.kind === kind && (peer === undefined || one.peer === peer));
  }

  isMostlyStarved(member: MemberId): boolean {
    return this.#totalMs(member, "starved") >= starvedShare * (this.#given.endMs - this.#given.startMs);
  }

  starved(member: MemberId): WaitCause {
    const what = `waiting for member ${this.#given.nameOf(member)}, which was short of CPU time`;
    return { kind: "cpu", what, culprits: [member] };
  }

  pauseOf(members: readonly MemberId[]): WaitCause | undefined {
    for (const member of members) {
      const [name, culprits] = [this.#given.nameOf(member), [member]];
      // A member reports all time before its start as "down", so the local member must also have seen it stopped.
      if (this.has(member, "down") && this.#peers(this.#given.self, ["peer-stopped"]).includes(member))
        return { kind: "down", what: `waiting for member ${name} to start`, culprits };
      const isStalled = this.has(member, "stalled");
      if (this.has(member, "starved") || (isStalled && this.had(member, "starved"))) return this.starved(member);
      if (isStalled) return { kind: "stalled", what: `waiting for member ${name}, which was stalled`, culprits };
    }
    return undefined;
  }

  /** The cause if this member cannot reach a quorum, has no leader, or has one that is about to be replaced. */
  missingLeader(): WaitCause | undefined {
    const { self, leaders, endMs, nameOf } = this.#given;
    if (this.#isPausedFor(self, stalledMs)) return undefined;
    const cutOff = this.#cutOff(self);
    if (cutOff !== undefined) return cutOff;
    const old = this.lastLeader;
    const next = leaders.find(({ sinceMs }) => sinceMs > this.#atMs);
    const isLeaderless = this.has(self, "leaderless");
    if (old !== undefined && next !== undefined) {
      // A silent leader is detected only after a delay. The delay is longer for a leader that often pauses, so such a
      // leader can be replaced while it still only counts as late.
      const isGone = !this.#hasRecord(old) && next.sinceMs <= endMs;
      const kinds = isGone ? [...silentKinds, ...lateKinds] : silentKinds;
      const fallsSilent = this.#all(self).some(
        (one) => kinds.includes(one.kind) && one.peer === old && one.endMs > this.#atMs && one.startMs < next.sinceMs,
      );
      if (isLeaderless || fallsSilent) {
        const what = `waiting for the election of member ${nameOf(next.leader)}, because leader ${nameOf(old)} ${leaderChangeReasons.get(next.reason ?? "") ?? this.#failureOf(old, next.reason === "transfer")}`;
        return { kind: "election", what, culprits: [old] };
      }
    }
    if (!isLeaderless) return undefined;
    const fault = old === undefined || old === self ? undefined : (this.pauseOf([old]) ?? this.#linkToLeader(old));
    return fault ?? this.#lateQuorum(self) ?? { kind: "election", what: "waiting for a leader election", culprits: [] };
  }

  faultyLinks(leader: MemberId): WaitCause | undefined {
    return this.#linkToLeader(leader) ?? this.#cutOff(leader) ?? this.#lateQuorum(leader);
  }

  slowDisk(members: readonly MemberId[]): WaitCause | undefined {
    const member = members.find((one) => this.has(one, "disk"));
    return member === undefined ? undefined : diskOf(member, this.#given.nameOf);
  }

  /** Link states that are observed after a long pause say nothing about the time during the pause. */
  #isPausedFor(member: MemberId, ms: number): boolean {
    return this.#current(member).some((one) => one.kind === "stalled" && one.endMs - one.startMs >= ms);
  }

  /** @param hasHandedOver the new leader was asked to take over, so the old one was running and could reach it. */
  #failureOf(old: MemberId, hasHandedOver: boolean): string {
    const { self, nameOf } = this.#given;
    const peer = old === self ? undefined : old;
    if (this.isMostlyStarved(old)) return "was short of CPU time";
    if (old !== self && this.had(self, "peer-stopped", old)) return "had stopped";
    if (hasHandedOver && !this.#hasRecord(old) && this.had(self, "peer-starved", old)) {
      // A long pause looks like a cut link, and only the old leader knows which it was.
      const orLink = this.had(self, "link-cut", old) ? `, or had a cut link to member ${nameOf(self)}` : "";
      return `had reported a shortage of CPU time${orLink}`;
    }
    if (this.had(self, "link-cut", peer)) {
      if (old === self) return "had a cut link";
      return hasHandedOver || this.#ranWithoutLink(old)
        ? `had a cut link to member ${nameOf(self)}`
        : "did not respond";
    }
    if (this.#all(old).some((one) => one.kind === "disk" && one.endMs - one.startMs >= stalledMs))
      return "had a stalled disk";
    if (!lateKinds.some((kind) => this.had(self, kind, peer))) return "gave up the leadership";
    if (this.#blamesLink(self, old)) return "had slow links";
    return hasHandedOver ? `responded late to member ${nameOf(self)}` : "did not respond";
  }

  /** True if the peer itself reports that it never paused for long, and could not reach this member either. */
  #ranWithoutLink(peer: MemberId): boolean {
    return this.had(peer, "link-cut", this.#given.self) && this.#totalMs(peer, "stalled") < stalledMs;
  }

  #linkToLeader(leader: MemberId): WaitCause | undefined {
    const { self, nameOf } = this.#given;
    if (this.#peers(self, lateKinds).includes(leader)) return this.#late(self, [leader]);
    if (!this.#peers(self, silentKinds).includes(leader)) return undefined;
    const what = `waiting for leader ${nameOf(leader)}, which member ${nameOf(self)} could not reach`;
    return { kind: "unreachable", what, culprits: [self, leader] };
  }

  #cutOff(member: MemberId): WaitCause | undefined {
    const silent = this.#peers(member, silentKinds);
    if (this.#leavesQuorum(silent)) return undefined;
    // If the link itself was cut, the other end has noticed that too.
    const pause = this.pauseOf(silent.filter((peer) => !this.had(peer, "link-cut", member)));
    if (pause !== undefined) return pause;
    const what = `waiting for a quorum, because member ${this.#given.nameOf(member)} could not reach ${this.#listed(silent)}`;
    return { kind: "unreachable", what, culprits: [member, ...silent] };
  }

  #lateQuorum(member: MemberId): WaitCause | undefined {
    if (this.#leavesQuorum(this.#peers(member, [...lateKinds, ...silentKinds]))) return undefined;
    return this.#late(member, this.#peers(member, lateKinds));
  }

  #late(member: MemberId, peers: readonly MemberId[]): WaitCause {
    const { nameOf } = this.#given;
    const pause = this.pauseOf(peers);
    if (pause !== undefined) return pause;
    const starved = this.#peers(member, ["peer-starved"]).find(
      (peer) => peers.includes(peer) && !this.#hasRecord(peer),
    );
    if (starved !== undefined) {
      const what = `waiting for member ${nameOf(starved)}, which had reported a shortage of CPU time`;
      return { kind: "cpu", what, culprits: [starved] };
    }
    const culprits = [member, ...peers];
    if (!peers.every((peer) => this.#blamesLink(member, peer))) {
      const what = `waiting for ${this.#listed(peers)}, which responded late to member ${nameOf(member)}`;
      return { kind: "unreachable", what, culprits };
    }
    const links = peers.length === 1 ? "link" : "links";
    const what = `waiting for the slow or lossy ${links} between member ${nameOf(member)} and ${this.#listed(peers)}`;
    return { kind: "link", what, culprits };
  }

  /** True if the peer's own report, or else the link's grade, rules out that the peer was late because of a pause. */
  #blamesLink(member: MemberId, peer: MemberId): boolean {
    return this.#hasRecord(peer) || this.had(member, "link-slow", peer);
  }

  /**
   * True if the member's interruptions at this moment are known. A slow or unreachable member often has not reported.
   */
  #hasRecord(member: MemberId): boolean {
    return this.#given.interruptions.has(member) && !this.has(member, "down");
  }

  #leavesQuorum(missing: readonly MemberId[]): boolean {
    return missing.length === 0 || isQuorumWithout(this.#given.voters, missing);
  }

  /** The voters to which a member's links were in one of these states. */
  #peers(member: MemberId, kinds: readonly InterruptionKind[]): MemberId[] {
    const faulty = this.#current(member).filter(({ kind }) => kinds.includes(kind));
    return this.#given.voters.ids.filter((voter) => faulty.some(({ peer }) => peer === voter));
  }

  #listed(members: readonly MemberId[]): string {
    return `${members.length === 1 ? "member" : "members"} ${members.map(this.#given.nameOf).sort().join(" and ")}`;
  }

  /** The total time of these interruptions within the request. */
  #totalMs(member: MemberId, kind: InterruptionKind): number {
    const { startMs, endMs } = this.#given;
    const periods = this.#all(member).filter((one) => one.kind === kind);
    return periods.reduce((sum, one) => sum + Math.min(one.endMs, endMs) - Math.max(one.startMs, startMs), 0);
  }

  #all(member: MemberId): readonly Interruption[] {
    return this.#given.interruptions.get(member) ?? [];
  }

  #current(member: MemberId): Interruption[] {
    return this.#all(member).filter(({ startMs, endMs }) => startMs <= this.#atMs && this.#atMs < endMs);
  }
}
