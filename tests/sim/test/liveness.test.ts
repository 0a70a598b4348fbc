import { expect, it } from "vitest";
import { compareMasking } from "../src/liveness/compare-masking.js";
import { livenessPlan } from "../src/liveness/liveness-plan.js";
import { runPlan } from "../src/run-plan.js";

it("serves clients while faults last, by sending them to other members", async () => {
  const { failure, counts } = await runPlan(livenessPlan(1, 2));
  expect(failure).toBeUndefined();
  expect(counts.redirects).toBeGreaterThan(0);
});

it("leaves no drawn client worse off than without masking, and gives plain watches the same responses", async () => {
  const { failure, counts } = await compareMasking(17);
  expect(failure).toBeUndefined();
  expect(counts.plainWatches).toBeGreaterThan(0);
  expect(counts.redirects).toBeGreaterThan(0);
});
