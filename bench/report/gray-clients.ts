// The part of docs/performance.md on Quorate's own clients during a fault.
import type { Result } from "../gray-failures/goals.ts";
import { markdownTable } from "../table.mjs";
import type { GrayRun } from "./gray-failures.ts";

export type GrayClientsRun = GrayRun & { peer?: string | undefined };

function cellsOf(result: Result | undefined): string[] {
  return [result?.library, result?.proxied].map((seen) =>
    seen === undefined ? "–" : `${seen.down_s} s, ${seen.failed - seen.failed_reads} / ${seen.failed_reads}`,
  );
}

export function grayClientsText({ rows, version, machine, peer }: GrayClientsRun): string {
  const sides = rows.some(({ side }) => side === "peer") ? { quorate: "", peer: ` on ${peer}` } : { quorate: "" };
  const lines = [...Map.groupBy(rows, ({ scenario }) => scenario)].map(([scenario, group]) => [
    scenario,
    ...Object.keys(sides).flatMap((wanted) => cellsOf(group.find(({ side }) => side === wanted)?.median)),
  ]);
  return [
    "### Through Quorate's client and gRPC proxy",
    "",
    `Downtime, and failed writes / reads, in one run with \`--clients library,proxied --warm-up 5s --fault 20s\`: Quorate ${version}+${machine.commit}.`,
    "",
    markdownTable(["fault", ...Object.values(sides).flatMap((on) => [`library${on}`, `proxy${on}`])], lines),
  ].join("\n");
}
