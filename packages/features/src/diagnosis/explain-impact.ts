import type { Cause, FindingKind } from "@quorate/core/condition";
import { canClaim, isLinkFault, isQuorum, reportedVoters, type ServiceCause } from "@quorate/core/contract";
import type { ClusterLink, ClusterNetwork, Finding, LeaderChange, MemberCondition } from "@quorate/proto/internal";
import { hadBegun, timeOfChange } from "./fault-timeline.js";
import { isDown, nameOf } from "./find-absent.js";
import type { Evidence } from "./find-problems.js";
import { leaderChangeReasons } from "./leader-change-reasons.js";

/** Each cause is a finding (one diagnosed problem) with its symptoms. `risk` says what one more failure would do. */
type CauseAnalysis = { causes: Cause[]; risk: string };
type Members = readonly MemberCondition[];
/** The reason for a reaction, as a clause, and the kinds of findings that can cause it. */
type Trigger = readonly [words: string, kinds: readonly FindingKind[]];
/**
 * An automatic action of the cluster: a leader change, or a member sending its clients elsewhere. `mayBeCausedByOthers` is set
 * if its cause may be the absence of other members. `timeMs` is absent while the reaction continues.
 */
type Reaction = Readonly<{
  sentence: string;
  member: bigint;
  /** The kinds of findings about `member` that can have caused the reaction. */
  kinds: readonly string[];
  mayBeCausedByOthers?: boolean;
  timeMs?: number;
}>;

/** Only a leader change within this time is reported as a reaction. */
const leaderChangeWindowMs = 600_000;

const absenceKinds: FindingKind[] = ["member-away", "cut-link", "slow-link", "peer-refused"];
const cpuKinds: FindingKind[] = ["cpu-throttled", "cpu-saturated"];
const diskKinds: FindingKind[] = ["disk-stalled", "disk-full", "slow-disk"];
const delayKinds = [...absenceKinds, ...cpuKinds, ...diskKinds];
/**
 * The faults that can delay heartbeats. These do not wait for the WAL, but a stalled disk blocks the main thread's
 * reads.
 */
const silenceKinds: FindingKind[] = [...absenceKinds, ...cpuKinds, "disk-stalled"];

const redirectTriggers = new Map<string, Trigger>([
  ["no-quorum", ["it reaches no quorum", delayKinds]],
  ["no-leader", ["it reaches no leader", delayKinds]],
  ["slow-link", ["its link to the leader is poor", delayKinds]],
  ["disk-stalled", ["its disk is stalled", diskKinds]],
  ["disk-full", ["its disk is full", diskKinds]],
  ["catching-up", ["it is catching up", [...delayKinds, "member-behind"]]],
] satisfies [ServiceCause, Trigger][]);

/** The reasons of leader changes that a fault can explain. */
const changeTriggers = new Map<string, readonly FindingKind[]>([
  ["cut-link", silenceKinds],
  ["slow-link", silenceKinds],
  ["cpu-starved", cpuKinds],
  ["disk-stalled", diskKinds],
  ["slow-disk", diskKinds],
  ["no-quorum", silenceKinds],
  ["timeout", silenceKinds],
  ["witness-claim", delayKinds],
  ["stopped", ["member-away"]],
]);

/** Attaches the cluster's reactions to their causes, and describes the effect of one more failure. */
export function explainImpact(
  causes: readonly Cause[],
  { links, leaderChanges }: ClusterNetwork,
  { members, nowMs }: Pick<Evidence, "members" | "nowMs">,
): CauseAnalysis {
  const change = leaderChanges.find(({ timeUs }) => nowMs - Number(timeUs) / 1000 < leaderChangeWindowMs);
  const reactions = [...describeLeaderChange(change, members), ...describeClientRedirects(members)];
  const findCauseWith = (matches: (one: Finding) => boolean): Cause | undefined =>
    causes.find(({ finding }) => matches(finding)) ?? causes.find(({ symptoms }) => symptoms.some(matches));
  const causeOf = ({ member, kinds, mayBeCausedByOthers, timeMs }: Reaction): Cause | undefined => {
    const precedes = (one: Finding): boolean => timeMs === undefined || hadBegun(one, timeMs, { members, nowMs });
    const own = findCauseWith((one) => kinds.includes(one.kind) && one.memberIds.includes(member) && precedes(one));
    if (own !== undefined || mayBeCausedByOthers !== true) return own;
    return findCauseWith(({ kind }) => kind === "no-leader") ?? findCauseWith(isAbsence);
  };
  const hasAbsence = findCauseWith(isAbsence) !== undefined;
  return {
    causes: causes.map((cause) => ({
      ...cause,
      reactions: reactions.filter((one) => causeOf(one) === cause).map(({ sentence }) => sentence),
    })),
    risk: hasAbsence ? describeRisk(links, members) : "",
  };
}

