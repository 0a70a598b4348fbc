import { afterEach, expect, it, vi } from "vitest";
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
