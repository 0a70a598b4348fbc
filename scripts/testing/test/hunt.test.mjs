import { deepEqual } from "node:assert/strict";
import { it } from "node:test";
import { hunt } from "../measure/mutants/hunt.ts";

const ids = ["a", "b", "c", "d"];
const mutants = ids.map((id) => ({ id, fileName: "src/one.ts" }));
const tests = [1, 5000].map((ms) => ({ name: `${ms} ms`, file: "/test/one.test.ts", ms, reaches: new Set(ids) }));
const [cheap, costly] = tests;

async function killedWhen(fails) {
  const run = async (active, chosen) => {
    const at = chosen.findIndex((test) => fails(test, active));
    return at < 0 ? { passed: chosen, blamed: [] } : { passed: chosen.slice(0, at), blamed: [chosen[at]] };
  };
  return [...(await hunt({ run }, mutants, tests)).keys()].sort();
}

it("finds each mutant that a cheap or a costly test kills", async () => {
  const killers = { a: cheap, b: costly, d: costly };
  deepEqual(await killedWhen((test, active) => active.some((id) => killers[id] === test)), ["a", "b", "d"]);
});

it("counts no failure that happens only once, also without a mutant, or only with two mutants", async () => {
  let runs = 0;
  deepEqual(await killedWhen(() => runs++ === 0), []);
  deepEqual(await killedWhen((test) => test === costly), []);
  deepEqual(await killedWhen((_, active) => active.length > 1), []);
});
