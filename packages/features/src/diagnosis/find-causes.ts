import { type Cause, type FindingKind, factOf } from "@quorate/core/condition";
import type { Finding } from "@quorate/proto/internal";
import { findCommonMembers, findSharedShortages } from "./find-common-causes.js";
import { hadBegun, timeOfSymptom } from "./fault-timeline.js";
import { isQuorumLost } from "./find-absent.js";
import { isRoundTripCpuBound } from "./find-cpu-shortage.js";
import type { Evidence } from "./find-problems.js";
import { mergeLeaderChanges } from "./merge-views.js";
import type { WaitKind } from "./wait-cause.js";

type EvidenceSubset = Pick<Evidence, "members" | "slowRequests" | "nowMs">;

/** The findings that any delay at a member can cause. "witness-alone": one of two voters serves without the other. */
const lagKinds: FindingKind[] = ["member-behind", "slow-request", "no-leader", "witness-alone"];
const cpuShortageEffects: FindingKind[] = ["slow-link", "cut-link", "busy-member", "slow-watcher", ...lagKinds];

/**
 * The symptoms that each kind of finding can cause at the same member. A symptom goes to the earliest row that explains
 * it, and earlier rows come first among causes of the same severity.
 */
const effects = new Map<string, readonly FindingKind[]>([
  ["witness-waiting", ["no-leader"]],
  ["repairing", ["member-away", "cut-link", "different-data", ...lagKinds]],
  ["corrupt-database", ["different-data", "disk-stalled", ...lagKinds]],
  ["probable-bug", lagKinds],
  ["prefix-fills-quota", ["quota-reached", "near-quota"]],
  ["quota-reached", ["quota-reached", "near-quota", "measuring-prefixes"]],
  ["certificate-expired", ["cut-link", "peer-refused", ...lagKinds]],
  ["peer-refused", lagKinds],
  ["member-away", lagKinds],
  ["disk-full", ["disk-stalled", "slow-disk", ...lagKinds]],
  ["disk-stalled", ["slow-disk", "leader-should-move", "busy-member", ...lagKinds]],
  ["memory-pressure", ["busy-member", "slow-request"]],
  ["cpu-throttled", cpuShortageEffects],
  ["cpu-saturated", cpuShortageEffects],
  ["cut-link", lagKinds],
  ["slow-link", lagKinds],
  ["slow-disk", ["leader-should-move", ...lagKinds]],
  ["dominant-client", ["busy-member", "slow-watcher", "member-behind", "slow-request"]],
  ["near-quota", ["near-quota", "measuring-prefixes"]],
  ["busy-member", ["slow-request"]],
] satisfies [FindingKind, readonly FindingKind[]][]);
const order = [...effects.keys()];

const linkWaits: WaitKind[] = ["election", "unreachable", "link", "down"];
const diskWaits: WaitKind[] = ["election", "disk", "work", "stalled"];
/** The waits of requests that a fault of a link or a disk can cause. Other faults can cause any. */
const waitKindsByFault = new Map<string, readonly string[]>([
  ["certificate-expired", linkWaits],
  ["peer-refused", linkWaits],
  ["cut-link", linkWaits],
  ["slow-link", linkWaits],
  ["disk-full", diskWaits],
  ["disk-stalled", diskWaits],
  ["slow-disk", diskWaits],
] satisfies [FindingKind, WaitKind[]][]);

/** Findings that apply to the whole cluster whichever member they name, since all members store the same data. */
const clusterWideKinds: readonly string[] = [
  "quota-reached",
  "near-quota",
  "measuring-prefixes",
] satisfies FindingKind[];

/** Groups findings (diagnosed problems) into causes, the worst first. Each appears once, as a cause or as a symptom. */
export function findCauses(findings: readonly Finding[], known: EvidenceSubset): Cause[] {
  // A finding that an expired certificate explains is not grouped with others, so that it becomes that cause's symptom.
  const isOfCertificate = (one: Finding): boolean =>
    findings.some((cause) => cause.kind === "certificate-expired" && explains(cause, one, known));
  const ungrouped = findings.filter((one) => !isOfCertificate(one));
  const grouped = [findCommonMembers, findSharedShortages].flatMap((find) => find(ungrouped, known.members));
  const single = findings.filter((one) => !grouped.some(({ symptoms }) => symptoms.includes(one)));
  const candidates = [...grouped, ...single.map((finding): Cause => ({ finding, symptoms: [], reactions: [] }))];
  const causes: Cause[] = [];
  for (const candidate of candidates.sort((a, b) => rankOf(a) - rankOf(b))) {
    const parts = candidate.symptoms.length > 0 ? candidate.symptoms : [candidate.finding];
    const explainsAll = (one: Finding): boolean => parts.every((part) => explains(one, part, known));
    const cause =
      causes.find(({ finding }) => explainsAll(finding)) ?? causes.find(({ symptoms }) => symptoms.some(explainsAll));
    if (cause === undefined) causes.push(candidate);
    else cause.symptoms.push(...parts);
  }
  return causes.map(summarize).sort((a, b) => b.finding.severity - a.finding.severity);
}

