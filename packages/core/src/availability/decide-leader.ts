// The rules by which a leader with a stalled disk, bad links or too little CPU time gives up the leadership. They are
// pure functions of the member's view. Each demands a clearly better successor, so that the leadership stays in place
// when all members have the same problem. A link is the network path to a peer, graded as good, unsteady, slow or cut.
// A member "reaches" the voters to which its links have a given grade. A period is about one election timeout, and a
// starved member is one that repeatedly has work but gets no CPU time.
import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto/internal";
import { findFasterDisk } from "../condition/disk-speed.js";
import { isQuorum } from "../contract/quorum.js";
import { thresholds } from "../contract/thresholds.js";
import type { LeaderChangeReason } from "./action.js";
import { electionCutsOff, resignationCutsOff, timeToShowCutsMs, transferCutsOff } from "./cut-off.js";
import type { LinkGrade } from "./link-report.js";
import type { LinkView } from "./link.js";
import {
  hasMoreCpu,
  isConnected,
  isGood,
  isNeededForQuorum,
  isUsable,
  leaderLink,
  mayOthersBeQuorum,
  mayVote,
  reachableVoters,
  reachesQuorum,
  votersReachedBy,
  otherVotersReachedBy,
  type AvailabilityView,
} from "./view.js";

const { leader: limits, disk, time } = thresholds;

export type LeaderChange = Readonly<{
  /** Undefined: step down, and let the others elect a leader. */
  to: MemberId | undefined;
  reason: LeaderChangeReason;
  /** How long the evidence must last. The less a change gains, the longer it waits. */
  afterMs: number;
}>;

/** The inputs of these rules that only a leader has. */
export type LeaderView = Readonly<{
  /** The peers that have the entries on which the leader's disk began to wait, or else the committed ones. */
  upToDatePeers: readonly MemberId[];
  /** The status reports of all members, if they have been polled because of a disk. */
  conditions: readonly MemberCondition[] | undefined;
  /** The targets of transfers that have failed, most recent last. */
  failedTransferees: readonly MemberId[];
  /**
   * This member got the leadership by a transfer, such as `move-leader`, while it was already starved or had slow
   * links.
   */
  isAppointed: boolean;
  /** `--move-leader-from-slow-disk` is set, and this member has led long enough. */
  mayLeaveSlowDisk: boolean;
}>;

/** Chooses the member that should lead instead of this one. Undefined unless a change is clearly better. */
export function decideLeader(view: AvailabilityView, leaderView: LeaderView): LeaderChange | undefined {
  // A stalled leader serves no member, so its change cannot cost one anything.
  const forced = changeForStall(view, leaderView);
  if (forced !== undefined) return forced;
  const change =
    changeForLinks(view, leaderView) ?? changeForCpu(view, leaderView) ?? changeForSlowDisk(view, leaderView);
  return change && { ...change, afterMs: Math.max(change.afterMs, timeToShowCutsMs(view, change.to)) };
}

/** Chooses the member that should lead when this one stops. Any connected voter is better than an election. */
export function decideSuccessor(view: AvailabilityView, upToDatePeers: readonly MemberId[]): MemberId | undefined {
  return bestOf(
    view.links.filter(({ isRefusing, grade, status }) => !isRefusing && (grade !== "cut" || status !== undefined)),
    (link) => [
      isConnected(link.grade),
      upToDatePeers.includes(link.id),
      link.status?.canLead !== false,
      votersReachedBy(view, link, isUsable).length,
    ],
  )?.id;
}

/**
 * Whether a follower should elect another leader although messages from this one still arrive. Old messages that
 * trickle in keep resetting Raft's election timeout, even after the leader has stepped down. So do heartbeats on the
 * bypass, the second connection that is used while the one for entries is blocked.
 */
export function isLeaderUnusable(view: AvailabilityView): boolean {
  const link = leaderLink(view);
  // Heartbeats on the bypass keep the election timeout from firing, so the backoff must not protect such a leader.
  if (link === undefined || !(link.isBypassed || (link.isTooSlow && !view.isBackingOff))) return false;
  if (view.stall.isLogOverdue || electionCutsOff(view, link)) return false;
  // The first overdue probe of the size of an entry shows that the followers' own links may drop large packets too.
  const passes = link.isTooSlow ? isUsable : isGood;
  return reachesQuorum(
    view,
    (grade, peer) => passes(grade) && mayVote(peer) && !isUsable(peer.status?.links.get(link.id) ?? "unknown"),
  );
}

