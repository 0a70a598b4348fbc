import type { MemberId } from "@quorate/common";
import { isQuorum, type Voters } from "../contract/quorum.js";
import type { Starvation } from "./cpu-shortage.js";
import type { DiskStall } from "./disk-stall.js";
import type { Settings } from "./facts.js";
import type { LinkGrade } from "./link-report.js";
import type { LinkView } from "./link.js";

/**
 * The input of the fault masking rules, which decide whether this member serves clients and who leads. Durations are
 * counted in ticks, so a pause of the process adds nothing.
 */
export type AvailabilityView = Pick<Settings, "self" | "timing" | "isMasking"> &
  Readonly<{
    voters: Voters;
    /** There is a witness, and its last record lets the other voter continue alone. */
    mayPeerClaim: boolean;
    /** The network links to the other voters, each with its measured grade and the peer's last status report. */
    links: readonly LinkView[];
    /** The same for all other members, including learners. */
    peers: readonly LinkView[];
    leader: MemberId | undefined;
    leaderlessMs: number;
    /** How long this member has been rejecting requests, at the service level `unavailable` or worse. */
    unavailableMs: number;
    /** This member's apply lag: how long ago a peer applied an entry that this member has not applied yet. */
    lagMs: number;
    stall: Pick<DiskStall, "cause" | "stage" | "waitMs" | "isLogOverdue">;
    isDiskFull: boolean;
    /** How severely this member lacks CPU time. */
    starvation: Starvation;
    /** This member has just been paused for as long as it takes to grade a link as cut. */
    wasPaused: boolean;
    /** This member's own CPU limit has recently throttled it, and may be the cause of its pauses. */
    isLimited: boolean;
    /** This member has recently given up the leadership, or abandoned a leader. */
    isBackingOff: boolean;
  }>;

type GradeFilter = (grade: LinkGrade) => boolean;

export const isConnected: GradeFilter = (grade) => grade !== "cut";
export const isUsable: GradeFilter = (grade) => grade !== "cut" && grade !== "slow";
export const isGood: GradeFilter = (grade) => grade === "good";

/** The voters that this member reaches over links that pass the test, including itself. */
export function reachableVoters(
  { links, voters, self }: AvailabilityView,
  accepts: (grade: LinkGrade, link: LinkView) => boolean,
): MemberId[] {
  const reached = voters.ids.includes(self) ? [self] : [];
  for (const link of links) if (accepts(link.grade, link)) reached.push(link.id);
  return reached;
}

export function reachesQuorum(view: AvailabilityView, accepts: (grade: LinkGrade, link: LinkView) => boolean): boolean {
  return isQuorum(view.voters, reachableVoters(view, accepts));
}

/** The voters that a peer reaches by its own report, including itself. */
export function votersReachedBy(
  { voters }: AvailabilityView,
  { id, status }: LinkView,
  accepts: GradeFilter,
): MemberId[] {
  return voters.ids.filter((voter) => voter === id || accepts(status?.links.get(voter) ?? "unknown"));
}

/** The same without this member. */
export function otherVotersReachedBy(view: AvailabilityView, peer: LinkView, accepts: GradeFilter): MemberId[] {
  return votersReachedBy(view, peer, accepts).filter((voter) => voter !== view.self);
}

/** Whether a peer has the CPU time that this member lacks. Under a limit of its own, the load would throttle it too. */
export function hasMoreCpu({ starvation, isLimited }: AvailabilityView, { status }: LinkView): boolean {
  if (starvation === "none" || starvation === "ending" || status === undefined) return false;
  // A peer on a crowded host has nothing to spare, but is still far better if it is not often paused.
  if (status.isUnlimited) return status.hasSpareCpu || (starvation === "severe" && !status.isThrottled);
  return status.hasSpareCpu && !isLimited;
}

export function mayVote({ isRefusing, status }: LinkView): boolean {
  return !isRefusing && status?.isLogOverdue !== true;
}

/** Whether the other voters that may be running, and can store a vote, are a quorum. */
export function mayOthersBeQuorum(view: AvailabilityView): boolean {
  return isQuorum(view.voters, idsOf(view.links.filter(mayVote)));
}

/**
 * Whether the last reports show a quorum, but none without this member. The others then have the same outage.
 * After a silence of a request timeout, an absent member may have returned unseen.
 */
export function isNeededForQuorum(view: AvailabilityView): boolean {
  const running = view.links.filter(({ isRefusing }) => !isRefusing);
  const areConnected = (one: LinkView, other: LinkView): boolean => {
    const [newer, older] = one.ageMs <= other.ageMs ? [one, other] : [other, one];
    return newer.status?.links.get(older.id) !== "cut";
  };
  const hasQuorum = (peer: LinkView): boolean =>
    isQuorum(view.voters, idsOf(running.filter((other) => areConnected(peer, other))));
  const wasRecentlyReachable = (grade: LinkGrade, { isRefusing, ageMs }: LinkView): boolean =>
    isConnected(grade) || (!isRefusing && ageMs < view.timing.requestTimeoutMs);
  return reachesQuorum(view, wasRecentlyReachable) && !running.some(hasQuorum);
}

export function leaderLink({ links, leader }: AvailabilityView): LinkView | undefined {
  return links.find(({ id }) => id === leader);
}

function idsOf(links: readonly LinkView[]): MemberId[] {
  return links.map(({ id }) => id);
}
