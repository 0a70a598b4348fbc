import { formatGoBytes } from "@quorate/common/internal";
import {
  findFasterDisk,
  finding,
  type FindingKind,
  isNearQuota,
  isShortOfCpu,
  isSyncCpuBound,
  latestSyncUs,
  slowSyncUs,
} from "@quorate/core/condition";
import { type AlarmMember, AlarmType, Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition, PeerCondition, TraceSummary } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { findExpiringCertificates } from "./expiring-certificates.js";
import { formatDuration } from "./explain-request.js";
import { findLeaderless, findSilent } from "./find-absent.js";
import { findBackupProblems } from "./find-backup-problems.js";
import { findCorruption } from "./find-corruption.js";
import { findCpuShortage } from "./find-cpu-shortage.js";
import { findLinkFaults } from "./find-link-faults.js";
import { findRefusedPeers, isExplainedByRefusal } from "./find-refused-peers.js";
import { findDifferentSettings, findTwoVoters } from "./find-setup-problems.js";
import { mergeLinks } from "./merge-views.js";
import { findSlowClients } from "./slow-clients.js";
import { spaceAdvice, type StoreState } from "./space-advice.js";

/** The input of a diagnosis. */
export type Evidence = StoreState &
  Readonly<{
    /** Each member's status report, beginning with the one that serves the diagnosis. `silent`: it has not responded. */
    members: readonly MemberCondition[];
    hasLeader: boolean;
    heartbeatMs: number;
    /** Slow requests of the last minutes, the slowest first. */
    slowRequests: readonly TraceSummary[];
    /** Wall-clock time. */
    nowMs: number;
  }>;

/** A single fsync this long is reported, even if the median is normal. */
const stuckSyncUs = 1_000_000;
/** Replaces `stuckSyncUs` for the pending disk operation of a member that is short of CPU time. */
const throttledStuckUs = 8_000_000;
const clockDifferenceUsMax = 1_000_000;
/** A main thread that was blocked for this long at once is reported. */
const busyUsMax = 1_000_000;
const entriesBehindMax = 5000;
const pendingEventsMax = 1000;
/** A disk is nearly full if its free space is below both, as in the shipped alerts. */
const freeSpaceMin = { percent: 10n, bytes: 10n * 1024n ** 3n };

/** Derives the findings, each one problem with advice, from the evidence. The most severe come first. It is pure. */
export function findProblems(evidence: Evidence): Finding[] {
  // A member that is being repaired reports no measurements.
  const members = evidence.members.filter((member, at) => at === 0 || (member.integrity?.repairState ?? "") === "");
  const links = mergeLinks(members, evidence.heartbeatMs);
  const refusals = findRefusedPeers(members);
  const absences = [...findSilent(evidence.members), ...findLinkFaults(links, members)];
  const findings = [
    ...findCorruption(evidence.members, evidence),
    ...findLeaderless(evidence.members, evidence.hasLeader),
    ...evidence.alarms.flatMap((alarm) => checkAlarm(alarm, evidence)),
    ...refusals,
    ...absences.filter((one) => !isExplainedByRefusal(one, refusals)),
    ...members.filter(({ silent }) => !silent).flatMap((member) => checkMember(member, members, evidence)),
    ...findCpuShortage(members),
    ...findClocksApart(members),
    ...findSlowClients(members),
    ...findBackupProblems(members),
    ...findExpiringCertificates(members, evidence.nowMs),
    ...findSlowLeader(members),
    ...findDifferentSettings(members),
    ...findTwoVoters(evidence.members),
    ...findSlowRequests(evidence.slowRequests),
  ];
  return findings.sort((a, b) => b.severity - a.severity);
}

function checkAlarm({ alarm, memberID }: AlarmMember, evidence: Evidence): Finding[] {
  const name = evidence.members.find(({ memberId }) => memberId === memberID)?.memberName ?? memberID.toString(16);
  const about = memberID === 0n ? [] : [memberID];
  if (alarm === AlarmType.NOSPACE) {
    const sentence = `The database quota is exceeded: member ${name} has raised the NOSPACE alarm, and writes are rejected.`;
    const advice = spaceAdvice(evidence, evidence.members);
    return [finding({ severity: Severity.CRITICAL, kind: "quota-reached", sentence, advice, about }, { member: name })];
  }
  if (alarm !== AlarmType.CORRUPT) return [];
  const who =
    memberID === 0n
      ? "The members' data is inconsistent, and no majority agrees"
      : `The data of member ${name} is inconsistent with the other members`;
  const advice =
    memberID === 0n
      ? "Stop writing, take a snapshot of each member, and compare them before one is restored."
      : `Run: ${commandList(`member repair ${memberID.toString(16)}`)}. It gives member ${name} a consistent copy and disarms the alarm.`;
  const sentence = `${who}: the CORRUPT alarm blocks all writes.`;
  return [finding({ severity: Severity.CRITICAL, kind: "different-data", sentence, advice, about }, { member: name })];
}

