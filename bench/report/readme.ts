// The tables of headline figures in README.md.
import { type PlaneRun, planeConditions } from "../control-plane/report.ts";
import { atLargest, atSize, capacityConditions, type CapacityRun, figureOf } from "../kubernetes-capacity/manual.ts";
import { p99MsMax } from "../kubernetes-capacity/measure.ts";
import { p99MsOf } from "../neighbors/outcome.ts";
import type { NeighborsResult } from "../neighbors/report.ts";
import type { RestoreRun } from "../restore/report.ts";
import { markdownTable, median, shown } from "../table.mjs";
import type { FailoverRun } from "./failover.ts";
import { goFiguresOf } from "./go-figures.ts";
import type { PodsPair } from "./pods.ts";
import { conditionsOfAll, machineOf, type Run } from "./runs.ts";

/** `plane` has three members, the usual deployment. */
type Headlines = Readonly<{
  plane: PlaneRun;
  capacity: CapacityRun;
  largest: CapacityRun;
  restore: RestoreRun;
  neighbors: NeighborsResult;
  goClient: Run;
  failover: FailoverRun;
  pods: PodsPair;
}>;

type Row = readonly [title: string, figures: readonly number[] | undefined];

function largeClusterRows({ capacity, largest, restore }: Headlines): Row[] {
  const objects = restore.rows.find(({ name }) => name.startsWith("Kubernetes"));
  const at = (nodes: number, title: string, figure: string): Row => [
    `${shown(nodes)} nodes: ${title}`,
    figureOf(atSize(capacity, nodes), figure),
  ];
  return [
    at(1000, "leader's millicores", "leader: millicores"),
    at(1000, "leader's anonymous MiB", "leader: anonymous MiB"),
    at(1000, "write p99, ms", "write p99, ms"),
    at(3000, "leader's millicores", "leader: millicores"),
    at(3000, "write p99, ms", "write p99, ms"),
    [`most nodes with a write p99 below ${p99MsMax} ms`, figureOf(atLargest(largest), "nodes")],
    [
      `one member, from a snapshot of ${objects?.keys.toLocaleString("en")} objects to the first read: seconds`,
      objects?.samples.map((side) => median(side.map(({ totalSeconds }) => totalSeconds))),
    ],
  ];
}

function otherRows({ plane, neighbors, goClient, failover, pods: [pods, random] }: Headlines): Row[] {
  const puts = (load: string) => goFiguresOf(goClient).find(({ id }) => id === `go-3-${load}`)?.throughput;
  const gaps = failover.rows.find(({ members, peerTls }) => members === 3 && peerTls);
  const noise = neighbors.comparisons.find(({ id }) => id === "puts");
  const sidesOf = ({ figures }: PodsPair[number]) => [figures.quorate, figures.peer];
  return [
    [
      `an idle control plane with ${plane.scenario.nodes} nodes: busiest member's millicores`,
      [plane.quorate.idle.millicores, plane.peer.idle.millicores],
    ],
    [
      `one member, beside a client that ${noise?.title}: another client's p99, ms`,
      [noise?.quorate, noise?.peer].map((side) => (side && "victim" in side ? p99MsOf(side.victim) : Number.NaN)),
    ],
    ["one Go client, fresh members: puts a second", puts("fresh-single")],
    ["1,000 Go clients, fresh members: puts a second", puts("fresh-many")],
    ["`kill -9` of the leader: milliseconds without writes", gaps && [median(gaps.quorateMs), median(gaps.peerMs)]],
    [
      `restart of one member with ${pods.shape.pods.toLocaleString("en")} pods: seconds`,
      sidesOf(pods).map(({ restartSeconds }) => Number(restartSeconds)),
    ],
    [
      "compaction of that member, if its values do not compress: seconds",
      sidesOf(random).map(({ compactSeconds }) => Number(compactSeconds)),
    ],
  ];
}

function tableOf(heading: string, rows: readonly Row[]): string {
  const lines = rows.map(([title, figures]) => {
    if (figures?.length !== 2 || !figures.every(Number.isFinite))
      throw new Error(`the results lack the README's row "${title}"`);
    return [title, ...figures.map(shown)];
  });
  return markdownTable([heading, "Quorate", "etcd"], lines);
}

/** The README with its tables, between two comments. */
export function fillReadme(text: string, data: Headlines): string {
  const large = [capacityConditions(data.capacity), capacityConditions(data.largest), data.restore];
  const others = [planeConditions(data.plane), data.neighbors, data.goClient, data.failover, ...data.pods];
  const parts = [
    `Unless a row says otherwise, each store has three members. They share one machine with their clients: ${machineOf([...large, ...others])}.`,
    tableOf("the modelled load of a Kubernetes cluster", largeClusterRows(data)),
    `${conditionsOfAll(large)}.`,
    tableOf("other loads", otherRows(data)),
    `${conditionsOfAll(others)}.`,
  ];
  return replaceBetween(text, "performance", `${parts.join("\n\n")}\n`);
}

/** Replaces the generated part of a page, which lies between two comments with its name. */
function replaceBetween(text: string, name: string, generated: string): string {
  const [begin, end] = [`<!-- ${name}: made by pnpm bench:report -->`, `<!-- ${name}: end -->`];
  const [from, to] = [text.indexOf(begin), text.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`the page has no place for the table: ${begin} and ${end}`);
  return `${text.slice(0, from)}${begin}\n${generated}${text.slice(to)}`;
}
