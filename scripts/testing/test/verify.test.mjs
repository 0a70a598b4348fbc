import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

/** Runs the script with a package manager that fails the commands which match a shell pattern. */
function verify(context, failing) {
  const bin = mkdtempSync(join(tmpdir(), "verify-"));
  context.after(() => rmSync(bin, { recursive: true }));
  for (const name of ["npx", "pnpm"])
    writeFileSync(join(bin, name), `#!/bin/sh\ncase "$*" in ${failing}) exit 1 ;; esac\n`, { mode: 0o755 });
  const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
  return spawnSync("sh", [join(import.meta.dirname, "../../verify.sh"), "wal"], { env, encoding: "utf8" });
}

test("verify runs the package's tests first", (context) => {
  const { status, stdout } = verify(context, "nothing");
  assert.equal(status, 0);
  assert.match(stdout, /^== tests\n/);
});

test("verify reports every failed check", (context) => {
  const { status, stderr } = verify(context, "*--if-present*|*biome*|*exports");
  assert.equal(status, 1);
  assert.deepEqual(stderr.match(/(?<=^ {2})\w+/gm), ["tests", "lint", "exports"]);
});
