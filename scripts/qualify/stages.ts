// Every stage: a suite or a measurement that runs on the single executable. The nightly run has all of them.
import { benchmarks } from "../../bench/benchmarks.ts";
import { goals } from "../../bench/gray-failures/goals.ts";
import { publishedRequests } from "../../bench/report/requests.ts";
import { publishedWitnessFaults } from "../../bench/report/witness.ts";
import type { Need } from "../suites/needs.ts";
import type { Suite } from "../suites/suite.ts";
import { everything } from "../suites/table.ts";

export type Stage = Readonly<{
  name: string;
  /** A shell command. It finds the other programs in $PEER_ETCD and $PREVIOUS, and may write JSON to $RESULT. */
  command: string;
  /** Its usual duration on two cores. */
  seconds: number;
  /** What the machine must have. */
  needs: readonly Need[];
  /** The file in bench/results in which `npm run figures` publishes $RESULT. */
  publishes?: string;
  suite?: Suite;
}>;

const peer = '--peer "$PEER_ETCD"';
const soak = 'soak --previous "$PREVIOUS"';
const pods = `pods ${peer}`;
const plane = `control-plane ${peer} --scenario`;
const capacity = `kubernetes-capacity ${peer}`;
const witnessFaults = "gray-failures --witness --warm-up 3s --fault 10s";
const faults = Object.keys(goals).filter((scenario) => scenario !== "quiet");
/** The goals of a starved member are relative to etcd's downtime, which the short run does not measure. */
const absoluteGoals = Object.keys(goals).filter((scenario) => !scenario.endsWith("-starved"));

/** @param words the arguments of `pnpm bench`. */
function measurement(name: string, seconds: number, words: string, more: Partial<Stage> = {}): Stage {
  const benchmark = benchmarks.find((one) => one.name === words.split(" ")[0]);
  if (benchmark === undefined) throw new Error(`the stage ${name} names no benchmark`);
  const needs = [...benchmark.needs, ...(more.needs ?? [])];
  return { name, seconds, command: `node bench/main.ts ${words} --json "$RESULT"`, ...more, needs };
}

const published = (file: string, seconds: number, words: string, ...needs: Need[]): Stage =>
  measurement(`bench/${file}`, seconds, words, { publishes: file, needs });

// biome-ignore format: one row for each stage
export const stages: readonly Stage[] = [
  { name: "reproducible", seconds: 60, command: "sh scripts/qualify/build-again.sh", needs: [] },
  // `copies` checks test data against files outside the repository.
  ...everything.filter(({ name }) => name !== "copies").map((suite) => {
    return { name: suite.name, seconds: suite.seconds, command: suite.command, needs: suite.needs ?? [], suite };
  }),

  measurement("previous/footprint", 190, 'footprint --peer "$PREVIOUS"'),
  measurement("previous/requests", 410, 'release --peer "$PREVIOUS"'),
  measurement("soak/short", 300, `${soak} --minutes 3 --nodes 2`),
  measurement("soak/medium", 840, `${soak} --minutes 10`),
  measurement("soak/long", 3000, soak),
  measurement("gray-failures/short", 420, `gray-failures --warm-up 5s --fault 20s --scenarios ${absoluteGoals}`),
  measurement("gray-failures/long", 2990, `gray-failures ${peer} --runs 3 --warm-up 5s`),
  measurement("gray-failures/clients", 990, `gray-failures ${peer} --clients library,proxied --warm-up 5s --fault 20s`),
  measurement("random-faults", 1210, `gray-failures ${peer} --seeds 1-30`, { needs: ["nginx", "haproxy"] }),
  measurement("witness/gray-failures", 370, witnessFaults, { needs: ["weed"] }),
  measurement("witness/cost", 450, "witness"),
  measurement("diagnosis", 1800, "diagnosis"),
  measurement("connection-churn", 1250, "connection-churn"),
  measurement("leaks/long", 900, "leaks"),

  // The README's figures come first.
  published("control-plane-three", 750, `${plane} three`),
  published("go-client", 300, `requests ${peer} --rows go-`, "go"),
  published("failover", 120, `failover ${peer}`),
  published("pods", 270, pods),
  published("pods-random", 270, `${pods} --random`),
  published("gray-failures", 1040, `gray-failures ${peer} --warm-up 5s --fault 20s --scenarios ${faults}`),
  published("kubernetes-capacity", 570, `${capacity} --nodes 1000,3000 --warm-up 20 --seconds 20`),
  published("kubernetes-largest", 270, `${capacity} --largest --nodes 4000`),
  published("control-plane-tiny", 440, `${plane} tiny`, "cgroups"),
  published("control-plane-light", 760, `${plane} light`, "go"),
  published("latency", 170, `latency ${peer}`),
  published("interfaces", 600, `interfaces ${peer}`),
  published("restore", 130, `restore ${peer}`),
  published("client-library", 70, "client-library"),
  published("neighbors", 390, `neighbors ${peer}`),
  published("connections", 200, `connections ${peer}`),
  published("requests", 450, `requests ${peer} --rows ${publishedRequests}`),
  published("witness-faults", 150, `${witnessFaults} --scenarios ${publishedWitnessFaults}`, "weed"),
  published("archive", 1600, "archive --extents whole,base,empty", "cgroups"),
];
