import * as fc from "fast-check";
import { expect, it } from "vitest";

it("gives a property test without a seed of its own the seed 1, or SEED", async () => {
  const failure = fc.assert(fc.property(fc.nat(), () => false));
  await expect(failure).rejects.toThrow(`seed: ${Number(process.env.SEED || 1)},`);
});
