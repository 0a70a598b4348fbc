import { expect, it } from "vitest";
import { reloading } from "../src/reloading.js";

it("loads at most once a second, and keeps the last usable value", () => {
  const world = { text: "1", nowMs: 0 };
  const current = reloading(
    () => JSON.parse(world.text),
    () => world.nowMs,
  );
  const at = (nowMs: number, text: string) => Object.assign(world, { nowMs, text }) && current();
  expect([at(999, "2"), at(1_000, "2"), at(2_000, "{"), at(2_001, "3")]).toEqual([1, 2, 2, 3]);
});
