import fc from "fast-check";
import { expect, it } from "vitest";

it("gives a property test without a seed of its own the seed 1, or SEED", () => {
  const { seed } = fc.check(fc.property(fc.nat(), () => true));
  expect(seed).toBe(Number(process.env.SEED || 1));
});
