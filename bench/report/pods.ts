// The section of docs/performance.md for `pnpm bench pods`.
import type { Figures, Shape } from "../pods/workload.ts";
import { markdownTable } from "../table.mjs";
import { conditionsOfAll, type Run } from "./runs.ts";

export type PodsResult = Run & Readonly<{ shape: Shape; figures: Readonly<{ quorate: Figures; peer: Figures }> }>;

/** The same workload with compressible and with incompressible values. */
export type PodsPair = readonly [compressible: PodsResult, random: PodsResult];

/** By the name of the figure, in the order of the table. */
const steps = {
  loadSeconds: ["load", "s"],
  writtenGB: ["bytes written to disk by the load", "GB"],
  fileGB: ["database file", "GB"],
  listSeconds: ["list in pages of 10,000", "s"],
  listP99Ms: ["write p99 during the list", "ms"],
  snapshotSeconds: ["`snapshot save`", "s"],
  compactSeconds: ["compact half of the file", "s"],
  compactP99Ms: ["write p99 during the compaction", "ms"],
  defragSeconds: ["defragment", "s"],
  defragP99Ms: ["write p99 during the defragmentation", "ms"],
  failed: ["failed requests", ""],
  joinSeconds: ["add a member", "s"],
  peakMB: ["peak anonymous memory", "MB"],
  restartSeconds: ["restart", "s"],
} as const;

const shown = (value = Number.NaN): string => Number(value.toPrecision(3)).toLocaleString("en");

export function podsText(results: PodsPair): string {
  const { pods, podBytes } = results[0].shape;
  const lines = Object.entries(steps).map(([step, [title, unit]]) => [
    title,
    ...results.map(({ figures: { quorate, peer } }) => `${shown(quorate[step])} / ${shown(peer[step])} ${unit}`.trim()),
  ]);
  return `## With gigabytes of Kubernetes pods

The command is \`pnpm bench pods\`, with \`--random\` for incompressible values such as encrypted secrets (${conditionsOfAll(results)}).
One member holds ${pods.toLocaleString("en")} synthetic pods of ${podBytes / 1000} kB and as much history, loaded through the official Go client. During the later steps it gets 300 pod updates and
300 small puts a second, and has one watcher. Quorate has \`--memory-limit=1GiB\`. A p99 is the worse of the update's and its watch event's.

${markdownTable(["Quorate / etcd", "compressible values", "incompressible values"], lines)}

The compaction has already rewritten Quorate's file, so its defragmentation here is not that of a fragmented file. The times of both stores depend on how much of their files stays in the page cache.`;
}
