// Runs three members under mixed load and keeps their logs and exit causes. Not part of CI.
import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { finishChecks, runSoak, type SoakStep, soakOptions } from "@quorate/tests-harness";
import { ChaosCluster, type ChaosMember } from "../chaos-cluster.js";
import { alternateFrontThreads, ChaosLoop } from "../chaos-loop.js";
import { phases } from "./phases.js";

const options = soakOptions({ minutes: 60, "phase-seconds": 20, output: "" });
const { minutes, "phase-seconds": phaseSeconds } = options;
const seed = Number(process.env.SEED ?? 1);
const output = resolve(options.output || mkdtempSync(join(tmpdir(), "quorate-soak-")));
mkdirSync(output, { recursive: true });

print(`soak: ${minutes} minutes, SEED=${seed}; logs and exit causes are kept in ${output}`);
await soak();
await finishChecks();

async function soak(): Promise<void> {
  await using cluster = await ChaosCluster.start({ size: 3, flagsOf: alternateFrontThreads, logDirectory: output });
  const loop = new ChaosLoop(cluster, { seed, print });
  const steps = Object.entries(phases).map(
    ([name, phase]): SoakStep => [name, () => loop.round(name, () => phase(cluster, loop, 1000 * phaseSeconds))],
  );
  const verify = async (): Promise<void> => {
    for (const problem of loop.report.problems) print(`problem: ${problem}`);
    assert.deepEqual(loop.report.problems, []);
    print((await Promise.all(cluster.members.map(describeResources))).join("; "));
  };
  await runSoak(steps, { minutes, verify });
}

/** Growth of these from cycle to cycle shows a leak. */
async function describeResources({ name, process }: ChaosMember): Promise<string> {
  const page = await fetch(`${process.clientUrl}/metrics`).then((response) => response.text(), String);
  const metric = (key: string): number => Number(new RegExp(`^${key} (\\S+)$`, "m").exec(page)?.[1]);
  const megabytes = Math.round(metric("process_resident_memory_bytes") / 1e6);
  return `${name}: ${megabytes} MB resident, ${metric("process_open_fds")} open files`;
}

function print(line: string): void {
  console.log(line);
  appendFileSync(join(output, "soak.log"), `${new Date().toISOString()} ${line}\n`);
}
