import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { quoteFailures } from "../quote-failures.mjs";

describe("quoteFailures", () => {
  it("keeps each reason with its test when runners write side by side", () => {
    const output = [
      "wal:test: ✓ opens",
      "wal:test: \u001b[41m FAIL \u001b[49m cuts",
      "raft:test: ✖ elects",
      "wal:test: Error: expected 1 to be 2",
      "auth:test: ✓ grants",
      "raft:test: no leader",
      "wal:test: at cut.ts",
    ];
    assert.deepEqual(quoteFailures(output.join("\n"), 4), [
      "wal:test: FAIL  cuts",
      "  Error: expected 1 to be 2",
      "raft:test: ✖ elects",
      "  no leader",
    ]);
  });

  it("names only the first ones when there are many, in short lines", () => {
    const quoted = quoteFailures(`FAILED ${"x".repeat(1000)}\nwhy\n`.repeat(500), 3);
    assert.deepEqual(quoted, new Array(3).fill("FAILED ".padEnd(240, "x")));
  });

  it("shows the end of a run that names no failure", () => {
    assert.deepEqual(quoteFailures("one\ntwo\nthree\n", 2), ["two", "three"]);
  });
});
