// The section of bench/RESULTS.md for bench/results/interfaces.json.
import { securedKeysMax } from "../interfaces/side.ts";
import { type InterfacesRun, type Result, ratioOf } from "../interfaces/report.ts";
import { markdownTable, median, shown } from "../table.mjs";
import { conditionsOf } from "./runs.ts";

const compared = ["Quorate / etcd", "speed over etcd's", "bare Node"];
const headings = {
  load: ["operations a second", ...compared],
  command: ["seconds", ...compared],
  scaling: ["seconds, for commands that etcd lacks", "a tenth of the keys / all", "ratio of the times"],
};

function cellsOf(result: Result): string[] {
  const { kind, name, samples, floor } = result;
  const figures = samples.map((side) => shown(median(side)));
  const ratio = ratioOf(result).toFixed(2);
  if (kind === "scaling") return [name, figures.toReversed().join(" / "), ratio];
  return [name, figures.join(" / "), ratio, floor ? `${shown(median(floor.samples))}: ${floor.name}` : ""];
}

export function interfacesText(run: InterfacesRun): string {
  const { keys, largeKeys, valueBytes, turns } = run.settings;
  const tables = Object.entries(headings).flatMap(([kind, heading]) => {
    const lines = run.rows.filter((row) => row.kind === kind).map(cellsOf);
    return lines.length === 0 ? [] : [markdownTable(heading, lines)];
  });
  return `## Other interfaces and commands

\`pnpm bench interfaces\` (${conditionsOf(run)}) uses one member with ${shown(keys)} JSON values of ${valueBytes} bytes, or ${shown(largeKeys)} in the large store. The rows of TLS and authentication use at most ${shown(securedKeysMax)}. Figures are medians of ${turns} runs, in which the two stores alternate.
The speed is the median of the runs' ratios, so it can differ from the ratio of the two medians.
"Bare Node" is the figure of a Node program that does only the steps that it names, one after another on one thread. It is a reference, and not a bound: Quorate can do such steps in another way, or on several threads.
The snapshot's restore is only the command. etcd's ends sooner, but its member then builds an index, so compare [the time until the first read](../docs/performance.md#from-a-snapshot-to-the-first-read).

${tables.join("\n\n")}`;
}
