import { type Service, type ServiceCause, ServiceLevel } from "../contract/service-level.js";
import { thresholds } from "../contract/thresholds.js";
import { type Facts, isConnected, isQuorum, isUsable, type LinkFacts, ownReach, reachOf } from "./facts.js";

/** In periods. */
const times = {
  /** A report this recent was sent after the silence of a cut link began. */
  freshReport: 0.2,
  recentReport: 2,
  /** The news of a new leader, and a whole election, take less than this. */
  leaderNews: 0.3,
  election: 1.5,
  /** A member is behind from the first lag, and has caught up at the second. */
  behind: 2,
  caughtUp: 0.5,
};
/** In election timeouts: when streams that require a leader end. The first is etcd's. */
const leaderStreams = { leaderless: 3, stalled: 5 };

/** Whether this member should take requests. It sends clients away only if another member may serve them better. */
export function decideService(facts: Facts): Service {
  const { timing, disk, leaderlessMs, links } = facts;
  const cause = facts.isMasking && links.length > 0 ? findCause(facts) : "none";
  const level = levelOf(facts, cause);
  const endsLeaderStreams =
    leaderlessMs >= leaderStreams.leaderless * timing.electionMs ||
    (links.length > 0 && disk.stall !== undefined && disk.waitMs >= leaderStreams.stalled * timing.electionMs);
  return { level, cause, endsLeaderStreams };
}

export function isFit({ disk, lagMs, timing }: Facts): boolean {
  return !disk.isFull && disk.waitMs < timing.electionMs / 2 && lagMs <= times.caughtUp * timing.periodMs;
}

/** Stricter than having no cause to refuse, so that members with the same problem do not send clients to each other. */
export function isHealthy(facts: Facts): boolean {
  const isPrompt = (link: LinkFacts): boolean => isUsable(link.grade) && link.isPrompt;
  if (!isFit(facts)) return false;
  if (facts.leader === facts.self)
    return isQuorum(
      facts,
      ownReach(facts, (_, link) => isPrompt(link)),
    );
  const link = leaderLink(facts);
  return link !== undefined && isPrompt(link) && isQuorum(facts, reachOf(facts, link, isUsable));
}

function findCause(facts: Facts): ServiceCause {
  const { disk, lagMs, unavailableMs, timing } = facts;
  if (!hasWorkingLeader(facts)) return findCauseWithoutLeader(facts);
  if (!hasHealthyPeer(facts, times.recentReport)) return "none";
  if (disk.stall !== undefined && hasHealthyPeer(facts, times.freshReport)) return "disk-stalled";
  if (lagMs > (unavailableMs > 0 ? times.caughtUp : times.behind) * timing.periodMs) return "catching-up";
  if (leaderLink(facts)?.grade === "slow") return "slow-link";
  return disk.isFull ? "disk-full" : "none";
}

function hasWorkingLeader(facts: Facts): boolean {
  if (facts.leader === facts.self) return isQuorum(facts, ownReach(facts, isConnected));
  const link = leaderLink(facts);
  // The leader is not among the voters while a membership change is on its way.
  if (link === undefined) return facts.leader !== undefined;
  return isConnected(link.grade) && isQuorum(facts, reachOf(facts, link, isConnected));
}

/** Members that reach a quorum keep their requests, because they are about to elect a leader. */
function findCauseWithoutLeader(facts: Facts): ServiceCause {
  const { leader, leaderlessMs, unavailableMs, voters, timing } = facts;
  if (!isQuorum(facts, voters.length - 1)) return "none";
  if (!isQuorum(facts, ownReach(facts, isConnected))) return "no-quorum";
  if (unavailableMs > 0 || leaderlessMs > times.election * timing.periodMs) return "no-leader";
  const isLeftOut = leader !== undefined || leaderlessMs > times.leaderNews * timing.periodMs;
  return isLeftOut && hasHealthyPeer(facts, times.freshReport) ? "no-leader" : "none";
}

function levelOf(facts: Facts, cause: ServiceCause): ServiceLevel {
  const { unavailableMs, timing, links } = facts;
  if (cause === "none") return ServiceLevel.serving;
  const isMerelySlow = cause === "slow-link" && leaderLink(facts)?.isTooSlow !== true;
  if (isMerelySlow || cause === "disk-full") return ServiceLevel.degraded;
  if (unavailableMs < thresholds.service.outage * timing.periodMs) return ServiceLevel.unavailable;
  if (unavailableMs < thresholds.service.moveWatches * timing.periodMs) return ServiceLevel.movingKeepAlives;
  const mayOthersServe = isQuorum(facts, links.filter(({ isRefusing }) => !isRefusing).length);
  return mayOthersServe && unavailableMs >= timing.requestTimeoutMs
    ? ServiceLevel.refusingAll
    : ServiceLevel.movingWatches;
}

function hasHealthyPeer({ links, timing }: Facts, periods: number): boolean {
  const ageMsMax = Math.max(periods * timing.periodMs, 1.5 * timing.heartbeatMs);
  return links.some(({ standing, ageMs }) => standing?.isHealthy === true && ageMs <= ageMsMax);
}

function leaderLink({ links, leader }: Facts): LinkFacts | undefined {
  return links.find(({ id }) => id === leader);
}
