import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { cutRelease } from "../../release/cut.ts";
import { repository } from "../../release/test/repository.mjs";
import { cloneCandidate, previousRelease } from "../candidate.ts";
import { filesToPlantIn } from "../defects.ts";
import { fingerprintOf, partOf } from "../fingerprint.ts";
import { unexplainedRegressions } from "../regressions.ts";
import { pendingStages, record, requireQualification, writeReport } from "../report.ts";
import { runStage } from "../run-stage.ts";
import { omittedStages, stages } from "../stages.ts";

const project = join(import.meta.dirname, "../../..");
const passed = { hasSucceeded: true, seconds: 1 };

/** A repository at 0.9.0, with a report in which all stages have passed for 1.0.0. */
function qualified(test) {
  const { root, git, write } = repository(test);
  const commit = (file, text) => {
    write(file, text);
    git("add", ".");
    git("commit", "--allow-empty", "--message=Change");
  };
  const clone = join(root, ".git/candidate");
  cloneCandidate(root, "1.0.0", clone);
  const report = { version: "1.0.0", previousVersion: "0.9.0", product: fingerprintOf(clone), stages: {} };
  for (const stage of stages) record(report, stage, "a1", passed);
  mkdirSync(join(root, "bench/results"), { recursive: true });
  const release = (version = "1.0.0") => {
    writeReport(root, report);
    commit("bench/results/pods.json", "new figures");
    cutRelease(root, version, () => requireQualification(root, version));
  };
  return { root, write, commit, report, release };
}

it("a qualification outlasts its figures, changes to the manual or to tests, and the new version", (test) => {
  const { root, commit, release } = qualified(test);
  commit("packages/a/test/a.test.ts", "");
  commit("README.md", "new figures");
  release();
  assert.equal(requireQualification(root, "1.0.0").version, "1.0.0");
  assert.equal(previousRelease(root, "1.1.0").version, "1.0.0");
});

it("other dependencies, versions or another Node are not qualified", (test) => {
  const { root, write, commit, release } = qualified(test);
  assert.throws(() => release("1.0.1"), /has no qualification/);
  commit("pnpm-lock.yaml", "");
  assert.throws(release, /the source, the dependencies or Node differ/);
  assert.notEqual(fingerprintOf(root, "v99.0.0 x64"), fingerprintOf(root));
  write("packages/a/test/a.test.ts", "");
  assert.throws(() => cloneCandidate(root, "1.0.0", join(root, "unused")), /commit or remove/);
});

it("the scripts that build the executable belong to the product, and those that check or tag it do not", () => {
  const parts = {
    product: ["setup.sh", "bundler/bundle.ts", "release/binary/build.ts", "release/version-copies.ts"],
    checks: ["test.sh", "packs/checks/main.ts", "released/exports.ts", "release/main.ts", "release/cut.ts"],
  };
  for (const [part, files] of Object.entries(parts))
    for (const file of files) assert.equal(partOf(`scripts/${file}`), part, file);
  for (const file of ["packages/a/src/a.ts", "contrib/systemd/quorate.service"]) assert.equal(partOf(file), "product");
  for (const file of ["a/bench/a.ts", "state-machine/model/a.ts"]) assert.equal(partOf(`packages/${file}`), "checks");
});

it("a stage that is missing, failed, shortened or slower prevents the release", (test) => {
  const { commit, report, release } = qualified(test);
  const soak = stages.find(({ name }) => name === "soak");
  delete report.stages.soak;
  assert.throws(release, /soak has not run/);
  record(report, { ...soak, command: `${soak.command} ${soak.short}` }, "a1", passed);
  assert.throws(release, /soak ran with another command/);
  record(report, soak, "a1", { ...passed, hasSucceeded: false });
  assert.throws(release, /soak failed/);
  record(report, soak, "a1", { ...passed, figures: [{ name: "size", unit: "MB", own: [2], previous: [1] }] });
  assert.equal(report.stages.soak.runs, 3);
  assert.throws(release, /size: 2 MB, previously 1/);
  commit("CHANGELOG.md", "## Unreleased\n\n- Regression in `size`: Node has grown.\n");
  release();
});

it("a passed stage runs only with --again, and a failed repetition revokes its pass", (test) => {
  const { root, report, release } = qualified(test);
  const chosen = stages.filter(({ name }) => ["ci/npm-test", "ci/sim"].includes(name));
  const pending = (isAgain) => pendingStages(root, report, chosen, isAgain).map(({ name }) => name);
  assert.deepEqual(pending(false), []);
  assert.deepEqual(pending(true), ["ci/npm-test", "ci/sim"]);
  record(report, chosen[1], "a2", { ...passed, hasSucceeded: false });
  assert.deepEqual(pending(false), ["ci/sim"]);
  assert.throws(release, /ci\/sim failed/);
});

