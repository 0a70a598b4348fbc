import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { it } from "node:test";
import { getHeapSnapshot } from "node:v8";
import { findGrowth } from "../leaks/growth.ts";
import { takeCensus } from "../leaks/heap-census.ts";
import { editBundle } from "../leaks/instrumented-build.ts";
import { growthBound, leaksTable } from "../leaks/report.ts";

it("each edit of the instrumented build matches the bundle once", () => {
  assert.match([...editBundle().values()].join(""), /planted\?\.leak\("elections"\)/);
});

it("a census attributes objects and integers to the field that holds them", async () => {
  class Sample {
    objects = Array.from({ length: 1000 }, (_, at) => ({ at }));
    integers = Array.from({ length: 1000 }, (_, at) => at);
  }
  globalThis.sample = new Sample();
  const { holders } = takeCensus(await json(getHeapSnapshot()));
  assert.ok(holders.get("Sample.objects").bytes >= 1000 * 24);
  assert.ok(holders.get("Sample.objects").references >= 1000);
  assert.ok(holders.get("Sample.integers").bytes >= 1000 * 4);
});

const grows = ({ references, bytes, values }) =>
  findGrowth(
    (references ?? bytes ?? values).map((_, at) => ({
      holders: new Map([["holder", { references: references?.[at] ?? 0, bytes: bytes?.[at] ?? 0 }]]),
      gauges: new Map([["gauge", { value: values?.[at] ?? 0, noise: 10 }]]),
    })),
  ).length > 0;

it("steady growth is a leak; a fluctuation, a history that has filled and noise are not", () => {
  assert.ok(grows({ references: [5, 6, 7, 8] }));
  assert.ok(grows({ bytes: [100, 200, 400, 400, 800, 800, 800, 800] }));
  assert.ok(grows({ bytes: [1000, 1008, 1016, 1024] }));
  assert.ok(grows({ values: [0, 11, 22, 33] }));
  assert.ok(grows({ values: [9000, 0, 11, 22, 33] }));
  assert.ok(!grows({ values: [0, 11, 11, 22, 22] }));
  assert.ok(!grows({ references: [5, 9, 7, 12] }));
  assert.ok(!grows({ references: [5, 6, 7, 7] }));
  assert.ok(!grows({ bytes: [100, 150, 150, 150] }));
  // V8's table of strings, which was enlarged once.
  assert.ok(!grows({ bytes: [54200, 54248, 54272, 54272, 54272, 79888, 79888, 79888, 79888] }));
  assert.ok(!grows({ values: [0, 10, 20, 30] }));
});

it("a bound covers the slope and the noise", () => {
  assert.equal(growthBound([10, 20, 30, 40]), 10);
  assert.equal(growthBound([40, 30, 20, 10]), 0);
  assert.ok(growthBound([0, 100, 100, 0]) > 50);
});

it("the projection scales the worse member's growth to a year, and marks what exceeds the goal", () => {
  const flat = { member: "m1", heap: [0, 0, 0], allocated: [0, 0, 0], resident: [0, 0, 0], growing: [] };
  const leaking = { ...flat, allocated: [0, 30, 60], growing: [{ name: "holder", isHolder: true, added: 8 }] };
  const workloads = [{ name: "puts", repetition: "", perRound: 10, perYear: 10 * 2 ** 20 }];
  const table = leaksTable([{ workloads, members: [flat, leaking] }]);
  assert.match(table, /\| puts \| 2 × 10 \| 10,485,760 \| 4 \| \*40\* \| 0 \| \*30\* \| 0 \|/);
});
