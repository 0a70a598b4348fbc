// docs/performance.md: the main results, their method and the known weak points.
import { type ConnectionsRun, connectionsText } from "../connections/report.ts";
import { type LightRun, lightText } from "../control-plane/light/report.ts";
import { type PlaneRun, planeText } from "../control-plane/report.ts";
import { type CapacityRun, capacityText } from "../kubernetes-capacity/manual.ts";
import { type LatencyRun, latencyText } from "../latency/report.ts";
import { type NeighborsResult, neighborsText } from "../neighbors/report.ts";
import { type RestoreRun, restoreText } from "../restore/report.ts";
import { markdownTable } from "../table.mjs";
import { type ArchiveRun, archiveText } from "./archive.ts";
import { type FailoverRun, failoverText } from "./failover.ts";
import { goFiguresOf, pairCells } from "./go-figures.ts";
import { grayFailuresText, type GrayRun } from "./gray-failures.ts";
import { type PodsPair, podsText } from "./pods.ts";
import { conditionsOf, machineOf, type Run } from "./runs.ts";

function goText(run: Run): string {
  const figures = goFiguresOf(run);
  // A row's name is "CLUSTER: LOAD".
  const loads = figures.filter(({ p99Ms }) => p99Ms !== undefined);
  const partsAt = (at: number) => [...new Set(loads.map(({ name }) => name.split(": ")[at]))];
  const table = (title: string, figure: "throughput" | "p99Ms"): string => {
    const lines = partsAt(1).flatMap((load) => {
      const pairs = partsAt(0).map((cluster) => loads.find(({ name }) => name === `${cluster}: ${load}`)?.[figure]);
      return pairs.some(Boolean) ? [[load, ...pairs.map((pair) => (pair ? pairCells(pair).join(" / ") : ""))]] : [];
    });
    return markdownTable([`${title}, Quorate / etcd`, ...partsAt(0)], lines);
  };
  const memory = figures.flatMap(({ name, memoryMb }) => (memoryMb ? [[name, ...pairCells(memoryMb)]] : []));
  return `## With the official Go client

![Quorate's throughput divided by etcd's, for the rows of the table below](performance.svg)

The command is \`pnpm bench --rows go- --seconds ${run.settings.seconds}\` (${conditionsOf(run)}).
The loads run in this order on members that have just started (fresh), and then again (warm). Both sides get the same writes, random over 100,000 keys, in three bursts per load, over connections to all members.
Throughput is the median burst, and p99 covers all bursts. Loads with a fixed rate are open-loop, so waiting for a free client counts as latency.

${table("requests a second", "throughput")}

${table("p99 in ms", "p99Ms")}

${markdownTable(["largest member, over the fresh loads", "Quorate, MB", "etcd, MB"], memory)}`;
}

const weakPoints = `## Known weak points

- **A lightly loaded member** [takes more memory than etcd, and usually more CPU time](#under-a-light-load), and [responds later](#under-a-kubernetes-control-plane). Much of the memory is Node's own, and the member [releases it in steps](reference/memory.md#near-the-limit). Without a memory limit, it also takes more memory [under heavy writes](#with-the-official-go-client).
- **With thousands of Kubernetes nodes**, a member [takes more CPU time and memory than etcd](#with-thousands-of-kubernetes-nodes), and can write more to disk. Its slowest writes take longer, and the search for the largest cluster has ended lower.
- **A member that is short of CPU time** [delays the clients that use it longer than etcd does](#with-a-faulty-member-or-link), and can fail their requests.
- **A single client** [often writes more slowly](#with-the-official-go-client). It waits for the hand-off to the WAL thread, which does every sync so that a stalled disk cannot block the member. On a new member it also shares the CPUs with V8's compiler threads for the first seconds.
- **An empty etcd starts sooner**, with [far less CPU time and memory](../bench/RESULTS.md#memory-start-time-and-other-costs), and \`etcdctl\` starts faster than \`quoratectl\`.
- **[A restore](#from-a-snapshot-to-the-first-read) takes longer.** Saving a snapshot, \`endpoint hashkv\`, \`get --keys-only\`, an offline defragmentation, a watch of a long history and joining an etcd cluster [take longer](../bench/RESULTS.md#other-interfaces-and-commands) if the store has many small values.
- **Maintenance of a large store** [can take longer than in etcd](#with-gigabytes-of-kubernetes-pods). An incompressible value is written to disk three times instead of twice.
- **On saturated CPUs**, a large list or a member that catches up delays writes, because reader threads have the same priority as requests. Bulk writes can wait for seconds if the write buffer fills during a SQLite checkpoint, which \`quorate_mvcc_checkpoint_duration_seconds\` shows.
- **With a cold database on a network volume**, writes can wait for seconds beside a list if the member has not yet read their keys into the page cache, or on slow cores just after a reboot.`;

const method = `## Method

- Quorate and etcd run on one machine and share its CPUs with the client. Most benchmarks run them at the same time or in alternating bursts, because the machine's speed drifts.
- A figure is from a single run unless its section names a median, so one stall can decide a p99 or a mean. Single-client figures vary by a fifth between runs.
- The machine's speed varies, so compare the two stores within a row, and not figures from different sections. Other cores can give other ratios, especially near saturation.
- Anonymous memory is \`RssAnon\`. It excludes file-backed pages, such as etcd's memory-mapped database.

\`npm run figures\` measures everything on this page, and [the benchmarks](../bench/README.md) explain how to repeat one part. [Further results](../bench/RESULTS.md) cover reads, watches, start time, the JSON gateway, the proxies, the commands, the client library and two members with a witness.`;

export function makeManual(data: {
  plane: PlaneRun;
  limitedPlane: PlaneRun;
  capacity: CapacityRun;
  largest: CapacityRun;
  light: LightRun;
  goClient: Run;
  latency: LatencyRun;
  restore: RestoreRun;
  pods: PodsPair;
  neighbors: NeighborsResult;
  connections: ConnectionsRun;
  failover: FailoverRun;
  grayFailures: GrayRun;
  archive: ArchiveRun;
}): string {
  const sections = [
    weakPoints,
    planeText(data.plane, data.limitedPlane),
    capacityText(data.capacity, data.largest),
    lightText(data.light),
    goText(data.goClient),
    latencyText(data.latency),
    restoreText(data.restore),
    podsText(data.pods),
    neighborsText(data.neighbors),
    connectionsText(data.connections),
    failoverText(data.failover),
    grayFailuresText(data.grayFailures),
    archiveText(data.archive),
    method,
  ];
  // Each section has its conditions in parentheses, and keeps them only if they differ from the usual ones.
  const usual = conditionsOf(data.goClient);
  const withoutPeer = conditionsOf({ ...data.goClient, peer: undefined });
  return `${[
    "# Performance",
    "<!-- Generated by `pnpm bench:report` from bench/results and bench/report; do not edit. -->",
    "With many clients and small values, Quorate has more throughput than etcd. It also fails over sooner, and restarts sooner with a large store. Under Kubernetes it takes more memory than etcd, and about as much CPU time or more.",
    `Unless a section says otherwise, it compares ${usual}. The machine has ${machineOf(Object.values(data).flat())}. A pair of figures has Quorate's first.`,
    ...sections.map((section) => section.replaceAll(` (${usual})`, "").replaceAll(` (${withoutPeer})`, "")),
  ].join("\n\n")}\n`;
}
