// Chooses the stages that this machine runs, and estimates how long they take.
import { estimateSeconds } from "../suites/schedule.ts";
import type { Stage } from "./stages.ts";

/** `names` are stages, or groups such as `bench`. `without` is a need, and `shard` has the form `2/8`. */
export type Choice = Readonly<{ names: readonly string[]; without?: string | undefined; shard?: string | undefined }>;

/** It ignores which stages have passed, so that all machines divide the work in the same way. */
export function choose(stages: readonly Stage[], { names, without, shard = "1/1" }: Choice): Stage[] {
  const named = names.flatMap((name) => {
    const found = stages.filter((stage) => `${stage.name}/`.startsWith(`${name}/`));
    if (found.length === 0) throw new Error(`this run has no stage ${name}; --status lists its stages`);
    return found;
  });
  const wanted = names.length > 0 ? [...new Set(named)] : stages;
  return shardOf(
    wanted.filter(({ needs }) => !needs.some((need) => need === without)),
    shard,
  );
}

/** Gives each stage, beginning with the longest, to the shard that has the least work so far. */
function shardOf(stages: readonly Stage[], shard: string): Stage[] {
  const [, index = 0, count = 0] = /^(\d{1,2})\/(\d{1,2})$/.exec(shard)?.map(Number) ?? [];
  if (index < 1 || index > count) throw new Error(`--shard takes a part and their number, such as 2/8, not "${shard}"`);
  const loads = new Array<number>(count).fill(0);
  const own = new Set<Stage>();
  for (const stage of stages.toSorted((a, b) => b.seconds - a.seconds)) {
    const least = Math.min(...loads);
    const at = loads.indexOf(least);
    loads[at] = least + stage.seconds;
    if (at === index - 1) own.add(stage);
  }
  return stages.filter((stage) => own.has(stage));
}

/**
 * The jobs for the scheduler of suites, in batches that must not overlap. A measurement runs alone.
 * `long-tests` has its own batch, because only `sim` tolerates its load.
 */
export function batchesOf(stages: readonly Stage[]) {
  const jobs = stages.map((stage) => ({ ...(stage.suite ?? { lock: "machine" as const }), ...stage }));
  const start = stages.findIndex(({ name }) => name === "long-tests");
  if (start < 0) return [jobs];
  const end = start + (stages[start + 1]?.name === "sim" ? 2 : 1);
  return [jobs.slice(0, start), jobs.slice(start, end), jobs.slice(end)];
}

/** On two cores, without the builds. */
export const minutesOf = (stages: readonly Stage[]): number =>
  Math.ceil(batchesOf(stages).reduce((sum, batch) => sum + estimateSeconds(batch), 0) / 60);
