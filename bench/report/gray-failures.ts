// The section of docs/performance.md on faulty members and links.
import type { Result } from "../gray-failures/goals.ts";
import { markdownTable } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

/** What `pnpm bench gray-failures --json` writes. */
export interface GrayRun extends Omit<Conditions, "peer"> {
  peer?: string;
  /** Flags such as `-fault=30s`. */
  shape: readonly string[];
  rows: { scenario: string; side: string; median: Result; runs: Result[] }[];
}

/** A scenario that is not listed is shown under its own name. */
export const faultTitles: Readonly<Record<string, string>> = {
  quiet: "none",
  "leader-killed": "the leader is killed",
  "rolling-restart": "all members restart in turn",
  "leader-vanishes": "the leader's host vanishes",
  "leader-isolated": "the leader is cut off",
  "follower-vanishes": "a follower's host vanishes",
  "witness-lost": "the witness is lost",
  "leader-deaf": "the leader receives nothing",
  "follower-isolated": "a follower is cut off",
  "one-link-cut": "one link is cut",
  "leader-lossy": "the leader's links lose packets",
  "follower-lossy": "a follower's links lose packets",
  "leader-mtu": "the leader's links drop large packets",
  "leader-delayed": "the leader's links are slow",
  "leader-starved": "the leader is short of CPU time",
  "follower-starved": "a follower is short of CPU time",
  "survivor-starved": "one is down, the leader short of CPU",
};

/** One of the durations in a run's shape, with a space before its unit. */
export function durationOf({ shape }: GrayRun, name: "rtt" | "warm-up" | "fault"): string | undefined {
  const flag = shape.find((one) => one.startsWith(`-${name}=`));
  return flag?.replace(/.*=([\d.]+)/, "$1 ");
}

function figuresOf({ balanced, others }: Result): (number | undefined)[] {
  return [balanced?.down_s, balanced?.failed, balanced?.watch_lag_s, others?.down_s, others?.failed];
}

export function grayFailuresText(run: GrayRun): string {
  const { rows } = run;
  const own = rows.filter(({ side }) => side === "quorate");
  const ofPeer = (scenario: string) => rows.find((row) => row.side === "peer" && row.scenario === scenario)?.median;
  const lines = own.map(({ scenario, median }) => {
    const other = ofPeer(scenario);
    const peerFigures = other && figuresOf(other);
    return [
      faultTitles[scenario] ?? scenario,
      ...figuresOf(median).map((figure, at) => (peerFigures ? `${figure}/${peerFigures[at]}` : figure)),
    ];
  });
  const both = (id: string, figureOf: (result: Result) => number | undefined): string =>
    rows.flatMap(({ scenario, median }) => (scenario === id ? figureOf(median) : [])).join("/");
  const headings = [
    "all endpoints: downtime, s",
    "all endpoints: failed requests",
    "watch lag, s",
    "one healthy member: downtime, s",
    "one healthy member: failed requests",
  ];
  // In any one scenario, it is chance whether a plain watch is at the faulty member.
  const plainLag = Object.values(Object.groupBy(rows, ({ side }) => side))
    .map((ofSide = []) => Math.max(...ofSide.map(({ median }) => median.balanced?.plain_watch_lag_s ?? 0)))
    .join("/");
  return [
    "## With a faulty member or link",
    "",
    `In [\`pnpm bench gray-failures\`](../bench/README.md#gray-failures) (${conditionsOf(run)}), Go clients use three members that are ${durationOf(run, "rtt")} apart. After ${durationOf(run, "warm-up")} of load, a [fault](availability.md) lasts for ${durationOf(run, "fault")}.`,
    "Downtime is the share of requests that fail or take over 500 ms, times the duration of the fault and the recovery.",
    "",
    markdownTable([own.length < rows.length ? "fault, Quorate / etcd" : "fault", ...headings], lines),
    "",
    `With one link cut, the clients of only that follower lose ${both("one-link-cut", ({ victim }) => victim?.down_s)} s. With a delayed leader, the median put takes ${both("leader-delayed", ({ balanced }) => balanced?.put_ms)} ms.`,
    `With one member down and the leader short of CPU time, it takes ${both("survivor-starved", ({ balanced }) => balanced?.put_ms)} ms.`,
    `The clients of only a follower that is short of CPU time lose ${both("follower-starved", ({ victim }) => victim?.down_s)} s and ${both("follower-starved", ({ victim }) => victim?.failed)} requests.`,
    "Each watch is at a member that its client has chosen, so a lag of 0 can also mean that none was at the faulty member.",
    `The table's watches require a leader and ask for progress notifications. [A plain watch](availability.md#watches) can stay at the faulty member until the fault ends. Its longest lag was ${plainLag} s.`,
  ].join("\n");
}
