// Serves `Diagnose`. Every member reports its condition, a snapshot of its health figures. The conditions are turned
// into findings, each one problem with a severity and advice. Findings are then grouped into causes and their symptoms,
// and the cluster's reactions, such as a leader change, are attached to the causes.
import type { CoreView } from "@quorate/core";
import type { RpcResult } from "@quorate/core/contract";
import { AlarmType, type DiagnoseRequest, DiagnoseResponse, TracesRequest } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { explainImpact, withImpactInAdvice } from "./explain-impact.js";
import { findCauses } from "./find-causes.js";
import { type Evidence, findProblems } from "./find-problems.js";
import { mergeConditions, mergeLeaderChanges, mergeLinks } from "./merge-views.js";
import type { TracesHandler } from "./traces-handler.js";

/** A diagnosis reports requests that took at least this long and began within `reportWindowMs`. */
const slowRequestUs = 300_000n;
const reportWindowMs = 600_000;

/** The findings of other features. It must not reject. */
export type MoreFindings = (members: readonly MemberCondition[]) => Promise<Finding[]>;

/**
 * Collects the conditions and slow requests of all members, and analyzes them. `relayed` holds the conditions that the
 * client got from other endpoints, which stand in for the members that this one cannot reach.
 */
export async function diagnose(
  { state, leadership, memberConditions, options, ports }: CoreView<"state" | "leadership" | "memberConditions">,
  { relayed }: DiagnoseRequest,
  traces: TracesHandler,
  moreFindings: MoreFindings,
): Promise<RpcResult<DiagnoseResponse>> {
  const slow = TracesRequest.create({ minDurationUs: slowRequestUs, limit: 1000n });
  const [collected, listing] = await Promise.all([memberConditions.all({ isPatient: true }), traces.list(slow)]);
  const members = mergeConditions(collected, relayed?.members ?? []);
  const sinceUs = (ports.clock.wallMs() - reportWindowMs) * 1000;
  const slowRequests =
    "fault" in listing ? [] : listing.response.traces.filter(({ startUs }) => Number(startUs) >= sinceUs);
  const alarms = state.alarms.list(AlarmType.NONE);
  const hasLeader = leadership.leader !== undefined;
  const more = await moreFindings(members);
  const { heartbeatMs } = options.raft;
  const { revision, compactedRevision } = state.mvcc;
  const uncompactedRevision = revision === compactedRevision ? undefined : revision;
  return {
    response: analyzeCluster(
      { members, hasLeader, alarms, uncompactedRevision, heartbeatMs, slowRequests, nowMs: ports.clock.wallMs() },
      more,
    ),
  };
}

/** @param more the findings of other features. */
export function analyzeCluster(evidence: Evidence, more: readonly Finding[] = []): DiagnoseResponse {
  const { members, heartbeatMs } = evidence;
  const findings = [...findProblems(evidence), ...more].sort((a, b) => b.severity - a.severity);
  const network = { links: mergeLinks(members, heartbeatMs), leaderChanges: mergeLeaderChanges(members) };
  const analysis = explainImpact(findCauses(findings, evidence), network, evidence);
  return DiagnoseResponse.create({
    findings: withImpactInAdvice(findings, analysis),
    members: [...members],
    network,
    analysis,
  });
}
