// The section of bench/RESULTS.md about the goals for large stores. The run of 30 GB was interrupted, so its figures are written by hand.
import { markdownTable } from "../table.mjs";
import type { PodsPair, PodsResult } from "./pods.ts";
import { conditionsOf } from "./runs.ts";

/** `goal` is the highest ratio to etcd with incompressible values. */
const rows: readonly Readonly<{ name: string; title: string; goal?: number }>[] = [
  { name: "listSeconds", title: "list, s", goal: 1.2 },
  { name: "compactSeconds", title: "compaction of half the file, s", goal: 1 },
  { name: "defragSeconds", title: "defragmentation directly after it, s", goal: 1.2 },
  { name: "defrag2Seconds", title: "a further one, s", goal: 1.2 },
  { name: "joinSeconds", title: "new member, s", goal: 1.2 },
  { name: "listP99Ms", title: "write p99 during the list, ms" },
  { name: "compactP99Ms", title: "during the compaction, ms" },
  { name: "peakMB", title: "peak memory, MB" },
];

function cellOf({ figures }: PodsResult, name: string): string {
  const values = [figures.quorate[name], figures.peer[name]];
  return values.includes(undefined) ? "" : values.map((value) => Number(value?.toPrecision(3))).join("/");
}

export function largeStoresText([compressible, random]: PodsPair): string {
  const { quorate, peer } = random.figures;
  const lines = rows.map(({ name, title, goal }) => {
    const isShort = goal !== undefined && !((quorate[name] ?? Number.NaN) <= goal * (peer[name] ?? Number.NaN));
    return [title, cellOf(compressible, name), cellOf(random, name), `${goal ?? ""}${isShort ? ", **short**" : ""}`];
  });
  return `## Goals for large stores

Single runs with ${peer.fileGB?.toFixed(2)} GB in etcd, on shared cores: ${conditionsOf(random)}. The goals are set for 4 GB, where [a list was short too](../docs/decisions/0074-cost-of-a-compaction.md#large-stores-beside-etcd).

${markdownTable(["Quorate/etcd", "compressible", "incompressible", "goal for its ratio"], lines)}

The incompressible compaction worked in place, so both defragmentations copied. Another run had ratios of 2.7, 3.7, 2.5, 2.4 and 1.9.
"No worse than 0.5.0" is shown only for memory: [its runs](../docs/performance.md#with-gigabytes-of-kubernetes-pods) had five times the data, and better ratios for compressible values and for p99 during a list.

[With 30 GB under 2 GiB](README.md#runs-outside-the-qualification), a list took 417 s and a full compaction 892 s, with write p99 of 972 and 250 ms. None of 1.6 million writes failed.
**The next compaction, of 15 minutes of writes, was unfinished after 21 minutes.** A routine compaction, a defragmentation and a new member were not measured.`;
}
