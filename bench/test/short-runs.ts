// The suite `benchmarks`: the short run of every benchmark ends well and prints a figure.
// Usage: node bench/test/short-runs.ts [NAME...]
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { isMet } from "../../scripts/suites/needs.ts";
import { benchmarks } from "../benchmarks.ts";

const place = { cwd: join(import.meta.dirname, "../.."), env: process.env };
const names = process.argv.slice(2);
const chosen = benchmarks.filter(({ name }) => names.length === 0 || names.includes(name));
assert.ok(chosen.length >= names.length, "`pnpm bench --help` lists the names");

for (const { name, needs } of chosen) {
  const lacks = needs.filter((need) => !isMet(need, place));
  test(name, { skip: lacks.length > 0 && `needs ${lacks.join(", ")}` }, (context) => {
    const words = ["bench/main.ts", name, "--short"];
    const run = spawnSync(process.execPath, words, { ...place, encoding: "utf8", timeout: 600_000 });
    assert.equal(run.status, 0, run.stdout + run.stderr);
    assert.match(run.stdout, /\d/);
    assert.doesNotMatch(run.stdout, /NaN|undefined|^skipped: /m);
    context.diagnostic(run.stdout.trim());
  });
}
