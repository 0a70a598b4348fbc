// The tables of `pnpm bench kubernetes-capacity`. Each figure is the median of the runs.
import { markdownTable, median, shown } from "../table.mjs";
import { type Counters, counterNames, threadKinds } from "./counters.ts";
import { isCarried, type MemberCost, p99MsMax, type Sample } from "./measure.ts";

/** For each side, the samples of each run. */
export type Results = Readonly<Record<string, readonly (readonly Sample[])[]>>;

type Figure<T> = readonly [name: string, of: (one: T, sample: Sample) => number | undefined];

const over = (total: number | undefined, divisor: number) => (total === undefined ? undefined : total / divisor);

const clientFigures: readonly Figure<Sample>[] = [
  ["nodes", ({ nodes }) => nodes],
  ["writes a second", ({ writes, seconds }) => writes.count / seconds],
  ["write p50, ms", ({ writes }) => writes.p50Ms],
  ["write p99, ms", ({ writes }) => writes.p99Ms],
  ["read p50, ms", ({ reads }) => reads?.p50Ms],
  ["read p99, ms", ({ reads }) => reads?.p99Ms],
  ["event p99, ms", ({ events }) => events?.p99Ms],
  ["failures", ({ failed }) => failed],
];

const counterLabels: Readonly<Record<keyof Counters, string>> = {
  cpuUs: "CPU µs",
  sleeps: "wake-ups",
  preemptions: "preemptions",
  reads: "read calls",
  writes: "write calls",
  diskBytes: "bytes to disk",
};

const memberFigures: readonly Figure<MemberCost>[] = [
  ["millicores", ({ threads }, { seconds }) => over(threads.all?.cpuUs, 1000 * seconds)],
  ["MB a second to disk", ({ threads }, { seconds }) => over(threads.all?.diskBytes, 1e6 * seconds)],
  ["anonymous MiB", ({ anonymousMiB }) => anonymousMiB],
];

const writeFigures: readonly Figure<MemberCost>[] = [
  ["packets to peers", ({ packets }) => packets],
  ["bytes to peers", ({ bytes }) => bytes],
  ["allocated bytes", ({ allocatedBytes }) => allocatedBytes],
  ["WAL syncs", ({ syncs }) => syncs],
  ...counterNames.flatMap((name) =>
    threadKinds.map(
      (kind): Figure<MemberCost> => [
        kind === "all" ? counterLabels[name] : `${counterLabels[name]}, ${kind}`,
        ({ threads }) => threads[kind]?.[name],
      ],
    ),
  ),
];

function medianText(values: readonly (number | undefined)[]): string {
  const known = values.filter((value) => value !== undefined);
  if (known.length === 0) return "";
  return median(known) === 0 ? "0" : shown(median(known));
}

/** @param sides the samples that each column summarizes. */
function tableOf(title: string, names: readonly string[], sides: readonly (readonly Sample[])[]): string {
  const memberLine = ([name, of]: Figure<MemberCost>): string[] => [
    name,
    ...sides.map((samples) =>
      [
        samples.flatMap((one) => one.members.slice(0, 1).map((member) => of(member, one))),
        samples.flatMap((one) => one.members.slice(1).map((member) => of(member, one))),
      ]
        .map(medianText)
        .filter((text) => text !== "")
        .join(" / "),
    ),
  ];
  const perWrite = ([name, of]: Figure<MemberCost>): Figure<MemberCost> => [
    `per write: ${name}`,
    (member, sample) => over(of(member, sample), Math.max(1, sample.writes.count)),
  ];
  const lines = [
    ...clientFigures.map(([name, of]) => [
      name,
      ...sides.map((samples) => medianText(samples.map((one) => of(one, one)))),
    ]),
    ...[...memberFigures, ...writeFigures.map(perWrite)].map(memberLine),
  ];
  return markdownTable(
    [`${title} (leader / follower)`, ...names],
    lines.filter(([, ...cells]) => cells.some((cell) => cell !== "")),
  );
}

export function sizeTable(results: Results, nodes: number): string {
  const sides = Object.values(results).map((runs) => runs.flat().filter((sample) => sample.nodes === nodes));
  return tableOf(`${nodes} nodes`, Object.keys(results), sides);
}

export function largestTable(results: Results): string {
  const sides = Object.values(results).map((runs) => runs.flatMap((samples) => samples.findLast(isCarried) ?? []));
  const table = tableOf(`the largest cluster with a write p99 below ${p99MsMax} ms`, Object.keys(results), sides);
  const notes = Object.entries(results).flatMap(([side, runs]) =>
    runs
      .filter((samples) => !samples.some(isCarried))
      .map(() => `${side} carried no size in a run, which the table omits.`),
  );
  return [table, ...notes].join("\n\n");
}
