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
export type View = Pick<Settings, "self" | "timing" | "isMasking"> &
  Readonly<{
    voters: Voters;
    /** There is a witness, and its last record lets the other voter continue alone. */
    mayPeerClaim: boolean;
    /** The links to the other voters. */
    links: readonly LinkView[];
    leader: MemberId | undefined;
    leaderlessMs: number;
    /** How long the service level has been `unavailable` or worse. */
    unavailableMs: number;
    /** This member's apply lag: how long ago a peer applied an entry that this member has not applied yet. */
    lagMs: number;
    stall: Pick<DiskStall, "cause" | "stage" | "waitMs" | "isLogOverdue">;
    isDiskFull: boolean;
    starvation: Starvation;
    /** This member has just been paused for as long as it takes to grade a link as cut. */
    wasPaused: boolean;
    /** Its own CPU limit may be the cause of that. */
    isLimited: boolean;
    /** This member has recently given up the leadership, or abandoned a leader. */
    isBackingOff: boolean;
  }>;

type Passes = (grade: LinkGrade) => boolean;

export const isConnected: Passes = (grade) => grade !== "cut";
export const isUsable: Passes = (grade) => grade !== "cut" && grade !== "slow";
export const isGood: Passes = (grade) => grade === "good";

/** The voters that this member reaches over links that pass the test, including itself. */
export function ownReach(
  { links, voters, self }: View,
  passes: (grade: LinkGrade, link: LinkView) => boolean,
): MemberId[] {
  const reached = voters.ids.includes(self) ? [self] : [];
  for (const link of links) if (passes(link.grade, link)) reached.push(link.id);
  return reached;
}

export function reachesQuorum(view: View, passes: (grade: LinkGrade, link: LinkView) => boolean): boolean {
  return isQuorum(view.voters, ownReach(view, passes));
}

/** The voters that a peer reaches by its own report, including itself. */
export function reachOf({ voters }: View, { id, status }: LinkView, passes: Passes): MemberId[] {
  return voters.ids.filter((voter) => voter === id || passes(status?.links.get(voter) ?? "unknown"));
}

/** The same without this member. */
export function reachWithoutSelf(view: View, peer: LinkView, passes: Passes): MemberId[] {
  return reachOf(view, peer, passes).filter((voter) => voter !== view.self);
}

/** Whether a peer has the CPU time that this member lacks. Under a limit of its own, the load would throttle it too. */
export function hasMoreCpu({ starvation, isLimited }: View, { status }: LinkView): boolean {
  if (starvation === "none" || starvation === "ending" || status === undefined) return false;
  // A peer on a crowded host has nothing to spare, but is still far better if it is not often paused.
  if (status.isUnlimited) return status.hasSpareCpu || (starvation === "severe" && !status.isThrottled);
  return status.hasSpareCpu && !isLimited;
}

export function mayVote({ isRefusing, status }: LinkView): boolean {
  return !isRefusing && status?.isLogOverdue !== true;
}

/** Whether the other voters that may be running, and can store a vote, are a quorum. */
export function mayOthersBeQuorum(view: View): boolean {
  return isQuorum(view.voters, idsOf(view.links.filter(mayVote)));
}

/**
 * Whether the last reports show a quorum, but none without this member. The others then have the same outage.
 * After a silence of a request timeout, an absent member may have returned unseen.
 */
export function isNeeded(view: View): boolean {
  const running = view.links.filter(({ isRefusing }) => !isRefusing);
  const areConnected = (one: LinkView, other: LinkView): boolean => {
    const [newer, older] = one.ageMs <= other.ageMs ? [one, other] : [other, one];
    return newer.status?.links.get(older.id) !== "cut";
  };
  const hasQuorum = (peer: LinkView): boolean =>
    isQuorum(view.voters, idsOf(running.filter((other) => areConnected(peer, other))));
  const wasHeard = (grade: LinkGrade, { isRefusing, ageMs }: LinkView): boolean =>
    isConnected(grade) || (!isRefusing && ageMs < view.timing.requestTimeoutMs);
  return reachesQuorum(view, wasHeard) && !running.some(hasQuorum);
}

export function leaderLink({ links, leader }: View): LinkView | undefined {
  return links.find(({ id }) => id === leader);
}

function idsOf(links: readonly LinkView[]): MemberId[] {
  return links.map(({ id }) => id);
}
