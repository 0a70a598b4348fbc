import { type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";

/** Shorter delays come from TCP and the scheduler on any healthy host. */
const periodMsMin = 1000;

/** All times of this folder derive from these. */
export type Timing = Readonly<{
  heartbeatMs: number;
  electionMs: number;
  /** The election timeout, but at least a second. */
  periodMs: number;
  requestTimeoutMs: number;
}>;

export function timingOf({ raft, limits }: Pick<CoreOptions, "raft" | "limits">): Timing {
  const electionMs = electionTimeoutMs(raft);
  const periodMs = Math.max(electionMs, periodMsMin);
  return { heartbeatMs: raft.heartbeatMs, electionMs, periodMs, requestTimeoutMs: limits.requestTimeoutMs };
}
