import {
  AlarmType,
  type DiagnoseRequest,
  DiagnoseResponse,
  type Finding,
  type MemberCondition,
  TracesRequest,
} from "@quorate/proto";
import type { Told } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { findTroubles } from "./find-troubles.js";
import { mergeConditions, mergeLeaderChanges, mergeLinks } from "./merge-views.js";
import type { TraceAnswers } from "./trace-answers.js";

/** Requests that took this long are mentioned in a diagnosis, for so many minutes. */
const slowRequestUs = 300_000n;
const mentionedMs = 600_000;

/** The findings of other features. It must not reject. */
export type MoreFindings = (members: readonly MemberCondition[]) => Promise<Finding[]>;

/** Asks all members for their condition and their slow requests, and says what is wrong. */
export async function diagnose(
  { state, leadership, conditions, options, ports }: KernelView<"state" | "leadership" | "conditions">,
  { relayed }: DiagnoseRequest,
  traces: TraceAnswers,
  moreFindings: MoreFindings,
): Promise<Told<DiagnoseResponse>> {
  const slow = TracesRequest.create({ minDurationUs: slowRequestUs, limit: 1000n });
  const [heard, told] = await Promise.all([conditions.all(), traces.list(slow)]);
  const members = mergeConditions(heard, relayed?.members ?? []);
  const sinceUs = (ports.clock.wallMs() - mentionedMs) * 1000;
  const slowRequests = "fault" in told ? [] : told.answer.traces.filter(({ startUs }) => Number(startUs) >= sinceUs);
  const alarms = state.alarms.list(AlarmType.NONE);
  const hasLeader = leadership.leader !== undefined;
  const findings = findTroubles({
    members,
    hasLeader,
    alarms,
    heartbeatMs: options.raft.heartbeatMs,
    slowRequests,
    nowMs: ports.clock.wallMs(),
  });
  findings.push(...(await moreFindings(members)));
  findings.sort((a, b) => b.severity - a.severity);
  const network = { links: mergeLinks(members, options.raft.heartbeatMs), leaderChanges: mergeLeaderChanges(members) };
  return { answer: DiagnoseResponse.create({ findings, members, network }) };
}
