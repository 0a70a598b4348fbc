import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto";
import { findFasterDisk } from "../condition/disk-speed.js";
import {
  type Facts,
  isConnected,
  isQuorum,
  isUsable,
  type LinkFacts,
  type Office,
  ownReach,
  reachOf,
} from "./facts.js";
import type { LinkGrade } from "./link-report.js";

export type LeaderChangeReason = "stopping" | "disk-stalled" | "slow-disk" | "cut-link" | "slow-link" | "no-quorum";

export type LeaderChange = Readonly<{
  /** Undefined: step down, and let the others elect a leader. */
  to: MemberId | undefined;
  reason: LeaderChangeReason;
  /** How long a change must have been the decision before it is carried out. */
  afterMs: number;
}>;

/** In periods. The less a change gains, and the weaker the evidence is, the longer it waits. */
const waits = { forAll: 0.3, cutLink: 1, slowLink: 3, unsteadySuccessor: 5, stepDown: 1, abstention: 4 };
/**
 * A stall has to be `factor` times as long as the successor's longest recent wait, so that the leadership stays
 * where it is when all disks are slow. After `elections` election timeouts, earlier waits no longer count.
 */
const stall = { factor: 2, elections: 5 };
/** Sync latency is a median over a minute. */
const slowDiskAfterMs = 45_000;

const isGood = (grade: LinkGrade): boolean => grade === "good";

/** Who should lead instead of this member. Undefined unless somebody is clearly better. */
export function decideLeader(facts: Facts, office: Office): LeaderChange | undefined {
  if (office.isStopping) return forShutdown(facts, office);
  return forStall(facts, office) ?? forLinks(facts, office) ?? forSlowDisk(facts, office);
}

/**
 * Whether a follower should elect another leader although it still hears this one. Old messages that trickle in keep
 * Raft's election timeout from ever passing, even after the leader has stepped down.
 */
export function givesUpLeader(facts: Facts): boolean {
  const { links, leader, isResting } = facts;
  if (leader === undefined || isResting || !links.some(({ id, isTooSlow }) => id === leader && isTooSlow)) return false;
  return isQuorum(
    facts,
    ownReach(facts, (grade, { standing }) => isUsable(grade) && !isUsable(standing?.links.get(leader) ?? "unknown")),
  );
}

/** Whether the leader alone acknowledges nothing. With losses on all links, an earlier election would gain nothing. */
export function isLeaderDeaf(facts: Facts): boolean {
  const { links, leader } = facts;
  return links.some(({ id, isDeaf }) => id === leader && isDeaf) && isQuorum(facts, ownReach(facts, isGood));
}

/** A leader that has lost its term to its links lets the others go first. With the longest log, it would win again. */
export function abstains(facts: Facts): boolean {
  const { hasResigned, leaderlessMs, timing } = facts;
  return (
    hasResigned && leaderlessMs < waits.abstention * timing.periodMs && !isQuorum(facts, ownReach(facts, isUsable))
  );
}

/** Any connected voter is better than an election. */
function forShutdown(facts: Facts, { current }: Office): LeaderChange | undefined {
  const best = bestOf(
    facts.links.filter(({ isRefusing, grade, standing }) => !isRefusing && (grade !== "cut" || standing !== undefined)),
    (link) => [
      isConnected(link.grade),
      current.includes(link.id),
      link.standing?.isFit !== false,
      reachOf(facts, link, isUsable),
    ],
  );
  return best && { to: best.id, reason: "stopping", afterMs: 0 };
}

/** A transfer needs no write to the stalled disk, but the other voters have to be a quorum. */
function forStall(facts: Facts, { conditions = [], current, tried }: Office): LeaderChange | undefined {
  const { disk, timing, links } = facts;
  if (disk.stall === undefined) return undefined;
  const idOf = ({ memberId }: MemberCondition): MemberId => memberId as MemberId;
  const healthy = conditions
    .filter((one) => !one.silent && links.some(({ id }) => id === idOf(one)) && current.includes(idOf(one)))
    .filter(({ diskWaitUs }) => Number(diskWaitUs) / 1000 < timing.electionMs / 2);
  // This member can still store its vote when only its database is stalled.
  if (!isQuorum(facts, healthy.length + (disk.stall === "database" ? 1 : 0))) return undefined;
  const isPatient = disk.waitMs < stall.elections * timing.electionMs;
  const best = bestOf(
    healthy.filter(({ diskWaitMaxUs }) => !isPatient || (stall.factor * Number(diskWaitMaxUs)) / 1000 <= disk.waitMs),
    (one) => [-tried.lastIndexOf(idOf(one)), !one.diskFull, -Number(one.diskWaitMaxUs)],
  );
  return best && { to: idOf(best), reason: "disk-stalled", afterMs: 0 };
}

