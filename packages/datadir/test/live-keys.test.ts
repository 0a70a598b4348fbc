import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { LiveKeys } from "../src/live-keys.js";

it("follows puts and deletions as a Map does, while it grows", () => {
  const [keys, model] = [new LiveKeys(1), new Map<string, number>()];
  const choices = createHash("shake128", { outputLength: 40_000 }).digest();
  for (let position = 0; position < 20_000; position++) {
    const number = choices.readUInt16LE(2 * position) % 5000;
    const key = number === 0 ? "" : `${"/prefix".repeat(number % 9)}${number}`;
    const isDeletion = position % 4 === 3;
    keys.set(Buffer.from(`ab${key}c`), 2, 2 + key.length, isDeletion ? undefined : position);
    if (isDeletion) model.delete(key);
    else model.set(key, position);
  }
  expect([keys.count, [...keys.positions()]]).toEqual([model.size, [...model.values()].sort((a, b) => a - b)]);
});

it("tells apart keys with the same hash", () => {
  // With the seed 0, leading zero bytes do not change the hash.
  const keys = new LiveKeys(0);
  for (const [position, key] of ["a", "\0a", "\0\0a", "\0a"].entries())
    keys.set(Buffer.from(key), 0, key.length, position);
  expect([...keys.positions()]).toEqual([0, 2, 3]);
});
