import { HashSummary, ReadPool } from "@quorate/mvcc/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { makePlan, type Plan, runPlan, type Step } from "../src/index.js";
import { Truth } from "../src/truth.js";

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

  it("compares the hashes of compactions that reuse short and long pieces of the previous one", async () => {
    const [taken, compared] = [vi.spyOn(HashSummary.prototype, "takePrevious"), vi.spyOn(Truth.prototype, "hashed")];
    onTestFinished(() => void vi.restoreAllMocks());
    const reused = () =>
      new Set(taken.mock.results.flatMap(({ value }) => (value?.isOutdated === false ? [value.bytes > 4096] : [])));
    // After each key has been written once, a compaction follows each update.
    const steps = Array.from({ length: 24 + 8 }, (_, n): Step[] => {
      const request = { kind: "put", key: n < 24 ? n : 3 * n, bytes: 1500, lease: undefined, prevKv: false } as const;
      const atMs = n < 24 ? 10 * n : 400 * (n - 23);
      const put: Step = { atMs, who: "mixed", at: 0, action: { kind: "mixed-request", request } };
      const action = { kind: "compact", revisionsBack: 0 } as const;
      return n < 24 ? [put] : [put, { atMs: atMs + 200, who: "client", at: 0, action }];
    }).flat();
    for (const plan of plans.filter(({ setting }) => setting.limitsSeed !== undefined && setting.members === 3)) {
      const setting = { ...plan.setting, hasFlood: false, hasGuests: false };
      expect((await runPlan({ ...plan, setting, steps, faultsMs: 4000 })).failure).toBeUndefined();
      if (reused().size === 2) break;
    }
    expect(reused()).toEqual(new Set([false, true]));
    const members = compared.mock.calls.filter(([, what]) => what.startsWith("the compaction")).map(([id]) => id);
    expect(new Set(members).size).toBe(3);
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
