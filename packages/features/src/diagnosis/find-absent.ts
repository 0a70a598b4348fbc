// Findings about members that do not respond (`silent` ones) and about a missing leader. Silence does not show whether
// a member is lost, paused or partitioned. No advice in this file may therefore remove a member or discard data: only
// the operator can know that this is needed.
import { finding } from "@quorate/core/condition";
import { isQuorum, reportedVoters, reportedWitness } from "@quorate/core/contract";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition, PeerCondition, ReportedShortage } from "@quorate/proto/internal";

/** The status reports (conditions) of all members, beginning with the one that serves the diagnosis. */
type Members = readonly MemberCondition[];

/** A member that is short of CPU time can be silent for this long before it counts as down. */
const starvedSilenceMaxUs = 10_000_000;

/** Reports a missing leader or a lost quorum. A member believes in its leader for a while after the quorum is gone. */
export function findLeaderless(members: Members, hasLeader: boolean): Finding[] {
  const isLost = isQuorumLost(members);
  if (hasLeader && !isLost) return [];
  if (mayBeCutOff(members)) return [describeMinority(members)];
  const [localMember] = members;
  const leader = members.find((member) => member.leader && member !== localMember);
  if (!isLost && localMember !== undefined && leader !== undefined) {
    const sentence = `Member ${localMember.memberName} has no leader, although member ${leader.memberName} is the leader: it serves no writes and no linearizable reads.`;
    const advice = "Send requests to another member. If this persists, check the link between the two and their logs.";
    return [
      finding({ severity: Severity.CRITICAL, kind: "no-leader", sentence, advice, about: [localMember.memberId] }),
    ];
  }
  const sentence = "There is no leader: writes and linearizable reads are unavailable.";
  const advice = isLost
    ? recoveryAdvice(members)
    : "Wait for the election. If no leader is elected, check the network between the members and their logs.";
  return [finding({ severity: Severity.CRITICAL, kind: "no-leader", sentence, advice, about: [] })];
}

/** True if the members that do not respond could form a quorum among themselves, behind a partition. */
function mayBeCutOff(members: Members): boolean {
  const unresponsive = members.filter((member) => isDown(member, members) && !refusesConnections(member, members));
  return isQuorum(reportedVoters(members), idsOf(unresponsive));
}

function describeMinority(members: Members): Finding {
  const responded = members.filter(({ silent }) => !silent);
  const away = formatMemberList(members.filter((member) => isDown(member, members)));
  const sentence = `No quorum is reachable from ${formatMemberList(responded)}: writes and linearizable reads are unavailable there.`;
  const advice = `Repeat this with the endpoints of all members, since ${away} may be serving behind a network partition. Start the members that are down. If too many are permanently lost to form a quorum, follow docs/recovery.md.`;
  // `about` lists the members that a finding concerns.
  const about = responded.map(({ memberId }) => memberId);
  return finding({ severity: Severity.CRITICAL, kind: "no-leader", sentence, advice, about });
}

function recoveryAdvice(members: Members): string {
  const voters = members.filter(({ learner }) => !learner);
  const away = voters.filter((member) => isDown(member, members));
  // With a witness, one of two voters may serve alone after it has recorded a claim there.
  const required = reportedWitness(members)
    ? "both voting members, or a claim at the witness, are"
    : `a majority of the ${voters.length} voting members is`;
  const start = `Start ${formatMemberList(away)} again: ${required} required.`;
  return `${start} A firewall that rejects connections looks the same, so repeat this with the endpoints of all members. If too many are permanently lost to form that majority, follow docs/recovery.md.`;
}

/** Reports members that do not respond. If only this member cannot reach one, a cut link is reported instead. */
export function findSilent(members: Members): Finding[] {
  if (mayBeCutOff(members)) return [];
  return members
    .filter((member) => isDown(member, members))
    .map((member) => {
      const isOpen = isConnected(members[0], member);
      const sentence = isOpen
        ? `Member ${member.memberName} does not respond, although its connections are open: it may be suspended or overloaded, or have just lost its network.`
        : `Member ${member.memberName} is unreachable from all other members.`;
      const advice = refusesConnections(member, members)
        ? "Restart it, or check its host and network. If it does not start, its log names the next step."
        : "Check its process, its CPU limit, and the load and the network of its host.";
      const starved = reportedStarvation(member, members) && {
        sentence: `Member ${member.memberName} does not respond, and was short of CPU time when it last did. The evidence does not decide whether it still runs.`,
        advice: "Check its CPU limit and the load of its host.",
      };
      const findingFields = {
        severity: Severity.WARNING,
        kind: "member-away",
        ...(starved ?? { sentence, advice }),
        about: [member.memberId],
      } as const;
      return finding(findingFields, { member: member.memberName });
    });
}

/** True if the member has not responded, and neither a faulty link nor a shortage of CPU time explains that. */
export function isDown(member: MemberCondition, members: Members): boolean {
  if (!member.silent || starvationOfSilent(member, members) !== undefined) return false;
  const states = members.map((other) => peerConditionOf(other, member)?.link?.state);
  if (states.some((state) => state === "slow" || state === "lossy" || state === "drops-large-packets")) return false;
  if (states[0] === "cut" && states.includes("good")) return false;
  // The connections to a suspended member time out one after another, so some peers may still seem connected.
  const isReached = members.some((other, at) => isConnected(other, member) && states[at] !== "cut");
  return isConnected(members[0], member) || !isReached;
}

/** The latest shortage of CPU time that the member has reported to any peer. */
function reportedStarvation(member: MemberCondition, members: Members): ReportedShortage | undefined {
  const reports = members.flatMap((other) => peerConditionOf(other, member)?.link?.starved ?? []);
  return reports.sort((a, b) => Number(a.ageUs - b.ageUs))[0];
}

/** The shortage of CPU time that a silent member last reported, if it is recent enough to explain the silence. */
export function starvationOfSilent(member: MemberCondition, members: Members): ReportedShortage | undefined {
  const report = member.silent ? reportedStarvation(member, members) : undefined;
  return report !== undefined && report.ageUs < starvedSilenceMaxUs ? report : undefined;
}

/** True if connections to the member are refused, so that its process has probably ended. */
function refusesConnections(member: MemberCondition, members: Members): boolean {
  return members.some((other) => peerConditionOf(other, member)?.link?.refusing === true);
}

function isConnected(from: MemberCondition | undefined, to: MemberCondition): boolean {
  return peerConditionOf(from, to)?.connected === true;
}

export function peerConditionOf(from: MemberCondition | undefined, to: MemberCondition): PeerCondition | undefined {
  return from?.peers.find(({ memberId }) => memberId === to.memberId);
}

export function nameOf(id: bigint, members: Members): string {
  return members.find(({ memberId }) => memberId === id)?.memberName ?? id.toString(16);
}

export function isQuorumLost(members: Members): boolean {
  return !isQuorum(reportedVoters(members), idsOf(members.filter((member) => !isDown(member, members))));
}

function idsOf(members: Members): bigint[] {
  return members.map(({ memberId }) => memberId);
}

export function formatMemberList(members: Members): string {
  const names = members.map(({ memberName }) => memberName);
  return `${names.length === 1 ? "member" : "members"} ${names.join(" and ")}`;
}
