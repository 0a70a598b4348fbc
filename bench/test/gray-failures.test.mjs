import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { medianOf, missesOf } from "../gray-failures/goals.ts";

const fine = { down_s: 0, failed: 0, failed_reads: 0, put_ms: 9, get_ms: 5, watch_lag_s: 0, lost_leases: 0 };

describe("the goals of gray-failures", () => {
  it("judges only the clients that have a goal", () => {
    const bad = { ...fine, down_s: 1.6, failed: 1, failed_reads: 1 };
    const result = { elections: 4, wrong: 0, balanced: bad, victim: bad, others: { ...fine, failed: 1 }, library: bad };
    const expected = ["elections", "balanced: downtime", "others: failed requests", "library: failed reads"];
    assert.deepEqual(missesOf("leader-isolated", result), expected);
  });

  it("misses a goal if any run names the wrong fault", () => {
    const run = (diagnosis) => ({ elections: 1, wrong: 0, diagnosis });
    const right = run("cut other-victim");
    assert.deepEqual(missesOf("one-link-cut", medianOf([right, right])), []);
    assert.equal(missesOf("one-link-cut", medianOf([right, run(""), right])).length, 1);
  });

  it("takes medians, but keeps a wrong result of any run", () => {
    const run = (down_s, wrong) => ({ elections: 1, wrong, balanced: { ...fine, down_s } });
    assert.deepEqual(medianOf([run(10, 1), run(0, 0), run(2, 0)]), run(2, 1));
  });
});
