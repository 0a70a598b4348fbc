import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { explanations } from "../report/explanations.mjs";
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

describe("fillReadme", () => {
  const empty = "<!-- performance: made by pnpm bench:report -->\n<!-- performance: end -->";

  it("omits rows that were not measured", () => {
    const text = fillReadme(empty, currentResults(full));
    assert.match(text, /\| 200 \|.*2026-01-02 at commit aaaaaaa/s);
    assert.doesNotMatch(text, /peak/);
  });

  it("shows a newer headline run with its own date and commit", () => {
    const text = fillReadme(empty, currentResults(full, headlineOn("2026-01-03")));
    assert.match(text, /\| 300 \|.*peak.*\| 400 \|.*2026-01-03 at commit bbbbbbb/s);
    assert.doesNotMatch(text, /\| 200 \||aaaaaaa/);
  });

  it("says when the README has no place for the table", () => {
    assert.throws(() => fillReadme("# Quorate", { rows: [] }), /no place for the table/);
  });
});
