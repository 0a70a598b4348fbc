// The section of bench/RESULTS.md for bench/results/scheduling.json.
import { markdownTable } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

/** CPU time of all threads for each request or event, and the part of it that scheduling and accounting take. */
export type SchedulingCost = Readonly<{ id: string; name: string; totalUs: number; us: number }>;

const addedPercent = ({ us, totalUs }: SchedulingCost): number => (100 * us) / (totalUs - us);

export function schedulingTable(rows: readonly SchedulingCost[]): string {
  const lines = rows.map((row) => [
    row.name,
    ...[row.totalUs, row.us].map((value) => value.toFixed(2)),
    `${addedPercent(row).toFixed(1)}%`,
  ]);
  return markdownTable(["benchmark", "CPU time, µs", "of it scheduling and accounting", "added"], lines);
}

export function schedulingText(run: Pick<Run, "date" | "machine"> & { rows: readonly SchedulingCost[] }): string {
  const sorted = run.rows.toSorted((one, other) => addedPercent(one) - addedPercent(other));
  const shown = sorted.filter((_, at) => [0, sorted.length >> 1, sorted.length - 1].includes(at));
  return `## Cost of scheduling and accounting

The time in the scheduler, the write queue and the counters of \`top\`, from profiles of the main threads (\`node bench/cpu-profile/scheduling.ts\`, ${provenance(run)}).
A profile cannot attribute their share of garbage collection, or the cost of smaller batches. These are the best, the median and the worst of ${sorted.length} loads.

${schedulingTable(shown)}`;
}
