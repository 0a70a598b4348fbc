import { finding, isShortOfCpu, isSyncCpuBound, isThrottled, throttledDelayUs } from "@quorate/core/condition";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { formatDuration } from "./explain-request.js";
import { starvationOfSilent } from "./find-absent.js";

const hostAdvice = "Reduce the other load on its host, or move it to a host with free CPUs.";

/** A member that waits for a CPU for this share of the time is saturated, although it is not yet short of CPU time. */
const saturatedPercent = 10;
/**
 * A probe, which measures a link's round trip, waits for each main thread more than once. A member samples the delay of
 * its main thread (`delayMaxUs`) only at Raft ticks, and so misses some delays.
 */
const delaysPerProbe = 3n;

/** Whether the main threads at the ends of a link account for its round-trip time. */
export function isRoundTripCpuBound(roundTripUs: bigint, one: MemberCondition, other: MemberCondition): boolean {
  if ([one, other].some((end) => starvationOfSilent(end, [one, other]) !== undefined)) return true;
  // A round trip that spans a pause also waits for the backlog behind it.
  if ([one, other].some((end) => isShortOfCpu(end) && roundTripUs - end.delayMaxUs < throttledDelayUs)) return true;
  // Only etcd needs an allowance for unmeasured delays, because it reports no shortage of CPU time.
  const factor = one.resources === undefined || other.resources === undefined ? delaysPerProbe : 1n;
  return factor * (one.delayMaxUs + other.delayMaxUs) >= roundTripUs;
}

/** Whether the members' own work can account for the round-trip time, so that neither they nor the link are faulty. */
export function mayBeDueToLoad(roundTripUs: bigint, one: MemberCondition, other: MemberCondition): boolean {
  // The longest delay of a member that is short of CPU time is a pause, and not an iteration of its event loop.
  if (isShortOfCpu(one) || isShortOfCpu(other)) return false;
  return delaysPerProbe * (one.delayMaxUs + other.delayMaxUs) >= roundTripUs;
}

/** Between two saturated members, the load alone can delay round trips so often that they rate their link as faulty. */
export function mayBeGradedByLoad(roundTripUs: bigint, one: MemberCondition, other: MemberCondition): boolean {
  // A member that sends its clients away for that reason must not go unreported.
  if ([one, other].some(({ service }) => service?.cause === "slow-link")) return false;
  return (
    [one, other].every(({ resources }) => (resources?.cpuWaitPercent ?? 0n) >= saturatedPercent) &&
    mayBeDueToLoad(roundTripUs, one, other)
  );
}

function describeThrottling({
  memberId,
  memberName,
  cpuLimitMillicores,
  cpuThrottledPercent,
}: MemberCondition): Finding {
  const sentence = `Member ${memberName} is throttled: it has used up its CPU limit of ${cpuLimitMillicores}m in ${cpuThrottledPercent} % of the last minute's scheduling periods.`;
  const advice = "Raise or remove its CPU limit. Other processes in its container count against the same limit.";
  return finding(
    { severity: Severity.WARNING, kind: "cpu-throttled", sentence, advice, about: [memberId] },
    { member: memberName, cpuLimitMillicores, cpuThrottledPercent },
  );
}

function describeWaiting(member: MemberCondition): Finding {
  const { memberId, memberName: name, delayMedianUs, delayMaxUs, cpuLimitMillicores, cpuThrottledPercent } = member;
  const cpuWaitPercent = member.resources?.cpuWaitPercent ?? 0n;
  const delay = formatDuration(Math.max(Number(delayMaxUs), Number(delayMedianUs)) / 1000);
  const facts = { member: name, delayMedianUs, delayMaxUs, cpuWaitPercent };
  const found = (evidence: string, advice: string): Finding => {
    const sentence = `Member ${name} is short of CPU time: ${evidence}.`;
    return finding({ severity: Severity.WARNING, kind: "cpu-saturated", sentence, advice, about: [memberId] }, facts);
  };
  if (!isShortOfCpu(member)) {
    return found(
      `its main thread runs up to ${delay} late, which inflates its round-trip and fsync times`,
      "Give it more CPU, raise its CPU limit, or reduce the load on it and on its machine.",
    );
  }
  const evidence = `it had work and did not run in ${cpuWaitPercent} % of the last ten seconds`;
  if (cpuLimitMillicores === 0n) return found(`${evidence}, and has no CPU limit`, hostAdvice);
  if (cpuThrottledPercent === 0n) return found(`${evidence}, without reaching its CPU limit`, hostAdvice);
  return found(
    `${evidence}. The evidence does not decide between its host and its CPU limit of ${cpuLimitMillicores}m`,
    "Raise its CPU limit. If this persists, reduce the other load on its host.",
  );
}

/** Describes a member that has not responded to the diagnosis, from its last report to a peer. */
function describeSilent(member: MemberCondition, members: readonly MemberCondition[]): Finding[] {
  const reported = starvationOfSilent(member, members);
  if (reported === undefined) return [];
  const [kind, reason, advice] = reported.hasCpuLimit
    ? (["cpu-throttled", "probably because of its CPU limit", "Raise or remove its CPU limit."] as const)
    : (["cpu-saturated", "and has no CPU limit", hostAdvice] as const);
  const sentence = `Member ${member.memberName} is too short of CPU time to respond, ${reason}.`;
  return [
    finding(
      { severity: Severity.WARNING, kind, sentence, advice, about: [member.memberId] },
      { member: member.memberName },
    ),
  ];
}

/** Names the members that lack CPU time, or whose late main thread would otherwise be reported as a slow disk. */
export function findCpuShortage(members: readonly MemberCondition[]): Finding[] {
  const saturated = members
    .filter((member) => !isThrottled(member))
    .filter((member) => isShortOfCpu(member) || isSyncCpuBound(member))
    .map(describeWaiting);
  return [
    ...members.filter(isThrottled).map(describeThrottling),
    ...saturated,
    ...members.flatMap((member) => describeSilent(member, members)),
  ];
}
