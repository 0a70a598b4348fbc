import assert from "node:assert/strict";
import { it } from "node:test";
import { levelOf } from "../soak/levels.ts";

const isLevel = (at, length = 400) =>
  levelOf(
    Array.from({ length }, (_, i) => at(i)),
    5,
  ).isLevel;

it("a warm-up and a sawtooth are level; a leak beneath them and too few samples are not", () => {
  const healthy = (i) => Math.min(i, 80) + (i % 30);
  assert.equal(isLevel(healthy), true);
  assert.equal(
    isLevel((i) => healthy(i) + i / 10),
    false,
  );
  assert.equal(isLevel(healthy, 3), false);
});
