// The failover section of docs/performance.md.
import { markdownTable, median, shown } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

/** What `pnpm bench failover --json` writes. */
export interface FailoverRun extends Conditions {
  rounds: number;
  rows: { members: number; peerTls: boolean; quorateMs: number[]; peerMs: number[]; ratio: number }[];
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
    `\`pnpm bench failover\` measures the time from \`kill -9\` of the leader until a follower acknowledges a write, with default timing. These are medians of ${rounds} interleaved`,
    `rounds (${conditionsOf(conditions)}).`,
    "",
    markdownTable(["cluster", "Quorate, ms", "etcd, ms"], lines),
  ].join("\n");
}
