// The ratios of the pods workload against this project's targets, and the disk reads that qualify them.
import { markdownTable } from "../table.mjs";
import { type PodsPair, type PodsResult, type Step, shown, steps } from "./pods.ts";

type Targets = Partial<Record<Step, number>>;

const localTargets: Targets = {
  ...{ loadSeconds: 0.7, writtenGB: 0.8, fileGB: 0.3, listSeconds: 1, snapshotSeconds: 1, compactSeconds: 0.5 },
  ...{ joinSeconds: 1, listP99Ms: 0.5, snapshotP99Ms: 0.5, compactP99Ms: 0.5 },
};
const volumeTargets: Targets = {
  ...{ fillSeconds: 0.8, quietP99Ms: 1, rebootListSeconds: 0.6, snapshotSeconds: 1.1, compactSeconds: 1 },
  ...{ listP99Ms: 1, snapshotP99Ms: 1, compactP99Ms: 1 },
};
const randomTargets: Targets = { writtenGB: 1.5, fillSeconds: 1.5 };
const randomTarget = 1.1;
/** Reading more than this part of its file again counts as a disadvantage. */
const evictedShare = 0.02;

const phasesOfReads = {
  load: ["fill", "history"],
  list: ["reboot", "list"],
  snapshot: ["snapshot"],
  compact: ["compact"],
};

function readMegabytes({ figures }: PodsResult, side: "quorate" | "peer", phases: readonly string[]): number {
  return phases.reduce((sum, phase) => sum + (figures[side][`${phase}ReadMB`] ?? 0), 0);
}

/** True if the peer had to read a larger part of its file again than Quorate. After a reboot both have to read. */
function wasPeerEvicted(result: PodsResult, step: Step): boolean {
  const phase = step.replace(/(Seconds|P99Ms)$/, "");
  if (phase === "list" && result.shape.volume !== undefined) return false;
  const shareOf = (side: "quorate" | "peer"): number =>
    readMegabytes(result, side, phase === "load" ? phasesOfReads.load : [phase]) /
    (1000 * (result.figures[side].fileGB ?? Number.NaN));
  return shareOf("peer") > Math.max(evictedShare, shareOf("quorate"));
}

export function verdictOf(result: PodsResult, step: Step): string {
  const { shape, figures } = result;
  const usual = (shape.volume === undefined ? localTargets : volumeTargets)[step];
  if (usual === undefined) return "";
  const target = shape.isRandom ? (randomTargets[step] ?? randomTarget) : usual;
  const ratio = (figures.quorate[step] ?? Number.NaN) / (figures.peer[step] ?? Number.NaN);
  const remark = !(ratio <= target) ? ", **missed**" : wasPeerEvicted(result, step) ? ", not counted" : "";
  return `${ratio.toFixed(2)} (≤ ${target}${remark})`;
}

export function podsTargetsText(local: PodsPair, onVolume: PodsPair): string {
  const results = [...local, ...onVolume];
  const titles = ["local disk", "the same, incompressible", "volume", "the same, incompressible"];
  const ratios = (Object.keys(steps) as Step[])
    .filter((step) => step in localTargets || step in volumeTargets)
    .map((step) => [steps[step][0], ...results.map((result) => verdictOf(result, step))]);
  const reads = Object.entries(phasesOfReads).map(([name, phases]) => [
    name,
    ...results.map((result) =>
      (["quorate", "peer"] as const)
        .map((side) => shown(Math.round(readMegabytes(result, side, phases)), ""))
        .join(" / "),
    ),
  ]);
  return `## Targets of the pods workload

Quorate's figures over etcd's, from [the published runs](../docs/performance.md#with-gigabytes-of-kubernetes-pods). A ratio that meets its target is not counted
if etcd read more than ${100 * evictedShare}% of its file from the disk during that step, and a larger part than Quorate did: the machine had evicted those pages.

${markdownTable(["ratio (target)", ...titles], ratios)}

${markdownTable(["MB read from disk, Quorate / etcd", ...titles], reads)}`;
}
