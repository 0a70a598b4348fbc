import { expect, it, vi } from "vitest";
import type { MemberHealth } from "../src/member/health.js";
import { figuresOf } from "../src/screens/cluster/member-figures.js";

vi.hoisted(() => vi.stubGlobal("localStorage", { getItem: () => "en" }));

const status = { raftTerm: "2", raftIndex: "7", raftAppliedIndex: "7", dbSize: "100", dbSizeInUse: "50" };
const ahead = { isAnswering: true, status: { ...status, raftIndex: "10" } } as MemberHealth;

it("has the figures of a member that responds", () => {
  expect(figuresOf({ isAnswering: true, status } as MemberHealth, [ahead])).toMatchObject({
    lag: "3 entries",
    size: "100 B",
    position: "2 · 7",
  });
});

it.each([false, true])("has none for a member without a status (responds: %s)", (isAnswering) => {
  expect(figuresOf({ isAnswering, status: undefined } as MemberHealth, [ahead])).toBeUndefined();
});
