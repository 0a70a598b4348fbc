// The section of docs/performance.md on faulty members and links.
import type { Result } from "../gray-failures/goals.ts";
import { markdownTable } from "../table.mjs";
import type { Conditions } from "./runs.ts";

/** What `pnpm bench gray-failures --json` writes. */
export interface GrayRun extends Omit<Conditions, "peer"> {
  peer?: string;
  rows: { scenario: string; side: string; median: Result; runs: Result[] }[];
}

function figuresOf({ balanced, others }: Result): (number | undefined)[] {
  return [balanced?.down_s, balanced?.failed, balanced?.watch_lag_s, others?.down_s, others?.failed];
}

export function grayFailuresText({ rows, version, machine, date, peer }: GrayRun): string {
  const own = rows.filter(({ side }) => side === "quorate");
  const ofPeer = (scenario: string) => rows.find((row) => row.side === "peer" && row.scenario === scenario)?.median;
  const lines = own.map(({ scenario, median }) => {
    const other = ofPeer(scenario);
    const peerFigures = other && figuresOf(other);
    return [
      scenario,
      ...figuresOf(median).map((figure, at) => (peerFigures ? `${figure}/${peerFigures[at]}` : figure)),
    ];
  });
  const both = (id: string, figureOf: (result: Result) => number | undefined): string =>
    rows.flatMap(({ scenario, median }) => (scenario === id ? figureOf(median) : [])).join("/");
  const headings = [
    "all endpoints: downtime, s",
    "failed",
    "watch lag, s",
    "one healthy member: downtime, s",
    "failed",
  ];
  return [
    "## With a faulty member or link",
    "",
    "Go clients during a [fault](availability.md) of 30 s, after 5 s of load, with three members 2 ms apart. Downtime is the share of requests that fail or take over 500 ms, times the duration.",
    `Medians of ${own[0]?.runs.length} runs of [\`pnpm bench gray-failures\`](../bench/README.md#gray-failures): Quorate ${version}+${machine.commit} on ${date.slice(0, 10)}, ${machine.processors} × ${machine.processor}.`,
    ...(peer ? [`Each pair is Quorate/etcd, from one run of ${peer}.`] : []),
    "",
    markdownTable(["fault", ...headings], lines),
    "",
    `With one link cut, the clients of only that follower lose ${both("one-link-cut", ({ victim }) => victim?.down_s)} s. With a delayed leader, the median put takes ${both("leader-delayed", ({ balanced }) => balanced?.put_ms)} ms.`,
  ].join("\n");
}
