// The copies of recorded data equal their originals, where those are beside the repository.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { test } from "node:test";

const skip = !existsSync("../shared") && "there is no ../shared to compare with";
for (const [original, copy] of Object.entries({
  "conformance/api": "tests/compat/testdata/api",
  "conformance/http": "tests/compat/testdata/http",
  "conformance/ctl": "tests/compat/testdata/ctl",
  "conformance/peer": "packages/features/test/testdata",
  "conformance/storage": "packages/bbolt/test/testdata",
})) {
  const words = ["-r", "--exclude=README.md", `../shared/${original}`, copy];
  test(`${copy} is a copy of ${original}`, { skip }, () => void execFileSync("diff", words, { stdio: "inherit" }));
}

// The repository can have the sample of a newer release, so each original is compared alone.
test("tests/compat/testdata/stored has a copy of each release in stored-data", { skip }, () => {
  for (const commit of readdirSync("../shared/stored-data").filter((name) => name !== "README.md")) {
    const words = ["-r", `../shared/stored-data/${commit}`, `tests/compat/testdata/stored/${commit}`];
    execFileSync("diff", words, { stdio: "inherit" });
  }
});

test("etcd's Raft test scripts are there for packages/raft", { skip }, () => {
  assert.ok(existsSync(process.env.RAFT_TESTDATA || "../shared/raft-testdata/interaction"));
});
