import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { watchLoad } from "../../src/process/load-tuning.js";

it.each([
  ["a control plane with churn", { entries: 80, cpuMs: 200, seconds: 60 }, Infinity, []],
  ["the start of an API server", { entries: 300, cpuMs: 1000, seconds: 1 }, Infinity, []],
  ["one client that writes without pause", { entries: 800, cpuMs: 300, seconds: 1 }, Infinity, ["heavy", "light"]],
  ["many reads", { entries: 0, cpuMs: 1000, seconds: 60 }, 2000, ["heavy", "light"]],
  ["many writes under a CPU limit", { entries: 800, cpuMs: 500, seconds: 60 }, 500, ["heavy", "light"]],
  ["a saturated member under a low limit", { entries: 90, cpuMs: 100, seconds: 60 }, 100, ["heavy", "light"]],
])("classifies %s", async (_, rates, millicores, expected) => {
  const clock = new SimulatedClock();
  const fromMs = clock.monotonicMs() + 5000;
  const work = () => {
    const seconds = Math.min(Math.max(clock.monotonicMs() - fromMs, 0) / 1000, rates.seconds);
    const activeMs = (1000 * rates.cpuMs * seconds) / Math.min(millicores, 1000);
    return { activeMs, otherCpuMs: 0, entries: rates.entries * seconds, cpuMs: rates.cpuMs * seconds };
  };
  const loads: string[] = [];
  watchLoad({ work, measured: () => {}, changed: (load) => loads.push(load) }, clock);
  await clock.advance(100_000);
  expect(loads).toEqual(["light", ...expected]);
});

it("keeps a load heavy through its pauses", async () => {
  const clock = new SimulatedClock();
  const done = { activeMs: 0, otherCpuMs: 0, entries: 0, cpuMs: 0 };
  const loads: string[] = [];
  watchLoad({ work: () => done, measured: () => {}, changed: (load) => loads.push(load) }, clock);
  for (const entries of [0, 1000, ...Array(20).fill(200)]) {
    done.entries += entries;
    await clock.advance(5000);
  }
  expect(loads).toEqual(["light", "heavy"]);
  await clock.advance(15_000);
  expect(loads).toEqual(["light", "heavy", "light"]);
});
