// The section of bench/RESULTS.md for bench/results/release.json.
import { markdownTable } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

/** Per request: the time of all threads, and of the main thread. */
export type CpuTime = Readonly<{ totalUs: number; mainUs: number }>;
/** One sample for each member or cluster of a build. */
export type BuildCosts = Readonly<{ id: string; name: string; own: readonly CpuTime[]; peer: readonly CpuTime[] }>;

const mean = (samples: readonly CpuTime[], part: keyof CpuTime): number =>
  samples.reduce((sum, sample) => sum + sample[part], 0) / samples.length;

function rangeOf(samples: readonly CpuTime[]): string {
  const times = samples.map(({ totalUs }) => totalUs);
  return `${Math.min(...times).toPrecision(3)} to ${Math.max(...times).toPrecision(3)}`;
}

export function releaseTable(rows: readonly BuildCosts[]): string {
  const lines = rows.map(({ name, own, peer }) => [
    name,
    rangeOf(own),
    rangeOf(peer),
    ...(["totalUs", "mainUs"] as const).map((part) => (mean(own, part) / mean(peer, part)).toFixed(2)),
  ]);
  return markdownTable(["load", "this build, µs", "earlier build, µs", "ratio", "ratio of the main thread"], lines);
}

export function releaseText(
  run: Pick<Run, "date" | "machine"> & { peer: string; rows: readonly BuildCosts[] },
): string {
  return `## Small values against an earlier build

CPU time per request against ${run.peer}, with 256-byte values under 100,000 random keys (\`node bench/release.ts\`, ${provenance(run)}).
${run.rows[0]?.own.length} members or clusters of each build run at the same time. With idle cores, the main thread limits the throughput.
Ratios vary by about 0.05 between runs, and by more for transactions.

${releaseTable(run.rows)}`;
}
