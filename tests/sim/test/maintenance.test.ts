import { expect, it } from "vitest";
import { makePlan, runPlan } from "../src/index.js";
import { noOverlaps } from "../src/maintenance-work.js";

const plans = Array.from({ length: 100 }, (_, at) => makePlan(at + 1, { hasMaintenance: true })).filter(
  ({ setting }) => setting.hasMaintenance,
);

it("overlaps copies, scrubs, slow readers, compactions and defragmentations, and repeats that exactly", async () => {
  let missing = Object.keys(noOverlaps) as (keyof typeof noOverlaps)[];
  for (const drawn of plans) {
    // Without faults a leader commits every compaction, so that few runs are needed.
    const steps = drawn.steps.filter(({ who }) => who !== "world");
    const plan = { ...drawn, steps, setting: { ...drawn.setting, hasFlood: false } };
    const result = await runPlan(plan);
    expect(result.failure).toBeUndefined();
    missing = missing.filter((name) => result.counts[name] === 0);
    if (missing.length > 0) continue;
    expect(await runPlan(plan)).toEqual(result);
    break;
  }
  expect(missing).toEqual([]);
});

it("restores snapshots and the continuous backup after faults, and repeats that exactly", async () => {
  const plan = plans.find(({ setting }) => setting.hasBackup) ?? expect.fail("no plan has a backup");
  const result = await runPlan(plan);
  expect(result).toMatchObject({ failure: undefined, counts: { restoredBackups: 1 } });
  expect(result.counts.restoredSnapshots).toBeGreaterThan(0);
  expect(await runPlan(plan)).toEqual(result);
});

it("reaches both stages of memory pressure, and recovers", async () => {
  const reached = { high: 0, critical: 0 };
  for (const plan of plans.filter(({ setting }) => setting.hasMemoryPressure)) {
    const { failure, counts } = await runPlan(plan);
    expect(failure).toBeUndefined();
    reached.high += counts.highPressure ?? 0;
    reached.critical += counts.criticalPressure ?? 0;
    if (reached.high > 0 && reached.critical > 0) break;
  }
  expect(Math.min(reached.high, reached.critical)).toBeGreaterThan(0);
});

it("changes quotas and settings during faults, and compares each quota's use with a new measurement", async () => {
  const plan = plans.find(({ steps }) => steps.some(({ who }) => who === "sharing")) ?? expect.fail("no such plan");
  const { failure, counts } = await runPlan(plan);
  expect(failure).toBeUndefined();
  expect(Math.min(counts.sharingChanges ?? 0, counts.comparedQuotas ?? 0)).toBeGreaterThan(0);
});
