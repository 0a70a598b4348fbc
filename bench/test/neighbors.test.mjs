import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { neighborsTable } from "../neighbors/outcome.ts";

const requests = (p99Ms, failed = 0) => ({ count: 100, failed, p99Ms });
const victim = { reads: requests(30), writes: requests(20), missingEvents: 0, isLeaseKept: true, elections: 0 };
const unharmed = { victim, noise: { seconds: 2, requests: requests(1) }, named: ["client"] };
const lineOf = (quorate, peer) => neighborsTable([{ title: "lists", quorate, peer }]).split("\n")[2];

describe("neighborsTable", () => {
  it("shows the worse p99, every kind of harm, and the throughput of successful requests", () => {
    const harmed = {
      victim: { reads: requests(9, 1), writes: requests(5000, 2), missingEvents: 4, isLeaseKept: false, elections: 1 },
      noise: { seconds: 2, requests: requests(1, 60) },
      refusals: 2,
    };
    assert.equal(
      lineOf(unharmed, harmed),
      "| lists | 30.0 / 5,000 | none / 3 of 200 failed, events missing: 4, lease lost, elections: 1, refusals: 2 | 50.0 / 20.0 (60 failed) | client |",
    );
  });

  it("needs neither a peer nor noise", () => {
    assert.equal(lineOf({ victim, named: [] }), "| lists | 30.0 | none | - | neither |");
  });

  it("keeps a scenario that could not be measured", () => {
    assert.equal(
      lineOf({ error: "a member exited" }, unharmed),
      "| lists | - / 30.0 | not measured: a member exited / none | - / 50.0 | - |",
    );
  });
});
