import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { samplesOf } from "../go-client/stages.ts";
import { goTables } from "../go-client/table.ts";

describe("the Go client's rows", () => {
  it("have a throughput per burst and the percentiles of all bursts", () => {
    const burst = (seconds, from) => ({ seconds, latenciesUs: Array.from({ length: 500 }, (_, i) => from + 500 - i) });
    const percentiles = { p50us: 500, p99us: 990, p999us: 999 };
    assert.deepEqual(samplesOf([burst(2, 500), burst(1, 0)]), [
      { value: 250, ...percentiles },
      { value: 500, ...percentiles },
    ]);
  });

  it("show ratios, and mark a missed memory target", () => {
    const sample = (value, p99us) => [{ value, p50us: 100, p99us, p999us: 2000 }];
    const text = goTables([
      { id: "go-3-fresh-single", quorate: sample(1400, 900), peer: sample(1000, 1000) },
      { id: "go-1-memory", quorate: [{ value: 300 }], peer: [{ value: 200 }] },
    ]);
    assert.match(text, /\| 1\.40 \|.*\| 0\.90 \|/);
    assert.match(text, /\| 300 \| 200 \| 100 \(≤ 64, \*\*missed\*\*\) \|/);
  });
});
