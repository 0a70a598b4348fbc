// Compares the members' disks from their status reports, and separates a slow disk from a shortage of CPU time.
import type { MemberCondition } from "@quorate/proto/internal";
import { isLinkFault } from "../contract/link-state.js";
import { isQuorum, reportedVoters } from "../contract/quorum.js";

/** A disk is slow when half of its syncs take at least this long. */
export const slowSyncUs = 50_000;
/** Another member should lead if its syncs are this many times faster. */
const fasterDiskFactor = 5;
/** A disk is judged only if it has had this many syncs in the last minute. */
const syncsMin = 10;
/** A member that is further behind would have to catch up before it could lead. */
const lagEntriesMax = 1000;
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
  // `delayMedianUs` is how late the member's ticks typically run.
  if (2n * member.delayMedianUs >= syncUs) return true;
  // A sync wakes two threads in turn, and each may wait for the longest delay.
  return isShortOfCpu(member) && (syncUs < throttledDelayUs || syncUs < 2n * member.delayMaxUs);
}

/** A disk that has just become slow completes few syncs, so the median of a minute hides it. */
export function latestSyncUs({ resources, syncMedianUs }: MemberCondition): bigint {
  return resources?.syncMedianUs || syncMedianUs;
}

/**
 * A transfer helps only if the new leader can commit without the slow disk, so it needs healthy links to a quorum of
 * members with far faster disks.
 * @returns the leader and the voter that should lead in its place.
 */
export function findFasterDisk(
  members: readonly MemberCondition[],
): readonly [leader: MemberCondition, best: MemberCondition] | undefined {
  const leader = members.find((member) => member.leader);
  if (leader === undefined || leader.syncMedianUs < slowSyncUs || leader.syncs < syncsMin) return undefined;
  if (isSyncCpuBound(leader)) return undefined;
  const isFaster = (member: MemberCondition): boolean =>
    [member.syncMedianUs, latestSyncUs(member), member.diskWaitUs].every(
      (us) => us * BigInt(fasterDiskFactor) <= leader.syncMedianUs,
    );
  const faster = members
    .filter((member) => member !== leader && !member.silent && !member.learner && !member.diskFull)
    .filter(({ syncs, committedIndex }) => syncs >= syncsMin && leader.committedIndex - committedIndex <= lagEntriesMax)
    .filter((member) => isFaster(member) && !isShortOfCpu(member))
    .sort((a, b) => Number(a.syncMedianUs - b.syncMedianUs));
  const best = faster.find((candidate) => {
    const reached = faster.filter((other) => isLinkHealthy(candidate, other)).map(({ memberId }) => memberId);
    return isLinkHealthy(candidate, leader) && isQuorum(reportedVoters(members), reached);
  });
  return best && [leader, best];
}

function isLinkHealthy(one: MemberCondition, other: MemberCondition): boolean {
  const views = [
    one.peers.find(({ memberId }) => memberId === other.memberId),
    other.peers.find(({ memberId }) => memberId === one.memberId),
  ];
  return views.every((view) => view === undefined || (view.connected && !isLinkFault(view.link?.state)));
}
