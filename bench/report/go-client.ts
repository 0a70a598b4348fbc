// The Go client's section of bench/RESULTS.md, and the failover section of docs/performance.md.
import { goTables } from "../go-client/table.ts";
import { markdownTable, median, shown } from "../table.mjs";
import { type Conditions, conditionsOf, provenance, type Run } from "./runs.ts";

/** What `bench/failover.ts --json` writes. */
export interface FailoverRun extends Conditions {
  rounds: number;
  rows: { members: number; peerTls: boolean; quorateMs: number[]; peerMs: number[]; ratio: number }[];
}

export function goClientText(run: Run): string {
  return [
    "## With the official Go client",
    "",
    `\`pnpm bench --rows go- --seconds ${run.settings.seconds}\` against ${run.peer}, ${provenance(run)}, on ${run.machine.processors} × ${run.machine.processor}. The loads run in this order on new members (fresh), and then`,
    "again (warm). Both sides get the same writes, random over 100,000 keys, in three interleaved bursts per row; percentiles are over all bursts. Connections are",
    "spread over the members. Loads with a fixed rate are open-loop, so waiting for a free client counts as latency. Memory is `RssAnon`, sampled every 20 ms.",
    "",
    goTables(run.rows),
  ].join("\n");
}

export function failoverText({ rounds, rows, ...conditions }: FailoverRun): string {
  const lines = rows.map(({ members, peerTls, quorateMs, peerMs }) => [
    `${members} members${peerTls ? ", peer TLS" : ""}`,
    shown(median(quorateMs)),
    shown(median(peerMs)),
  ]);
  return [
    "## Failover",
    "",
    `Time from \`kill -9\` of the leader until a follower acknowledges a write, with default timing (\`node bench/failover.ts\`, median of ${rounds} interleaved`,
    `rounds): ${conditionsOf(conditions)}.`,
    "",
    markdownTable(["cluster", "Quorate, ms", "etcd, ms"], lines),
  ].join("\n");
}
