// Whether a change of the leader would cut off a member that reaches today's leader. Its clients would lose leases that
// they keep if nothing is done, so the leadership then stays, even behind slow links. Today's leader is such a member too.
import type { MemberId } from "@quorate/common";
import { thresholds } from "../contract/thresholds.js";
import type { LinkGrade } from "./link-report.js";
import type { LinkView } from "./link.js";
import { isConnected, reachesQuorum, type AvailabilityView } from "./view.js";

/** On a leader: whether a member that reaches it does not reach this successor. */
export function transferCutsOff(view: AvailabilityView, successor: LinkView): boolean {
  return view.peers.some((peer) => isInContact(peer) && isGraded("cut", view, successor, peer));
}

/** On a leader: the same for any voter that could win, because a leader that steps down cannot choose its successor. */
export function resignationCutsOff(view: AvailabilityView): boolean {
  const inContact = view.links.filter(isInContact);
  if (inContact.some((voter) => transferCutsOff(view, voter))) return true;
  // A running voter without contact would cut off this member. Without a quorum, that is going to happen anyway.
  const isRunning = ({ id }: LinkView): boolean => inContact.some((voter) => reportsConnection(voter, id));
  const hasQuorum = reachesQuorum(view, (_, voter) => isInContact(voter) && !voter.isBypassed);
  return hasQuorum && view.links.some((voter) => !isInContact(voter) && isRunning(voter));
}

/** On a follower: the same for this member and the voters that it reaches, any of which could win an election. */
export function electionCutsOff(view: AvailabilityView, leader: LinkView): boolean {
  const candidates = view.links.filter((voter) => voter !== leader && isInContact(voter));
  const isCutFromLeader = (voter: LinkView): boolean =>
    !reportsConnection(leader, voter.id) && !reportsConnection(voter, leader.id);
  // If this member's own link is graded as cut although the leader's messages arrive, so may the others' be.
  if (isConnected(leader.grade) && candidates.some(isCutFromLeader)) return true;
  return view.peers
    .filter(({ id, isRefusing }) => !isRefusing && reportsConnection(leader, id))
    .some((peer) => !isInContact(peer) || candidates.some((candidate) => isGraded("cut", view, candidate, peer)));
}

/**
 * How long a leader must wait to know that a change cuts off nobody. A link that has just been cut is graded as unsteady
 * at first, and for longer if either end is often paused.
 * @param to the successor, or undefined for any voter.
 */
export function timeToShowCutsMs(view: AvailabilityView, to: MemberId | undefined): number {
  const successors = view.links.filter((voter) => (to === undefined ? isInContact(voter) : voter.id === to));
  const periods = successors.flatMap((successor) =>
    view.peers
      .filter((peer) => isInContact(peer) && isGraded("unsteady", view, successor, peer))
      .map((peer) => (successor.status?.isThrottled || peer.status?.isThrottled ? 1 + thresholds.time.pause : 1)),
  );
  return Math.max(0, ...periods) * view.timing.periodMs;
}

/**
 * Renewals also pass some links that are graded as cut: one that drops large packets, a lossy one between its silences,
 * and one whose delay has just risen. Reports also arrive from a member that hears nothing, but its state becomes `cut`.
 */
function isInContact({ grade, state, isBypassed, isReceiving, isRefusing }: LinkView): boolean {
  return !isRefusing && (isConnected(grade) || state === "lossy" || ((isBypassed || isReceiving) && state !== "cut"));
}

function reportsConnection({ status }: LinkView, to: MemberId): boolean {
  return isConnected(status?.links.get(to) ?? "cut");
}

/** Whether either peer reports this grade for the link between them. */
function isGraded(grade: LinkGrade, { timing }: AvailabilityView, successor: LinkView, peer: LinkView): boolean {
  return (
    successor.status?.links.get(peer.id) === grade ||
    (peer.ageMs <= timing.periodMs && peer.status?.links.get(successor.id) === grade)
  );
}
