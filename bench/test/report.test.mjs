import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { explanations } from "../report/explanations.mjs";
import { verdictOf } from "../report/pods-targets.ts";
import { fillReadme } from "../report/readme.ts";
import { currentResults, titleOf } from "../report/runs.ts";
import { makeReport } from "../report.mjs";
import { rows } from "../rows.mjs";

describe("the report", () => {
  for (const [path, text] of Object.entries(makeReport())) {
    it(`of bench/results is what ${path} says`, () => {
      assert.equal(readFileSync(new URL(`../../${path}`, import.meta.url), "utf8"), text);
    });
  }

  it("explains each row of the benchmark, and no other", () => {
    assert.deepEqual(Object.keys(explanations).sort(), rows.map(({ id }) => id).sort());
  });
});

const row = (id, value) => ({ id, name: "old title", unit: "1/s", quorate: [{ value }], peer: [{ value: 1 }] });
const run = (date, commit, ...measured) => ({
  date,
  machine: { processors: 2, processor: "CPU", commit, isCommitClean: true },
  settings: { valueBytes: 256 },
  rows: measured,
});
const full = run("2026-01-02", "aaaaaaa", row("put-1", 100), row("put-random", 200));
const headlineOn = (date) => run(date, "bbbbbbb", row("put-random", 300), row("memory-peak", 400));

describe("currentResults", () => {
  const figures = (results) => results.rows.map((one) => [one.id, one.quorate[0].value, titleOf(one).endsWith("†")]);

  it("replaces, adds and marks the rows of a newer headline run", () => {
    assert.deepEqual(figures(currentResults(full, headlineOn("2026-01-03"))), [
      ["put-1", 100, false],
      ["put-random", 300, true],
      ["memory-peak", 400, true],
    ]);
  });

  it("ignores a headline run that is older than the full run", () => {
    assert.deepEqual(currentResults(full, headlineOn("2026-01-01")), currentResults(full));
  });
});

describe("a target of the pods workload", () => {
  const result = (quorate, peer, shape = {}) => ({
    shape,
    figures: { quorate: { fileGB: 1, ...quorate }, peer: { fileGB: 4, ...peer } },
  });

  it("is met or missed by the ratio, with a wider target for incompressible values", () => {
    const sides = [{ listSeconds: 10.5 }, { listSeconds: 10 }];
    assert.equal(verdictOf(result(...sides), "listSeconds"), "1.05 (≤ 1, **missed**)");
    assert.equal(verdictOf(result(...sides, { isRandom: true }), "listSeconds"), "1.05 (≤ 1.1)");
    assert.match(verdictOf(result({}, {}), "listSeconds"), /missed/);
  });

  it("does not count when eviction has slowed etcd more", () => {
    const peer = { loadSeconds: 90, historyReadMB: 400 };
    assert.equal(verdictOf(result({ loadSeconds: 45 }, peer), "loadSeconds"), "0.50 (≤ 0.7, not counted)");
    assert.equal(verdictOf(result({ loadSeconds: 45, fillReadMB: 200 }, peer), "loadSeconds"), "0.50 (≤ 0.7)");
  });
});

describe("fillReadme", () => {
  const empty = "<!-- performance: made by pnpm bench:report -->\n<!-- performance: end -->";

  const samples = (values, p99us) => values.map((value) => ({ value, p99us }));
  const single = { id: "go-3-fresh-single", quorate: samples([100, 900, 200], 15_000), peer: samples([400], 8000) };
  const goRun = { ...run("2026-01-02", "aaaaaaa", single, row("put-random", 777)), version: "1.2.3", peer: "etcd 9" };

  it("shows the Go client's medians, also where the peer is ahead, and no other row", () => {
    const lines = fillReadme(empty, goRun).split("\n");
    assert.deepEqual(lines.filter((line) => line.startsWith("|")).slice(2), [
      "| 3 members, fresh: one client, 256 B puts | 200 | 400 | 15.0 | 8.00 |",
    ]);
  });

  it("names the versions and the date of the run", () => {
    assert.match(fillReadme(empty, goRun), /Quorate 1\.2\.3\+aaaaaaa against etcd 9 on 2026-01-02/);
  });

  it("says when the README has no place for the table", () => {
    assert.throws(() => fillReadme("# Quorate", goRun), /no place for the table/);
  });
});
