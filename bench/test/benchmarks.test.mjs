import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { suites } from "../../scripts/suites/table.ts";
import { needsOf } from "../../scripts/suites/suite.ts";
import { benchmarks } from "../benchmarks.ts";

const home = join(import.meta.dirname, "..");
const read = (file) => readFileSync(join(home, file), "utf8");
const bench = (...words) => spawnSync(process.execPath, [join(home, "main.ts"), ...words], { encoding: "utf8" });

describe("the table of benchmarks", () => {
  it("has a row for every program that reads arguments", () => {
    const programs = globSync("!(test)/*.{ts,mjs}", { cwd: home }).filter((file) => read(file).includes("parseArgs("));
    const others = programs.filter((file) => !benchmarks.some((row) => row.file === file));
    assert.deepEqual(others, ["load/main.mjs"]);
  });

  it("names each row once, with a usage text and a line in the README", () => {
    assert.equal(new Set(benchmarks.map(({ name }) => name)).size, benchmarks.length);
    for (const { name, file } of benchmarks) {
      assert.match(read(file), /^\/\/ /, file);
      assert.match(read("README.md"), new RegExp(`\`pnpm bench ${name}[ \`]`), name);
    }
  });

  it("needs nothing that its suite does not install", () => {
    const installed = needsOf(suites.find(({ name }) => name === "benchmarks"));
    const missing = benchmarks.flatMap(({ needs }) => needs).filter((need) => !installed.includes(need));
    assert.deepEqual(missing, []);
  });
});

describe("pnpm bench", () => {
  it("refuses an unknown name, and lists the known ones", () => {
    const { status, stderr } = bench("pod");
    assert.equal(status, 2);
    assert.match(stderr, /no benchmark "pod".*\npods /s);
  });

  it("prints a benchmark's arguments without running it", () => {
    assert.match(bench("profile", "--help").stdout, /pnpm bench profile \[--seconds/);
  });

  it("runs the requests without a name", () => {
    assert.match(bench("--list").stdout, /^get-hot /m);
  });

  it("lets an argument override the short run's, and passes on the exit status", () => {
    const { status, stderr } = bench("connections", "--most", "0", "--short");
    assert.equal(status, 2);
    assert.match(stderr, /whole numbers above 0/);
  });
});
