import { describe, expect, it } from "vitest";
import { digestsKept, OutcomeHasher } from "../src/outcomes.js";

function hashOf(...results: unknown[]): number {
  const outcomes = new OutcomeHasher();
  for (const result of results) outcomes.returned(result);
  return outcomes.save().hash;
}

const primitives = [undefined, null, true, false, 0, 1, 0.5, Number.NaN, 1n, "", "1", "null"];
const objects = [[], {}, [1, 2], [2, 1], [[1], 2], { a: 1 }, { b: 1 }, { a: { b: 1 } }];
const instances = [1, 2].flatMap((n) => [new Date(n), Buffer.of(n), new Set([n]), new Map([["a", n]])]);
const samples = [...primitives, ...objects, ...instances];

describe("OutcomeHasher", () => {
  it("tells results apart", () => {
    expect(new Set(samples.map((sample) => hashOf(sample))).size).toBe(samples.length);
  });

  it("keeps its algorithm, because stored hashes and older members depend on it", () => {
    expect(hashOf(...samples)).toMatchInlineSnapshot(`312896369`);
  });

  it("ignores what a snapshot need not preserve", () => {
    expect(hashOf({ a: -0, b: 2, c: undefined })).toBe(hashOf({ b: 2, a: 0 }));
  });

  it("accepts cycles and getters that throw", () => {
    const awkward = () => {
      const cycle: unknown[] = [Symbol("s"), () => {}];
      cycle.push(cycle, cycle);
      return [cycle, Object.defineProperty({}, "a", { enumerable: true, get: () => JSON.parse("{") })];
    };
    expect(hashOf(...awkward())).toBe(hashOf(...awkward()));
  });

  it("rarely lists a result that is a large state, and does so at the same commands after a restore", () => {
    let listings = 0;
    const state = new Proxy(Object.fromEntries(Array.from({ length: 5000 }, (_, n) => [`k${n}`, n])), {
      ownKeys(target) {
        listings++;
        return Reflect.ownKeys(target);
      },
    });
    const expected = hashOf(...Array(1000).fill(state));
    expect(listings).toBe((100_000 + 1000 * 10) / 5000);
    const [before, after] = [new OutcomeHasher(), new OutcomeHasher()];
    for (let n = 0; n < 300; n++) before.returned(state);
    after.reset(300, before.save());
    for (let n = 0; n < 700; n++) after.returned(state);
    expect(after.save().hash).toBe(expected);
  });

  it("still compares the results after a wide one", () => {
    const wide = Object.fromEntries(Array.from({ length: 5000 }, (_, n) => [`k${n}`, n]));
    expect(hashOf(wide, { ok: true })).not.toBe(hashOf(wide, { ok: false }));
  });

  it("has digests only for the latest entries", () => {
    const outcomes = new OutcomeHasher();
    for (let index = 1; index <= digestsKept + 1; index++) {
      outcomes.returned(index);
      outcomes.advance(index);
    }
    expect([1, 2, digestsKept + 2].map((index) => outcomes.at(index)?.hash)).toEqual([
      undefined,
      hashOf(1, 2),
      undefined,
    ]);
  });
});
