import { describe, expect, it } from "vitest";
import { WriteWindow } from "../../src/propose/write-window.js";

/** A flood through a pipeline with a fixed delay, in which each millisecond of estimated work takes `slowness` ms. */
function build() {
  const window = new WriteWindow(0.5);
  let nowMs = 0;
  /** @returns the median and the maximum latency of the second half of the rounds. */
  const flood = (delayMs: number, slowness: number, isLimiting = true) => {
    const latencies = Array.from({ length: 2000 }, () => {
      const write = { proposedMs: nowMs, aheadMs: window.sizeMs, costMs: 0 };
      nowMs += delayMs + slowness * window.sizeMs;
      window.sample(write, nowMs, 100 * write.aheadMs, isLimiting);
      return nowMs - write.proposedMs;
    });
    const sorted = latencies.slice(1000).sort((one, other) => one - other);
    return { median: sorted[500], max: sorted[999] };
  };
  return { window, flood };
}

describe("WriteWindow", () => {
  it("keeps the pipeline short during a long flood, however slow the CPU is", () => {
    const { flood } = build();
    expect(flood(1, 1).max).toBeCloseTo(13, 0);
    expect(flood(1, 20).max).toBeLessThan(60);
  });

  it("grows to its bound behind a slow disk, and shrinks when that recovers", () => {
    const { flood } = build();
    flood(1, 1);
    expect(flood(200, 1).median).toBeCloseTo(200 + 64);
    expect(flood(1, 1).max).toBeCloseTo(13, 0);
  });

  it("keeps the pipeline short when three members are flooded", () => {
    const windows = [0, 1, 2].map(() => new WriteWindow(0.5));
    let longestMs = 0;
    for (let round = 0, nowMs = 0; round < 3000; round++) {
      const flooded = windows.slice(0, 1 + Math.floor(round / 17));
      const workMs = flooded.reduce((sum, { sizeMs }) => sum + sizeMs, 0);
      const proposedMs = nowMs;
      nowMs += 1 + 2 * workMs;
      for (const window of flooded)
        window.sample({ proposedMs, aheadMs: window.sizeMs, costMs: 0 }, nowMs, 100 * workMs, true);
      if (round > 1500) longestMs = Math.max(longestMs, nowMs - proposedMs);
    }
    expect(longestMs).toBeLessThan(60);
  });

  it("keeps the backlog of apply short, however long the base latency is", () => {
    const window = new WriteWindow(0.5);
    for (let nowMs = 0; nowMs < 2000; nowMs += 100) {
      const { sizeMs } = window;
      window.sample({ proposedMs: nowMs, aheadMs: sizeMs, costMs: 0 }, nowMs + 100, 50, true, 4 * sizeMs);
    }
    expect(4 * window.sizeMs).toBeCloseTo(10);
  });

  it("does not take one slow measurement under load for the base latency", () => {
    const window = new WriteWindow(0.5);
    const sample = (nowMs: number, latencyMs: number, isLimiting: boolean) =>
      window.sample({ proposedMs: nowMs - latencyMs, aheadMs: 0.5, costMs: 0 }, nowMs, 50, isLimiting);
    sample(0, 4, false);
    sample(1100, 50, true);
    expect(window.sizeMs).toBe(0.5);
  });

  it("lets apply take half of the latency while queued writes are overdue", () => {
    const window = new WriteWindow(0.5);
    for (let nowMs = 0; nowMs < 90_000; nowMs += 1000) {
      const { sizeMs } = window;
      window.sample({ proposedMs: nowMs, aheadMs: sizeMs, costMs: 0 }, nowMs + 1000, 50, true, 4 * sizeMs, true);
    }
    expect(4 * window.sizeMs).toBeCloseTo(500);
  });

  it("does not grow while no write waits", () => {
    const { window, flood } = build();
    flood(200, 1, false);
    expect(window.sizeMs).toBe(0.5);
  });
});
