// The stages of a qualification, in the order in which they run.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export type Stage = Readonly<{
  name: string;
  /** A section of .ci/run, or a shell command. That finds the other programs in $PEER_ETCD and $PREVIOUS, and may write JSON to $RESULT. */
  command: string;
  /** What `--short` appends to the command. Without it, such a run has the stage only if it is named. */
  short?: string;
  /** The file in bench/results that keeps $RESULT. */
  results?: string;
  /** Sections of one batch share a call of .ci/run, which runs some of them in parallel. */
  batch?: string;
}>;

export const stageSecondsMax = 90 * 60;

const peer = '--peer "$PEER_ETCD"';
const pods = `main.mjs pods ${peer}`;
const plane = `main.mjs control-plane ${peer} --scenario`;

/** By the name of their file in bench/results. */
const benchmarks: Readonly<Record<string, string>> = {
  "control-plane-one": `${plane} one`,
  "control-plane-three": `${plane} three`,
  "control-plane-small": `${plane} small`,
  "control-plane-tiny": `${plane} tiny`,
  bench: `main.mjs ${peer}`,
  failover: `failover.ts ${peer}`,
  neighbors: `main.mjs neighbors ${peer}`,
  kubernetes: `kubernetes.mjs ${peer} --seconds 10`,
  pods,
  "pods-random": `${pods} --random`,
  "pods-3kb": `${pods} --pod-bytes 3000`,
  "pods-three": `${pods} --members 3 --pods 20000`,
  "pods-volume": `${pods} --volume`,
  "pods-volume-random": `${pods} --volume --random`,
  // These look inside a process, which the executable does not allow. They run the same code on the same Node.
  scale: "scale.mjs --minutes 60",
  micro: "micro.mjs",
  profile: "profile.mjs",
  // It starts the members of the checkout too.
  "gray-failures": "main.mjs gray-failures --runs 3 --warm-up 5s",
  scheduling: "cpu-profile/scheduling.ts",
};

function measurement(name: string, script: string, more: Pick<Stage, "short" | "results">): Stage {
  return { name, command: `node bench/${script} --json "$RESULT"`, ...more };
}

export function stagesOf(root: string): Stage[] {
  return [
    { name: "reproducible", command: "sh scripts/qualify/build-again.sh" },
    measurement("previous/footprint", 'footprint.ts --peer "$PREVIOUS"', { short: "--seconds 10" }),
    measurement("previous/requests", 'release.ts --peer "$PREVIOUS"', { short: "--rows put-8", results: "release" }),
    measurement("soak", 'soak/main.ts --previous "$PREVIOUS"', { short: "--minutes 3 --nodes 2" }),
    ...sectionsOf(readFileSync(join(root, ".ci/run"), "utf8")),
    ...Object.entries(benchmarks).map(([results, script]) => measurement(`bench/${results}`, script, { results })),
  ];
}

/** The default run is one batch. The time limits of the sections in any other batch add up to at most that of a stage. */
function sectionsOf(script: string): Stage[] {
  const slow = [...script.matchAll(/^(?:slow|opt_in)="(.*)"$/gm)].flatMap(([, names = ""]) => names.split(" "));
  const stages: Stage[] = [];
  let batch = { name: "slow", seconds: 0 };
  for (const [, name = "", limit] of script.matchAll(/^ *section ([\w-]+) (\d+)/gm)) {
    // Every batch runs tools, long-tests includes recorded, and copies checks test data against files outside the repository.
    if (["tools", "recorded", "copies"].includes(name)) continue;
    const isSlow = slow.includes(name);
    if (isSlow && batch.seconds + Number(limit) > stageSecondsMax) batch = { name, seconds: 0 };
    if (isSlow) batch.seconds += Number(limit);
    stages.push({ name: `ci/${name}`, command: name, batch: isSlow ? batch.name : "default" });
  }
  return stages;
}

/** Reads the summary of .ci/run. A section that has skipped all its tests has not passed. */
export function sectionOutcome(log: string, section: string) {
  const line = new RegExp(`^${section} +(\\d+) passed, +(\\d+) failed, +(\\d+) skipped, +(\\d+) s$`, "m");
  const [, passed = 0, failed = 0, skipped = 0, seconds = 0] = line.exec(log)?.map(Number) ?? [];
  return {
    hasSucceeded: passed > 0 && failed === 0,
    seconds,
    summary: `${passed} passed, ${failed} failed, ${skipped} skipped`,
  };
}
