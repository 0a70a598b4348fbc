import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { pathToFileURL } from "node:url";
import { packageOf, safetyRules, testFileOf } from "../../testing/measure/safety-rules.ts";
import { leftText, plannedSecondsMax, planFor } from "../ready.ts";
import { packageSuites, readTasks, select, testsOf } from "../select.ts";
import { testCpuSeconds } from "../test-durations.ts";

const project = join(import.meta.dirname, "../../..");
const graph = readTasks(project);
const plan = (...paths) => planFor(paths, graph);
const namesOf = (suites) => suites.map(({ name }) => name);

/** The files that a task's command and Vitest configuration select, as paths from the root. */
async function filesOf(name, heavy) {
  const { directory, task, command } = graph.find(({ taskId }) => taskId === `@quorate/${name.replace(":", "#")}`);
  Object.assign(process.env, { QUORATE_TESTS: "quick", QUORATE_HEAVY: heavy, npm_lifecycle_event: task });
  process.chdir(join(project, directory));
  const { test } = (await import(`${pathToFileURL("vitest.config.ts")}?${task}-${heavy}`)).default;
  const folders = command.split(" ").filter((word) => word.startsWith("test/"));
  return (test.projects?.map((one) => one.test) ?? [test])
    .flatMap(({ include = "test/**/*.test.{ts,tsx,mjs}", exclude }) => globSync(include, { exclude }))
    .filter((file) => folders.length === 0 || folders.some((folder) => file.startsWith(folder)))
    .map((file) => join(directory, file));
}

const files = {};
for (const name of namesOf(packageSuites(graph))) {
  const [quick, heavy, both] = [await filesOf(name, "skip"), await filesOf(name, "only"), await filesOf(name, "run")];
  files[name] = { quick, heavy, both };
}

it("every test task has a duration for each size in which it has files", () => {
  assert.deepEqual(Object.keys(testCpuSeconds).sort(), Object.keys(files).sort());
  for (const [name, seconds] of Object.entries(testCpuSeconds))
    for (const size of ["quick", "heavy"])
      assert.equal(seconds[size] > 0, files[name][size].length > 0, `${name}, ${size}: run record-durations.ts`);
});

it("the quick and the heavy files together are those of npm test -- heavy", () => {
  for (const { quick, heavy, both } of Object.values(files)) assert.deepEqual([...quick, ...heavy].sort(), both.sort());
});

it("a change to any one file fits, with the static checks and all quick and heavy tests of its package", () => {
  const tracked = execFileSync("git", ["ls-files", "-z"], { cwd: project, encoding: "utf8" }).split("\0").slice(0, -1);
  assert.ok(tracked.length > 1000 && plannedSecondsMax < 600);
  for (const path of tracked) {
    const { chosen, tasks, seconds } = plan(path);
    assert.ok(seconds <= plannedSecondsMax, `${path}: ${seconds} s`);
    assert.ok(namesOf(chosen).includes("checks"), path);
    for (const name of testsOf(path, graph).filter((one) => one in files))
      for (const size of ["quick", "heavy"])
        assert.equal(tasks[size].includes(name), files[name][size].length > 0, `${path}: ${name}, ${size}`);
  }
});

it("a change to the file of a safety rule runs the test that catches its breach, whatever else has changed", () => {
  for (const rule of safetyRules)
    for (const { tasks } of [plan(rule.file), plan(rule.file, "pnpm-lock.yaml")]) {
      const planned = tasks.quick.flatMap((name) => files[name].quick);
      assert.ok(planned.includes(join(packageOf(rule), testFileOf(rule))), rule.rule);
    }
});

it("a change to lease runs the server's clusters, and no tests of another layer", () => {
  const { chosen, tasks } = plan("packages/lease/src/lessor.ts");
  assert.deepEqual(namesOf(chosen).slice(0, 3), ["quick-tests", "checks", "heavy-tests"]);
  assert.match(chosen[2].command, /HEAVY=only .* @quorate\/lease#test @quorate\/server#test:member /);
  assert.ok(!tasks.quick.includes("wal:test"));
});

it("a changed test runs at full size if that fits, a page only the checks, and no change nothing", () => {
  assert.ok(namesOf(plan("packages/lease/test/lease-expiry.test.ts").chosen).includes("lease:test"));
  assert.match(leftText(plan("tests/chaos/test/repair.test.ts")), /at full size: tests-chaos:test/);
  assert.deepEqual(namesOf(plan("docs/backup.md").chosen), ["checks"]);
  assert.deepEqual(plan().chosen, []);
});

it("whatever --since selects is either run or named as left", () => {
  for (const path of ["packages/common/src/index.ts", "pnpm-lock.yaml", "docs/kubeadm.md"]) {
    const made = plan(path);
    const named = [...namesOf(made.chosen), ...leftText(made).split(/\s/)];
    for (const name of namesOf(select([path], graph).chosen)) assert.ok(named.includes(name), `${path}: ${name}`);
  }
  const everything = plan("pnpm-lock.yaml");
  assert.match(leftText(everything), /^Left to the nightly run, suites: .* kubelet etcd-releases$/m);
  for (const [name, { heavy }] of Object.entries(files))
    assert.equal([...everything.tasks.heavy, ...everything.left.heavy].includes(name), heavy.length > 0, name);
});
