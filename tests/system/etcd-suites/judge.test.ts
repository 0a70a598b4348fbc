// Checks that a result which differs from the lists is noticed, and that the reference page agrees with the lists.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { exceptions, withEtcdctl } from "./expected.ts";
import { type Exception, judge, topLevel } from "./judge.ts";

/** @param lines such as "PASS TestA/b", which become what `go test -v` prints. */
function problems(lines: readonly string[], listed: readonly Exception[] = []): readonly string[] {
  const output = [...lines, "PASS"]
    .map((line) => line.replace(/^(PASS|FAIL|SKIP) (.*)/, "    --- $1: $2 (0.01s)"))
    .join("\n");
  return judge({ test: "TestA", output }, listed).problems;
}

const listing = (outcome: Exception["outcome"], ...tests: string[]): Exception[] => [
  { outcome, tests, reason: "", evidence: /the known cause/ },
];

test("results that agree with the lists are accepted", () => {
  assert.deepEqual(problems(["PASS TestA", "PASS TestA/b"], listing("FAIL", "TestAB")), []);
  assert.deepEqual(problems(["the known cause", "FAIL TestA"], listing("FAIL", "TestA")), []);
  const subtests = ["the known cause", "PASS TestA", "SKIP TestA/k=[x]/one/c", "PASS TestA/k=[x]/ones"];
  assert.deepEqual(problems(subtests, listing("SKIP", "TestA/*/one")), []);
});

test("a failure or a skip that is not listed is a problem", () => {
  assert.deepEqual(problems(["FAIL TestA"]), ["TestA: expected PASS, got FAIL"]);
  assert.deepEqual(problems(["PASS TestA", "SKIP TestA/b"]), ["TestA/b: expected PASS, got SKIP"]);
  assert.deepEqual(problems(["FAIL TestA", "PASS TestA/b"]), ["TestA: expected PASS, got FAIL"]);
  const oneMore = ["the known cause", "FAIL TestA", "FAIL TestA/b", "FAIL TestA/c"];
  assert.deepEqual(problems(oneMore, listing("FAIL", "TestA/b")), ["TestA/c: expected PASS, got FAIL"]);
});

test("a listed test that passes, does not run or has another cause is a problem", () => {
  const passing = ["the known cause", "PASS TestA"];
  assert.deepEqual(problems(passing, listing("FAIL", "TestA")), ["TestA: expected FAIL, got PASS"]);
  assert.deepEqual(problems(passing, listing("SKIP", "TestA/b")), ["TestA/b is listed, but did not run"]);
  assert.deepEqual(problems(["timed out", "FAIL TestA"], listing("FAIL", "TestA")), [
    "TestA is listed, but its output lacks /the known cause/",
  ]);
});

test("a case that depends on timing may pass, and may fail only for its known cause", () => {
  const listed = listing("FAIL", "TestA/b").map((exception) => ({ ...exception, mayPass: true as const }));
  assert.deepEqual(problems(["PASS TestA", "PASS TestA/b"], listed), []);
  assert.deepEqual(problems(["the known cause", "FAIL TestA", "FAIL TestA/b"], listed), []);
  assert.equal(problems(["timed out", "FAIL TestA", "FAIL TestA/b"], listed).length, 1);
});

test("a test counts as skipped if all its cases are", () => {
  const outcome = (last: string) =>
    judge(
      { test: "TestA", output: `--- PASS: TestA (0s)\n--- SKIP: TestA/b (0s)\n--- ${last}: TestA/c (0s)\nPASS` },
      [],
    ).outcome;
  assert.deepEqual([outcome("SKIP"), outcome("PASS")], ["SKIP", "PASS"]);
});

test("a process that crashes or runs nothing is a problem", () => {
  assert.deepEqual(problems(["no tests to run"]), ["TestA reported no outcome"]);
  const output = "--- PASS: TestA (0.01s)\npanic: test timed out";
  assert.deepEqual(judge({ test: "TestA", output }, []).problems, ["TestA: expected PASS, got FAIL"]);
});

test("the reference page names exactly the listed tests", () => {
  const page = readFileSync(join(import.meta.dirname, "../../../contributing/etcd-suites.md"), "utf8");
  const listed = Object.values(exceptions).flatMap((suite) => suite.flatMap(({ tests }) => tests));
  assert.deepEqual(new Set(page.match(/(?<=`)Test\w+(?=`)/g)), new Set([...listed, ...withEtcdctl].map(topLevel)));
});
