// The section of bench/RESULTS.md on two members with a witness.
import { survivorOf } from "../gray-failures/goals.ts";
import { markdownTable, shown } from "../table.mjs";
import type { GrayRun } from "./gray-failures.ts";
import { provenance, type Run } from "./runs.ts";

/** `ratio` is that of the cluster with a witness, and `noise` that of a second one without. */
export type Cost = Readonly<{ name: string; without: number; ratio: number; noise: number }>;
export type CostRun = Pick<Run, "date" | "machine"> & Readonly<{ settings: Record<string, string>; costs: Cost[] }>;

export function costTable(costs: readonly Cost[]): string {
  const lines = costs.map(({ name, without, ratio, noise }) => [
    name,
    shown(without),
    ratio.toFixed(2),
    noise.toFixed(2),
  ]);
  return markdownTable(["both members", "no witness", "ratio with one", "ratio of a copy"], lines);
}

export function witnessText(faults: GrayRun & { shape: string[] }, cost: CostRun): string {
  const lines = faults.rows.map(({ scenario, median }) => [
    scenario,
    ...[survivorOf(median), median.balanced].map((seen) => `${seen?.down_s} (${seen?.failed})`),
  ]);
  return `## Two members with a witness

Seconds of downtime (failed requests) in one run of [\`pnpm bench gray-failures --witness\`](README.md#gray-failures) with \`${faults.shape.map((flag) => `-${flag}`).join(" ")}\`, ${provenance(faults)}. The witness is SeaweedFS on the clients' host.
Clients of both members have no goal if one vanishes or is starved, because it cannot send them away in time.

${markdownTable(["fault", "clients of the surviving member", "clients of both"], lines)}

\`pnpm bench witness\` runs three healthy clusters side by side, one with a witness. Under load, ratios are medians of ${cost.settings.rounds} alternating bursts, and are too noisy to show less than a fifth; ${provenance(cost)}.

${costTable(cost.costs)}`;
}
