import { describe, expect, it } from "vitest";
import { DuplicateFilter } from "../../src/peers/duplicate-filter.js";

describe("DuplicateFilter", () => {
  it("accepts each sequence number of an incarnation once, in any order", () => {
    const window = new DuplicateFilter();
    const come = [1, 3, 2, 3, 1, 10, 4, 10, 4, 2];
    expect(come.map((number) => window.accept(5, number))).toEqual([
      ...[true, true, true, false, false, true, true, false, false, false],
    ]);
  });

  it("rejects numbers that are older than its window, and tracks those after a jump", () => {
    const window = new DuplicateFilter();
    window.accept(5, 1);
    expect(window.accept(5, 100_000)).toBe(true);
    expect(window.accept(5, 2)).toBe(false);
    expect(window.accept(5, 100_000 - 65_535)).toBe(true);
    expect(window.accept(5, 100_000 - 65_535)).toBe(false);
    for (let number = 100_001; number < 200_000; number++) if (!window.accept(5, number)) throw new Error(`${number}`);
    for (let number = 199_999; number > 120_000; number--) if (window.accept(5, number)) throw new Error(`${number}`);
  });

  it("tracks each incarnation separately, whichever arrives first", () => {
    const window = new DuplicateFilter();
    expect([window.accept(6, 7), window.incarnation]).toEqual([true, 6]);
    // Held up on the way since the life before: it does not end the present one.
    expect([window.accept(5, 7), window.incarnation]).toEqual([true, 5]);
    expect([window.accept(6, 8), window.incarnation]).toEqual([true, 6]);
    expect([window.accept(6, 7), window.accept(5, 7), window.accept(5, 8)]).toEqual([false, false, true]);
  });

  it("rejects the frames of a much earlier incarnation", () => {
    const window = new DuplicateFilter();
    for (let life = 1; life <= 5; life++) expect(window.accept(life, 1)).toBe(true);
    expect([window.accept(1, 2), window.incarnation]).toEqual([false, 5]);
    expect(window.accept(2, 2)).toBe(true);
  });
});
