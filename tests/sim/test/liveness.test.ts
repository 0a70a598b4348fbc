import type { MemberId } from "@quorate/common";
import { expect, it } from "vitest";
import { compareMasking } from "../src/liveness/compare-masking.js";
import type { FaultyLink } from "../src/liveness/draw-faults.js";
import { livenessPlan } from "../src/liveness/liveness-plan.js";
import { mayKeepLeader } from "../src/liveness/may-keep-leader.js";
import { runPlan } from "../src/run-plan.js";

it("serves clients while faults last, by sending them to other members", async () => {
  const { failure, counts } = await runPlan(livenessPlan(1, 2));
  expect(failure).toBeUndefined();
  expect(counts.redirects).toBeGreaterThan(0);
});

it("excuses a faulty leader only if no change is sure to keep its learner connected", () => {
  const [leader, second, third, learner] = [1n, 2n, 3n, 4n] as [MemberId, MemberId, MemberId, MemberId];
  const healthy = [second, third];
  const isExcused = (fault: FaultyLink["fault"], ...from: MemberId[]): boolean => {
    const links = [
      ...healthy.map((to) => ({ from: leader, to, fault: { delayMs: 200 } })),
      ...from.map((one) => ({ from: one, to: learner, fault })),
    ];
    const roles = { leader, voters: [leader, ...healthy], learners: [learner] };
    return mayKeepLeader(roles, { healthy, links, members: new Map() });
  };
  expect(isExcused("reset", second, third)).toBe(true);
  expect(isExcused("reset", second)).toBe(false);
  expect(isExcused("reset", leader, second, third)).toBe(false);
  expect(isExcused({ lossChance: 0.02 }, second, third)).toBe(false);
});

it("leaves no drawn client worse off than without masking, and gives plain watches the same responses", async () => {
  const { failure, counts } = await compareMasking(17);
  expect(failure).toBeUndefined();
  expect(counts.plainWatches).toBeGreaterThan(0);
  expect(counts.redirects).toBeGreaterThan(0);
});
