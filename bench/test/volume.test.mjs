import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Ration } from "../volume/ration.ts";

const limits = { iops: 1000, mibPerSecond: 125, latencyMs: 0.5 };
const lastOf = (ration, count, nowMs, bytes) =>
  Array.from({ length: count }, () => ration.completionMs(nowMs, bytes)).at(-1);

describe("a modelled volume", () => {
  it("saves up operations for a tenth of a second, and then rations them", () => {
    const ration = new Ration(limits);
    assert.equal(lastOf(ration, 100, 0, 4096), 0.5);
    assert.equal(lastOf(ration, 1000, 0, 4096), 1000.5);
    assert.equal(lastOf(ration, 101, 60_000, 4096), 60_001.5);
  });

  it("rations large requests by their bytes", () => {
    assert.equal(lastOf(new Ration(limits), 500, 0, 256 * 1024), 900.5);
  });
});
