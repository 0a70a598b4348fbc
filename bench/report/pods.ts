// The comparisons of `pnpm bench pods` with etcd, for docs/performance.md and bench/RESULTS.md.
import type { Figures, Shape } from "../pods/workload.ts";
import { markdownTable } from "../table.mjs";
import { conditionsOf, provenance, type Run } from "./runs.ts";

export type PodsResult = Run & Readonly<{ shape: Shape; figures: Readonly<{ quorate: Figures; peer: Figures }> }>;

/** The same workload with compressible and with incompressible values. */
export type PodsPair = readonly [compressible: PodsResult, random: PodsResult];

const steps = {
  loadSeconds: ["load", "s"],
  fillSeconds: ["load the pods, without their history", "s"],
  writtenGB: ["bytes written to disk by the load", "GB"],
  fileGB: ["database file", "GB"],
  quietP99Ms: ["write p99 without other work", "ms"],
  listSeconds: ["list in pages of 10,000", "s"],
  rebootListSeconds: ["reboot until a full list is complete", "s"],
  listP99Ms: ["write p99 during the list", "ms"],
  snapshotSeconds: ["`snapshot save`", "s"],
  compactSeconds: ["compact half of the file", "s"],
  compactP99Ms: ["write p99 during the compaction", "ms"],
  defragSeconds: ["defragment", "s"],
  defragP99Ms: ["write p99 during the defragmentation", "ms"],
  failed: ["failed requests", ""],
  joinSeconds: ["add a member", "s"],
  peakMB: ["peak anonymous memory", "MB"],
  restartSeconds: ["restart", "s"],
} as const;

type Step = keyof typeof steps;

const maintenance: readonly Step[] = ["listP99Ms", "snapshotSeconds", "compactSeconds", "compactP99Ms"];
const localSteps: readonly Step[] = [
  ...(["loadSeconds", "writtenGB", "fileGB", "listSeconds"] as const),
  ...maintenance,
  ...(["defragSeconds", "defragP99Ms", "failed", "joinSeconds", "peakMB", "restartSeconds"] as const),
];
const volumeSteps: readonly Step[] = ["fillSeconds", "quietP99Ms", "rebootListSeconds", ...maintenance];
const kindsOfValues = ["compressible values", "incompressible values"];

const shown = (value: number | undefined, unit: string): string =>
  `${Number((value ?? Number.NaN).toPrecision(3)).toLocaleString("en")} ${unit}`.trim();

/** A cell is "Quorate / peer". */
function tableOf(
  results: readonly PodsResult[],
  titles: readonly string[],
  shownSteps: readonly Step[],
  peer = "etcd",
): string {
  const lines = shownSteps.map((step) => {
    const [title, unit] = steps[step];
    const cells = results.map(({ figures: { quorate, peer } }) =>
      step in quorate ? `${shown(quorate[step], "")} / ${shown(peer[step], unit)}` : "",
    );
    return [title, ...cells];
  });
  return markdownTable([`Quorate / ${peer}`, ...titles], lines);
}

/** The columns of a table are separate runs, which may be of different commits. */
const conditionsOfAll = (results: readonly PodsResult[]): string => [...new Set(results.map(conditionsOf))].join("; ");

const dataOf = ({ shape }: PodsResult): string =>
  `${shape.pods.toLocaleString("en")} synthetic pods of ${shape.podBytes / 1000} kB and as much history`;

const phasesOfReads = { load: ["fill", "history"], list: ["list"], snapshot: ["snapshot"], compact: ["compact"] };
const sides = ["quorate", "peer"] as const;
/** A store that reads more than this part of its file while it writes it has lost cached pages. */
const evictedShare = 0.02;

const readMegabytes = (figures: Figures, phases: readonly string[]): number =>
  phases.reduce((sum, phase) => sum + (figures[`${phase}ReadMB`] ?? 0), 0);

