import type { Clock, Random } from "@quorate/common";
import { describe, expect, it } from "vitest";

/** The implementation under test. */
export type ClockUnderTest = Readonly<{
  clock: Clock;
  /** Lets at least that much time pass. */
  advance: (ms: number) => Promise<unknown>;
}>;

/**
 * Tests the contract of `Clock`, which the real and the simulated one must both meet. `make` is called for each test.
 */
export function clockConformance(name: string, make: () => ClockUnderTest): void {
  describe(`Clock, ${name}`, () => {
    it("rings once, no earlier than asked and not within the call", async () => {
      const { clock, advance } = make();
      const startMs = clock.monotonicMs();
      const firedMs: number[] = [];
      clock.after(5, () => firedMs.push(clock.monotonicMs()));
      clock.after(0, () => firedMs.push(clock.monotonicMs()));
      expect(firedMs).toEqual([]);
      await advance(50);
      expect(firedMs.length).toBe(2);
      expect(firedMs[1]).toBeGreaterThanOrEqual(startMs + 5);
    });

    it("rings timers in the order of their times", async () => {
      const { clock, advance } = make();
      const order: string[] = [];
      clock.after(20, () => order.push("late"));
      clock.after(1, () => order.push("early"));
      await advance(60);
      expect(order).toEqual(["early", "late"]);
    });

    it("does not ring what was cancelled, and cancels without complaint what has rung", async () => {
      const { clock, advance } = make();
      let fireCount = 0;
      const timer = clock.after(1, () => {
        fireCount += 1;
      });
      clock
        .after(1, () => {
          fireCount += 100;
        })
        .cancel();
      await advance(30);
      timer.cancel();
      timer.cancel();
      expect(fireCount).toBe(1);
    });

    it("rings timers that a timer has set", async () => {
      const { clock, advance } = make();
      let fireCount = 0;
      clock.after(1, () => clock.after(1, () => (fireCount += 1)));
      // On a busy machine, the first wait may end in the same event loop iteration in which the first timer fires.
      await advance(20);
      await advance(20);
      expect(fireCount).toBe(1);
    });

    it("never goes back", async () => {
      const { clock, advance } = make();
      let lastMs = clock.monotonicMs();
      for (let round = 0; round < 5; round++) {
        await advance(1);
        expect(clock.monotonicMs()).toBeGreaterThanOrEqual(lastMs);
        lastMs = clock.monotonicMs();
      }
      expect(clock.wallMs()).toBeGreaterThan(1_600_000_000_000);
    });
  });
}

/** Tests the contract of `Random`. */
export function randomConformance(name: string, make: () => Random): void {
  describe(`Random, ${name}`, () => {
    it("draws whole numbers, both bounds included", () => {
      const random = make();
      const drawn = new Set<number>();
      for (let round = 0; round < 1000; round++) drawn.add(random.integer(3, 6));
      expect([...drawn].sort()).toEqual([3, 4, 5, 6]);
      expect(random.integer(7, 7)).toBe(7);
    });

    it("draws over a wide range", () => {
      const random = make();
      const drawn = Array.from({ length: 200 }, () => random.integer(0, 2 ** 48 - 2));
      expect(drawn.every((value) => Number.isInteger(value) && value >= 0 && value < 2 ** 48)).toBe(true);
      expect(drawn.some((value) => value >= 2 ** 47)).toBe(true);
      expect(drawn.some((value) => value < 2 ** 47)).toBe(true);
    });

    it("draws bytes", () => {
      const random = make();
      expect(random.bytes(0).length).toBe(0);
      const bytes = random.bytes(4096);
      expect(bytes.length).toBe(4096);
      expect(new Set(bytes).size).toBeGreaterThan(200);
    });
  });
}
