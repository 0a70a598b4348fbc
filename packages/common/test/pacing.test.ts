import { describe, expect, it } from "vitest";
import { Pacing, pauseMsAfter } from "../src/pacing.js";

function build() {
  let nowMs = 0;
  let timers: { atMs: number; run: () => void }[] = [];
  const clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    after(delayMs: number, run: () => void) {
      const timer = { atMs: nowMs + delayMs, run };
      timers.push(timer);
      return { cancel: () => void timers.splice(0, timers.length, ...timers.filter((other) => other !== timer)) };
    },
  };
  const pacing = new Pacing({ clock });
  /** One sync every 50 ms, beside background work or without. */
  const sync = (syncMs: number, count: number, { isWorking } = { isWorking: true }) => {
    for (let i = 0; i < count; i++) {
      nowMs += 50;
      const due = timers.filter(({ atMs }) => atMs <= nowMs);
      timers = timers.filter((timer) => !due.includes(timer));
      for (const { run } of due) run();
      if (isWorking) pauseMsAfter(pacing.memory, 1);
      pacing.noteSync(syncMs);
    }
  };
  return { pacing, sync };
}

describe("Pacing", () => {
  it("does not rest while syncs are fast", () => {
    const { pacing, sync } = build();
    sync(1, 100);
    expect(pacing.restMs(10)).toBe(0);
  });

  it("rests while syncs are slow, leaves the work a quarter of the time, and recovers", () => {
    const { pacing, sync } = build();
    sync(1, 16);
    sync(30, 1);
    expect(pacing.restMs(10)).toBe(0);
    sync(30, 1);
    expect(pacing.restMs(10)).toBe(2.5);
    sync(30, 100);
    expect([pacing.restMs(10), pauseMsAfter(pacing.memory, 10), pacing.restMs(60_000)]).toEqual([30, 30, 1000]);
    sync(1, 25);
    expect(pacing.restMs(10)).toBe(0);
  });

  it("does not blame background work for a disk that is always slow", () => {
    const { pacing, sync } = build();
    sync(20, 16);
    sync(20, 100, { isWorking: false });
    sync(25, 20);
    expect(pacing.restMs(10)).toBe(0);
    sync(100, 1);
    expect(pacing.restMs(10)).toBeGreaterThan(0);
  });
});
