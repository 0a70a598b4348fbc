import { type Finding, Finding_Severity as Severity, type MemberCondition, type PeerCondition } from "@quorate/proto";
import { isSyncCpuBound, throttledDelayUs, throttledPercentMin } from "../../core/condition/disk-speed.js";
import { duration } from "./explain-request.js";
import { finding } from "../../core/condition/finding.js";

/** Whether the main threads at the ends of a link account for its round-trip time. */
export function isRoundTripCpuBound(roundTripUs: bigint, one: MemberCondition, other: MemberCondition): boolean {
  if ((isThrottled(one) || isThrottled(other)) && roundTripUs < throttledDelayUs) return true;
  // A probe waits for each thread more than once, and ticks sample only some of the delays.
  return 3n * (one.delayMaxUs + other.delayMaxUs) >= roundTripUs;
}

/** Whether a member's CPU limit has slowed it noticeably in the last minute. */
export function isThrottled({ cpuThrottledPercent }: MemberCondition): boolean {
  return cpuThrottledPercent >= throttledPercentMin;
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

/** Names the members whose lack of CPU time would otherwise be reported as a slow link or disk. */
export function findCpuShortage(members: readonly MemberCondition[], heartbeatMs: number): Finding[] {
  const delaysLink = (member: MemberCondition, other: MemberCondition): boolean => {
    const isSlow = ({ connected, roundTripUs }: PeerCondition): boolean =>
      connected && roundTripUs >= heartbeatMs * 1000 && isRoundTripCpuBound(roundTripUs, member, other);
    const ends = [
      ...member.peers.filter(({ memberId }) => memberId === other.memberId),
      ...other.peers.filter(({ memberId }) => memberId === member.memberId),
    ];
    // The member with much the smaller delay only waits for the other one.
    return !isThrottled(other) && 2n * member.delayMaxUs >= other.delayMaxUs && ends.some(isSlow);
  };
  const saturated = members
    .filter((member) => !isThrottled(member))
    .filter((member) => isSyncCpuBound(member) || members.some((other) => delaysLink(member, other)))
    .map(({ memberId, memberName: name, delayMedianUs, delayMaxUs }) => {
      const delay = duration(Math.max(Number(delayMaxUs), Number(delayMedianUs)) / 1000);
      const sentence = `Member ${name} is short of CPU time: its main thread runs up to ${delay} late, which inflates its round-trip and fsync times.`;
      const advice = "Give it more CPU, raise its CPU limit, or reduce the load on it and on its machine.";
      return finding(
        { severity: Severity.WARNING, kind: "cpu-saturated", sentence, advice, about: [memberId] },
        { member: name, delayMedianUs, delayMaxUs },
      );
    });
  return [...members.filter(isThrottled).map(describeThrottling), ...saturated];
}
