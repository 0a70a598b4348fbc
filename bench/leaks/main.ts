// pnpm bench leaks [--quick] [--only NAME,...] [--json FILE]
//
// What each repeated operation leaves behind in a leader and a follower, and what that amounts to in a year. Needs Linux with glibc, and openssl.
// The workloads are requests, other-requests, clients, monitoring, compactions, maintenance, faults, replacements and claims.
// `planted` checks the measurement. The full form takes about 15 minutes, and --quick about seven.
// The exit status is 1 if anything has grown in eight consecutive rounds, or if a planted leak was not found.
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { check, finishChecks } from "@quorate/tests-harness";
import { conditions, save } from "../connections/stage.ts";
import { leaksTable, type MemberSeries, type PhaseResult } from "./report.ts";
import { memoryGauges } from "./checkpoint.ts";
import { clients } from "./clients.ts";
import { changeToWitness, claims, faults, keptOfRemovedMembers, replacements } from "./faults.ts";
import { type Measurement, measure } from "./measure.ts";
import { monitoring } from "./monitoring.ts";
import { otherRequests } from "./other-requests.ts";
import { findPlantedLeaks } from "./planted.ts";
import { compactions, maintenance, requests } from "./requests.ts";
import { Stage } from "./stage.ts";
import type { Workload } from "./workload.ts";

type Phase = Readonly<{
  name: string;
  /** A round runs them all, because a checkpoint costs more than most of them. A finding names the object that grows. */
  workloads: readonly Workload[];
  prepare?(stage: Stage): Promise<void>;
  expected?: readonly RegExp[];
}>;

const phases: readonly Phase[] = [
  {
    name: "three members",
    workloads: [faults, maintenance, otherRequests, clients, monitoring, compactions, requests],
  },
  { name: "member replacements", workloads: [replacements], expected: keptOfRemovedMembers },
  // A member never deletes anything at a witness.
  { name: "a witness", workloads: [claims], prepare: changeToWitness, expected: [/ bucket\/witness$/] },
];
/** A count that only fluctuates rises this many times in a row once in 362,880 runs. */
const roundsMax = 8;

const names = [...phases.flatMap(({ workloads }) => workloads.map(({ name }) => name)), "planted"];
const { values } = parseArgs({
  options: { quick: { type: "boolean" }, only: { type: "string", default: names.join(",") }, json: { type: "string" } },
});
const chosen = values.only.split(",");
for (const name of chosen) assert.ok(names.includes(name), `there is no workload "${name}"`);
const [form, roundsMin] = values.quick ? (["quick", 2] as const) : (["full", 4] as const);

function summaryOf({ member, checkpoints, leaks, byDesign }: Measurement): MemberSeries {
  const seriesOf = (gauge: string) => checkpoints.map(({ gauges }) => gauges.get(gauge)?.value ?? 0);
  const { heap, allocated, resident } = memoryGauges;
  const growing = [...leaks, ...byDesign].map(({ name, isHolder, added }) => ({ name, isHolder, added }));
  return { member, heap: seriesOf(heap), allocated: seriesOf(allocated), resident: seriesOf(resident), growing };
}

const results: PhaseResult[] = [];

async function runPhase(stage: Stage, { workloads, prepare, expected = [] }: Phase): Promise<void> {
  await prepare?.(stage);
  const round = async (): Promise<void> => {
    for (const workload of workloads) {
      await stage.lead(stage.observed[0]);
      await workload.run(stage, workload[form]);
    }
  };
  const measurements = await measure(stage, { round, roundsMin, roundsMax, members: stage.observed, expected });
  results.push({
    workloads: workloads.map(({ name, repetition, perYear, [form]: perRound }) => ({
      name,
      repetition,
      perYear,
      perRound,
    })),
    members: measurements.map(summaryOf),
  });
  const leaks = measurements.flatMap(({ member, leaks }) =>
    leaks.map(({ name, series }) => `${member}, ${name}: ${series.join(" ")}`),
  );
  assert.ok(leaks.length === 0, `these have kept growing:\n${leaks.join("\n")}`);
}

const facts = conditions();
await check("the members run without an incident", async () => {
  await using cleanup = new AsyncDisposableStack();
  const stage = new Stage(cleanup);
  await stage.start();
  for (const phase of phases) {
    const workloads = phase.workloads.filter(({ name }) => chosen.includes(name));
    if (workloads.length > 0)
      await check(`nothing leaks with ${phase.name}`, () => runPhase(stage, { ...phase, workloads }));
  }
  if (chosen.includes("planted")) await check("planted leaks are found", () => findPlantedLeaks(stage));
});
console.log(leaksTable(results));
save(values.json, { ...facts, form, phases: results });
await finishChecks();
