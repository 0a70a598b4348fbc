// Serves `Diagnose`. Every member reports its condition, a snapshot of its health figures. The conditions are turned
// into findings, each one problem with a severity and advice. Findings are then grouped into causes and their symptoms,
// and the cluster's reactions, such as a leader change, are attached to the causes.
import {
  AlarmType,
  type DiagnoseRequest,
  DiagnoseResponse,
  type Finding,
  type MemberCondition,
  TracesRequest,
} from "@quorate/proto";
import type { RpcResult } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { explainImpact, withImpactInAdvice } from "./explain-impact.js";
import { findCauses } from "./find-causes.js";
import { type Evidence, findTroubles } from "./find-troubles.js";
import { mergeConditions, mergeLeaderChanges, mergeLinks } from "./merge-views.js";
import type { TraceAnswers } from "./trace-answers.js";

/** A diagnosis reports requests that took at least this long and began within `mentionedMs`. */
const slowRequestUs = 300_000n;
const mentionedMs = 600_000;

/** The findings of other features. It must not reject. */
export type MoreFindings = (members: readonly MemberCondition[]) => Promise<Finding[]>;

/** Collects the conditions and slow requests of all members, and analyzes them. */
export async function diagnose(
  {
    state,
    leadership,
    memberConditions: conditions,
    options,
    ports,
  }: KernelView<"state" | "leadership" | "memberConditions">,
  { relayed }: DiagnoseRequest,
  traces: TraceAnswers,
  moreFindings: MoreFindings,
): Promise<RpcResult<DiagnoseResponse>> {
  const slow = TracesRequest.create({ minDurationUs: slowRequestUs, limit: 1000n });
  const [heard, told] = await Promise.all([conditions.all({ isPatient: true }), traces.list(slow)]);
  const members = mergeConditions(heard, relayed?.members ?? []);
  const sinceUs = (ports.clock.wallMs() - mentionedMs) * 1000;
  const slowRequests =
    "errorDetail" in told ? [] : told.response.traces.filter(({ startUs }) => Number(startUs) >= sinceUs);
  const alarms = state.alarms.list(AlarmType.NONE);
  const hasLeader = leadership.leader !== undefined;
  const more = await moreFindings(members);
  const { heartbeatMs } = options.raft;
  return {
    response: judgeCluster(
      { members, hasLeader, alarms, heartbeatMs, slowRequests, nowMs: ports.clock.wallMs() },
      more,
    ),
  };
}

/** @param more the findings of other features. */
export function judgeCluster(evidence: Evidence, more: readonly Finding[] = []): DiagnoseResponse {
  const { members, heartbeatMs } = evidence;
  const findings = [...findTroubles(evidence), ...more].sort((a, b) => b.severity - a.severity);
  const network = { links: mergeLinks(members, heartbeatMs), leaderChanges: mergeLeaderChanges(members) };
  const analysis = explainImpact(findCauses(findings, evidence), network, evidence);
  return DiagnoseResponse.create({
    findings: withImpactInAdvice(findings, analysis),
    members: [...members],
    network,
    analysis,
  });
}
