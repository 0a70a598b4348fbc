// The results of `pnpm bench pods`, for docs/performance.md and README.md.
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

const shown = (value: number | undefined, unit: string): string =>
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

${markdownTable(["step", "Quorate", "etcd", "ratio"], lines)}`;
}

export function podsHeadlines(result: PodsResult): string {
  const lines = rows.filter(([figure]) => headlines.includes(figure)).map((row) => cellsOf(result, row).slice(0, 3));
  return `${markdownTable(["step", "Quorate", "etcd"], lines)}

One member with ${dataOf(result)}, with the same client:
${conditionsOf(result)}.`;
}