function rankOf({ finding }: Cause): number {
  return order.includes(finding.kind) ? order.indexOf(finding.kind) : order.length;
}

function explains(cause: Finding, symptom: Finding, known: EvidenceSubset): boolean {
  const { members, slowRequests } = known;
  if (effects.get(cause.kind)?.includes(symptom.kind as FindingKind) !== true) return false;
  const timeMs = timeOfSymptom(symptom, known);
  if (timeMs !== undefined && !hadBegun(cause, timeMs, known)) return false;
  const involvesAnyOf = (ids: readonly bigint[]): boolean => ids.some((id) => cause.memberIds.includes(id));
  if (clusterWideKinds.includes(symptom.kind)) return true;
  if (symptom.kind === "peer-refused")
    return involvesAnyOf(symptom.memberIds) && /expired/.test(factOf(symptom, "reason") ?? "");
  if (cause.kind === "certificate-expired" && !hasDisconnected(cause, members)) return false;
  switch (symptom.kind) {
    case "no-leader":
      if (cause.kind === "witness-waiting") return true;
      // A lost quorum stays a cause of its own, so that its advice on recovery is shown.
      if (isQuorumLost(members)) return false;
      if (symptom.memberIds.length > 0) return involvesAnyOf(symptom.memberIds);
      return members.some(({ memberId, learner }) => !learner && involvesAnyOf([memberId]));
    case "slow-request": {
      // What the request spent most of its time waiting for, and at which members.
      const wait = slowRequests.find(({ id }) => id === factOf(symptom, "id"))?.wait;
      if (wait?.kind === "election" && (cause.kind === "slow-disk" || cause.kind === "disk-full"))
        return involvesAnyOf(wait.memberIds) && hasTransferredLeadershipForDisk(cause, members);
      return (
        wait !== undefined &&
        involvesAnyOf(wait.memberIds) &&
        waitKindsByFault.get(cause.kind)?.includes(wait.kind) !== false
      );
    }
    case "cut-link":
      // A member that has responded to the diagnosis has enough CPU time to use its links.
      if (cause.kind.startsWith("cpu-") && members.some((one) => !one.silent && involvesAnyOf([one.memberId])))
        return false;
      return involvesAnyOf(symptom.memberIds);
    case "slow-link": {
      const [one, other] = members.filter(({ memberId }) => symptom.memberIds.includes(memberId));
      const roundTripUs = BigInt(factOf(symptom, "roundTripUs") ?? 0);
      return (
        involvesAnyOf(symptom.memberIds) &&
        one !== undefined &&
        other !== undefined &&
        isRoundTripCpuBound(roundTripUs, one, other)
      );
    }
    case "leader-should-move":
      return involvesAnyOf(symptom.memberIds.slice(0, 1));
    default:
      return involvesAnyOf(symptom.memberIds);
  }
}

/** A slow or full disk delays no heartbeat, so it causes an election only if the leader hands over because of it. */
function hasTransferredLeadershipForDisk({ memberIds }: Finding, members: EvidenceSubset["members"]): boolean {
  return mergeLeaderChanges(members).some(
    ({ previousId, reason }) => memberIds.includes(previousId) && (reason === "disk-stalled" || reason === "slow-disk"),
  );
}

/**
 * Open connections outlive a certificate, so its expiry causes faults only once a member has no peer connection left.
 */
function hasDisconnected(expired: Finding, members: EvidenceSubset["members"]): boolean {
  if (!/\bpeer-(client-)?cert-file/.test(factOf(expired, "source") ?? "")) return false;
  return members.some(
    ({ memberId, peers }) => expired.memberIds.includes(memberId) && !peers.some((peer) => peer.connected),
  );
}

function summarize({ finding, symptoms }: Cause): Cause {
  const severity = Math.max(finding.severity, ...symptoms.map((one) => one.severity));
  const advice = chooseAction(finding, symptoms);
  const sorted = symptoms.toSorted((a, b) => b.severity - a.severity);
  return { finding: { ...finding, severity, advice }, symptoms: sorted, reactions: [] };
}

/** Chooses the advice for a cause. It must be sufficient, since the advice of the symptoms is not shown. */
function chooseAction({ kind, advice }: Finding, symptoms: readonly Finding[]): string {
  if (kind !== "prefix-fills-quota") return advice;
  // Both kinds have the same advice, which covers the alarm if it is active.
  const shortage = symptoms.find((one) => one.kind === "quota-reached" || one.kind === "near-quota");
  return shortage === undefined ? advice : `${advice} ${shortage.advice}`;
}
