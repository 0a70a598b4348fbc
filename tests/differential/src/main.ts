// Runs scenarios against Quorate and a real etcd. README.md describes the options.
import { parseArgs } from "node:util";
import { releasedBinary } from "@quorate/tests-chaos";
import { report, skip } from "@quorate/tests-harness";
import { claims } from "./claims.js";
import { findEtcd, releases } from "./programs.js";
import { Reach } from "./reach.js";
import { reportFailure } from "./report-failure.js";
import { type Failure, runScenario } from "./run-scenario.js";
import { plan, type Scenario, type ScenarioName, scenarios } from "./scenarios.js";
import { parseNumbers } from "./shrink.js";
import { isAction } from "./steps/run-step.js";

const { values: options } = parseArgs({
  options: {
    scenario: { type: "string", multiple: true },
    seed: { type: "string" },
    steps: { type: "string" },
    "no-actions": { type: "boolean" },
    jobs: { type: "string" },
    minutes: { type: "string" },
    "shrink-seconds": { type: "string" },
  },
});

function numberOf(option: "seed" | "jobs" | "minutes" | "shrink-seconds", fallback: number): number {
  const value = Number(options[option] ?? fallback);
  const least = option === "jobs" ? 1 : 0;
  if (!Number.isSafeInteger(value) || value < least)
    throw new Error(`--${option} needs a whole number of at least ${least}, not "${options[option] ?? value}"`);
  return value;
}

const known = Object.keys(scenarios);
const names = options.scenario ?? known.filter((name) => !name.startsWith("fast"));
for (const name of names) {
  if (!known.includes(name)) throw new Error(`there is no scenario "${name}"; there are ${known.join(", ")}`);
}
const minutes = numberOf("minutes", 0);
const firstSeed = numberOf("seed", Number(process.env.SEED ?? (minutes > 0 ? Date.now() % 1_000_000_000 : 1)));
const only = options.steps === undefined ? undefined : parseNumbers(options.steps);
const shrinkMs = 1000 * numberOf("shrink-seconds", only === undefined ? 120 : 0);

const etcd = await findEtcd();
// A build blocks this process, so none may start while a scenario runs.
for (const name of names) {
  const { release }: Scenario = scenarios[name as ScenarioName];
  if (release !== undefined) releasedBinary(releases[release]);
}
const reach = new Reach();
let [hasFailed, hasSkipped] = [false, false];

const repeatsMax = 2;

/** Both servers give up on a request after some seconds. A long run excuses only etcd, to find rare stalls. */
function isFromOverload({ message }: Failure): boolean {
  if (message.includes("no injected fault explains")) return false;
  const side = minutes > 0 ? 'etcd has "' : "";
  return new RegExp(`${side}UNAVAILABLE: etcdserver: (request timed out|leader changed)`).test(message);
}

async function runOne(name: ScenarioName, seed: number): Promise<void> {
  const scenario: Scenario = scenarios[name];
  const released = scenario.release && releasedBinary(releases[scenario.release]);
  if (scenario.release !== undefined && released === undefined) {
    hasSkipped = true;
    return skip(name, `this clone does not have commit ${releases[scenario.release]}`);
  }
  const run = { name, scenario, seed, etcd, released };
  const steps = plan(name, seed).filter(
    ({ number, kind }) => (only?.has(number) ?? true) && !(options["no-actions"] && isAction(kind)),
  );
  const began = performance.now();
  let failure = await runScenario(run, steps, reach);
  for (let left = repeatsMax; left > 0 && failure !== undefined && isFromOverload(failure); left--) {
    console.log(`repeating ${name}, seed ${seed}: ${failure.message}`);
    failure = await runScenario(run, steps, reach);
  }
  const seconds = Math.round((performance.now() - began) / 1000);
  const title = `${name}, seed ${seed}: ${steps.length} steps in ${seconds} s`;
  if (failure === undefined) return report(title);
  // Only the first failure is shortened, so that a broken build does not take many times as long.
  const isFirst = !hasFailed;
  hasFailed = true;
  await reportFailure(run, failure, isFirst ? shrinkMs : 0);
  report(title, failure.message);
}

const deadline = performance.now() + minutes * 60_000;
let started = 0;
async function work(): Promise<void> {
  while (minutes > 0 ? performance.now() < deadline : started < names.length) {
    const round = started++;
    await runOne(names[round % names.length] as ScenarioName, firstSeed + Math.floor(round / names.length));
  }
}
await Promise.all(Array.from({ length: numberOf("jobs", 2) }, work));

console.log(`\n${reach}\n`);
const isComplete = options.scenario === undefined && only === undefined && !options["no-actions"];
const isDefaultRun = isComplete && minutes === 0 && firstSeed === 1;
if (isComplete && !hasFailed && !hasSkipped) {
  const missing = reach.missing(claims);
  if (isDefaultRun) report("every claim is reached", ...missing);
  else for (const claim of missing) console.log(`not reached: ${claim}`);
}
