import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { everything } from "../../suites/table.ts";
import { batchesOf, choose, minutesOf } from "../choose.ts";
import { defects, filesToPlantIn } from "../defects.ts";
import { gateOf } from "../gate.ts";
import { fileNameOf } from "../results.ts";
import { stages } from "../stages.ts";

const project = join(import.meta.dirname, "../../..");
const [minor, patch] = [gateOf("0.10.0", "0.1.0"), gateOf("0.1.1", "0.1.0")];
const namesOf = (list) => list.map(({ name }) => name);

it("the recorded durations leave a margin below three hours, and stay below one for a patch", () => {
  assert.ok(minutesOf(minor) <= 150, `${minutesOf(minor)} minutes`);
  assert.ok(minutesOf(patch) <= 55, `${minutesOf(patch)} minutes`);
});

it("every gate has the tests, upgrade and rollback, a stage for each planted defect, and no need for cgroup v1", () => {
  for (const gate of [minor, patch]) {
    for (const name of ["reproducible", "npm-test", "long-tests", "sim", "upgrade", "rollback"])
      assert.ok(namesOf(gate).includes(name), name);
    for (const { stage } of Object.values(defects)) assert.equal(choose(gate, { names: [stage] }).length, 1, stage);
    assert.deepEqual(choose(gate, { names: [], without: "cgroup-v1" }), gate);
  }
  for (const name of ["etcd-common", "etcd-e2e", "etcd-robustness", "leaks", "backup-search", "console"])
    assert.ok(namesOf(minor).includes(name), name);
  assert.ok(filesToPlantIn(project).length > 0);
});

it("every suite has a stage, and every stage its own file", () => {
  const suites = namesOf(everything).filter((name) => !namesOf(stages).includes(name));
  assert.deepEqual(suites, ["copies"]);
  assert.equal(new Set(stages.map(fileNameOf)).size, stages.length);
});

it("`npm run figures` renews every published result within 150 minutes", () => {
  const figures = stages.filter(({ publishes }) => publishes !== undefined);
  const files = readdirSync(join(project, "bench/results")).filter((file) => file !== "gate");
  assert.deepEqual(
    files.filter((file) => !figures.some(({ publishes }) => `${publishes}.json` === file)),
    [],
  );
  assert.ok(minutesOf(figures) <= 150, `${minutesOf(figures)} minutes`);
});

it("shards divide the stages evenly, and each stage belongs to exactly one", () => {
  const shards = [1, 2, 3, 4, 5, 6, 7, 8].map((index) => choose(stages, { names: [], shard: `${index}/8` }));
  assert.deepEqual(namesOf(shards.flat()).sort(), namesOf(stages).sort());
  const loads = shards.map((shard) => shard.reduce((sum, { seconds }) => sum + seconds, 0));
  assert.ok(Math.max(...loads) < 1.1 * Math.min(...loads), loads.join());
  for (const shard of ["0/2", "3/2", "2", ""]) assert.throws(() => choose(stages, { names: [], shard }), /--shard/);
});

it("nothing but the simulation runs beside the long tests, whichever stages are left", () => {
  const batches = (...names) => batchesOf(choose(stages, { names })).map(namesOf);
  assert.deepEqual(batches("chaos", "long-tests", "sim", "crash"), [["chaos"], ["long-tests", "sim"], ["crash"]]);
  assert.deepEqual(batches("long-tests", "crash"), [[], ["long-tests"], ["crash"]]);
  assert.deepEqual(batches("sim", "crash"), [["sim", "crash"]]);
});

it("a name selects a stage or its group, and a need leaves out the stages that have it", () => {
  assert.deepEqual(namesOf(choose(stages, { names: ["sim", "previous", "sim"] })), [
    "sim",
    "previous/footprint",
    "previous/requests",
  ]);
  assert.throws(() => choose(minor, { names: ["bench"] }), /no stage bench/);
  assert.deepEqual(namesOf(choose(stages, { names: ["kubelet", "sim"], without: "cgroup-v1" })), ["sim"]);
});
