import { expect, it, vi } from "vitest";
import type { MemberHealth } from "../src/member/health.js";
import { memberStatsOf } from "../src/screens/cluster/member-stats.js";

vi.hoisted(() => vi.stubGlobal("localStorage", { getItem: () => "en" }));

const status = { raftTerm: "2", raftIndex: "7", raftAppliedIndex: "7", dbSize: "100", dbSizeInUse: "50" };
const ahead = { isResponding: true, status: { ...status, raftIndex: "10" } } as MemberHealth;

it("has the figures of a member that responds", () => {
  expect(memberStatsOf({ isResponding: true, status } as MemberHealth, [ahead])).toMatchObject({
    lag: "3 entries",
    size: "100 B",
    position: "2 · 7",
  });
});

it.each([false, true])("has none for a member without a status (responds: %s)", (isResponding) => {
  expect(memberStatsOf({ isResponding, status: undefined } as MemberHealth, [ahead])).toBeUndefined();
});