/** A transfer needs no write to the stalled disk, but the other voters have to be a quorum. */
function changeForStall(
  view: AvailabilityView,
  { conditions = [], upToDatePeers, failedTransferees }: LeaderView,
): LeaderChange | undefined {
  const { stall, timing, links } = view;
  if (stall.cause === undefined) return undefined;
  const idOf = ({ memberId }: MemberCondition): MemberId => memberId as MemberId;
  const healthy = conditions
    .filter((one) => !one.silent && links.some(({ id }) => id === idOf(one)) && upToDatePeers.includes(idOf(one)))
    .filter(({ diskWaitUs }) => Number(diskWaitUs) / 1000 < time.brief * timing.electionMs);
  // This member can still store its vote when only its database is stalled.
  const electing = [...healthy.map(idOf), ...(stall.cause === "database" ? [view.self] : [])];
  if (!isQuorum(view.voters, electing)) return undefined;
  // The factor keeps the leadership in place when all disks are slow. Stage 3 is a stall so long that any member will
  // do.
  const isFaster = ({ diskWaitMaxUs }: MemberCondition): boolean =>
    stall.stage === 3 || (disk.stallFactor * Number(diskWaitMaxUs)) / 1000 <= stall.waitMs;
  const best = bestOf(healthy.filter(isFaster), (one) => [
    -failedTransferees.lastIndexOf(idOf(one)),
    !one.diskFull,
    -Number(one.diskWaitMaxUs),
  ]);
  return best && { to: idOf(best), reason: "disk-stalled", afterMs: 0 };
}

/**
 * A successor has to reach more voters than this member, on links that are two grades better. The gap keeps the
 * leadership in place when all links are equally bad.
 */
function changeForLinks(
  view: AvailabilityView,
  { failedTransferees, isAppointed }: LeaderView,
): LeaderChange | undefined {
  const { links, timing, isBackingOff } = view;
  if (!view.isMasking || links.every(({ grade }) => isUsable(grade))) return undefined;
  const connected = reachableVoters(view, isConnected);
  const usable = isAppointed ? connected : reachableVoters(view, isUsable);
  const change = (to: MemberId | undefined, reason: LeaderChangeReason, periods: number): LeaderChange => {
    return { to, reason, afterMs: periods * timing.periodMs };
  };
  // The best peer that reaches a quorum, and more voters than those in `than`, over links whose grade `passes`.
  const reachingMore = (than: readonly MemberId[], passes: (grade: LinkGrade) => boolean): MemberId | undefined => {
    const reach = (link: LinkView): MemberId[] => confirmedReach(view, link, passes);
    const better = links.filter(
      (link) => mayLead(view, link) && reach(link).length > than.length && isQuorum(view.voters, reach(link)),
    );
    return bestOf(better, (link) => [
      -failedTransferees.lastIndexOf(link.id),
      reach(link).length,
      votersReachedBy(view, link, isConnected).length,
    ])?.id;
  };
  const mayStepDown = !isBackingOff && mayOthersBeQuorum(view) && !isNeededForQuorum(view) && !resignationCutsOff(view);

  const better = reachingMore(usable, isGood);
  if (better !== undefined && !isQuorum(view.voters, usable)) {
    // A transfer holds up all writes for up to two round trips. The others elect a leader faster by themselves.
    const electionMs = limits.election * timing.electionMs;
    const isTooFar = links.some(({ id, roundTripMs = 0 }) => id === better && roundTripMs > electionMs);
    const to = mayStepDown && (isTooFar || failedTransferees.length > 0) ? undefined : better;
    // Occasional losses may have spared the successor's links by chance.
    const isTolerable = reachesQuorum(view, (grade, link) => isUsable(grade) || link.isSlightlySlow);
    const periods = isTolerable ? limits.optionalTransfer : limits.election;
    return change(to, usable.length < connected.length ? "slow-link" : "cut-link", periods);
  }
  // Raft does not notice the loss of the quorum while heartbeats pass and entries do not.
  if (!isQuorum(view.voters, connected)) return mayStepDown ? change(undefined, "no-quorum", 1) : undefined;
  // `better` has more usable links than this member. `wider` also reaches a voter from which this member is cut off.
  const wider = reachingMore(connected, isGood);
  if (wider !== undefined) return change(wider, "cut-link", 1);
  if (better !== undefined) return change(better, "slow-link", limits.optionalTransfer);
  const unsteady = reachingMore(connected, (grade) => isGood(grade) || grade === "unsteady");
  return unsteady === undefined ? undefined : change(unsteady, "cut-link", time.window);
}

