// node scripts/suites/test/planted-defects.ts
//
// Plants one defect in each of five layers, in a clone of HEAD, and expects the selection by change to find it.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

/** Each still compiles, so only a test can find it. */
const defects = [
  [
    "packages/wal/src/format.ts",
    "!== crc32c(bytes, at + 4, at + batchRecordBytes, previousChecksum)",
    "=== -previousChecksum - 1",
  ],
  ["packages/raft/src/election.ts", "raft.log.isUpToDate(request.last)", "request.last.index >= 0"],
  ["packages/auth/src/auth-store.ts", "!root.roles.includes(rootName)", 'root.roles.includes("")'],
  [
    "packages/state-machine/src/apply/apply-request.ts",
    "checksPermissions\n        ? checkPermission(state, context, checkLeasePermission",
    "!checksPermissions\n        ? checkPermission(state, context, checkLeasePermission",
  ],
  [
    "apps/server/src/proxy/calls/range-calls.ts",
    "invalidate(spans, revision)",
    "invalidate(spans.slice(0, 0), revision)",
  ],
] as const;

const { path: clone, remove } = mkdtempDisposableSync(join(tmpdir(), "planted-"));
after(remove);
execFileSync("git", ["clone", "--quiet", join(import.meta.dirname, "../../.."), clone]);
// Otherwise the suites would report to this test runner.
const options = {
  cwd: clone,
  env: { ...process.env, NODE_TEST_CONTEXT: undefined },
  encoding: "utf8",
  maxBuffer: 2 ** 28,
} as const;
execFileSync("npm", ["run", "setup"], options);

for (const [file, from, to] of defects) {
  test(file, (t) => {
    const source = readFileSync(join(clone, file), "utf8");
    assert.ok(source.includes(from), `the file no longer has: ${from}`);
    writeFileSync(join(clone, file), source.replace(from, to));
    const { stdout } = spawnSync(join(clone, ".ci/run"), ["--since", "HEAD", "--bail"], options);
    writeFileSync(join(clone, file), source);
    const failure = /^\S+ +[1-9]\d* passed, [1-9]\d* failed.* s$/m.exec(stdout);
    assert.ok(failure, stdout.slice(-3000));
    t.diagnostic(failure[0]);
  });
}
