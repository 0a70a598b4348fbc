// The sections of bench/RESULTS.md for bench/results/requests.json.
import { cellsOf, markdownTable } from "../table.mjs";
import { conditionsOf, type Row, type Run } from "./runs.ts";

/** The rows that no other published benchmark measures, with the part of their method that their titles lack. */
const details: Readonly<Record<string, string>> = {
  "get-1": "",
  "txn-mixed": "Half compare a key and write it, and half read two keys.",
  "watch-one": "The latency is from sending a put to receiving its event, at 50 puts a second.",
  "watch-many": "The latency is measured at 500 puts a second.",
  "lease-keepalive": "",
  "get-filled": "",
  "range-1000": "",
  "range-10000": "",
  "list-100": "This is the first page with the total count, which Quorate computes without a scan.",
  "cluster-get": "Clients are spread over all members.",
  "large-put": "",
  "large-get": "",
  "large-range": "",
  restart: "From exec to the first response to a linearizable read, without leases.",
  "start-empty": "The same with an empty data directory.",
  "start-cpu": "All threads, until one second after that response.",
  "memory-own": "After 20 idle seconds.",
  "memory-peak": "During 100,000 each of new keys, overwrites and gets, and 500 ranges of 1,000 keys.",
  "memory-loaded": "20 seconds after the loads over all keys. It includes file-backed pages.",
  "command-put": "`quoratectl put` and `etcdctl put`, each against its own server.",
};

export const publishedRequests = Object.keys(details);

export function requestsText(run: Run): string {
  const { keys, valueBytes, seconds } = run.settings;
  const table = (better: Row["better"], headings: readonly string[]): string => {
    const lines = run.rows
      .filter((row) => row.better === better && row.id in details)
      .map((row) => [...cellsOf(row, run.machine.processors).slice(0, headings.length), details[row.id]]);
    return markdownTable([...headings, "details"], lines);
  };
  const compared = ["benchmark", "unit", "Quorate", "etcd", "ratio"];
  return `## Reads, transactions, watches and leases

\`pnpm bench requests\` (${conditionsOf(run)}) uses this project's own load generator, which takes less CPU time than the Go client and so gives other ratios.
Each load lasts ${seconds} s on each side, in [alternating bursts](README.md#how-the-two-sides-are-compared). Values have ${valueBytes} bytes, "all keys" are ${keys.toLocaleString("en")}, and a store has one member unless the row names three.
Figures are medians. The ratio is Quorate's figure over etcd's, with the interquartile range of the pairs of bursts in parentheses.

${table("more", [...compared, "p50 / p99 ms", "etcd's p50 / p99 ms"])}

## Memory, start time and other costs

These are from the same run. Lower is better.

${table("less", compared)}`;
}
