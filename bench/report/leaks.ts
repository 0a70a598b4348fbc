// The section of bench/RESULTS.md on what a year without a restart adds.
import { markdownTable } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

/** Bytes at each checkpoint, and what has grown in every round. `added` is in bytes for a holder in the heap. */
export type MemberSeries = Readonly<Record<"heap" | "allocated" | "resident", readonly number[]>> &
  Readonly<{ member: string; growing: readonly Readonly<{ name: string; isHolder: boolean; added: number }>[] }>;

export type PhaseResult = Readonly<{
  workloads: readonly Readonly<{ name: string; repetition: string; perYear: number; perRound: number }>[];
  members: readonly MemberSeries[];
}>;

export type LeaksRun = Pick<Run, "date" | "machine"> &
  Readonly<{ form: "quick" | "full"; phases: readonly PhaseResult[] }>;

const mebibyte = 2 ** 20;
const goalBytes = 20 * mebibyte;
/** An object with one field, and the reference to it. */
const smallObjectBytes = 40;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** The most that a series of at least three values plausibly grows in a round: its slope plus two standard errors. */
export function growthBound(series: readonly number[]): number {
  const mean = sum(series) / series.length;
  const points = series.map((value, at) => ({ x: at - (series.length - 1) / 2, y: value - mean }));
  const spread = sum(points.map(({ x }) => x * x));
  const slope = sum(points.map(({ x, y }) => x * y)) / spread;
  const variance = sum(points.map(({ x, y }) => (y - slope * x) ** 2)) / (series.length - 2);
  // A series that falls could hide as much growth as its noise.
  return Math.max(slope, 0) + 2 * Math.sqrt(variance / spread);
}

function foundPerRound({ heap, growing }: MemberSeries): number {
  return sum(growing.filter(({ isHolder }) => isHolder).map(({ added }) => added)) / (heap.length - 1);
}

/** The bytes that a year adds at the worse member, if that workload alone causes what was measured in its phase. */
function projectYear(phases: readonly PhaseResult[]) {
  return phases.flatMap(({ workloads, members }) =>
    workloads.map((workload) => {
      const inYear = (perRound: (member: MemberSeries) => number): number =>
        (Math.max(...members.map(perRound)) * workload.perYear) / workload.perRound;
      const bounds = (["heap", "allocated", "resident"] as const).map((kind) =>
        inYear((member) => growthBound(member[kind])),
      );
      const rounds = Math.min(...members.map(({ heap }) => heap.length - 1));
      return { ...workload, rounds, found: inYear(foundPerRound), resolution: inYear(() => smallObjectBytes), bounds };
    }),
  );
}

const count = (value: number): string => value.toLocaleString("en");

function inMebibytes(bytes: number): string {
  if (bytes > 0 && bytes < mebibyte / 10) return "< 0.1";
  const text = (bytes / mebibyte).toLocaleString("en", { maximumSignificantDigits: 2 });
  return bytes > goalBytes ? `*${text}*` : text;
}

export function leaksTable(phases: readonly PhaseResult[]): string {
  const head = [
    "workload",
    "measured",
    "in the year",
    "growth found",
    "resolution",
    "whole heap",
    "allocator",
    "process",
  ];
  const lines = projectYear(phases).map(({ name, rounds, perRound, perYear, found, resolution, bounds }) => [
    name,
    `${rounds} × ${count(perRound)}`,
    count(perYear),
    ...[found, resolution, ...bounds].map(inMebibytes),
  ]);
  return markdownTable(head, lines);
}

export function leaksText(run: LeaksRun): string {
  const year = projectYear(run.phases);
  // Each row of a phase already assumes all the growth of that phase.
  const total = (column: "found" | "resolution"): string =>
    inMebibytes(sum(run.phases.map((phase) => Math.max(...projectYear([phase]).map((row) => row[column])))));
  return `## A projected year

\`pnpm bench leaks${run.form === "quick" ? " --quick" : ""}\` ([method](README.md#leaks)), ${provenance(run)}. The goal is that a year adds at most 20 MiB to a member whose bounded histories and caches are full.
The growth that was found amounts to **${total("found")} MiB a year**. The table has repetitions at one member, and MiB a year at the leader or the follower, whichever is worse.

${leaksTable(run.phases)}

- *Growth found* is in heap objects whose number rose in every round. *Resolution* is the smallest leak that this finds, one small object in a round, and is ${total("resolution")} MiB for all workloads together. In a collection whose size fluctuates, a leak must exceed the fluctuation, and leaked numbers in a \`Map\` with other changes are often missed.
- The last three columns are upper bounds from totals: the slope plus two standard errors, as if that workload alone had caused it. **Figures in italics are too coarse to show the goal.** They reflect noise and warm-up, multiplied by the ratio of a year to the run, and do not exclude a slow leak of native memory.

${markdownTable(
  ["workload", "one repetition"],
  year.map(({ name, repetition }) => [name, repetition]),
)}`;
}
