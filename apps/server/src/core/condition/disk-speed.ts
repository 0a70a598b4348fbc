import type { MemberCondition } from "@quorate/proto";

/** A disk is slow when half of its syncs take at least this long. */
export const slowSyncUs = 50_000;
/** Another member should lead when its syncs take this many times less. */
const fasterDisk = 5;
/** Syncs of the last minute without which a disk is not judged. */
const syncsMin = 10;
/** A member that is further behind would have to catch up before it could lead. */
const behindMax = 1000;
/** A member that is throttled in so many scheduling periods is short of CPU time. */
export const throttledPercentMin = 10;
/** So is one that waits for a CPU for this share of the time. */
export const cpuWaitPercentMin = 20;
/** What throttling can add to a sync or a round trip: a few periods of 100 ms. */
export const throttledDelayUs = 500_000;

/** Whether a member's CPU limit has slowed it noticeably in the last minute. */
export function isThrottled({ cpuThrottledPercent }: MemberCondition): boolean {
  return cpuThrottledPercent >= throttledPercentMin;
}

/** Whether it lacks CPU time, because of its limit or its host. */
export function isShortOfCpu(member: MemberCondition): boolean {
  return isThrottled(member) || (member.resources?.cpuWaitPercent ?? 0n) >= cpuWaitPercentMin;
}

/** Whether a member's syncs look slow because its threads wait for the CPU. */
export function isSyncCpuBound(member: MemberCondition, syncUs = member.syncMedianUs): boolean {
  if (syncUs < slowSyncUs) return false;
  if (2n * member.delayMedianUs >= syncUs) return true;
  // A sync wakes two threads in turn, and each may wait for the longest delay.
  return isShortOfCpu(member) && (syncUs < throttledDelayUs || syncUs < 2n * member.delayMaxUs);
}

/** @returns the leader and the voter that should lead in its place, when the leader's disk is far slower. */
export function findFasterDisk(
  members: readonly MemberCondition[],
): readonly [leader: MemberCondition, best: MemberCondition] | undefined {
  const leader = members.find((member) => member.leader);
  if (leader === undefined || leader.syncMedianUs < slowSyncUs || leader.syncs < syncsMin) return undefined;
  if (isSyncCpuBound(leader)) return undefined;
  const [best] = members
    .filter((member) => member !== leader && !member.silent && !member.learner && !member.diskFull)
    .filter(({ syncs, committedIndex }) => syncs >= syncsMin && leader.committedIndex - committedIndex <= behindMax)
    .sort((a, b) => Number(a.syncMedianUs - b.syncMedianUs));
  if (best === undefined || leader.syncMedianUs < best.syncMedianUs * BigInt(fasterDisk)) return undefined;
  return [leader, best];
}
