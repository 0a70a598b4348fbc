// Every stage: a suite or a measurement that runs on the single executable. The nightly run has all of them.
import { benchmarks } from "../../bench/benchmarks.ts";
import { goals } from "../../bench/gray-failures/goals.ts";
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
  measurement("previous/requests", 410, 'release --peer "$PREVIOUS"', { publishes: "release" }),
  measurement("soak/short", 300, `${soak} --minutes 3 --nodes 2`),
  measurement("soak/medium", 840, `${soak} --minutes 10`),
  measurement("soak/long", 3000, soak),
  measurement("gray-failures/short", 420, `gray-failures --warm-up 5s --fault 20s --scenarios ${absoluteGoals}`),
  measurement("gray-failures/long", 2990, `gray-failures ${peer} --runs 3 --warm-up 5s`, { publishes: "gray-failures" }),
  measurement("random-faults", 1210, `gray-failures ${peer} --seeds 1-30`, { needs: ["nginx", "haproxy"] }),
  measurement("witness/gray-failures", 370, "gray-failures --witness --warm-up 3s --fault 10s", { publishes: "witness-faults", needs: ["weed"] }),
  measurement("witness/cost", 450, "witness", { publishes: "witness-cost" }),

  published("control-plane-one", 610, `${plane} one`),
  published("control-plane-three", 750, `${plane} three`),
  published("control-plane-small", 420, `${plane} small`, "cgroups"),
  published("control-plane-tiny", 440, `${plane} tiny`, "cgroups"),
  published("bench", 1860, `requests ${peer}`, "go"),
  published("connections", 200, `connections ${peer}`),
  published("connection-churn", 1250, "connection-churn"),
  published("diagnosis", 1800, "diagnosis"),
  published("failover", 160, `failover ${peer}`),
  published("beside-etcd", 1800, `beside-etcd ${peer}`),
  published("beside-oldest-etcd", 1800, "beside-etcd --peer etcd"),
  published("latency", 170, `latency ${peer}`),
  published("gray-clients", 990, `gray-failures ${peer} --clients library,proxied --warm-up 5s --fault 20s`),
  published("neighbors", 390, `neighbors ${peer}`),
  published("flood", 130, `neighbors ${peer} --members 3 --seconds 8 --scenarios puts,puts,puts,puts,puts`),
  published("kubernetes", 260, `kubernetes ${peer} --seconds 10`),
  published("pods", 780, pods),
  published("pods-random", 840, `${pods} --random`),
  published("pods-3kb", 350, `${pods} --pod-bytes 3000`),
  published("pods-three", 370, `${pods} --members 3 --pods 20000`),
  published("pods-volume", 380, `${pods} --volume`, "fuse"),
  published("pods-volume-random", 500, `${pods} --volume --random`, "fuse"),
  // These look inside a process, which the executable does not allow. They run the same code on the same Node.
  published("scale", 1020, "scale --minutes 60"),
  published("leaks", 900, "leaks"),
  published("micro", 30, "micro"),
  published("profile", 30, "profile"),
  published("scheduling", 170, "scheduling"),
];
