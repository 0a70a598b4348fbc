import { isDeepStrictEqual } from "node:util";
import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { decodeJson, encodeJson } from "../src/json.js";

const seed = Number(process.env.SEED ?? 1);
const roundTrip = (value: unknown) => decodeJson(encodeJson(value, "value"));

const plain = [null, true, 0, -0, 1e21, 5e-324, -1.5, 2 ** 53, "", "-0", "\ud800", "ä\0\u2028😀", "\ufeff"];
const keys = ["a", "", "0", "-1", "__proto__", "toJSON", "constructor", "length", "\udc00"];
const changed: readonly (() => unknown)[] = [
  ...[Number.NaN, Number.POSITIVE_INFINITY, 1n, Symbol(), () => {}].map((value) => () => value),
  ...[Map, Set, WeakMap, Date, Error, RegExp, Uint8Array, ArrayBuffer, Boolean, class {}, class extends Array {}].map(
    (Class) => () => new (Class as new () => unknown)(),
  ),
  () => Promise.resolve(),
  () => Buffer.of(1),
  () => [undefined],
  () => new Array(2),
  () => /a/.exec("a"),
  () => Object.create(null),
  () => Object.create({ inherited: 1 }),
  () => Object.create(Object.assign(Object.create(null), { inherited: 1 })),
  () => ({ [Symbol()]: 1 }),
  () => Object.defineProperty({}, "hidden", { value: 1 }),
  () => Object.defineProperty({}, "toJSON", { value: () => 1 }),
  () => Array(2).fill({}),
  () => Array(2).fill(Object.freeze({ mutable: [] })),
  () => {
    const cycle: unknown[] = [];
    return Object.freeze(Object.assign(cycle, [cycle]));
  },
];

/** Draws a tree of plain data, and whether a value that JSON changes was planted in it. */
function draw(random: () => number): { value: unknown; isPlanted: boolean } {
  let isPlanted = false;
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const part = (depth: number): unknown => {
    const kind = random();
    if (kind < 0.05) {
      isPlanted = true;
      return pick(changed)();
    }
    if (depth === 0 || kind < 0.3) return pick(plain);
    const chosen = keys.filter(() => random() < 0.25);
    if (kind < 0.6) return chosen.map(() => part(depth - 1));
    return Object.fromEntries(chosen.map((key) => [key, part(depth - 1)]));
  };
  return { value: part(4), isPlanted };
}

it(`returns exactly the plain values, and refuses all others, with SEED=${seed}`, () => {
  let state = Math.imul(seed, 0x9e3779b1);
  const random = () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
  const runs = Array.from({ length: 3_000 }, () => draw(random));
  for (const { value, isPlanted } of runs) {
    if (isPlanted)
      expect(() => encodeJson(value, "value")).toThrow(expect.objectContaining({ code: "argument/invalid" }));
    else expect(isDeepStrictEqual(roundTrip(value), value), JSON.stringify(value)).toBe(true);
  }
  const planted = runs.filter(({ isPlanted }) => isPlanted).length;
  expect(Math.min(planted, runs.length - planted)).toBeGreaterThan(500);
});

it("names the path of the refused part", () => {
  for (const make of changed)
    expect(() => encodeJson({ a: [make()] }, "value")).toThrow(/value\.a\[0\]|circular|BigInt/);
});

it("accepts undefined properties, shared frozen objects and objects of another realm", () => {
  const shared = Object.freeze({ a: 1 });
  const value = { none: undefined, both: [shared, shared], foreign: runInNewContext("({ list: [1] })") };
  expect(roundTrip(value)).toStrictEqual({ both: [{ a: 1 }, { a: 1 }], foreign: { list: [1] } });
});

it("reads past a byte order mark, and never replaces bytes that are not UTF-8", () => {
  expect(decodeJson(Buffer.from("\ufeff[1]"))).toEqual([1]);
  expect(() => decodeJson(Buffer.of(0x22, 0xff, 0x22))).toThrow(TypeError);
});
