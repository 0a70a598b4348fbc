// The table of what a year without a restart adds. bench/README.md explains its columns.
import { markdownTable } from "../table.mjs";

/** Bytes at each checkpoint, and what has grown in every round. `added` is in bytes for a holder in the heap. */
export type MemberSeries = Readonly<Record<"heap" | "allocated" | "resident", readonly number[]>> &
  Readonly<{ member: string; growing: readonly Readonly<{ name: string; isHolder: boolean; added: number }>[] }>;

export type PhaseResult = Readonly<{
  workloads: readonly Readonly<{ name: string; repetition: string; perYear: number; perRound: number }>[];
  members: readonly MemberSeries[];
}>;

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
