// Usage: main.js [--peer PATH] [--jobs N] [--all | SCENARIO...]
import { fork, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { inspect, parseArgs } from "node:util";
import { makeCertificates, report, skip } from "@quorate/tests-harness";
import { comparisons } from "./comparisons.js";
import { differences, jwtFlags } from "./differences.js";
import { disagreement } from "./disagreement.js";
import { files } from "./files.js";
import { features } from "./features.js";
import { MixedCluster } from "./mixed-cluster.js";
import { hiddenKeys, quota } from "./obstacles.js";
import { restored } from "./restored.js";
import { updatedLearner } from "./updated-learner.js";
import { finishing, goBack, learner, single, swap } from "./procedures.js";

type Scenario = Readonly<{
  /** `directory` is for the scenario's own files. */
  run(cluster: MixedCluster, seed: number, directory: string): Promise<void>;
  size?: number;
  hasTls?: true;
  /** It takes long, so it runs only by name or with `--all`. */
  isOptional?: true;
  flags?(directory: string): readonly string[];
}>;

const scenarios: Readonly<Record<string, Scenario>> = {
  swap: { run: swap },
  "go-back": { run: goBack },
  features: { run: features },
  "features-tls": { run: features, hasTls: true },
  differences: { run: differences, flags: jwtFlags },
  comparisons: { run: comparisons },
  disagreement: { run: disagreement },
  "updated-learner": { run: updatedLearner, isOptional: true },
  files: { run: files, size: 1, isOptional: true },
  quota: { run: quota, size: 1 },
  "hidden-keys": { run: hiddenKeys, size: 1 },
  learner: { run: learner },
  finish: { run: finishing },
  restored: { run: restored },
  single: { run: single, size: 1 },
};

const { values, positionals } = parseArgs({
  args: process.argv.slice(2).filter((word) => word !== "--"),
  options: {
    peer: { type: "string" },
    jobs: { type: "string", default: "2" },
    all: { type: "boolean", default: false },
    inner: { type: "string" },
  },
  allowPositionals: true,
});
const given = values.peer ?? "etcd";
const peer = given.includes("/") ? resolve(process.env.INIT_CWD ?? "", given) : given;
const version = /^etcd Version: (\S+)/.exec(spawnSync(peer, ["--version"], { encoding: "utf8" }).stdout ?? "")?.[1];
const seed = Number(process.env.SEED ?? 1);
const usual = Object.keys(scenarios).filter((name) => values.all || scenarios[name]?.isOptional !== true);
const waiting = positionals.length > 0 ? positionals : usual;
const scenarioMs = 500_000;

async function run(name: string): Promise<boolean> {
  const began = performance.now();
  const directory = mkdtempSync(join(tmpdir(), `quorate-migration-${name}-`));
  try {
    const scenario = scenarios[name];
    if (scenario === undefined) throw new Error(`the scenarios are ${Object.keys(scenarios).join(", ")}`);
    const logDirectory = join(directory, "logs");
    mkdirSync(logDirectory);
    const peerTls = scenario.hasTls && makeCertificates(directory);
    {
      const given = { size: scenario.size ?? 3, flags: scenario.flags?.(directory), peerTls, logDirectory };
      await using cluster = await MixedCluster.start({ peer, release: version ?? "", ...given });
      await scenario.run(cluster, seed, directory);
    }
    rmSync(directory, { recursive: true });
    console.log(`ok ${name} (${Math.round((performance.now() - began) / 1000)} s)`);
    return true;
  } catch (error) {
    console.log(`FAILED ${name}, SEED=${seed}, logs in ${directory}: ${inspect(error)}`);
    return false;
  }
}

// Each scenario has a process of its own, because the process also carries the members' peer traffic.
if (values.inner !== undefined) {
  process.once("disconnect", () => process.exit(1));
  process.exit((await run(values.inner)) ? 0 : 1);
}

if (version !== undefined) {
  console.log(`migration: etcd ${version}, SEED=${seed}`);
  const work = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      const child = fork(import.meta.filename, [`--peer=${peer}`, `--inner=${name}`], { timeout: scenarioMs });
      const [code] = await once(child, "exit");
      const problem = child.killed ? `not finished after ${scenarioMs / 1000} s` : `exit status ${code}`;
      report(name, ...(code === 0 ? [] : [problem]));
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, Number(values.jobs) || 1) }, work));
} else if (values.peer === undefined) skip("etcd");
else report(peer, "it is not an etcd program");