function checkMember(member: MemberCondition, members: readonly MemberCondition[], store: StoreState): Finding[] {
  const { memberName: name, memberId } = member;
  const found: Finding[] = [];
  const report = (
    severity: number,
    kind: FindingKind,
    [sentence, advice]: readonly [string, string],
    facts: Readonly<Record<string, string | number | bigint>>,
  ): void => {
    found.push(finding({ severity, kind, sentence, advice, about: [memberId] }, { member: name, ...facts }));
  };
  const { syncMaxUs, databaseBytes, quotaBytes, resources } = member;
  const syncMedianUs = latestSyncUs(member);
  const syncs = { syncMedianUs, syncMaxUs };
  if (syncMedianUs >= slowSyncUs && !isSyncCpuBound(member, syncMedianUs)) {
    const sentence = `The disk of member ${name} is slow: median fsync latency is ${formatMicroseconds(syncMedianUs)}, the maximum ${formatMicroseconds(syncMaxUs)}.`;
    const advice = "Move the WAL to a dedicated or faster disk (--wal-dir), or check for competing I/O.";
    report(Severity.WARNING, "slow-disk", [sentence, advice], syncs);
  } else if (syncMaxUs - member.busyMaxUs >= stuckSyncUs && !isShortOfCpu(member)) {
    // A sync during which the whole process was stalled says nothing about the disk.
    const sentence = `The disk of member ${name} had a latency spike: one fsync took ${formatMicroseconds(syncMaxUs)}, while the median is ${formatMicroseconds(syncMedianUs)}.`;
    report(Severity.NOTE, "slow-disk", [sentence, "Check for competing I/O on that disk."], syncs);
  }
  if (
    member.diskWaitUs >= (isShortOfCpu(member) ? throttledStuckUs : stuckSyncUs) &&
    member.integrity?.halted !== true
  ) {
    const { diskWaitUs } = member;
    const sentence = `The disk of member ${name} is stalled: the member has been waiting for it for ${formatMicroseconds(diskWaitUs)}.`;
    const advice = "Check the device and its free space; the member recovers by itself.";
    report(Severity.CRITICAL, "disk-stalled", [sentence, advice], { diskWaitUs });
  }
  if (member.diskFull) {
    const sentence = `The disk of member ${name} is full: it rejects writes that add data.`;
    report(Severity.CRITICAL, "disk-full", [sentence, "Free some disk space; the member recovers by itself."], {});
  }
  const filling = member.disks.find(
    ({ freeBytes, sizeBytes }) => freeBytes < freeSpaceMin.bytes && 100n * freeBytes < freeSpaceMin.percent * sizeBytes,
  );
  if (filling !== undefined && !member.diskFull) {
    const { directory, freeBytes, sizeBytes } = filling;
    const sentence = `The ${directory === "wal" ? "WAL's " : ""}disk of member ${name} is nearly full: ${formatGoBytes(freeBytes)} of ${formatGoBytes(sizeBytes)} are free.`;
    const advice = "Free some disk space, or enlarge the disk. Do not delete the member's files.";
    report(Severity.WARNING, "disk-filling", [sentence, advice], { directory, freeBytes, sizeBytes });
  }
  if (resources !== undefined && resources.memoryPressure !== "") {
    const { memoryPressure: pressure } = resources;
    const [severity, effect] =
      pressure === "critical"
        ? [Severity.CRITICAL, "refuses writes that add data"]
        : [Severity.WARNING, "has emptied its caches, and admits fewer watchers and leases"];
    const sentence = `Member ${name} is short of memory: it ${effect}.`;
    const advice = "Raise its memory limit. Other processes and tmpfs files in its container count against it.";
    report(severity, "memory-pressure", [sentence, advice], { pressure });
  }
  if (isNearQuota(member)) {
    const percent = Math.floor((100 * Number(databaseBytes)) / Number(quotaBytes));
    const sentence = `The database of member ${name} is near its quota: ${percent} % of ${formatGoBytes(quotaBytes)} are used.`;
    report(Severity.WARNING, "near-quota", [sentence, spaceAdvice(store, members)], { databaseBytes, quotaBytes });
  }
  if (member.pendingEvents >= pendingEventsMax) {
    const { slowWatchers, pendingEvents } = member;
    const sentence = `${slowWatchers} watchers of member ${name} cannot keep up: ${pendingEvents} events are pending.`;
    const advice = "Their clients read too slowly. Watch fewer keys, or process events asynchronously.";
    report(Severity.NOTE, "slow-watcher", [sentence, advice], { slowWatchers, pendingEvents });
  }
  if (member.busyMaxUs >= busyUsMax) {
    const sentence = `Member ${name} was stalled for ${formatMicroseconds(member.busyMaxUs)}, which delayed its requests.`;
    const advice = "Give it more CPU time, or read fewer keys per request.";
    report(Severity.WARNING, "busy-member", [sentence, advice], { busyMaxUs: member.busyMaxUs });
  }
  const newest = Math.max(...members.map(({ committedIndex }) => Number(committedIndex)));
  const behind = newest - Number(member.appliedIndex);
  // An etcd member reports no indexes.
  if (behind >= entriesBehindMax && member.committedIndex > 0n) {
    const sentence = `Member ${name} is ${behind} entries behind.`;
    const advice = "If the replication lag does not shrink, check the member's disk and network latency.";
    report(Severity.WARNING, "member-behind", [sentence, advice], { behind });
  }
  return found;
}

