import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { type GuardedMemory, MemoryGuard } from "../../src/ports/memory-guard.js";

const mebibyte = 2 ** 20;

function guardOf(
  limitBytes: number,
  memory: Omit<GuardedMemory, "availableBytes" | "shrinkInSteps"> & { shrinkInSteps?(): void },
  ports: ConstructorParameters<typeof MemoryGuard>[1],
) {
  const guard = new MemoryGuard({ availableBytes: () => Infinity, shrinkInSteps() {}, ...memory }, ports);
  guard.configure(limitBytes, { collectsInSteps: "shrinkInSteps" in memory, usedBytes: 0 });
  return guard;
}

it("reclaims garbage, then evicts and slows, then refuses, and recovers", () => {
  const memory = { live: 300, garbage: 0, cached: 50, pooled: 0 };
  let nowMs = 0;
  let shrinkMs = 0;
  let next = (): void => {};
  const after = (_: number, run: () => void) => {
    next = run;
    return { cancel: () => {} };
  };
  const guard = guardOf(
    1000 * mebibyte,
    {
      usedBytes: () => (memory.live + memory.garbage + memory.cached + memory.pooled) * mebibyte,
      bufferBytes: () => 0,
      isEstimated: false,
      activeMs: () => nowMs,
      reclaim: () => Object.assign(memory, { garbage: 0 }),
      shrink: () => {
        memory.pooled = 0;
        nowMs += shrinkMs;
      },
      evict: () => Object.assign(memory, { cached: 0 }),
    },
    { clock: { monotonicMs: () => nowMs, wallMs: () => nowMs, after }, logger: silentLogger },
  );
  const step = (change: Partial<typeof memory>, ms = 5): unknown[] => {
    Object.assign(memory, change);
    nowMs += ms;
    next();
    return [guard.pressure, guard.reclaims, memory.cached];
  };
  expect(step({})).toEqual(["none", 0, 50]);
  expect(step({ garbage: 600 })).toEqual(["none", 1, 50]);
  expect(step({ live: 700 })).toEqual(["high", 2, 50]);
  expect(step({})).toEqual(["high", 2, 50]);
  expect(step({}, 2000)).toEqual(["high", 3, 0]);
  expect(step({}, 9000)).toEqual(["high", 3, 0]);
  expect(step({ live: 850 })).toEqual(["critical", 4, 0]);
  expect(step({ live: 300, garbage: 550 }, 2000)).toEqual(["none", 5, 0]);
  memory.garbage = 600;
  guard.allocated(600 * mebibyte);
  expect([guard.reclaims, memory.garbage]).toEqual([6, 0]);

  // Pages that the runtime keeps after a peak cause no pressure, unless returning them would take too much of the time.
  shrinkMs = 500;
  expect(step({ pooled: 550 }, 2000)).toEqual(["none", 7, 0]);
  expect(step({ pooled: 550 }, 2000)).toEqual(["critical", 8, 0]);
  expect(step({}, 7500)).toEqual(["none", 9, 0]);
});

function guardOf128({ activeShare = 0, isEstimated = false }) {
  const clock = new SimulatedClock();
  const seen = { used: 100, checks: 0, burstMs: 0 };
  const usedBytes = (): number => {
    seen.checks++;
    return seen.used * mebibyte;
  };
  const activeMs = (): number => activeShare * clock.monotonicMs() + seen.burstMs;
  const memory = { usedBytes, bufferBytes: () => 0, isEstimated, activeMs, reclaim() {}, shrink() {}, evict() {} };
  return { clock, seen, guard: guardOf(128 * mebibyte, memory, { clock, logger: silentLogger }) };
}

it.each([
  [0.05, 10],
  [0.9, 2000],
])(
  "checks a member near its limit that is active for %d of the time %d times in ten seconds",
  async (activeShare, checks) => {
    const { clock, seen, guard } = guardOf128({ activeShare });
    await clock.advance(100);
    seen.checks = 0;
    await clock.advance(10_000);
    expect([seen.checks, guard.reclaims]).toEqual([checks, 0]);
  },
);

it.each([
  [false, "critical"],
  [true, "high"],
])("notices a sudden load at once (from an estimate: %s), and reports %s pressure", async (isEstimated, pressure) => {
  const { clock, seen, guard } = guardOf128({ isEstimated });
  await clock.advance(100);
  seen.used = 120;
  seen.burstMs = 4;
  guard.afterWork();
  expect(guard.pressure).toBe("none");
  seen.burstMs = 5;
  guard.afterWork();
  expect(guard.pressure).toBe(pressure);
});

it.each([
  [80, []],
  [100, ["evict", "shrink", "evict"]],
])("with %d of 128 MiB in use, makes room for two threads by %j", (used, expected) => {
  const steps: string[] = [];
  const step = (name: string) => () => void steps.push(name);
  const memory = { usedBytes: () => used * mebibyte, bufferBytes: () => 0, isEstimated: false, activeMs: () => 0 };
  const guard = guardOf(
    128 * mebibyte,
    { ...memory, reclaim: step("reclaim"), shrink: step("shrink"), evict: step("evict") },
    { clock: new SimulatedClock(), logger: silentLogger },
  );
  guard.onThreadStart();
  guard.onThreadStart();
  expect(steps).toEqual(expected);
});

it("with little CPU time, stops the thread for a collection only at the last stage or in a bulk transfer", () => {
  const steps: string[] = [];
  const step = (name: string) => () => void steps.push(name);
  let [used, buffers] = [100, 12];
  const sizes = { usedBytes: () => used * mebibyte, bufferBytes: () => buffers * mebibyte };
  const memory = { ...sizes, isEstimated: false, activeMs: () => 0, evict: () => {} };
  const guard = guardOf(
    128 * mebibyte,
    { ...memory, reclaim: step("reclaim"), shrink: step("shrink"), shrinkInSteps: step("in steps") },
    { clock: new SimulatedClock(), logger: silentLogger },
  );
  const growTo = (mebibytes: number) => {
    used = mebibytes;
    guard.allocated(2 * mebibyte);
    return [...steps.splice(0), guard.pressure];
  };
  guard.onThreadStart();
  expect(steps.splice(0)).toEqual(["in steps"]);
  expect(growTo(104)).toEqual(["in steps", "none"]);
  expect(growTo(111)).toEqual(["in steps", "high"]);
  expect(growTo(115)).toEqual(["in steps", "reclaim", "shrink", "critical"]);
  expect(growTo(100)).toEqual(["none"]);
  buffers = 30;
  expect(growTo(104)).toEqual(["reclaim", "none"]);
  // The pause has freed none of them, so a second one would not either.
  expect(growTo(111)).toEqual(["in steps", "high"]);
});
