// The table of large data sets in docs/sizing.md, from runs of `pnpm bench pods --limited --backup`.
import { markdownTable } from "../table.mjs";
import { type PodsResult, shown } from "./pods.ts";
import { replaceBetween } from "./readme.ts";

/** The figures in seconds are compared per gigabyte, except for the restart. */
const rows: readonly (readonly [figure: string, title: string, unit: string])[] = [
  ["fileGB", "database file", "GB"],
  ["loadSeconds", "load", "s"],
  ["listSeconds", "list in pages of 10,000", "s"],
  ["compactSeconds", "compact half of the file", "s"],
  ["backupSeconds", "write the base of a backup", "s"],
  ["restoreSeconds", "restore it", "s"],
  ["joinSeconds", "add a member", "s"],
  ["restartSeconds", "restart after `kill -9`", "s"],
  ["listP99Ms", "write p99 during the list", "ms"],
  ["compactP99Ms", "write p99 during the compaction", "ms"],
  ["peakMB", "peak anonymous memory", "MB"],
  ["failed", "failed requests", ""],
  ["killed", "processes killed by the kernel", ""],
];

const gigabytesOf = ({ shape }: PodsResult): number => (2 * shape.pods * shape.podBytes) / 1e9;

const figureOf = ({ figures }: PodsResult, figure: string): number => figures.quorate[figure] ?? Number.NaN;

export function fillSizing(text: string, small: PodsResult, large: PodsResult): string {
  const perGigabyte = (run: PodsResult, figure: string): number => figureOf(run, figure) / gigabytesOf(run);
  const lines = rows.map(([figure, title, unit]) => [
    title,
    ...[small, large].map((run) => shown(figureOf(run, figure), unit)),
    unit === "s" && figure !== "restartSeconds"
      ? (perGigabyte(large, figure) / perGigabyte(small, figure)).toFixed(2)
      : "",
  ]);
  const sizes = [small, large].map(
    (result) => `${result.shape.pods.toLocaleString("en")} pods, ${shown(gigabytesOf(result), "GB")}`,
  );
  const { version, date, machine, shape } = large;
  const method = `One run each of \`pnpm bench pods --limited --backup --phases ${shape.phases.join()} --pods N\`: Quorate ${version} on ${date.slice(0, 10)}, ${machine.processors} × ${machine.processor}.`;
  const table = markdownTable(["step", ...sizes, "time per GB, large over small"], lines);
  return replaceBetween(text, "large data sets", `${table}\n\n${method}\n`);
}
