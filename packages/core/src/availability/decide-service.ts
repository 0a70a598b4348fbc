// A link is the network path to a peer, graded as good, unsteady, slow or cut. Peers report their health and their own
// links. A period is about one election timeout.
import { isQuorum, toleratesFailure } from "../contract/quorum.js";
import { type ServiceStatus, type ServiceCause, ServiceLevel } from "../contract/service-level.js";
import { thresholds } from "../contract/thresholds.js";
import type { LinkGrade } from "./link-report.js";
import type { LinkView } from "./link.js";
import {
  isConnected,
  isNeededForQuorum,
  isUsable,
  leaderLink,
  mayOthersBeQuorum,
  reachesQuorum,
  votersReachedBy,
  otherVotersReachedBy,
  type AvailabilityView,
} from "./view.js";

const { service, time } = thresholds;

/**
 * Decides whether this member should accept requests. It sends clients away only if another member may serve them
 * better.
 */
export function decideService(view: AvailabilityView): ServiceStatus {
  const { timing, leaderlessMs, links } = view;
  const cause = view.isMasking && links.length > 0 ? findCause(view) : "none";
  const endsLeaderStreams = leaderlessMs >= service.noLeader * timing.electionMs;
  return { level: levelOf(view, cause), cause, endsLeaderStreams };
}

/** Whether this member's disk and log allow it to lead. */
export function canLead({ stall, isDiskFull, lagMs, timing }: AvailabilityView): boolean {
  return !isDiskFull && stall.waitMs < time.brief * timing.electionMs && lagMs <= time.brief * timing.periodMs;
}

/**
 * Whether clients can be sent here. This is stricter than having no cause to reject them, so that members with the same
 * problem do not send clients to each other.
 */
export function isHealthy(view: AvailabilityView): boolean {
  const isPrompt = (grade: LinkGrade, link: LinkView): boolean => isUsable(grade) && link.isPrompt;
  if (!canLead(view)) return false;
  if (view.leader === view.self) return reachesQuorum(view, isPrompt);
  const link = leaderLink(view);
  return (
    link !== undefined && isPrompt(link.grade, link) && isQuorum(view.voters, votersReachedBy(view, link, isUsable))
  );
}

function findCause(view: AvailabilityView): ServiceCause {
  const { stall, lagMs, unavailableMs, timing } = view;
  if (!hasWorkingLeader(view)) return findCauseWithoutLeader(view);
  const link = leaderLink(view);
  // If the leader needs this member for a quorum, the clients of all members wait for this member's disk and link, so
  // sending them away gains nothing.
  const hasQuorumWithoutSelf = (passes: typeof isUsable): boolean =>
    link === undefined || isQuorum(view.voters, otherVotersReachedBy(view, link, passes));
  if (hasHealthyPeer(view, thresholds.link.idleProbe)) {
    const isStalled = stall.cause === "database" || (stall.cause === "log" && hasQuorumWithoutSelf(isConnected));
    if (isStalled && hasHealthyPeer(view, thresholds.link.cut)) return "disk-stalled";
    const isBehind = lagMs > (unavailableMs > 0 ? time.brief : time.pause) * timing.periodMs;
    // A link that is too slow explains the lag, and delays lease renewals too.
    if (link?.grade === "slow" && hasQuorumWithoutSelf(isUsable) && (link.isTooSlow || !isBehind)) return "slow-link";
    if (isBehind) return "catching-up";
    if (view.isDiskFull) return "disk-full";
  }
  return "none";
}

function hasWorkingLeader(view: AvailabilityView): boolean {
  if (view.leader === view.self) return reachesQuorum(view, isConnected);
  const link = leaderLink(view);
  // The leader may be missing from the voters while a membership change is not applied yet.
  if (link === undefined) return view.leader !== undefined;
  return isConnected(link.grade) && isQuorum(view.voters, votersReachedBy(view, link, isConnected));
}

/** Members that reach a quorum keep their requests, because they are about to elect a leader. */
function findCauseWithoutLeader(view: AvailabilityView): ServiceCause {
  const { leader, leaderlessMs, unavailableMs, lagMs, voters, links, timing } = view;
  if (!toleratesFailure(voters) && voters.soloVoter === undefined) return "none";
  // A member that is far behind serves reads later than the others do, even if they need it.
  const isBehind = lagMs > time.pause * timing.periodMs;
  // Once this member has sent clients away, only current reports can show that the others are no better off. A bypassed
  // peer still reports, on its second connection.
  const hasCurrentReports =
    unavailableMs === 0 || links.every(({ isBypassed, isRefusing }) => isBypassed || isRefusing);
  if (hasCurrentReports && !isBehind && isNeededForQuorum(view)) return "none";
  if (!reachesQuorum(view, isConnected)) return "no-quorum";
  if (unavailableMs > 0 || leaderlessMs > service.outage * timing.periodMs) return "no-leader";
  // The others probably have a working leader, because there is one or an election would have ended by now.
  const isLeftOut = leader !== undefined || leaderlessMs > thresholds.leader.election * timing.periodMs;
  // A report this recent was sent after the silence of a cut link began.
  return isLeftOut && hasHealthyPeer(view, thresholds.link.cut) ? "no-leader" : "none";
}

function levelOf(view: AvailabilityView, cause: ServiceCause): ServiceLevel {
  const { unavailableMs, leaderlessMs, timing } = view;
  if (cause === "none") return ServiceLevel.serving;
  const isMerelySlow = cause === "slow-link" && leaderLink(view)?.isTooSlow !== true;
  if (isMerelySlow || cause === "disk-full") return ServiceLevel.degraded;
  // A member that is often paused grades its links as cut only after it has lost its leader. Its watches must still move
  // before those that require a leader are ended.
  const hasBegunInTime = cause === "no-quorum" && leaderlessMs - unavailableMs < service.noLeader * timing.electionMs;
  const isLastChance = hasBegunInTime && leaderlessMs >= service.moveWatches * timing.electionMs;
  if (unavailableMs < service.moveWatches * timing.periodMs && !isLastChance)
    return unavailableMs < service.outage * timing.periodMs ? ServiceLevel.unavailable : ServiceLevel.movingKeepAlives;
  return mayOthersBeQuorum(view) && unavailableMs >= timing.requestTimeoutMs
    ? ServiceLevel.refusingAll
    : ServiceLevel.movingWatches;
}

/** @param periods the age of the oldest report that counts. A report from the last tick always counts. */
function hasHealthyPeer({ links, timing }: AvailabilityView, periods: number): boolean {
  const ageMsMax = Math.max(periods * timing.periodMs, timing.heartbeatMs + time.jitter * timing.periodMs);
  return links.some(({ status, ageMs }) => status?.isHealthy === true && ageMs <= ageMsMax);
}
