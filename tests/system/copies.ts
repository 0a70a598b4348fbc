// The copies of recorded data equal their originals, where those are beside the repository.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { test } from "node:test";

const skip = !existsSync("../shared") && "there is no ../shared to compare with";
for (const [original, copy] of Object.entries({
  "conformance/api": "tests/compat/testdata/api",
  "conformance/http": "tests/compat/testdata/http",
  "conformance/ctl": "tests/compat/testdata/ctl",
  "conformance/peer": "apps/server/test/etcd-peers/testdata",
  "stored-data": "tests/compat/testdata/stored",
  "conformance/storage": "packages/bbolt/test/testdata",
})) {
  const words = ["-r", "--exclude=README.md", `../shared/${original}`, copy];
  test(`${copy} is a copy of ${original}`, { skip }, () => void execFileSync("diff", words, { stdio: "inherit" }));
}

test("etcd's Raft test scripts are there for packages/raft", { skip }, () => {
  assert.ok(existsSync(process.env.RAFT_TESTDATA || "../shared/raft-testdata/interaction"));
});
