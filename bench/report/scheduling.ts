// The section of bench/RESULTS.md for bench/results/scheduling.json.
import { markdownTable } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

/** CPU time of all threads for each request or event, and the part of it that scheduling and accounting take. */
export type SchedulingCost = Readonly<{ id: string; name: string; totalUs: number; us: number }>;

export function schedulingTable(rows: readonly SchedulingCost[]): string {
  const lines = rows.map(({ name, us, totalUs }) => [
    name,
    ...[totalUs, us].map((value) => value.toFixed(2)),
    `${((100 * us) / (totalUs - us)).toFixed(1)}%`,
  ]);
  return markdownTable(["benchmark", "CPU time, µs", "of it scheduling and accounting", "added"], lines);
}

export function schedulingText(run: Pick<Run, "date" | "machine"> & { rows: readonly SchedulingCost[] }): string {
  return `## Cost of scheduling and accounting

The time in the scheduler, the write queue and the counters of \`top\`, from profiles of the main threads (\`node bench/cpu-profile/scheduling.ts\`, ${provenance(run)}).
The budget is 5%. A profile cannot attribute their share of garbage collection, or the cost of smaller batches.

${schedulingTable(run.rows)}`;
}
