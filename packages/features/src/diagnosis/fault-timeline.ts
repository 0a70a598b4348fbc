// Estimates when faults began and symptoms occurred, so that a fault is never blamed for an earlier symptom. All times
// in this file are milliseconds on the wall clock of the member that serves the diagnosis.
import { type FindingKind, factOf } from "@quorate/core/condition";
import type { OnsetKind } from "@quorate/core/tracing";
import type { Finding, LeaderChange, MemberCondition } from "@quorate/proto/internal";
import type { Evidence } from "./find-problems.js";

type EvidenceSubset = Pick<Evidence, "members" | "nowMs">;
type Members = EvidenceSubset["members"];

/** Allows for faults being detected only at ticks, and for errors in the estimated clock differences. */
const toleranceMs = 1000;
/** Findings cover the last minute, so a fault whose onset is unknown explains nothing before that. */
const findingsWindowMs = 60_000;
/** A shortage of CPU time is detected only after the pauses that it causes have recurred for up to this long. */
const cpuDetectionDelayMs = 10_000;

/**
 * Whether the fault behind a finding had begun by `timeMs`. `known` holds the members' reports and the current time.
 */
export function hadBegun(fault: Finding, timeMs: number, known: EvidenceSubset): boolean {
  return (onsetOf(fault, known) ?? known.nowMs - findingsWindowMs) <= timeMs + toleranceMs;
}

/** When a finding about a past event happened. Undefined for a finding about the present. */
export function timeOfSymptom(
  symptom: Finding,
  known: EvidenceSubset & Pick<Evidence, "slowRequests">,
): number | undefined {
  const { members, slowRequests } = known;
  if (symptom.kind === "slow-disk") return onsetOf(symptom, known);
  if (symptom.kind === "busy-member") {
    const startMs = onsetOf(symptom, known);
    return startMs === undefined ? undefined : startMs + Number(factOf(symptom, "busyMaxUs")) / 1000;
  }
  const request = symptom.kind === "slow-request" && slowRequests.find(({ id }) => id === factOf(symptom, "id"));
  return request ? toLocalClockMs(request.startUs + request.durationUs, request.memberId, members) : undefined;
}

export function timeOfChange({ timeUs, leaderId }: LeaderChange, members: Members): number {
  return toLocalClockMs(timeUs, leaderId, members);
}

/** When a fault began. Members report these onsets by kind: "silent" and "late" describe how a peer responds. */
function onsetOf(fault: Finding, { members, nowMs }: EvidenceSubset): number | undefined {
  const isAbout = (id: bigint): boolean => fault.memberIds.includes(id);
  const reported = (kind: OnsetKind, matches: (reporter: bigint, peer: bigint) => boolean): number[] =>
    members.flatMap(({ memberId, onsets }) =>
      onsets
        .filter((one) => one.kind === kind && matches(memberId, one.peerId))
        .map(({ timeUs }) => toLocalClockMs(timeUs, memberId, members)),
    );
  // `own` is the first onset that an affected member reports of itself, and `ofLinks` the first on an affected link.
  const own = (kind: OnsetKind): number | undefined => earliest(reported(kind, isAbout));
  const ofLinks = (kind: OnsetKind): number | undefined =>
    earliest(
      reported(kind, (reporter, peer) =>
        fault.memberIds.length > 1 ? [reporter, peer].every(isAbout) : [reporter, peer].some(isAbout),
      ),
    );
  // A member has been absent since the last of its peers lost contact. An earlier loss concerned only one link.
  const seenByAll = (kind: OnsetKind): number | undefined => latest(reported(kind, (_, peer) => isAbout(peer)));
  switch (fault.kind as FindingKind) {
    case "slow-disk":
    case "disk-stalled":
      return own("disk");
    case "disk-full":
      return own("disk-full");
    case "memory-pressure":
      return own("memory");
    case "cpu-saturated":
    case "cpu-throttled": {
      const [noticedMs, pausedMs] = [own("cpu"), own("pauses")];
      if (noticedMs === undefined) return pausedMs ?? seenByAll("late");
      return Math.max(Math.min(noticedMs, pausedMs ?? noticedMs), noticedMs - cpuDetectionDelayMs);
    }
    case "slow-link":
      return ofLinks("late");
    case "cut-link":
    case "peer-refused":
      return ofLinks("silent");
    case "member-away":
    case "repairing":
    case "certificate-expired":
      return seenByAll("silent");
    case "busy-member": {
      const member = members.find(({ memberId }) => isAbout(memberId));
      return member?.busyMaxTimeUs ? toLocalClockMs(member.busyMaxTimeUs, member.memberId, members) : undefined;
    }
    case "dominant-client": {
      const seconds = factOf(fault, "firstAgoSeconds");
      return seconds === undefined ? undefined : nowMs - 1000 * (Number(seconds) + 1);
    }
    default:
      return undefined;
  }
}

function toLocalClockMs(timeUs: bigint, reporter: bigint, [localMember]: readonly MemberCondition[]): number {
  return (
    Number(timeUs - (localMember?.peers.find(({ memberId }) => memberId === reporter)?.clockDifferenceUs ?? 0n)) / 1000
  );
}

function earliest(times: readonly number[]): number | undefined {
  return times.length === 0 ? undefined : Math.min(...times);
}

function latest(times: readonly number[]): number | undefined {
  return times.length === 0 ? undefined : Math.max(...times);
}
