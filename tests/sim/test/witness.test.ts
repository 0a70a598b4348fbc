import { expect, it } from "vitest";
import { runPlan } from "../src/run-plan.js";
import { witnessLivenessPlan, witnessPlan } from "../src/witness/witness-plan.js";

it("keeps every promise with two voters and a witness", async () => {
  const { failure, counts } = await runPlan(witnessPlan(1, { hasMembershipChanges: true }));
  expect(failure).toBeUndefined();
  for (const count of [counts.claims, counts.releases, counts.locks]) expect(count).toBeGreaterThan(0);
});

it("serves clients while one of two voters fails", async () => {
  const { failure, counts } = await runPlan(witnessLivenessPlan(1, 1));
  expect(failure).toBeUndefined();
  expect(counts.claims).toBeGreaterThan(0);
});
