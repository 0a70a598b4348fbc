import { silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import { DiskStall } from "../../../src/core/lead/disk-stall.js";

it.each([
  [false, 10],
  [true, 80],
])("reports a write that does not complete (throttled: %s) after %d ticks", (isThrottled, expected) => {
  const progress = { applied: { index: 1, term: 1 }, backlog: 0, steps: 0 } as never;
  const cpuLimit = { millicores: 100, isThrottled, throttledShare: () => 1 };
  const stall = new DiskStall(
    { progress },
    { heartbeatMs: 100, electionTicks: 10 },
    { logger: silentLogger, cpuLimit },
  );
  stall.writeBegun();
  expect(Array.from({ length: 100 }, () => stall.ticked()).indexOf(true)).toBe(expected);
  expect(stall.cause).toBe("log");
  expect([stall.waitMs, stall.longestWaitMs, stall.isProlonged]).toEqual([9900, 9900, true]);
});