it("a regression exceeds a tenth and the noise, and needs a reason under its own release", () => {
  const fails = (own, previous, changelog = "") =>
    unexplainedRegressions([{ name: "cpu", own, previous }], changelog, "0.9.0").length > 0;
  assert.deepEqual(
    [fails([109], [100]), fails([111], [100]), fails([50], [100]), fails([], [100])],
    [false, true, false, true],
  );
  assert.equal(fails([100, 120, 140], [100, 100, 100]), false);
  assert.equal(fails([120, 121, 900], [99, 100, 101]), true);
  assert.equal(fails([2], [1], "Regression in `cpu`: \n- Other."), true);
  assert.equal(fails([2], [1], "\n## 0.9.0 - 2026-01-01\nRegression in `cpu`: an old reason"), true);
});

it("a patch release omits the benchmarks and the slow suites that it cannot break", (test) => {
  const findAffected = () => [stages.find(({ name }) => name === "ci/sim").suite];
  assert.deepEqual(omittedStages("0.10.0", "0.1.0", findAffected), []);
  const omitted = omittedStages("0.9.1", "0.9.0", findAffected);
  const names = [
    "soak",
    "gray-failures",
    "random-faults",
    "previous/requests",
    "ci/chaos",
    "ci/long-tests",
    "ci/sim",
    "ci/kubelet",
    "bench/pods",
  ];
  assert.deepEqual(
    names.filter((name) => omitted.includes(name)),
    ["gray-failures", "random-faults", "ci/kubelet", "bench/pods"],
  );
  const { report, release } = qualified(test);
  report.omitted = omitted;
  report.stages["ci/kubelet"].hasSucceeded = false;
  assert.throws(release, /kubelet failed/);
  for (const name of omitted) delete report.stages[name];
  release();
});

it("a measurement passes only with status 0 and a complete result, and a suite only with a passed test", {
  skip: process.platform !== "linux" && "needs Linux",
}, async (test) => {
  const { root } = repository(test);
  const place = { cwd: root, env: process.env, logFile: join(root, "log"), resultFile: join(root, "result") };
  const passes = async (command, suite) => (await runStage({ command, suite }, place, place.resultFile)).hasSucceeded;
  for (const counts of ["3 passed, 0 failed", "3 passed, 1 failed", "0 passed, 0 failed"]) {
    const suite = { command: `echo ${counts}, 1 skipped`, seconds: 1, needs: ["history"] };
    assert.equal(await passes("", suite), counts === "3 passed, 0 failed");
  }
  assert.equal(await passes('echo {} >"$RESULT"'), true);
  for (const command of ["false", 'true "$RESULT"', `echo '{"skipped":{"quorate cluster":""}}' >"$RESULT"`]) {
    assert.equal(await passes(command), false, command);
  }
});

it("a process in another group ends with its stage", {
  skip: (process.platform !== "linux" || spawnSync("pkill", ["-V"]).status !== 0) && "needs Linux and pkill",
  timeout: 30_000,
}, async (test) => {
  const { root, read } = repository(test);
  const place = { cwd: root, env: process.env, logFile: join(root, "log"), resultFile: join(root, "result") };
  const section = "trap 'echo ended' TERM; echo started; sleep 60 & wait";
  const stage = 'timeout 60 sh -c "$0" & until grep -q started log; do sleep 0.05; done';
  await runStage({ command: `sh -c '${stage}' "${section}"` }, place, place.resultFile);
  while (!read("log").includes("ended")) await sleep(20);
});

it("the stages renew the published results and include the slow sections, and defects can be planted", () => {
  // A full run supersedes the partial ones. The large database and the earlier release are measured on demand.
  const exempt = /^(go-client|headline|qualification|pods-large|(pods|control-plane)-earlier|pods-goals)/;
  const files = readdirSync(join(project, "bench/results")).filter((file) => !exempt.test(file));
  assert.deepEqual(
    files.filter((file) => !stages.some(({ results }) => `${results}.json` === file)),
    [],
  );
  for (const name of ["ci/npm-test", "ci/sim", "ci/kubelet", "ci/rollback", "random-faults"])
    assert.ok(
      stages.some((stage) => stage.name === name),
      name,
    );
  assert.ok(filesToPlantIn(project).length > 0);
});
