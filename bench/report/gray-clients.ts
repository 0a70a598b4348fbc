// The part of docs/performance.md on Quorate's own clients during a fault.
import { markdownTable } from "../table.mjs";
import type { GrayRun } from "./gray-failures.ts";
import { conditionsOf } from "./runs.ts";

export type GrayClientsRun = GrayRun & { peer?: string | undefined };

export function grayClientsText(run: GrayClientsRun): string {
  const { rows, peer } = run;
  const lines = [...Map.groupBy(rows, ({ side }) => side)].flatMap(([side, group]) =>
    (["library", "proxied"] as const).map((kind) => {
      const seen = group.flatMap(({ median }) => median[kind] ?? []);
      return [
        side === "peer" ? `${kind}, on ${peer}` : kind,
        Math.max(...seen.map(({ down_s }) => down_s)),
        Math.max(...seen.map(({ failed, failed_reads }) => failed - failed_reads)),
        Math.max(...seen.map(({ failed_reads }) => failed_reads)),
      ];
    }),
  );
  return [
    "### Through Quorate's client and gRPC proxy",
    "",
    `The worst of [all scenarios](../bench/results/gray-clients.json), in one run with \`--clients library,proxied --warm-up 5s --fault 20s\` (${conditionsOf(run)}).`,
    "",
    markdownTable(["client", "downtime, s", "failed writes", "failed reads"], lines),
  ].join("\n");
}