/**
 * A successor has to reach more voters than this member, on links that are two grades better. The gap keeps the
 * leadership in place when all links are equally bad.
 */
function forLinks(facts: Facts, { tried, isAppointed }: Office): LeaderChange | undefined {
  const { links, timing, isResting } = facts;
  if (!facts.isMasking || links.every(({ grade }) => isUsable(grade))) return undefined;
  const connected = ownReach(facts, isConnected);
  const usable = isAppointed ? connected : ownReach(facts, isUsable);
  const change = (to: MemberId | undefined, reason: LeaderChangeReason, periods: number): LeaderChange => {
    return { to, reason, afterMs: periods * timing.periodMs };
  };
  const reachingMore = (than: number, passes: (grade: LinkGrade) => boolean): MemberId | undefined => {
    const reach = (link: LinkFacts): number => confirmedReach(facts, link, passes);
    const better = links.filter((link) => mayLead(link) && reach(link) > than && isQuorum(facts, reach(link)));
    return bestOf(better, (link) => [-tried.lastIndexOf(link.id), reach(link), reachOf(facts, link, isConnected)])?.id;
  };
  const mayStepDown = !isResting && isQuorum(facts, links.filter(({ isRefusing }) => !isRefusing).length);

  const better = reachingMore(usable, isGood);
  if (better !== undefined && !isQuorum(facts, usable)) {
    // A transfer holds up all writes for up to two round trips. The others elect a leader faster by themselves.
    const isTooFar = links.some(({ id, roundTripMs = 0 }) => id === better && roundTripMs > 0.3 * timing.electionMs);
    const to = mayStepDown && (isTooFar || tried.length > 0) ? undefined : better;
    // Occasional losses may have spared the successor's links by chance.
    const isBearable = isQuorum(
      facts,
      ownReach(facts, (grade, link) => isUsable(grade) || link.isSlightlySlow),
    );
    return change(to, usable < connected ? "slow-link" : "cut-link", isBearable ? waits.slowLink : waits.forAll);
  }
  // Raft does not notice this while heartbeats pass and entries do not.
  if (!isQuorum(facts, connected)) return mayStepDown ? change(undefined, "no-quorum", waits.stepDown) : undefined;
  const wider = reachingMore(connected, isGood);
  if (wider !== undefined) return change(wider, "cut-link", waits.cutLink);
  if (better !== undefined) return change(better, "slow-link", waits.slowLink);
  const unsteady = reachingMore(connected, (grade) => isGood(grade) || grade === "unsteady");
  return unsteady === undefined ? undefined : change(unsteady, "cut-link", waits.unsteadySuccessor);
}

/** The voters that a peer reaches, unless the other end of a link has recently said otherwise. Each end sees only some losses. */
function confirmedReach(facts: Facts, peer: LinkFacts, passes: (grade: LinkGrade) => boolean): number {
  const isDenied = (voter: MemberId): boolean => {
    const other = facts.links.find(({ id, ageMs }) => id === voter && ageMs <= facts.timing.periodMs);
    const grade = voter === facts.self ? peer.grade : other?.standing?.links.get(peer.id);
    return grade !== undefined && !passes(grade);
  };
  return reachOf({ ...facts, voters: facts.voters.filter((voter) => !isDenied(voter)) }, peer, passes);
}

function mayLead({ grade, standing }: LinkFacts): boolean {
  return isConnected(grade) && standing?.isFit === true && !standing.isResting;
}

function forSlowDisk(facts: Facts, { mayLeaveSlowDisk, conditions }: Office): LeaderChange | undefined {
  if (!mayLeaveSlowDisk || conditions === undefined) return undefined;
  const faster = findFasterDisk(conditions)?.[1].memberId;
  const link = facts.links.find(({ id }) => id === faster);
  if (link === undefined || reachOf(facts, link, isUsable) < ownReach(facts, isUsable)) return undefined;
  return { to: link.id, reason: "slow-disk", afterMs: slowDiskAfterMs };
}

/** The first item with the highest scores, of which earlier ones count more. */
function bestOf<Item>(items: readonly Item[], scoresOf: (item: Item) => (number | boolean)[]): Item | undefined {
  return items.toSorted((one, other) => {
    const scores = scoresOf(one);
    return scoresOf(other).reduce<number>((order, score, at) => order || Number(score) - Number(scores[at]), 0);
  })[0];
}
