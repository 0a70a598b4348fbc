// Runs three members under mixed load and keeps their logs and exit causes. Not part of CI.
import { appendFileSync, mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { ChaosCluster, type ChaosMember } from "../chaos-cluster.js";
import { alternateFrontThreads, ChaosLoop, type ChaosReport } from "../chaos-loop.js";
import { finish } from "../finish.js";
import { phases } from "./phases.js";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    "phase-seconds": { type: "string", default: "20" },
    output: { type: "string" },
  },
});
const minutes = positive("minutes");
const phaseMs = positive("phase-seconds") * 1000;
const seed = Number(process.env.SEED ?? 1);
const output = resolve(values.output ?? mkdtempSync(join(tmpdir(), "quorate-soak-")));
mkdirSync(output, { recursive: true });

print(`soak: ${minutes} minutes, SEED=${seed}; logs and exit causes are kept in ${output}`);
finish("soak", seed, await soak());

async function soak(): Promise<ChaosReport> {
  await using cluster = await ChaosCluster.start({ size: 3, flagsOf: alternateFrontThreads, logDirectory: output });
  const loop = new ChaosLoop(cluster, { seed, print });
  const until = performance.now() + minutes * 60_000;
  for (;;) {
    for (const [name, phase] of Object.entries(phases)) {
      await loop.round(name, () => phase(cluster, loop, phaseMs));
      for (const problem of loop.report.problems) appendFileSync(join(output, "soak.log"), `problem: ${problem}\n`);
      if (loop.report.problems.length > 0 || performance.now() >= until) return loop.report;
      print((await Promise.all(cluster.members.map(describeResources))).join("; "));
    }
  }
}

/** Growth of these from cycle to cycle shows a leak. */
async function describeResources({ name, process }: ChaosMember): Promise<string> {
  const page = await fetch(`${process.clientUrl}/metrics`).then((response) => response.text(), String);
  const metric = (key: string): number => Number(new RegExp(`^${key} (\\S+)$`, "m").exec(page)?.[1]);
  const megabytes = Math.round(metric("process_resident_memory_bytes") / 1e6);
  return `${name}: ${megabytes} MB resident, ${metric("process_open_fds")} open files`;
}

function positive(option: "minutes" | "phase-seconds"): number {
  const value = Number(values[option]);
  if (Number.isFinite(value) && value > 0) return value;
  console.error(`--${option} must be a positive number, not "${values[option]}"`);
  process.exit(2);
}

function print(line: string): void {
  console.log(line);
  appendFileSync(join(output, "soak.log"), `${new Date().toISOString()} ${line}\n`);
}
