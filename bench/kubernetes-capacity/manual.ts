// The section of docs/performance.md on `pnpm bench kubernetes-capacity`.
import { type Conditions, conditionsOf } from "../report/runs.ts";
import { markdownTable, median, shown } from "../table.mjs";
import type { Counters } from "./counters.ts";
import { isCarried, type MemberCost, p99MsMax, type Sample, type Times } from "./measure.ts";
import type { Results } from "./report.ts";

/** What `--json` writes for this build and one etcd, in that order. */
export type CapacityRun = Omit<Conditions, "peer"> & Times & Readonly<{ results: Results }>;

const leaderOf = ({ members }: Sample) => members[0] as MemberCost;
const total = ({ threads }: MemberCost, name: keyof Counters): number => threads.all?.[name] ?? Number.NaN;
const millicores = (member: MemberCost, { seconds }: Sample): number => total(member, "cpuUs") / (1000 * seconds);
const perWrite =
  (of: (leader: MemberCost) => number) =>
  (sample: Sample): number =>
    of(leaderOf(sample)) / sample.writes.count;

const figures: readonly (readonly [name: string, of: (sample: Sample) => number])[] = [
  ["nodes", ({ nodes }) => nodes],
  ["writes a second", ({ writes, seconds }) => writes.count / seconds],
  ["write p50, ms", ({ writes }) => writes.p50Ms],
  ["write p99, ms", ({ writes }) => writes.p99Ms],
  ["leader: millicores", (sample) => millicores(leaderOf(sample), sample)],
  ["follower: millicores", (sample) => median(sample.members.slice(1).map((member) => millicores(member, sample)))],
  ["leader: MB a second to disk", (sample) => total(leaderOf(sample), "diskBytes") / (1e6 * sample.seconds)],
  ["leader: anonymous MiB", (sample) => leaderOf(sample).anonymousMiB],
  ["leader, per write: wake-ups", perWrite((leader) => total(leader, "sleeps"))],
  ["leader, per write: read and write calls", perWrite((leader) => total(leader, "reads") + total(leader, "writes"))],
  ["leader, per write: packets to peers", perWrite(({ packets }) => packets)],
];

export const capacityConditions = (run: CapacityRun): Conditions => ({ ...run, peer: Object.keys(run.results)[1] });

/** One column of the table: the samples of each store. */
type Column = readonly (readonly Sample[])[];

export const atSize = ({ results }: CapacityRun, size: number): Column =>
  Object.values(results).map((runs) => runs.flat().filter(({ nodes }) => nodes === size));

export const atLargest = ({ results }: CapacityRun): Column =>
  Object.values(results).map((runs) => runs.flatMap((samples) => samples.findLast(isCarried) ?? []));

/** Each store's median of the figure with this name. */
export function figureOf(column: Column, name: string): number[] {
  const [, of] = figures.find(([other]) => other === name) ?? [];
  return of ? column.map((samples) => median(samples.map(of))) : [];
}

export function capacityText(sized: CapacityRun, largest: CapacityRun): string {
  const sides = Object.values(sized.results);
  const sizes = [...new Set(sides.flat(2).map(({ nodes }) => nodes))];
  const columns = [...sizes.map((size) => atSize(sized, size)), atLargest(largest)];
  const lines = figures.map(([name]) => [
    name,
    ...columns.map((column) => figureOf(column, name).map(shown).join(" / ")),
  ]);
  const conditions = [...new Set([sized, largest].map((run) => conditionsOf(capacityConditions(run))))].join("; ");
  return `## With thousands of Kubernetes nodes

\`pnpm bench kubernetes-capacity\` (${conditions}) models the leases, status updates, pods and events of a large cluster, with three API servers, their watches, mutual TLS and compactions. The load is open-loop.
A size's figures are medians of ${sides[0]?.length} alternating runs of ${sized.seconds} s, after ${sized.warmUp} s of warm-up, so new members are still compiling their code. The last column is the largest cluster that the machine carries for ${largest.seconds} s with a write p99 below ${p99MsMax} ms, from one search, which a single stall can lower. Near saturation, a p99 varies severalfold between runs.

${markdownTable(["Quorate / etcd", ...sizes.map((size) => `${shown(size)} nodes`), "largest"], lines)}`;
}
