// The stages of a qualification, in the order in which they run.
import type { Need } from "../suites/needs.ts";
import type { Suite } from "../suites/suite.ts";
import { everything } from "../suites/table.ts";

export type Stage = Readonly<{
  name: string;
  /** A shell command. It finds the other programs in $PEER_ETCD and $PREVIOUS, and may write JSON to $RESULT. */
  command: string;
  /** What `--short` appends to the command. Without it, such a run has the stage only if it is named. */
  short?: string;
  /** The file in bench/results that keeps $RESULT. */
  results?: string;
  /** What a stage without a suite needs from the machine. */
  needs?: readonly Need[];
  suite?: Suite;
}>;

const peer = '--peer "$PEER_ETCD"';
const pods = `pods ${peer}`;
const plane = `control-plane ${peer} --scenario`;

/** By the name of their file in bench/results. */
const benchmarks: Readonly<Record<string, string>> = {
  "control-plane-one": `${plane} one`,
  "control-plane-three": `${plane} three`,
  "control-plane-small": `${plane} small`,
  "control-plane-tiny": `${plane} tiny`,
  bench: `requests ${peer}`,
  connections: `connections ${peer}`,
  "connection-churn": "connection-churn",
  diagnosis: "diagnosis",
  failover: `failover ${peer}`,
  latency: `latency ${peer}`,
  "gray-clients": `gray-failures ${peer} --clients library,proxied --warm-up 5s --fault 20s`,
  neighbors: `neighbors ${peer}`,
  flood: `neighbors ${peer} --members 3 --seconds 8 --scenarios puts,puts,puts,puts,puts`,
  kubernetes: `kubernetes ${peer} --seconds 10`,
  pods,
  "pods-random": `${pods} --random`,
  "pods-3kb": `${pods} --pod-bytes 3000`,
  "pods-three": `${pods} --members 3 --pods 20000`,
  "pods-volume": `${pods} --volume`,
  "pods-volume-random": `${pods} --volume --random`,
  // These look inside a process, which the executable does not allow. They run the same code on the same Node.
  scale: "scale --minutes 60",
  micro: "micro",
  profile: "profile",
  scheduling: "scheduling",
};

function measurement(name: string, words: string, more: Pick<Stage, "short" | "results" | "needs">): Stage {
  return { name, command: `node bench/main.ts ${words} --json "$RESULT"`, ...more };
}

export const stages: readonly Stage[] = [
  { name: "reproducible", command: "sh scripts/qualify/build-again.sh" },
  measurement("previous/footprint", 'footprint --peer "$PREVIOUS"', { short: "--seconds 10" }),
  measurement("previous/requests", 'release --peer "$PREVIOUS"', { short: "--rows put-8", results: "release" }),
  measurement("soak", 'soak --previous "$PREVIOUS"', { short: "--minutes 3 --nodes 2" }),
  // Unlike a benchmark, it fails when a goal is missed. Its 48 runs take about 40 minutes.
  measurement("gray-failures", `gray-failures ${peer} --runs 3 --warm-up 5s`, { results: "gray-failures" }),
  // It fails when a client is worse off than on etcd. A seed takes half a minute, or three times that if it shows a harm.
  measurement("random-faults", `gray-failures ${peer} --seeds 1-30`, { needs: ["nginx", "haproxy"] }),
  measurement("witness/gray-failures", "gray-failures --witness --warm-up 3s --fault 10s", {
    results: "witness-faults",
    needs: ["weed"],
  }),
  measurement("witness/cost", "witness", { results: "witness-cost", needs: ["weed"] }),
  // `copies` checks test data against files outside the repository.
  ...everything
    .filter(({ name }) => name !== "copies")
    .map((suite) => ({ name: `ci/${suite.name}`, command: suite.command, suite })),
  ...Object.entries(benchmarks).map(([results, script]) => measurement(`bench/${results}`, script, { results })),
];

/** A patch release keeps the published figures, and omits the slow suites that its changes cannot break. */
export function omittedStages(
  version: string,
  previousVersion: string,
  findAffected: () => readonly Suite[],
): string[] {
  if (!version.startsWith(previousVersion.replace(/\d+$/, ""))) return [];
  const affected = findAffected();
  const isNeeded = (suite: Suite) =>
    suite.tier === "default" || suite.name === "long-tests" || affected.includes(suite);
  const isComparison = (name: string) =>
    /^(bench|witness)\//.test(name) || ["gray-failures", "random-faults"].includes(name);
  return stages.filter(({ name, suite }) => (suite ? !isNeeded(suite) : isComparison(name))).map(({ name }) => name);
}
