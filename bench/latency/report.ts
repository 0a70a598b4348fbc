// The section of docs/performance.md for bench/results/latency.json.
import { type Conditions, conditionsOf } from "../report/runs.ts";
import { markdownTable } from "../table.mjs";

const requests = ["put", "get", "grant", "revoke"] as const;
type Medians = Readonly<Record<(typeof requests)[number], number>>;

export interface LatencyRun extends Conditions {
  members: number;
  rows: { rttMs: number; through: string; mediansMs: [quorate: Medians, peer: Medians]; count: number }[];
}

export function latencyTable({ rows }: LatencyRun): string {
  const lines = rows.map(({ rttMs, through, mediansMs }) => [
    `${rttMs} ms, ${through}`,
    ...requests.map((request) => mediansMs.map((side) => side[request].toFixed(1)).join(" / ")),
  ]);
  return markdownTable(["median ms, Quorate / etcd", "put", "linearizable get", "lease grant", "revocation"], lines);
}

export function latencyText(run: LatencyRun): string {
  return `## Latency on a network

In \`pnpm bench latency\` (${conditionsOf(run)}), one Go client uses one of ${run.members} warm members, with 256-byte values. The round trip applies between all hosts, including the client's. Authentication adds none.

${latencyTable(run)}`;
}
