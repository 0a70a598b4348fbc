import { ReadPool } from "@quorate/mvcc/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { makePlan, type Plan, runPlan, type Step } from "../src/index.js";

const plans = Array.from({ length: 200 }, (_, at) => makePlan(at + 1));
const withoutFaults = (plan: Plan): Plan => ({ ...plan, steps: plan.steps.filter(({ who }) => who !== "world") });
const isBulkPut = ({ action }: Step): boolean =>
  action.kind === "mixed-request" && action.request.kind === "put" && action.request.bytes === 40_000;

describe("runs with drawn limits", () => {
  it("gives each member other limits, and repeats the run exactly", async () => {
    const plan = plans.find(({ setting }) => setting.limitsSeed !== undefined && setting.members === 3) as Plan;
    const limits: string[] = [];
    const first = await runPlan(plan, (line) => limits.push(...line.split(" starts with ").slice(1)));
    expect(first.failure).toBeUndefined();
    expect(limits.length).toBeGreaterThanOrEqual(3);
    expect(new Set(limits).size).toBe(limits.length);
    expect(await runPlan(plan)).toEqual(first);
  });

  it("has a flooding client whose reads and writes queue, and are passed", async () => {
    const passed = { reads: 0, writes: 0 };
    for (const plan of plans.filter(({ setting }) => setting.hasFlood)) {
      const { failure, counts } = await runPlan({ ...plan, steps: [] });
      expect(failure).toBeUndefined();
      passed.reads += counts.readsPassed;
      passed.writes += counts.writesPassed;
      if (passed.reads > 0 && passed.writes > 0) break;
    }
    expect(Math.min(passed.reads, passed.writes)).toBeGreaterThan(0);
  });

  it("lists large records through reader threads, and without them in a small store", async () => {
    const decisions = vi.spyOn(ReadPool.prototype, "isInline", "get");
    onTestFinished(() => decisions.mockRestore());
    const reached = () => new Set(decisions.mock.results.map(({ value }) => (value ? "inline" : "threads")));
    for (const plan of plans.filter(({ setting }) => setting.limitsSeed !== undefined)) {
      expect((await runPlan(withoutFaults(plan))).failure).toBeUndefined();
      if (reached().size === 2) break;
    }
    expect(reached()).toEqual(new Set(["inline", "threads"]));
  });

  it("has revisions that are large enough for watch fragments", async () => {
    let fragments = 0;
    for (const plan of plans.filter(({ steps }) => steps.some(isBulkPut))) {
      const { failure, counts } = await runPlan(withoutFaults(plan));
      expect(failure).toBeUndefined();
      fragments += counts.fragments;
      if (fragments > 0) break;
    }
    expect(fragments).toBeGreaterThan(0);
  });
});
