import { afterEach, describe, expect, it, vi } from "vitest";
import { createClient } from "../src/index.js";
import { systemClock } from "../src/clock.js";
import { buildClient, errorOf } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";

const hour = 3_600_000;

describe("systemClock", () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  it("keeps delays that are longer than Node's timers can be", () => {
    vi.useFakeTimers();
    let runs = 0;
    systemClock.after(1_000 * hour, () => (runs += 1));
    vi.advanceTimersByTime(1_000 * hour - 1);
    expect(runs).toBe(0);
    vi.advanceTimersByTime(1);
    expect(runs).toBe(1);
  });

  it("never runs what waits for ever, and forgets what is cancelled", () => {
    vi.useFakeTimers();
    let runs = 0;
    const timers = [Number.POSITIVE_INFINITY, 2_000 * hour].map((delay) => systemClock.after(delay, () => (runs += 1)));
    vi.advanceTimersByTime(1_500 * hour);
    for (const timer of timers) timer.cancel();
    vi.advanceTimersByTime(1_500 * hour);
    expect([runs, vi.getTimerCount()]).toEqual([0, 0]);
  });
});

describe("long times", () => {
  for (const long of [1_000 * hour, Number.POSITIVE_INFINITY]) {
    it(`of ${long} ms are long for calls, connections, signs of life and locks`, async () => {
      await using member = await FakeMember.start();
      await using client = buildClient(member, {
        timeoutMs: long,
        connectTimeoutMs: long,
        pings: { everyMs: long, timeoutMs: long },
      });
      await client.text.put("a", "1", { timeoutMs: long });
      await using lock = await client.lock("one", { timeoutMs: long });
      expect(lock.revision).toBeGreaterThan(0n);
    });
  }

  it("that are no numbers are refused", async () => {
    const badOption = { code: "client/bad-option", message: "timeoutMs has to be a number of milliseconds, not NaN" };
    expect(() => createClient({ endpoints: "http://a:1", timeoutMs: Number.NaN })).toThrow(badOption.message);
    await using client = createClient({ endpoints: "http://a:1" });
    expect(await errorOf(client.text.get("a", { timeoutMs: Number.NaN }))).toMatchObject(badOption);
  });
});
