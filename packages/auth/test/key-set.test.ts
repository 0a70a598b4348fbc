import { compareBytes } from "@quorate/common";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { KeyRange } from "../src/index.js";
import { keyAfter, startOf } from "../src/key-range.js";
import { KeySet } from "../src/key-set.js";
import { bytes, range } from "./build.js";

describe("KeySet", () => {
  it("joins ranges that touch or overlap, and nothing else", () => {
    const set = new KeySet([range("m", "n"), range("n", "o"), range("a", "c"), range("b", "d"), range("x", "*")]);
    expect(set.hasRange(range("m", "o"))).toBe(true);
    expect(set.hasRange(range("a", "d"))).toBe(true);
    expect(set.hasRange(range("a", "n"))).toBe(false);
    expect(set.hasRange(range("x", "*"))).toBe(true);
    expect(set.hasRange(range("w", "*"))).toBe(false);
    expect(set.hasRange(range("m", "*"))).toBe(false);
  });

  it("takes a key for that key alone, not for those that begin with it or come after it", () => {
    const set = new KeySet([range("k")]);
    expect(set.hasKey(bytes("k"))).toBe(true);
    expect(set.hasKey(bytes("k\0"))).toBe(false);
    expect(set.hasRange(range("k", "k\0"))).toBe(true);
    expect(set.hasRange(range("k", "*"))).toBe(false);
  });

  it("joins a key with the span that begins right after it", () => {
    expect(new KeySet([range("k"), range("k\0", "m")]).hasRange(range("k", "m"))).toBe(true);
  });

  it("wants both ends of an empty range, as etcd 3.7.1 answers", () => {
    const set = new KeySet([range("p/", "p0"), range("k"), range("x", "*")]);
    expect(set.hasRange(range("p/b", "p/a"))).toBe(true);
    expect(set.hasRange(range("k", "k"))).toBe(true);
    expect(set.hasRange(range("zz", "a"))).toBe(false);
  });

  it("answers as if it looked for the first key that is missing", async () => {
    // That is the start of what is asked for, or the first key after one of the grants.
    const key = fc.uint8Array({ minLength: 1, maxLength: 3, max: 2 });
    const anyRange: fc.Arbitrary<KeyRange> = fc.oneof(
      key.map((one) => ({ kind: "key", key: one }) as const),
      fc
        .tuple(key, fc.option(key, { nil: undefined }))
        .filter(([start, end]) => end === undefined || compareBytes(start, end) < 0)
        .map(([start, end]) => ({ kind: "span", start, end }) as const),
    );
    const endOf = (one: KeyRange) => (one.kind === "key" ? keyAfter(one.key) : one.end);
    const holds = (one: KeyRange, wanted: Uint8Array): boolean => {
      const end = endOf(one);
      return compareBytes(startOf(one), wanted) <= 0 && (end === undefined || compareBytes(wanted, end) < 0);
    };
    await fc.assert(
      fc.property(fc.array(anyRange, { maxLength: 6 }), anyRange, (granted, asked) => {
        const ends = granted.map(endOf);
        const candidates = [startOf(asked), ...ends.filter((end) => end !== undefined)];
        const isCovered =
          candidates.filter((one) => holds(asked, one)).every((one) => granted.some((grant) => holds(grant, one))) &&
          (endOf(asked) !== undefined || ends.includes(undefined));
        expect(new KeySet(granted).hasRange(asked)).toBe(isCovered);
      }),
      { numRuns: 2000 },
    );
  });
});
