import type { LogIndex } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { LeaderLease } from "../../../src/core/lead/leader-lease.js";

/** A leader with followers. A confirmation is valid for 50 ms, and an election timeout is 1000 ms. */
function buildLease() {
  const clock = new SimulatedClock();
  const asked: Uint8Array[] = [];
  const told: boolean[] = [];
  const lease = new LeaderLease(
    {
      raft: { isLeader: true, singleVoterReadIndex: undefined },
      inbox: { stepNow: (input) => void (input?.kind === "read-index" && asked.push(input.context)) },
    },
    { heartbeatMs: 100, electionTicks: 10 },
    { clock, turn: (run) => run() },
  );
  const confirm = (): void => lease.confirm((isConfirmed) => told.push(isConfirmed));
  const answer = (): boolean => lease.answered({ index: 1 as LogIndex, context: asked.at(-1) as Uint8Array });
  return { clock, lease, told, confirm, answer };
}

describe("LeaderLease", () => {
  it("reuses a quorum's confirmation for half a heartbeat, and then waits for a new one", async () => {
    const { clock, lease, told, confirm, answer } = buildLease();
    confirm();
    expect(told).toEqual([]);
    answer();
    await clock.advance(49);
    confirm();
    expect(told).toEqual([true, true]);
    await clock.advance(1);
    expect(lease.check()).toBe(false);
    confirm();
    expect(told).toEqual([true, true]);
    answer();
    expect(told).toEqual([true, true, true]);
  });

  it("times a confirmation from its request, so that a late answer starts no lease", async () => {
    const { clock, lease, told, confirm, answer } = buildLease();
    confirm();
    await clock.advance(50);
    answer();
    expect(told).toEqual([true]);
    expect(lease.check()).toBe(false);
  });

  it.each(["leaderChanged", "transferStarted"] as const)("ends at once after %s", (event) => {
    const { lease, confirm, answer } = buildLease();
    confirm();
    answer();
    expect(lease.check()).toBe(true);
    lease[event]();
    expect(lease.check()).toBe(false);
  });

  it("refuses after an election timeout without a quorum, and ignores a later answer", async () => {
    const { clock, lease, told, confirm, answer } = buildLease();
    confirm();
    await clock.advance(1000);
    lease.ticked();
    expect(told).toEqual([]);
    await clock.advance(1);
    lease.ticked();
    expect(answer()).toBe(false);
    expect(told).toEqual([false]);
  });
});
