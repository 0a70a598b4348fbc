import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { repository } from "../../release/test/repository.mjs";
import { runSuite } from "../run-suite.ts";
import { estimateSeconds, runAll } from "../schedule.ts";
import { changedSince, readTasks, select } from "../select.ts";
import { areas, everything, sharedFiles, suites } from "../table.ts";

const project = join(import.meta.dirname, "../../..");
const tasks = readTasks(project);
const namesFor = (...paths) => select(paths, tasks).chosen.map(({ name }) => name);
const onLinux = { skip: process.platform !== "linux" && "needs Linux" };

it("the table names suites, packages and paths that exist", () => {
  const names = new Set(suites.map(({ name }) => name));
  assert.equal(names.size, suites.length);
  for (const [listed] of Object.values(areas)) for (const name of listed.split(" ")) assert.ok(names.has(name), name);
  const paths = Object.values(areas).flatMap((area) => area.slice(1));
  for (const input of new Set([...paths, ...suites.flatMap(({ inputs }) => inputs)])) {
    const isPackage = tasks.some(({ taskId }) => taskId === `@quorate/${input.slice(1)}#build`);
    assert.ok(isPackage || input.startsWith("**") || globSync(input.replaceAll("**", "*"), { cwd: project })[0], input);
  }
});

it("a change selects its package's tests, then its area, then whatever depends on it", () => {
  const names = namesFor("packages/raft/src/deleted.ts");
  const wanted = ["raft:test", "sim", "checks", "server:test:member", "upgrade"];
  assert.deepEqual(
    names.filter((name) => wanted.includes(name)),
    wanted,
  );
  assert.ok(!names.includes("wal:test") && !names.includes("interop"));
  assert.deepEqual(namesFor("packages/raft/test/log.test.ts"), ["raft:test", "checks"]);
  assert.deepEqual(namesFor("docs/backup.md", "tests/system/README.md"), ["guides", "checks"]);
  assert.deepEqual(namesFor(), []);
});

it("a change to the proxy does not repeat the tests of replication", () => {
  const names = namesFor("apps/server/src/proxy/run-program.ts");
  assert.equal(names[0], "server:test:proxy");
  for (const name of ["server:test:member", "sim", "chaos"]) assert.ok(!names.includes(name), name);
});

it("an unknown or shared path selects everything", () => {
  for (const path of ["new/a.ts", "pnpm-lock.yaml", ".ci/run", "bin/quorate", "packages/common/test/fixtures/ca.crt"])
    assert.deepEqual(select(["README.md", path], tasks), { chosen: everything, unknown: path });
});

it("a file selects the suites that read it from elsewhere", () => {
  for (const [path, name] of Object.entries({
    "apps/ctl/scripts/bundle.mjs": "ctl:test",
    "apps/ctl/src/commands/member/add.ts": "command-line",
    "apps/ctl/src/commands/migration/peer-findings.ts": "peer-paths",
    "apps/ctl/src/commands/backup.ts": "backup-history",
    "apps/ctl/src/commands/repairing-endpoints.ts": "repair-advice",
    "apps/ctl/src/offline/defrag.ts": "offline-defrag",
    "apps/ctl/src/process/available-memory.ts": "smallest-limit",
    "apps/ctl/src/offline/backup/backup.ts": "backup-restore",
    "apps/ctl/src/offline/snapshot.ts": "offline-tools",
    "apps/ctl/test/fixtures/ca.crt": "binary",
    "contrib/prometheus/alerts.yml": "tests-chaos:test",
    "docs/deploy.md": "kube-bench",
    "scripts/docs/parse-page.ts": "packs",
    "tests/compat/differences.md": "tests-differential:test",
    "tests/compat/python/cluster.py": "partitions",
    "tests/harness/src/index.ts": "kubeadm",
  }))
    assert.ok(namesFor(path).includes(name), path);
});

it("a command's file selects the tests of quorateutl if that imports it", () => {
  const files = new Set(globSync("apps/ctl/src/offline/**/*.ts", { cwd: project }));
  for (const file of files)
    for (const [, path] of readFileSync(join(project, file), "utf8").matchAll(/"(\.\.?\/.+)\.js"/g))
      files.add(join(file, "..", `${path}.ts`));
  const shared = [...files].filter((file) => file.includes("/commands/"));
  assert.ok(shared.length > 0);
  for (const file of shared) assert.ok(namesFor(file).includes("offline-tools"), file);
  assert.ok(!namesFor("apps/ctl/src/commands/get.ts").includes("offline-tools"));
});

