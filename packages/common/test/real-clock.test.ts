import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { RealClock } from "../src/index.js";

afterEach(() => vi.restoreAllMocks());

it.each([0, 5000.4, -5000.4])("keeps fractions of a millisecond after the wall clock is set by %d ms", (stepMs) => {
  let elapsedMs = 100;
  const trueMs = () => performance.timeOrigin + elapsedMs + stepMs;
  vi.spyOn(performance, "now").mockImplementation(() => elapsedMs);
  vi.spyOn(Date, "now").mockImplementation(() => Math.floor(trueMs()));
  const clock = new RealClock();
  let last = 0;
  for (let i = 0; i < 200; i++) {
    elapsedMs += 0.07;
    const nowMs = clock.wallMs();
    expect(Math.floor(nowMs)).toBe(Date.now());
    expect(nowMs).toBeGreaterThanOrEqual(last);
    last = nowMs;
  }
  expect(Math.abs(last - trueMs())).toBeLessThan(0.02);
});

describe("coarse timers", () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it("share the wake-ups of a periodic timer", () => {
    const clock = new RealClock();
    const repeat = (periodMs: number, precision?: "coarse", times: number[] = []): number[] => {
      const run = (): void => {
        times.push(clock.monotonicMs());
        repeat(periodMs, precision, times);
      };
      clock.after(periodMs, run, precision);
      return times;
    };
    const ticks = repeat(100);
    const others = [100, 250, 1000].map((periodMs) => repeat(periodMs, "coarse"));
    vi.advanceTimersByTime(3100);
    expect(others.map(({ length }) => length)).toEqual([30, 10, 3]);
    expect(ticks).toEqual(expect.arrayContaining(others.flat()));
  });

  it("run once without another timer, never early, and not after they are cancelled", () => {
    const clock = new RealClock();
    const run = vi.fn();
    clock.after(500, run, "coarse");
    clock.after(500, run, "coarse").cancel();
    clock.after(490, () => {});
    vi.advanceTimersByTime(499);
    expect(run).toHaveBeenCalledTimes(0);
    vi.advanceTimersByTime(120);
    expect([run.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
  });

  it("can cancel the timer whose wake-up they share", () => {
    const clock = new RealClock();
    const run = vi.fn();
    clock.after(10, clock.after(20, run).cancel, "coarse");
    vi.advanceTimersByTime(500);
    expect(run).not.toHaveBeenCalled();
  });
});
