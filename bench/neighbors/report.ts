// The section of docs/performance.md for bench/results/neighbors.json.
import { conditionsOf, type Run } from "../report/runs.ts";
import { type Comparison, neighborsTable } from "./outcome.ts";
import type { Shape } from "./run.ts";

export type NeighborsResult = Run & Readonly<{ shape: Shape; comparisons: readonly Comparison[] }>;

export function neighborsText(result: NeighborsResult): string {
  if (result.peer === undefined) throw new Error("neighbors.json has no peer: measure it with --peer");
  const { members, seconds, isViaFollower, isSameIdentity } = result.shape;
  const options = `${isViaFollower ? " --via-follower" : ""}${isSameIdentity ? " --same-identity" : ""}`;
  return `## Beside a noisy client

In \`pnpm bench neighbors --members ${members} --seconds ${seconds}${options}\` (${conditionsOf(result)}), the victim renews a 5 s lease, and sends the leader ten reads and ten writes a second with a timeout of 5 s. Its p99 is the worse of the two.
Each store ran once, on a new cluster.

${neighborsTable(result.comparisons)}`;
}