/**
 * For clients that show only the flat list of findings: appends the reactions and the risk to the advice of the last
 * finding about a failed member or link.
 */
export function withImpactInAdvice(findings: readonly Finding[], { causes, risk }: CauseAnalysis): Finding[] {
  const last = findings.findLast(isAbsence);
  const impact = [...causes.flatMap(({ reactions }) => reactions), risk];
  return findings.map((one) => (one === last ? { ...one, advice: [one.advice, ...impact].join(" ").trim() } : one));
}

function isAbsence({ kind }: Finding): boolean {
  return absenceKinds.includes(kind as FindingKind);
}

function describeLeaderChange(change: LeaderChange | undefined, members: Members): Reaction[] {
  const kinds = changeTriggers.get(change?.reason ?? "");
  if (change === undefined || change.previousId === change.leaderId || kinds === undefined) return [];
  const time = new Date(Number(change.timeUs / 1000n)).toUTCString();
  const [from, to] = [nameOf(change.previousId, members), nameOf(change.leaderId, members)];
  const sentence = `Member ${to} became the leader because member ${from} ${leaderChangeReasons.get(change.reason)} (${time}).`;
  return [{ sentence, member: change.previousId, kinds, timeMs: timeOfChange(change, members) }];
}

function describeClientRedirects(members: Members): Reaction[] {
  return members.flatMap(({ memberId, memberName, service }) => {
    const trigger = redirectTriggers.get(service?.cause ?? "");
    if (trigger === undefined) return [];
    const sentence = `Member ${memberName} sends its clients to other members because ${trigger[0]}.`;
    // `service.cause` is the reason why the member does not serve its clients normally.
    const mayBeCausedByOthers = service?.cause === "no-quorum" || service?.cause === "no-leader";
    return [{ sentence, member: memberId, kinds: trigger[1], mayBeCausedByOthers }];
  });
}

function describeRisk(links: readonly ClusterLink[], members: Members): string {
  const voters = reportedVoters(members);
  const running = members
    .filter((member) => !member.learner && !isDown(member, members))
    .map(({ memberId }) => memberId);
  // A claimant could continue without the other voter, by recording a claim at the witness (a shared object store).
  const claimants = members.filter((member) => !member.learner && canClaim(member, members));
  const usableLinks = links.filter(({ state }) => state !== "cut" && state !== "drops-large-packets");
  /**
   * Whether a quorum exists `over` these links and `without` that member. A leader needs its own link to each voter in
   * it.
   */
  const hasQuorum = (over: readonly ClusterLink[], without?: bigint): boolean => {
    const left = running.filter((id) => id !== without);
    const pairs = over
      .map(({ oneId, otherId }) => [oneId, otherId])
      .filter((ids) => ids.every((id) => left.includes(id)));
    return left.some((leader) => isQuorum(voters, [leader, ...pairs.filter((ids) => ids.includes(leader)).flat()]));
  };
  const namesOfEssentialMembers = (over: readonly ClusterLink[]): string =>
    running
      .filter((id) => !hasQuorum(over, id) && !claimants.some(({ memberId }) => memberId !== id))
      .map((id) => nameOf(id, members))
      .sort()
      .join(" or ");
  if (!hasQuorum(usableLinks)) return "";
  const fatal = namesOfEssentialMembers(usableLinks);
  if (fatal !== "") return `If member ${fatal} fails too, the cluster loses its quorum.`;
  const healthyLinks = links.filter(({ state }) => !isLinkFault(state));
  if (!hasQuorum(healthyLinks)) return "Every write waits for a faulty link.";
  const slowing = namesOfEssentialMembers(healthyLinks);
  if (slowing !== "") return `If member ${slowing} fails too, every write waits for a faulty link.`;
  return "The cluster tolerates the failure of one more member.";
}
