import type { LogIndex } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { LeaderLease } from "../../src/lead/leader-lease.js";

/** A leader with followers. A confirmation is valid for 50 ms, and an election timeout is 1000 ms. */
function buildLease() {
  const clock = new SimulatedClock();
  const asked: Uint8Array[] = [];
  const told: boolean[] = [];
  const lease = new LeaderLease(
    {
      raft: { isLeader: true, singleVoterReadIndex: undefined },
      inputQueue: { stepNow: (input) => void (input?.kind === "read-index" && asked.push(input.context)) },
    },
    { heartbeatMs: 100, electionTicks: 10 },
    { clock, turn: (run) => run() },
  );
  const confirm = (): void => lease.confirm((isConfirmed) => told.push(isConfirmed));
  const respond = (): boolean => lease.handleReadState({ index: 1 as LogIndex, context: asked.at(-1) as Uint8Array });
  return { clock, lease, told, confirm, answer: respond };
}

describe("LeaderLease", () => {
  it("reuses a quorum's confirmation for half a heartbeat, and then waits for a new one", async () => {
    const { clock, lease, told, confirm, answer: response } = buildLease();
    confirm();
    expect(told).toEqual([]);
    response();
    await clock.advance(49);
    confirm();
    expect(told).toEqual([true, true]);
    await clock.advance(1);
    expect(lease.isValid()).toBe(false);
    confirm();
    expect(told).toEqual([true, true]);
    response();
    expect(told).toEqual([true, true, true]);
  });

  it("times a confirmation from its request, so that a late answer starts no lease", async () => {
    const { clock, lease, told, confirm, answer: response } = buildLease();
    confirm();
    await clock.advance(50);
    response();
    expect(told).toEqual([true]);
    expect(lease.isValid()).toBe(false);
  });

  it.each(["leaderChanged", "transferStarted"] as const)("ends at once after %s", (event) => {
    const { lease, confirm, answer: response } = buildLease();
    confirm();
    response();
    expect(lease.isValid()).toBe(true);
    lease[event]();
    expect(lease.isValid()).toBe(false);
  });

  it("refuses after an election timeout without a quorum, and ignores a later answer", async () => {
    const { clock, lease, told, confirm, answer: response } = buildLease();
    confirm();
    await clock.advance(1000);
    lease.ticked();
    expect(told).toEqual([]);
    await clock.advance(1);
    lease.ticked();
    expect(response()).toBe(false);
    expect(told).toEqual([false]);
  });
});
