// The sections of bench/RESULTS.md about the goals for large stores, and about the largest supported one.
import { markdownTable } from "../table.mjs";
import type { PodsResult } from "./pods.ts";
import { conditionsOf } from "./runs.ts";

/** `goal` is the highest ratio to etcd's duration. */
const goals = [
  { phase: "list", title: "list", goal: 1.2 },
  { phase: "snapshot", title: "`snapshot save`", goal: 1.2 },
  { phase: "compact", title: "compaction of half the file", goal: 1 },
  { phase: "defrag", title: "defragmentation", goal: 1.2 },
  { phase: "join", title: "new member", goal: 1.2 },
] as const;

const phasesOfLargest = {
  restart: "restart after `kill -9`",
  list: "list",
  compact: "compaction of half the file, the first after the start",
  compact2: "compaction of the writes during that one",
  compact3: "routine compaction of six minutes of writes",
  defrag: "defragmentation",
} as const;

const shown = (value: number | undefined): string =>
  value === undefined ? "" : Number(value.toPrecision(3)).toLocaleString("en");

export function largeStoresText(result: PodsResult): string {
  const { quorate, peer } = result.figures;
  const both = (name: string): string => (name in quorate ? `${shown(quorate[name])} / ${shown(peer[name])}` : "");
  const lines = goals.map(({ phase, title, goal }) => {
    const ratio = Number(quorate[`${phase}Seconds`]) / Number(peer[`${phase}Seconds`]);
    const verdict = ratio <= goal ? "" : ", **short**";
    return [title, both(`${phase}Seconds`), ratio.toFixed(3), `${goal}${verdict}`, both(`${phase}P99Ms`)];
  });
  return `## Goals for large stores

[One alternating run](README.md#runs-outside-the-qualification) with ${shown(peer.fileGB)} GB of incompressible pods, in the page cache: ${conditionsOf(result)}.
[Decision 0074](../contributing/decisions/0074-cost-of-a-compaction.md#large-stores-beside-etcd) says what limits the rows that fall short.

${markdownTable(["Quorate / etcd", "seconds", "ratio", "goal", "write p99, ms"], lines)}

Peak memory was ${both("peakMB")} MB, and ${both("failed")} requests failed. etcd serves no requests while it defragments.`;
}

/** @param joined repeats the last step of `whole`, on a file of the size that its defragmentation leaves. */
export function largestStoreText(whole: PodsResult, joined: PodsResult): string {
  const [all, join] = [whole.figures.quorate, joined.figures.quorate];
  const lines = Object.entries(phasesOfLargest).map(([phase, title]) => [
    title,
    ...["Seconds", "P99Ms", "WatchMaxMs"].map((figure) => shown(all[phase + figure])),
  ]);
  const joinFigures = [join.joinReadySeconds, join.catchupP99Ms, join.catchupWatchMaxMs];
  lines.push([`new member, with ${shown(join.fileGB)} GB, until it serves`, ...joinFigures.map(shown)]);
  return `## The largest supported store

[One run](README.md#runs-outside-the-qualification) with ${shown(all.fileGB)} GB of incompressible pods, half of it history, in a cgroup of 2 GiB: ${conditionsOf(whole)}, beside other load.
The single member gets 300 pod updates and 300 small puts a second, and peaks at ${shown(all.peakMB)} MB. Its disk takes about 0.05 ms for a read.

${markdownTable(["step", "seconds", "write p99, ms", "longest watch delay, ms"], lines)}

The last row is a separate run at commit ${joined.machine.commit}, with ${shown(join.failed)} failed requests. In the first run, ${shown(all.failed)} requests timed out during that step and none during the others.
The probable cause is that its build freed the transferred copy at once, and not [in steps](../contributing/decisions/0058-writes-on-rationed-disks.md).`;
}
