import { describe, expect, it } from "vitest";
import { TickDelays } from "../../src/condition/tick-delays.js";

describe("TickDelays", () => {
  it("summarizes only the ticks since a moment", () => {
    const delays = new TickDelays();
    expect(delays.since(0)).toEqual({ medianMs: 0, maxMs: 0 });
    for (let atMs = 0; atMs < 5000; atMs++) delays.add(atMs, 900);
    for (const lateMs of [100, -1, 20]) delays.add(6000, lateMs);
    expect(delays.since(5000)).toEqual({ medianMs: 20, maxMs: 100 });
    expect(delays.since(0)).toEqual({ medianMs: 900, maxMs: 900 });
  });
});