/** Both members of a pair report their clock difference, so duplicate findings are dropped. */
function findClocksApart(members: readonly MemberCondition[]): Finding[] {
  const found = new Map<string, Finding>();
  for (const member of members) {
    for (const peer of member.peers) {
      for (const one of checkClocks(member, peer, members)) {
        const name = `${one.kind} ${one.memberIds}`;
        if (!found.has(name)) found.set(name, one);
      }
    }
  }
  return [...found.values()];
}

function checkClocks(member: MemberCondition, peer: PeerCondition, members: readonly MemberCondition[]): Finding[] {
  const about = [member.memberId, peer.memberId].sort((a, b) => (a < b ? -1 : 1));
  // `at` is the peer's own status report, whereas `peer` is what `member` has measured about it.
  const at = members.find(({ memberId }) => memberId === peer.memberId);
  if (at === undefined || !peer.connected) return [];
  const [one, other] = about.map((id) => (id === at.memberId ? at : member).memberName) as [string, string];
  const { roundTripUs, clockDifferenceUs } = peer;
  const apart = clockDifferenceUs < 0n ? -clockDifferenceUs : clockDifferenceUs;
  // The estimate is off by up to half of the round trip that measured it.
  if (apart - roundTripUs / 2n < clockDifferenceUsMax) return [];
  const sentence = `The clocks of members ${one} and ${other} are ${formatMicroseconds(apart)} apart.`;
  const advice = "Synchronize both clocks with NTP.";
  const facts = { one, other, roundTripUs, clockDifferenceUs };
  return [finding({ severity: Severity.WARNING, kind: "clocks-apart", sentence, advice, about }, facts)];
}

function findSlowLeader(members: readonly MemberCondition[]): Finding[] {
  const better = findFasterDisk(members);
  if (better === undefined) return [];
  const [leader, best] = better;
  if (latestSyncUs(leader) < slowSyncUs) return [];
  const sentence = `The leader, member ${leader.memberName}, has a slow disk: its median fsync latency is ${formatMicroseconds(leader.syncMedianUs)}, against ${formatMicroseconds(best.syncMedianUs)} on member ${best.memberName}.`;
  const advice = `A transfer to member ${best.memberName} saves the other members' writes one round trip. Run: ${commandList(`move-leader ${best.memberId.toString(16)} --cluster`)}.`;
  const about = [leader.memberId, best.memberId];
  const facts = { leader: leader.memberName, better: best.memberName, betterId: best.memberId.toString(16) };
  return [finding({ severity: Severity.WARNING, kind: "leader-should-move", sentence, advice, about }, facts)];
}

/** One finding, which describes the slowest request and counts the others. */
function findSlowRequests(requests: readonly TraceSummary[]): Finding[] {
  const [slowest] = requests.filter(({ explanation }) => explanation !== "");
  if (slowest === undefined) return [];
  const { id, memberId, explanation } = slowest;
  const more = requests.length > 1 ? ` It was the slowest of ${requests.length} slow requests.` : "";
  const findingFields = {
    severity: Severity.NOTE,
    kind: "slow-request",
    sentence: `${explanation}.${more}`,
    advice: `Show its spans: ${commandList(`trace ${id}`)}.`,
    about: [memberId],
  } as const;
  return [finding(findingFields, { id })];
}

function formatMicroseconds(us: bigint): string {
  return formatDuration(Number(us) / 1000);
}