/** On a volume, reading evicted pages uses up the rationed operations, so such a run compares nothing and has no text. */
export function volumeText(results: PodsPair): string {
  const { volume, pods } = results[0].shape;
  if (volume === undefined) throw new Error("pods-volume.json has no volume: measure it with --volume");
  const wasCached = (figures: Figures): boolean =>
    readMegabytes(figures, phasesOfReads.load) <= evictedShare * 1000 * (figures.fileGB ?? 0);
  if (!results.every(({ figures }) => sides.every((side) => wasCached(figures[side])))) return "";
  return `With \`--volume\`: ${pods.toLocaleString("en")} pods on a modelled cloud volume of ${volume.iops.toLocaleString("en")} IOPS, ${volume.mibPerSecond} MiB/s and ${volume.latencyMs} ms.
After the reboot both read their whole file into the page cache: etcd before it serves, and Quorate during the list. Two runs can differ by a factor of two, and by more in p99.

${tableOf(results, kindsOfValues, volumeSteps)}`;
}

export function podsText(local: PodsPair, onVolume: PodsPair): string {
  return `## With gigabytes of Kubernetes pods

These are single runs of \`pnpm bench pods\`, with \`--random\` for incompressible values such as encrypted secrets (${conditionsOfAll(local)}).
One member holds ${dataOf(local[0])}, loaded through the official Go client. During the later steps it gets 300 pod updates and
300 small puts a second, and has one watcher. Quorate has \`--memory-limit=1GiB\`. A p99 is the worse of the update's and its watch event's.

${tableOf(local, kindsOfValues, localSteps)}

The compaction has already rewritten the file, so Quorate's defragmentation has little left to do. These times depend on how much of each file stayed in the page cache, so compare them together with [the disk reads](../bench/RESULTS.md#disk-reads-of-the-pods-workload).

${volumeText(onVolume)}`.trimEnd();
}

/** A run with `--limited` and without a peer. */
export function podsLargeText(result: PodsResult): string {
  const of = (step: Step): string => shown(result.figures.quorate[step], steps[step][1]);
  return `### A database larger than memory

With [a file of ${of("fileGB")} in a cgroup of 1 GiB](../bench/README.md#runs-outside-the-qualification), a restart took ${of("restartSeconds")}, a list ${of("listSeconds")}, a new member ${of("joinSeconds")} and a compaction ${of("compactSeconds")}.
Failed requests: ${of("failed")} (${provenance(result)}, ${result.machine.processors} × ${result.machine.processor}).`;
}

/** Runs whose peer is an earlier release. */
export function podsEarlierText(results: PodsPair, defragmented: PodsResult): string {
  return `## Pods against an earlier release

[One alternating run of each](README.md#runs-outside-the-qualification): ${conditionsOfAll(results)}.

${tableOf(results, kindsOfValues, ["listSeconds", "listP99Ms", "snapshotSeconds", "joinSeconds", "peakMB"], "earlier")}

Compaction and defragmentation have a run of their own: ${conditionsOf(defragmented)}.

${tableOf([defragmented], kindsOfValues.slice(1), ["compactSeconds", "compactP99Ms", "defragSeconds", "defragP99Ms"], "earlier")}

The goal is to be no worse, and for write p99 during the defragmentation to stay within twice the earlier release's. A defragmentation returns at once if the compaction has just rewritten the file.
These p99 values vary widely on a virtual machine that returns free pages to its host, because that delays its disk while a large cached file is freed.`;
}

export function podsReadsText(results: PodsPair): string {
  const lines = Object.entries(phasesOfReads).map(([name, phases]) => [
    name,
    ...results.map(({ figures }) =>
      sides.map((side) => shown(Math.round(readMegabytes(figures[side], phases)), "")).join(" / "),
    ),
  ]);
  return `## Disk reads of the pods workload

The machine of [the main runs](../docs/performance.md#with-gigabytes-of-kubernetes-pods) evicts idle pages from its cache, so a store that had to read more of its file again was at a disadvantage.

${markdownTable(["MB, Quorate / etcd", ...kindsOfValues], lines)}`;
}

function titleOf({ shape }: PodsResult): string {
  const pods = `${shape.pods.toLocaleString("en")} pods of ${shape.podBytes / 1000} kB`;
  return shape.members === 1 ? pods : `${pods}, ${shape.members} members`;
}

/** Runs with other options, one in each column. */
export function podsVariantsText(results: readonly [PodsResult, ...PodsResult[]]): string {
  return `## Other shapes of pods

The [pods workload](../docs/performance.md#with-gigabytes-of-kubernetes-pods) with other options: ${conditionsOfAll(results)}, one run of each.
With three members, bytes written, the restart and the maintenance steps are those of one member.

${tableOf(results, results.map(titleOf), localSteps)}`;
}
