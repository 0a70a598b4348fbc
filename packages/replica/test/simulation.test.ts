import { expect, it } from "vitest";
import { type Counts, simulate } from "./support/simulate.js";

const firstSeed = Number(process.env.SEED ?? 1);

it("keeps histories linearizable under faults, and replays a seed exactly", async () => {
  const [first, again]: [Counts, Counts] = [{}, {}];
  await simulate(firstSeed, first);
  await simulate(firstSeed, again);
  expect(again).toEqual(first);
  expect(first.puts).toBeGreaterThan(0);
});

it("notices reads that bypass `read`", async () => {
  await expect(simulate(1, {}, "stale-reads")).rejects.toThrow(/stale|wrong-answer/);
});
