import type { ClusterLink, ClusterNetwork, Finding, LeaderChange, MemberCondition } from "@quorate/proto";
import type { Cause, FindingKind } from "../../core/condition/finding.js";
import { isLinkFault } from "../../core/contract/link-state.js";
import { isQuorum, reportedVoters } from "../../core/contract/quorum.js";
import { canClaim } from "../../core/contract/reported-witness.js";
import type { ServiceCause } from "../../core/contract/service-level.js";
import { hadBegun, timeOfChange } from "./fault-timeline.js";
import { isAway, nameOf } from "./find-absent.js";
import type { Evidence } from "./find-troubles.js";
import { leaderChangeReasons } from "./leader-change-reasons.js";

type CauseAnalysis = { causes: Cause[]; risk: string };
type Members = readonly MemberCondition[];
/** The reason for a reaction, as a clause, and the kinds of findings that can cause it. */
type Trigger = readonly [words: string, kinds: readonly FindingKind[]];
/**
 * An automatic action of the cluster: a leader change, or a member sending its clients elsewhere. `mayBeVictim` is set
 * if its cause may be the absence of other members. `timeMs` is absent while the reaction continues.
 */
type Reaction = Readonly<{
  sentence: string;
  member: bigint;
  kinds: readonly string[];
  mayBeVictim?: boolean;
  timeMs?: number;
}>;

/** Only a leader change within this time is reported as a reaction. */
const reactionMs = 600_000;

const absence: FindingKind[] = ["member-away", "cut-link", "slow-link"];
const cpu: FindingKind[] = ["cpu-throttled", "cpu-saturated"];
const disk: FindingKind[] = ["disk-stalled", "disk-full", "slow-disk"];
const delays = [...absence, ...cpu, ...disk];
/**
 * The faults that can delay heartbeats. These do not wait for the WAL, but a stalled disk blocks the main thread's
 * reads.
 */
const silences: FindingKind[] = [...absence, ...cpu, "disk-stalled"];

const refusalTriggers = new Map<string, Trigger>([
  ["no-quorum", ["it reaches no quorum", delays]],
  ["no-leader", ["it reaches no leader", delays]],
  ["slow-link", ["its link to the leader is poor", delays]],
  ["disk-stalled", ["its disk is stalled", disk]],
  ["disk-full", ["its disk is full", disk]],
  ["catching-up", ["it is catching up", [...delays, "member-behind"]]],
] satisfies [ServiceCause, Trigger][]);

/** The reasons of leader changes that a fault can explain. */
const changeTriggers = new Map<string, readonly FindingKind[]>([
  ["cut-link", silences],
  ["slow-link", silences],
  ["cpu-starved", cpu],
  ["disk-stalled", disk],
  ["slow-disk", disk],
  ["no-quorum", silences],
  ["timeout", silences],
  ["witness-claim", delays],
  ["stopped", ["member-away"]],
]);

/** Attaches the cluster's reactions to their causes, and describes the effect of one more failure. */
export function explainImpact(
  causes: readonly Cause[],
  { links, leaderChanges }: ClusterNetwork,
  { members, nowMs }: Pick<Evidence, "members" | "nowMs">,
): CauseAnalysis {
  const change = leaderChanges.find(({ timeUs }) => nowMs - Number(timeUs) / 1000 < reactionMs);
  const reactions = [...describeLeaderChange(change, members), ...describeRefusals(members)];
  const having = (matches: (one: Finding) => boolean): Cause | undefined =>
    causes.find(({ finding }) => matches(finding)) ?? causes.find(({ symptoms }) => symptoms.some(matches));
  const behind = ({ member, kinds, mayBeVictim, timeMs }: Reaction): Cause | undefined => {
    const precedes = (one: Finding): boolean => timeMs === undefined || hadBegun(one, timeMs, { members, nowMs });
    const own = having((one) => kinds.includes(one.kind) && one.memberIds.includes(member) && precedes(one));
    if (own !== undefined || mayBeVictim !== true) return own;
    return having(({ kind }) => kind === "no-leader") ?? having(isAbsence);
  };
  const hasAbsence = having(isAbsence) !== undefined;
  return {
    causes: causes.map((cause) => ({
      ...cause,
      reactions: reactions.filter((one) => behind(one) === cause).map(({ sentence }) => sentence),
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
  return absence.includes(kind as FindingKind);
}

function describeLeaderChange(change: LeaderChange | undefined, members: Members): Reaction[] {
  const kinds = changeTriggers.get(change?.reason ?? "");
  if (change === undefined || change.previousId === change.leaderId || kinds === undefined) return [];
  const time = new Date(Number(change.timeUs / 1000n)).toUTCString();
  const [from, to] = [nameOf(change.previousId, members), nameOf(change.leaderId, members)];
  const sentence = `Member ${to} became the leader because member ${from} ${leaderChangeReasons.get(change.reason)} (${time}).`;
  return [{ sentence, member: change.previousId, kinds, timeMs: timeOfChange(change, members) }];
}

function describeRefusals(members: Members): Reaction[] {
  return members.flatMap(({ memberId, memberName, service }) => {
    const trigger = refusalTriggers.get(service?.cause ?? "");
    if (trigger === undefined) return [];
    const sentence = `Member ${memberName} sends its clients to other members because ${trigger[0]}.`;
    const mayBeVictim = service?.cause === "no-quorum" || service?.cause === "no-leader";
    return [{ sentence, member: memberId, kinds: trigger[1], mayBeVictim }];
  });
}

function describeRisk(links: readonly ClusterLink[], members: Members): string {
  const voters = reportedVoters(members);
  const running = members
    .filter((member) => !member.learner && !isAway(member, members))
    .map(({ memberId }) => memberId);
  const claimants = members.filter((member) => !member.learner && canClaim(member, members));
  const passable = links.filter(({ state }) => state !== "cut" && state !== "drops-large-packets");
  /** A leader needs its own link to each member of a quorum. */
  const hasQuorum = (over: readonly ClusterLink[], without?: bigint): boolean => {
    const left = running.filter((id) => id !== without);
    const pairs = over
      .map(({ oneId, otherId }) => [oneId, otherId])
      .filter((ids) => ids.every((id) => left.includes(id)));
    return left.some((leader) => isQuorum(voters, [leader, ...pairs.filter((ids) => ids.includes(leader)).flat()]));
  };
  const essential = (over: readonly ClusterLink[]): string =>
    running
      .filter((id) => !hasQuorum(over, id) && !claimants.some(({ memberId }) => memberId !== id))
      .map((id) => nameOf(id, members))
      .sort()
      .join(" or ");
  if (!hasQuorum(passable)) return "";
  const fatal = essential(passable);
  if (fatal !== "") return `If member ${fatal} fails too, the cluster loses its quorum.`;
  const sound = links.filter(({ state }) => !isLinkFault(state));
  if (!hasQuorum(sound)) return "Every write waits for a faulty link.";
  const slowing = essential(sound);
  if (slowing !== "") return `If member ${slowing} fails too, every write waits for a faulty link.`;
  return "The cluster tolerates the failure of one more member.";
}
