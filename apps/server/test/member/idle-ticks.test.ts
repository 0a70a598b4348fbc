import { RaftHooks } from "@quorate/core";
import { afterEach, expect, it, vi } from "vitest";
import { harnesses } from "../support/harnesses.js";

const mustStart = harnesses();
afterEach(() => vi.restoreAllMocks());

it("ticks twice per election timeout while it is idle and alone, and at each heartbeat under memory pressure", async () => {
  let pressure: "none" | "high" = "none";
  const harness = await mustStart({ memoryGauge: { pressure: () => pressure, unsentBytes: () => 0, allocated() {} } });
  const ticked = vi.spyOn(RaftHooks.prototype, "ticked");
  const countTicks = async () => {
    await harness.advance(1000);
    ticked.mockClear();
    await harness.advance(10_000);
    return ticked.mock.calls.length;
  };
  expect(await countTicks()).toBe(20);
  pressure = "high";
  expect(await countTicks()).toBe(100);
});
