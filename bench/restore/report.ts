// The results of `pnpm bench restore`, and their section of docs/performance.md.
import { type Conditions, conditionsOf } from "../report/runs.ts";
import { markdownTable, median, shown } from "../table.mjs";

/** `totalSeconds` and `cpuSeconds` cover the restore and the start. `restoreMb` is the restore's peak resident memory. */
export type Sample = Readonly<{ restoreSeconds: number; totalSeconds: number; cpuSeconds: number; restoreMb: number }>;
type Row = Readonly<{ name: string; keys: number; samples: readonly (readonly Sample[])[] }>;
export type RestoreRun = Conditions & Readonly<{ turns: number; rows: Row[] }>;

const columns = {
  totalSeconds: "until the first read, s",
  restoreSeconds: "restore alone, s",
  cpuSeconds: "CPU time of both, s",
  restoreMb: "restore's memory, MB",
} as const satisfies Record<keyof Sample, string>;

export function restoreText(run: RestoreRun): string {
  const lines = run.rows.map(({ name, keys, samples }) => [
    `${shown(keys)} ${name}`,
    ...(Object.keys(columns) as (keyof Sample)[]).map((figure) =>
      samples.map((side) => shown(median(side.map((sample) => sample[figure])))).join(" / "),
    ),
  ]);
  return `## From a snapshot to the first read

\`pnpm bench restore\` (${conditionsOf(run)}) restores a snapshot of etcd whose keys were written in random order, starts one member, and waits for a linearizable read. Quorate builds its index in the restore, and etcd at the start. Figures are medians of ${run.turns} alternating runs.

${markdownTable(["Quorate / etcd", ...Object.values(columns)], lines)}`;
}
