import { type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";
import { thresholds } from "../contract/thresholds.js";

/** The base times of fault masking, which moves clients and the leadership away from a faulty member. */
export type Timing = Readonly<{
  heartbeatMs: number;
  electionTicks: number;
  electionMs: number;
  /** The unit of most fault masking thresholds: the election timeout, but at least a second. */
  periodMs: number;
  requestTimeoutMs: number;
}>;

export function timingOf({ raft, limits }: Pick<CoreOptions, "raft" | "limits">): Timing {
  const electionMs = electionTimeoutMs(raft);
  const periodMs = Math.max(electionMs, thresholds.periodMsMin);
  const { heartbeatMs, electionTicks } = raft;
  return { heartbeatMs, electionTicks, electionMs, periodMs, requestTimeoutMs: limits.requestTimeoutMs };
}
