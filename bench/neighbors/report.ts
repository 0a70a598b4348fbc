// The section of docs/performance.md for bench/results/neighbors.json and flood.json.
import { conditionsOf, type Run } from "../report/runs.ts";
import { median } from "../table.mjs";
import { type Comparison, neighborsTable, type Outcome } from "./outcome.ts";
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

export function floodText(result: NeighborsResult): string {
  const figuresOf = (outcome: Outcome | undefined): Record<"p99Ms" | "perSecond", number> => {
    if (outcome === undefined || "error" in outcome || outcome.noise === undefined)
      throw new Error("flood.json has a run without a result: measure it again, with --peer");
    const { victim, noise } = outcome;
    const perSecond = (noise.requests.count - noise.requests.failed) / noise.seconds;
    return { p99Ms: Math.max(victim.reads.p99Ms, victim.writes.p99Ms), perSecond };
  };
  const ratioOf = (name: "p99Ms" | "perSecond"): string => {
    const ratios = result.comparisons.map(({ quorate, peer }) => figuresOf(quorate)[name] / figuresOf(peer)[name]);
    return `${median(ratios).toFixed(2)} (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`;
  };
  return `New members still compile their code. With \`--members ${result.shape.members} --seconds ${result.shape.seconds} --scenarios puts\`, the victim's p99 is ${ratioOf("p99Ms")} of etcd's and the flood's throughput ${ratioOf("perSecond")}.
These are medians of ${result.comparisons.length} pairs (${conditionsOf(result)}).`;
}
