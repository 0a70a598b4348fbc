// The table that `pnpm bench release` prints.
import { markdownTable } from "../table.mjs";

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
