import type { MemberId } from "@quorate/common";
import type { Interruption, InterruptionKind, KnownLeader } from "../../core/tracing/interruptions.js";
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

/** What a request has waited for, as the end of a sentence, and the members that have caused that. */
export type WaitCause = Readonly<{ kind: WaitKind; what: string; culprits: readonly MemberId[] }>;

/** What a stage of a request normally waits for, and what else can hold it up. */
export type Stage = WaitCause &
  Readonly<{
    /** The members that must run for it to end. */
    members: readonly MemberId[];
    /** It needs a leader with a quorum, and the link to that leader. */
    needsLeader?: boolean;
    disks?: readonly MemberId[];
  }>;

/** The cluster, as seen from the member that has served a request. */
export type Viewpoint = Readonly<{ self: MemberId; voters: readonly MemberId[]; nameOf: NameOf }>;

/** What the members have recorded while a request lasted. A member that has not been heard has no entry. */
export type Circumstances = Viewpoint &
  Readonly<{
    interruptions: ReadonlyMap<MemberId, readonly Interruption[]>;
    leaders: readonly KnownLeader[];
    startMs: number;
    endMs: number;
  }>;

/** A disk or a process that makes no progress for this long can cost a leader its office. */
const stalledMs = 500;
/** A member that is starved for this share of a request is blamed for the delays of its links and its disk too. */
const starvedShare = 1 / 3;
const silentKinds: readonly InterruptionKind[] = ["link-cut", "peer-stopped"];

/**
 * Why a stage was still waiting at a moment. A stage only measures elapsed time, so whatever has held
 * up its members comes before its normal cause. The most direct evidence comes first.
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

  /** The last one that was known, also if it had been lost by then. */
  get lastLeader(): MemberId | undefined {
    return this.#given.leaders.findLast(({ sinceMs }) => sinceMs <= this.#atMs)?.leader;
  }

  has(member: MemberId, kind: InterruptionKind): boolean {
    return this.#current(member).some((one) => one.kind === kind);
  }

  /** At any time during the request. */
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
      if (this.has(member, "down")) return { kind: "down", what: `waiting for member ${name} to start`, culprits };
      const isStalled = this.has(member, "stalled");
      if (this.has(member, "starved") || (isStalled && this.had(member, "starved"))) return this.starved(member);
      if (isStalled) return { kind: "stalled", what: `waiting for member ${name}, which was stalled`, culprits };
    }
    return undefined;
  }

  /** This member is cut off, or its leader is about to be replaced. */
  missingLeader(): WaitCause | undefined {
    const { self, leaders, nameOf } = this.#given;
    if (this.#isPausedFor(self, stalledMs)) return undefined;
    const cutOff = this.#cutOff(self);
    if (cutOff !== undefined) return cutOff;
    const old = this.lastLeader;
    const next = leaders.find(({ sinceMs }) => sinceMs > this.#atMs);
    const isLeaderless = this.has(self, "leaderless");
    if (old !== undefined && next !== undefined) {
      // It takes a while to notice that a leader has fallen silent.
      const fallsSilent = this.#all(self).some(
        ({ kind, peer, startMs, endMs }) =>
          silentKinds.includes(kind) && peer === old && endMs > this.#atMs && startMs < next.sinceMs,
      );
      if (isLeaderless || fallsSilent) {
        const what = `waiting for the election of member ${nameOf(next.leader)}, because leader ${nameOf(old)} ${this.#failureOf(old)}`;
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

  /** What a tick finds after a long pause says nothing about the time within it. */
  #isPausedFor(member: MemberId, ms: number): boolean {
    return this.#current(member).some((one) => one.kind === "stalled" && one.endMs - one.startMs >= ms);
  }

  #failureOf(old: MemberId): string {
    const { self } = this.#given;
    const peer = old === self ? undefined : old;
    if (this.isMostlyStarved(old)) return "was short of CPU time";
    if (old !== self && this.had(self, "peer-stopped", old)) return "had stopped";
    if (this.had(self, "link-cut", peer)) return old === self ? "had a cut link" : "did not respond";
    if (this.#all(old).some((one) => one.kind === "disk" && one.endMs - one.startMs >= stalledMs))
      return "had a stalled disk";
    return this.had(self, "link-late", peer) ? "had slow links" : "gave up the leadership";
  }

  #linkToLeader(leader: MemberId): WaitCause | undefined {
    const { self, nameOf } = this.#given;
    if (this.#peers(self, ["link-late"]).includes(leader)) return this.#late(self, [leader]);
    if (!this.#peers(self, silentKinds).includes(leader)) return undefined;
    const what = `waiting for leader ${nameOf(leader)}, which member ${nameOf(self)} could not reach`;
    return { kind: "unreachable", what, culprits: [self, leader] };
  }

  #cutOff(member: MemberId): WaitCause | undefined {
    const silent = this.#peers(member, silentKinds);
    if (this.#leavesQuorum(silent)) return undefined;
    const what = `waiting for a quorum, because member ${this.#given.nameOf(member)} could not reach ${this.#listed(silent)}`;
    return { kind: "unreachable", what, culprits: [member, ...silent] };
  }

  #lateQuorum(member: MemberId): WaitCause | undefined {
    if (this.#leavesQuorum(this.#peers(member, ["link-late", ...silentKinds]))) return undefined;
    return this.#late(member, this.#peers(member, ["link-late"]));
  }

  #late(member: MemberId, peers: readonly MemberId[]): WaitCause {
    const { interruptions, nameOf } = this.#given;
    const pause = this.pauseOf(peers);
    if (pause !== undefined) return pause;
    const culprits = [member, ...peers];
    // Only a peer's own record can rule out that it was paused.
    if (peers.some((peer) => !interruptions.has(peer))) {
      const what = `waiting for ${this.#listed(peers)}, which responded late to member ${nameOf(member)}`;
      return { kind: "unreachable", what, culprits };
    }
    const links = peers.length === 1 ? "link" : "links";
    const what = `waiting for the slow or lossy ${links} between member ${nameOf(member)} and ${this.#listed(peers)}`;
    return { kind: "link", what, culprits };
  }

  #leavesQuorum(missing: readonly MemberId[]): boolean {
    return missing.length === 0 || 2 * missing.length < this.#given.voters.length;
  }

  /** The voters to which a member's links were in one of these states. */
  #peers(member: MemberId, kinds: readonly InterruptionKind[]): MemberId[] {
    const faulty = this.#current(member).filter(({ kind }) => kinds.includes(kind));
    return this.#given.voters.filter((voter) => faulty.some(({ peer }) => peer === voter));
  }

  #listed(members: readonly MemberId[]): string {
    return `${members.length === 1 ? "member" : "members"} ${members.map(this.#given.nameOf).sort().join(" and ")}`;
  }

  /** Within the request. */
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
