// The section of bench/RESULTS.md on what a Quorate member costs an etcd cluster.
import type { Latencies } from "../migration/steady-load.ts";
import { markdownTable, shown } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

type Phase = Readonly<{ phase: string; joinSeconds?: number; joining?: Latencies; steady: Latencies; scans: number }>;

/** What `pnpm bench beside-etcd --json` writes. */
export type BesideEtcdRun = Conditions & Readonly<{ etcdMb: number; minutes: number; cache: string; results: Phase[] }>;

const titles: Readonly<Record<string, string>> = {
  "etcd-learner": "an etcd learner",
  "quorate-learner": "a Quorate learner",
  "etcd-voter": "a restarted etcd voter",
  "quorate-voter": "a swapped Quorate voter",
};
const header = [
  "beside",
  "join, s",
  "longest wait in the join, ms",
  "p50, ms",
  "p99, ms",
  "longest wait, ms",
  "failed",
  "scans",
];

function tableOf({ results }: BesideEtcdRun): string {
  const rows = results.map(({ phase, joinSeconds, joining, steady, scans }) => [
    titles[phase] ?? phase,
    joinSeconds === undefined ? "" : String(joinSeconds),
    joining === undefined ? "" : shown(joining.longestMs),
    ...[steady.p50Ms, steady.p99Ms, steady.longestMs].map(shown),
    String(steady.failed + (joining?.failed ?? 0)),
    String(scans),
  ]);
  return markdownTable(header, rows);
}

export function besideEtcdText(runs: readonly [BesideEtcdRun, ...BesideEtcdRun[]]): string {
  const [{ etcdMb, minutes, cache }] = runs;
  return [
    "## Beside etcd",
    `\`pnpm bench beside-etcd\` sends 50 puts and linearizable gets a second to three etcd members with ${(etcdMb / 1000).toFixed(1)} GB. Each has ${cache} of memory, so most of its database is not in the page cache.
One such cluster gets an etcd learner and another a Quorate learner. Then a voter is restarted in the first, and swapped for Quorate in the second.
The two clusters run at the same time, so that they meet the same noise; only the joins take turns. A learner runs at the lowest CPU priority, because it would have its own host.
The latencies are those of ${minutes} minutes with three small compactions, including the learner's removal. The last column counts the scans that etcd has made for a hash.
The goal is that the p99 and the longest wait beside Quorate are within a tenth of those beside etcd, or within the noise. The longest wait is a single request, so compare it with its range over the rows of etcd.`,
    ...runs.flatMap((run) => [`${conditionsOf(run)}:`, tableOf(run)]),
  ].join("\n\n");
}
