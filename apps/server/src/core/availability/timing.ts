import { type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";

/** Shorter delays come from TCP and the scheduler on any healthy host. */
const periodMsMin = 1000;
/** About so many probes a tick pass between all followers. With more, an overloaded cluster would not recover. */
const probesPerTick = 9;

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

/** Ticks between two probes of a link between followers, while any link is in doubt. */
export function probeTicks(peers: number): number {
  return Math.max(1, Math.floor((peers - 1) ** 2 / probesPerTick));
}
