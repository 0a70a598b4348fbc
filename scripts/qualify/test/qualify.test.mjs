import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { cutRelease } from "../../release/cut.ts";
import { repository } from "../../release/test/repository.mjs";
import { cloneCandidate, previousRelease } from "../candidate.ts";
import { fingerprintOf, partOf } from "../fingerprint.ts";
import { gateOf } from "../gate.ts";
import { unexplainedRegressions } from "../regressions.ts";
import { gateDirectory, Results, requireQualification } from "../results.ts";
import { runStage } from "../run-stage.ts";

const passed = { hasSucceeded: true, seconds: 1 };
const gate = gateOf("1.0.0", "0.9.0");
const named = (wanted) => gate.find(({ name }) => name === wanted);

/** A repository at 0.9.0, in which these stages have passed for `version`. */
function qualified(test, version = "1.0.0", stages = gate) {
  const { root, git, write } = repository(test);
  const commit = (file, text) => {
    write(file, text);
    git("add", ".");
    git("commit", "--allow-empty", "--message=Change");
  };
  const clone = join(root, ".git/candidate");
  cloneCandidate(root, version, clone);
  const candidate = { version, previousVersion: "0.9.0", product: fingerprintOf(clone), sha256: "a".repeat(64) };
  const directory = join(root, gateDirectory);
  const results = Results.begin(directory, candidate);
  for (const stage of stages) results.record(stage, "a1", passed);
  const release = (released = version) => {
    commit("bench/results/pods.json", "new figures");
    cutRelease(root, released, () => requireQualification(root, released));
  };
  return { root, write, commit, directory, results, release };
}

it("a qualification outlasts its figures, changes to the manual or to tests, and the new version", (test) => {
  const { root, commit, release } = qualified(test);
  commit("packages/a/test/a.test.ts", "");
  commit("README.md", "new figures");
  release();
  assert.equal(requireQualification(root, "1.0.0").version, "1.0.0");
  assert.equal(previousRelease(root, "1.1.0").version, "1.0.0");
  assert.equal(previousRelease(root).version, "1.0.0");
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
    checks: ["test.sh", "packs/checks/main.ts", "release/main.ts", "release/cut.ts"],
  };
  for (const [part, files] of Object.entries(parts))
    for (const file of files) assert.equal(partOf(`scripts/${file}`), part, file);
  for (const file of ["packages/a/src/a.ts", "contrib/systemd/quorate.service"]) assert.equal(partOf(file), "product");
  for (const file of ["a/bench/a.ts", "state-machine/model/a.ts"]) assert.equal(partOf(`packages/${file}`), "checks");
});

it("a stage that is missing, failed, shortened or slower prevents the release", (test) => {
  const soak = named("soak/medium");
  const { commit, results, release } = qualified(test, "1.0.0", gate.toSpliced(gate.indexOf(soak), 1));
  assert.throws(release, /soak\/medium has not run/);
  results.record({ ...soak, command: `${soak.command} --minutes 1` }, "a1", passed);
  assert.throws(release, /soak\/medium ran with another command/);
  results.record(soak, "a1", passed);
  results.record(soak, "a1", { ...passed, hasSucceeded: false });
  assert.throws(release, /soak\/medium failed/);
  results.record(soak, "a1", { ...passed, figures: [{ name: "size", unit: "MB", own: [2], previous: [1] }] });
  assert.equal(results.read(soak).runs, 4);
  assert.throws(release, /size: 2 MB, previously 1/);
  commit("CHANGELOG.md", "## Unreleased\n\n- Regression in `size`: Node has grown.\n");
  release();
});

it("the changelog can accept a missed timing goal by its name, but never a failure", (test) => {
  const { commit, results, release } = qualified(test);
  const [stage, missedGoals] = [named("gray-failures/short"), ["leader-mtu: others: downtime"]];
  const line = "- Missed goal `leader-mtu: others: downtime`: the probe takes longer.\n";
  results.record(stage, "a1", { ...passed, missedGoals });
  for (const notes of [
    line.replace("others", "balanced"),
    "- Missed goal `leader-mtu: others: downtime`:\n- Another change.\n",
    `- A change.\n\n## 0.9.0 - 2026-01-01\n\n${line}`,
  ]) {
    commit("CHANGELOG.md", `## Unreleased\n\n${notes}`);
    assert.throws(release, /needs a reason in the changelog \(missed goal `leader-mtu: others: downtime`/);
  }
  commit("CHANGELOG.md", `## Unreleased\n\n${line}`);
  results.record(stage, "a1", { ...passed, missedGoals, hasSucceeded: false });
  assert.throws(release, /gray-failures\/short failed/);
  results.record(stage, "a1", { ...passed, missedGoals });
  release();
});

it("the results of another machine count only if it has tested the same executable", (test) => {
  const { root, directory, results, release } = qualified(test, "1.0.0", gate.slice(1));
  const other = join(root, ".git/other");
  const contribute = (sha256) => {
    Results.begin(other, { ...results.candidate, sha256 }).record(gate[0], "a2", passed);
    cpSync(join(other, sha256), join(directory, sha256), { recursive: true });
  };
  contribute("b".repeat(64));
  assert.throws(release, /reproducible has not run/);
  contribute(results.candidate.sha256);
  assert.deepEqual(readdirSync(other).sort(), [results.candidate.sha256, "candidate.json"]);
  release();
});

it("a patch release needs only its own gate, which does not suffice for a minor release", (test) => {
  const patch = gateOf("0.9.1", "0.9.0");
  qualified(test, "0.9.1", patch).release();
  assert.throws(qualified(test, "0.10.0", patch).release, /etcd-e2e has not run/);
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
  const missing = (goals, status) => `sh -c 'echo "$0" >"$RESULT"; exit ${status}' '{"missedGoals":${goals}}'`;
  const outcome = await runStage({ command: missing('["a: downtime"]', 3) }, place, place.resultFile);
  assert.deepEqual([outcome.hasSucceeded, outcome.missedGoals], [true, ["a: downtime"]]);
  assert.equal(await passes(missing('["a: downtime"]', 1)), false);
  assert.equal(await passes(missing("[]", 3)), false);
});

it("figures that miss a goal are kept and still fail, unless the tables would hide the failure", (test) => {
  const { root } = repository(test);
  const results = Results.begin(join(root, "figures"), { previousVersion: "0.9.0", sha256: "a".repeat(64) });
  const stage = { name: "bench/faults", command: "measure" };
  assert.equal(results.hasFigures(stage), false);
  for (const [missedGoals, hasFigures] of [
    [undefined, false],
    [["a: others: downtime", "a: wrong results"], false],
    [["a: others: lost leases"], false],
    [["a: others: downtime", "a: others: failed requests"], true],
  ]) {
    results.record(stage, "a1", { hasSucceeded: false, seconds: 1, missedGoals });
    assert.deepEqual([results.hasFigures(stage), results.problemOf(stage, "")], [hasFigures, "failed"]);
  }
  assert.equal(results.hasFigures({ ...stage, command: "measure more" }), false);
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
