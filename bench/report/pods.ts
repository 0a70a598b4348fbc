// The comparisons of `pnpm bench pods` with etcd, for docs/performance.md, bench/RESULTS.md and README.md.
import type { Figures, Shape } from "../pods/workload.ts";
import { markdownTable } from "../table.mjs";
import { conditionsOf, type Run } from "./runs.ts";

export type PodsResult = Run & Readonly<{ shape: Shape; figures: Readonly<{ quorate: Figures; peer: Figures }> }>;

type Row = readonly [figure: string, title: string, unit: string, ratioMax?: number];

const rows: readonly Row[] = [
  ["loadSeconds", "load", "s", 0.7],
  ["writtenGB", "bytes written to disk by that load", "GB", 0.8],
  ["fileGB", "database file", "GB", 0.3],
  ["listSeconds", "list in pages of 10,000", "s", 1],
  ["listP99Ms", "write p99 during that list", "ms", 0.5],
  ["snapshotSeconds", "`snapshot save`", "s", 1],
  ["snapshotP99Ms", "write p99 during that snapshot", "ms", 0.5],
  ["compactSeconds", "compact half of the file", "s", 0.5],
  ["compactP99Ms", "write p99 during that compaction", "ms", 0.5],
  ["defragSeconds", "defragment", "s"],
  ["defragP99Ms", "write p99 during that defragmentation", "ms"],
  ["failed", "failed requests", ""],
  ["joinSeconds", "a new member installs the compacted data", "s", 1],
  ["peakMB", "peak anonymous memory", "MB"],
  ["restartSeconds", "restart", "s"],
];
const headlines = ["loadSeconds", "fileGB", "listSeconds", "snapshotSeconds", "snapshotP99Ms", "compactSeconds"];

export const shown = (value: number | undefined, unit: string): string =>
  `${Number((value ?? Number.NaN).toPrecision(3)).toLocaleString("en")} ${unit}`.trim();

function cellsOf({ figures: { quorate, peer } }: PodsResult, [figure, title, unit, ratioMax]: Row): string[] {
  const ratio = (quorate[figure] ?? Number.NaN) / (peer[figure] ?? Number.NaN);
  const target =
    ratioMax === undefined ? "" : `${ratio.toFixed(2)}; target ${ratioMax}${ratio > ratioMax ? ", missed" : ""}`;
  return [title, shown(quorate[figure], unit), shown(peer[figure], unit), target];
}

const dataOf = ({ shape }: PodsResult): string =>
  `${shape.pods.toLocaleString("en")} synthetic pods of ${shape.podBytes / 1000} kB and as much history`;

export function podsText(result: PodsResult): string {
  const lines = rows.map((row) => cellsOf(result, row));
  return `## With gigabytes of Kubernetes pods

\`pnpm bench pods\`: ${conditionsOf(result)}, one run of each, one after the other.
One member holds ${dataOf(result)}, loaded through the official Go client. During the later steps it gets 300 pod updates and
300 small puts a second, and has one watcher. Quorate has \`--memory-limit=1GiB\`. A p99 is the worse of the update's and its watch event's.

${markdownTable(["step", "Quorate", "etcd", "ratio"], lines)}

[All results](../bench/RESULTS.md#other-shapes-of-pods) has small pods, incompressible pods and three members, and a profile of each missed target.
The [sizing guide](sizing.md#large-data-sets) has 30 GB in 1 GiB of memory.`;
}

function titleOf({ shape }: PodsResult): string {
  const pods = `${shape.pods.toLocaleString("en")} ${shape.isRandom ? "incompressible " : ""}pods of ${shape.podBytes / 1000} kB`;
  return shape.members === 1 ? pods : `${pods}, ${shape.members} members`;
}

/** Runs with other options, one in each column. */
export function podsVariantsText(results: readonly [PodsResult, ...PodsResult[]]): string {
  const lines = rows.map(([figure, title, unit]) => [
    title,
    ...results.map(({ figures }) => `${shown(figures.quorate[figure], "")} / ${shown(figures.peer[figure], unit)}`),
  ]);
  return `## Other shapes of pods

The [pods workload](../docs/performance.md#with-gigabytes-of-kubernetes-pods) with other options: ${conditionsOf(results[0])}.
Each cell is Quorate / etcd, from one run of each. With three members, bytes written, the restart and the maintenance steps are those of one member.

${markdownTable(["step", ...results.map(titleOf)], lines)}`;
}

export function podsHeadlines(result: PodsResult): string {
  const lines = rows.filter(([figure]) => headlines.includes(figure)).map((row) => cellsOf(result, row).slice(0, 3));
  return `${markdownTable(["step", "Quorate", "etcd"], lines)}

One member with ${dataOf(result)}, with the same client:
${conditionsOf(result)}.`;
}