it("turbo replays no test after a change to a shared file, the machine's programs, or the CLI that it runs", () => {
  const { globalDependencies } = JSON.parse(readFileSync(join(project, "turbo.json"), "utf8"));
  // No task of turbo runs Go.
  for (const glob of sharedFiles) assert.ok(glob.includes("/go/") || globalDependencies.includes(glob), glob);
  for (const { task, taskId, dependencies, resolvedTaskDefinition } of tasks) {
    if (task.startsWith("test")) assert.ok(resolvedTaskDefinition.env.includes("QUORATE_LACKS"), taskId);
    if (/(chaos#test|server#test:process)$/.test(taskId))
      assert.ok(dependencies.includes("@quorate/ctl#build"), taskId);
  }
});

it("the declared durations fit their budgets", () => {
  // Installing and building take the rest of 30 minutes.
  assert.ok(estimateSeconds(suites.filter(({ tier }) => tier === "default")) <= 27 * 60);
  const programs = ["apps/console/src/main.tsx", "apps/ctl/src/commands/get.ts", "apps/ctl/src/offline/snapshot.ts"];
  for (const path of [...programs, ...globSync("docs/*.md", { cwd: project })])
    assert.ok(estimateSeconds(select([path], tasks).chosen.filter(({ tier }) => tier !== "release")) <= 600, path);
});

it("changes include both names of a moved file, and what is not committed", (test) => {
  const { root, git, write } = repository(test);
  git("mv", "CHANGELOG.md", "moved.md");
  git("commit", "--message=Move");
  for (const file of ["package.json", "né w.ts"]) write(file, "");
  assert.deepEqual(changedSince(root, "HEAD~"), ["CHANGELOG.md", "moved.md", "package.json", "né w.ts"]);
});

it("two suites run at once unless a lock forbids it, and none starts after an error", async () => {
  const locks = { a: "releases", b: "releases", d: "machine" };
  const [running, seen] = [new Set(), []];
  const jobs = [..."abcdefg"].map((name) => ({ name, lock: locks[name], seconds: 1 }));
  const run = async ({ name }) => {
    seen.push([...running.add(name)].join(""));
    await turn();
    running.delete(name);
    if (name === "e") throw new Error("interrupted");
  };
  await assert.rejects(runAll(jobs, run), /interrupted/);
  assert.deepEqual([seen, running.size], [["a", "ac", "cb", "d", "e", "ef"], 0]);
  assert.equal(estimateSeconds(jobs), 5);
});

it("a suite fails by its status, by reporting nothing, or by a skip that is not permitted", onLinux, async (test) => {
  const { root, write } = repository(test);
  write("a.cjs", 'const { it } = require("node:test"); it("one", () => {}); it("two", { skip: "no disk" }, () => {});');
  const run = { cwd: root, env: { PATH: process.env.PATH, RAFT_TESTDATA: "set" }, logFile: join(root, "log") };
  // This repository lacks `history`, and has `raft-scripts`.
  for (const [failed, suite] of [
    [1, {}],
    [0, { skips: { always: /two/ } }],
    [1, { skips: { always: /one/, history: /one/ } }],
    [0, { skips: { history: /no disk/ } }],
    [1, { skips: { "raft-scripts": /two/ }, needs: ["raft-scripts"] }],
    [0, { needs: ["history"] }],
    [1, { command: "echo 1 passed, 0 failed, 2 skipped; echo SKIPPED two", skips: { always: /two/ } }],
    [1, { command: "echo 1 passed, 0 failed; false" }],
    [2, { command: "echo 1 passed, 2 failed" }],
    [1, { command: "true" }],
    [0, { command: "echo 1 passed, 0 failed, 2 skipped", skips: { always: /without a name/ } }],
    [0, { command: '[ "$QUORATE_LACKS" = history ] && node a.cjs', needs: ["history", "raft-scripts"] }],
  ]) {
    const result = await runSuite({ command: "node a.cjs", seconds: 1, ...suite }, run);
    assert.equal(result.failed, failed, JSON.stringify(suite));
  }
});

it("wrong arguments are refused before anything runs", () => {
  for (const words of [["absent"], ["--all", "sim"], ["--since", "no-such-commit"], ["--fast"]])
    assert.equal(spawnSync(join(project, ".ci/run"), [...words, "--list"]).status, 2, words.join(" "));
});