/**
 * The voters that a peer reports reaching, except those whose own recent report disagrees, because each end of a link
 * sees only some losses. A voter that cannot store entries does not count.
 */
function confirmedReach(view: AvailabilityView, peer: LinkView, passes: (grade: LinkGrade) => boolean): MemberId[] {
  const isContradicted = (voter: MemberId): boolean => {
    const other = view.links.find(({ id, ageMs }) => id === voter && ageMs <= view.timing.periodMs);
    if (other !== undefined && !mayVote(other)) return true;
    const grade = voter === view.self ? peer.grade : other?.status?.links.get(peer.id);
    return grade !== undefined && !passes(grade);
  };
  return votersReachedBy(view, peer, passes).filter((voter) => !isContradicted(voter));
}

function mayLead(view: AvailabilityView, link: LinkView): boolean {
  const { grade, status } = link;
  return isConnected(grade) && status?.canLead === true && !status.isBackingOff && !transferCutsOff(view, link);
}

/**
 * The successor must be able to commit without this member, and reach as many of the other voters. No further wait is
 * needed, because starvation is already measured over time. Only peers that respond right now count: a starved member
 * takes many seconds to grade a link as cut, and as long to abort a transfer to a member that is down, during which it
 * accepts no write.
 */
function changeForCpu(
  view: AvailabilityView,
  { failedTransferees, isAppointed }: LeaderView,
): LeaderChange | undefined {
  if (!view.isMasking || view.starvation === "none" || isAppointed) return undefined;
  const responding = reachableVoters(view, (_, link) => !link.isOverdue && !link.isRefusing);
  const reach = (link: LinkView): MemberId[] =>
    otherVotersReachedBy(view, link, isUsable).filter((id) => responding.includes(id));
  const canCommit = (link: LinkView): boolean => view.mayPeerClaim || isQuorum(view.voters, reach(link));
  const otherVoterCount = reachableVoters(view, isUsable).filter((id) => responding.includes(id)).length - 1;
  const best = bestOf(
    view.links
      .filter((link) => responding.includes(link.id) && mayLead(view, link) && hasMoreCpu(view, link))
      .filter((link) => canCommit(link) && reach(link).length >= otherVoterCount),
    (link) => [-failedTransferees.lastIndexOf(link.id), reach(link).length],
  );
  return best && { to: best.id, reason: "cpu-starved", afterMs: 0 };
}

function changeForSlowDisk(
  view: AvailabilityView,
  { mayLeaveSlowDisk, conditions }: LeaderView,
): LeaderChange | undefined {
  if (!mayLeaveSlowDisk || conditions === undefined) return undefined;
  const faster = findFasterDisk(conditions)?.[1].memberId;
  const link = view.links.find(({ id }) => id === faster);
  if (link === undefined || transferCutsOff(view, link)) return undefined;
  if (votersReachedBy(view, link, isUsable).length < reachableVoters(view, isUsable).length) return undefined;
  return { to: link.id, reason: "slow-disk", afterMs: disk.slowMs };
}

/** The first item with the highest scores, compared lexicographically. */
function bestOf<Item>(items: readonly Item[], scoresOf: (item: Item) => (number | boolean)[]): Item | undefined {
  return items.toSorted((one, other) => {
    const scores = scoresOf(one);
    return scoresOf(other).reduce<number>((order, score, at) => order || Number(score) - Number(scores[at]), 0);
  })[0];
}
