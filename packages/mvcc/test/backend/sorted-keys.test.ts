import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { KeyList } from "../../src/backend/write/sorted-keys.js";

/** Keys that are hard to tell apart: with much in common, beginnings of others, zeros at the end. */
const alike = fc.array(fc.constantFrom(0, 1, 97, 255), { maxLength: 12 }).map((bytes) => Uint8Array.from(bytes));
const long = fc
  .tuple(fc.integer({ min: 0, max: 200 }), alike)
  .map(([n, end]) => Buffer.concat([Buffer.alloc(n, "k"), end]));

describe("KeyList", () => {
  it("puts keys in byte order, and leaves equal ones in theirs", async () => {
    const list = new KeyList();
    await fc.assert(
      fc.property(fc.array(fc.oneof(alike, long), { maxLength: 200 }), (keys) => {
        list.clear();
        for (const key of keys) list.add(key, 0, key.length);
        const { bytes, starts, originalIndexes } = list.sorted();
        const expected = keys.map((key, place) => ({ key, place }));
        expected.sort((a, b) => Buffer.compare(a.key, b.key) || a.place - b.place);
        expect([...originalIndexes]).toEqual(expected.map(({ place }) => place));
        for (const [i, { key }] of expected.entries()) {
          expect(Buffer.compare(bytes.subarray(starts[i], starts[i + 1]), key)).toBe(0);
        }
      }),
      { numRuns: 500 },
    );
  });

  it("says where the next other key is", () => {
    const list = new KeyList();
    for (const key of ["b", "a", "b", "ab", "b", "a"]) list.add(Buffer.from(key), 0, key.length);
    const sorted = list.sorted();
    expect([0, 2, 3].map((place) => sorted.nextKey(place))).toEqual([2, 3, 6]);
  });
});
