import { SimulatedClock } from "@quorate/testkit";
import { expect, it, vi } from "vitest";
import { CallDeadlines } from "../../src/grpc/call-deadlines.js";

function build(isOpen: (serial: number) => boolean) {
  const clock = new SimulatedClock();
  const startMs = clock.monotonicMs();
  const expired: number[][] = [];
  const expire = (serial: number) => {
    if (!isOpen(serial)) return;
    expired.push([serial, clock.monotonicMs() - startMs]);
    deadlines.add(serial);
  };
  const deadlines = new CallDeadlines({ isOpen, expire }, 1000, clock);
  return { clock, deadlines, expired, timers: vi.spyOn(clock, "after") };
}

it("expires open calls with their group, and again while they stay open", async () => {
  const { clock, deadlines, expired } = build((serial) => serial === 3 || serial === 8);
  for (let serial = 0; serial < 44; serial++) {
    deadlines.add(serial);
    await clock.advance(50);
  }
  deadlines.clear();
  await clock.advance(5000);
  expect(expired).toEqual([
    [3, 1100],
    [8, 1400],
    [3, 2100],
  ]);
});

it("wakes once per timeout while calls end in time, and never without calls", async () => {
  const { clock, deadlines, timers } = build(() => false);
  for (let serial = 0; serial < 100; serial++) {
    deadlines.add(serial);
    await clock.advance(50);
  }
  await clock.advance(60_000);
  expect(timers).toHaveBeenCalledTimes(5);
});
