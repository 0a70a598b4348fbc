import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { test } from "node:test";
import { folderTests } from "../folder-tests.mjs";
import { packageOf, safetyRules, testFileOf } from "../measure/safety-rules.ts";

/** Runs the script with a package manager that fails the commands which match a shell pattern. */
function verify(context, failing, name = "wal") {
  const bin = mkdtempSync(join(tmpdir(), "verify-"));
  context.after(() => rmSync(bin, { recursive: true }));
  for (const program of ["npx", "pnpm"])
    writeFileSync(join(bin, program), `#!/bin/sh\necho "$*" >&3\ncase "$*" in ${failing}) exit 1 ;; esac\n`, {
      mode: 0o755,
    });
  const env = { ...process.env, QUORATE_HEAVY: undefined, PATH: `${bin}:${process.env.PATH}` };
  return spawnSync("sh", [join(import.meta.dirname, "../../verify.sh"), name], {
    env,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "pipe", "pipe"],
  });
}

test("verify runs the package's tests first", (context) => {
  const { status, stdout } = verify(context, "nothing");
  assert.equal(status, 0);
  assert.match(stdout, /^== tests\n/);
});

test("verify reports every failed check", (context) => {
  const { status, stderr } = verify(context, "*--if-present*|*biome*|*tidy/main.mjs");
  assert.equal(status, 1);
  assert.deepEqual(stderr.match(/(?<=^ {2})\w+/gm), ["tests", "lint", "rules"]);
});

test("verify takes a folder of a package, and runs only its tests", (context) => {
  for (const name of ["core/lease", "packages/core/src/lease/"]) {
    const { status, output } = verify(context, "nothing", name);
    assert.equal(status, 0);
    const files = /^--dir packages\/core run --if-present test (.*)/m.exec(output[3])[1].split(" ");
    assert.ok(files.includes("test/lease/lease-key-list.test.ts"));
    assert.ok(files.includes("test/lead/leader-lease.test.ts"));
    assert.ok(!files.includes("test/driver.test.ts"));
  }
});

test("verify names the test files that it omits or shortens", (context) => {
  const listed = (name, title) =>
    new RegExp(`^${title}.*\\n((?: {2}.*\\n)+)`, "m").exec(verify(context, "nothing", name).stdout)?.[1].match(/\S+/g);
  const omitted = listed("core/witness", "Not run");
  assert.ok(omitted.includes("test/witness/claims.test.ts"));
  assert.ok(!omitted.includes("test/witness/claim-keeper.test.ts"));
  assert.ok(!omitted.includes("test/snapshot/overlaps.test.ts"));
  assert.ok(listed("mvcc", "Run with fewer").includes("test/model.test.ts"));
});

test("verify refuses a name that is neither a package nor a folder", (context) => {
  const { status, stderr } = verify(context, "nothing", "core/none");
  assert.equal(status, 2);
  assert.match(stderr, /^usage/);
});

test("the tests of a folder of the core include those of its safety rules", () => {
  const rules = safetyRules.filter(({ file }) => /^packages\/core\/src\/.*\//.test(file));
  assert.ok(rules.length > 0);
  for (const rule of rules)
    assert.ok(folderTests(packageOf(rule), basename(dirname(rule.file))).includes(testFileOf(rule)), rule.rule);
});
