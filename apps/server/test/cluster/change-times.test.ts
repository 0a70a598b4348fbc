import type { MemberId } from "@quorate/common";
import { ChangesResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();
const hourMs = 3_600_000;

async function changes(harness: ClusterHarness, at: MemberId, request: PlainMessage): Promise<ChangesResponse> {
  const call = harness.begin(at, "Insight/Changes", request);
  await harness.cluster.until(() => call.isOver);
  return ChangesResponse.decode(call.message as Uint8Array);
}

const nowUs = (harness: ClusterHarness): bigint => BigInt(Math.floor(harness.cluster.clock.wallMs())) * 1000n;

/** Makes a revision. `afterUs` is a time at which it was the newest one. */
async function write(harness: ClusterHarness, at: MemberId) {
  const madeUs = nowUs(harness);
  await harness.must(at, "KV/Put", { key: "k", value: "v".repeat(500) });
  const revision = BigInt(harness.member(at).state.mvcc.revision);
  await harness.cluster.advance(2_000);
  const afterUs = nowUs(harness);
  await harness.cluster.advance(2_000);
  return { revision, madeUs, afterUs };
}

async function leaderAndFollower(harness: ClusterHarness): Promise<[MemberId, MemberId]> {
  const leader = await harness.led();
  await harness.level();
  return [leader, harness.founders.find((id) => id !== leader) as MemberId];
}

type Absence = (harness: ClusterHarness, member: MemberId) => Promise<() => unknown>;

const partition: Absence = async ({ cluster, founders: initialMembers }, member) => {
  cluster.network.partition([[member], initialMembers.filter((id) => id !== member)]);
  return () => cluster.network.heal();
};
const pause: Absence = async ({ cluster }, member) => {
  cluster.pause(member);
  return () => cluster.wake(member);
};
const restart: Absence = async (harness, member) => {
  await harness.cluster.finished(harness.cluster.stop(member));
  return () => harness.start(member);
};

describe("the times of revisions", () => {
  const absences: [string, Absence, object][] = [
    ["a partition", partition, {}],
    ["a pause", pause, {}],
    ["a restart", restart, {}],
    ["a partition and a snapshot", partition, { catchUpBytes: 600, snapshotCount: 2 }],
  ];
  for (const [name, leave, options] of absences) {
    it(`are correct or unknown after ${name}`, async () => {
      const harness = await mustStart({ options });
      const [leader, away] = await leaderAndFollower(harness);
      await write(harness, leader);
      const comeBack = await leave(harness, away);
      await harness.cluster.advance(3_000);
      const missed = [];
      for (let i = 0; i < 4; i++) missed.push(await write(harness, leader));
      await comeBack();
      await harness.level();
      await harness.cluster.advance(3_000);
      const seen = await write(harness, await harness.led());
      for (const { revision, madeUs, afterUs } of missed) {
        const request = { revisions: [revision], atUs: afterUs };
        expect(await changes(harness, away, { ...request, local: true })).toMatchObject({
          changes: [],
          revisionAt: 0n,
        });
        const together = await changes(harness, away, request);
        expect(together.revisionAt).toBe(revision);
        expect(Math.abs(Number((together.changes[0]?.timeUs ?? 0n) - madeUs))).toBeLessThan(1_000_000);
      }
      expect((await changes(harness, away, { atUs: seen.afterUs, local: true })).revisionAt).toBe(seen.revision);
    });
  }

  it("are known to a learner, and for the first write of a new leader", async () => {
    const harness = await mustStart();
    const [leader, follower] = await leaderAndFollower(harness);
    await harness.cluster.advance(6_000);
    const learner = await harness.join(leader, { isLearner: true });
    await harness.level();
    const before = await write(harness, leader);
    const own = await changes(harness, follower, { revisions: [before.revision], local: true });
    expect(own.changes).toHaveLength(1);
    harness.cluster.crash(leader, "process");
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader);
    const after = await write(harness, harness.leader as MemberId);
    const all = await changes(harness, follower, { revisions: [after.revision] });
    expect(all.changes).toHaveLength(1);
    expect(all.silentMembers).not.toContain(learner);
  });

  it("give the empty store for a time before the first change", async () => {
    const harness = await mustStart();
    const [leader, follower] = await leaderAndFollower(harness);
    const revisionAt = async (atUs: bigint) => (await changes(harness, follower, { atUs })).revisionAt;
    const startedUs = nowUs(harness);
    expect([await revisionAt(1000n), await revisionAt(startedUs)]).toEqual([1n, 1n]);
    await harness.cluster.advance(2_000);
    await write(harness, leader);
    expect([await revisionAt(1000n), await revisionAt(startedUs)]).toEqual([1n, 1n]);
  });

  it("do not give the empty store to a member that missed the first change", async () => {
    const harness = await mustStart();
    const [leader, away] = await leaderAndFollower(harness);
    const comeBack = await partition(harness, away);
    await harness.cluster.advance(3_000);
    const { afterUs } = await write(harness, leader);
    const revisionAt = async () => (await changes(harness, away, { atUs: afterUs, local: true })).revisionAt;
    expect(await revisionAt()).toBe(0n);
    await comeBack();
    await harness.level();
    await harness.cluster.advance(3_000);
    await write(harness, await harness.led());
    expect(await revisionAt()).toBe(0n);
  });

  it("do not give the empty store after the clock was set back", async () => {
    const harness = await mustStart({ members: 1 });
    const at = await harness.led();
    await write(harness, at);
    harness.cluster.clock.jumpWall(-hourMs);
    expect((await changes(harness, at, { atUs: nowUs(harness) })).revisionAt).toBe(0n);
  });

  it("are known for each of the leases that end together", async () => {
    const harness = await mustStart({ members: 1 });
    const at = await harness.led();
    for (const ID of [1n, 2n, 3n]) {
      await harness.must(at, "Lease/LeaseGrant", { ID, TTL: 5n });
      await harness.must(at, "KV/Put", { key: `k${ID}`, value: "v", lease: ID });
    }
    await harness.cluster.advance(10_000);
    const ended = await changes(harness, at, { revisions: [5n, 6n, 7n] });
    expect(ended.changes.map(({ program }) => program)).toEqual(Array(3).fill("end of a lease"));
  });

  for (const wallSkewMs of [-hourMs, hourMs]) {
    it(`are those of the majority when one clock is off by ${wallSkewMs} ms`, async () => {
      const harness = await mustStart();
      const [leader, skewed] = await leaderAndFollower(harness);
      await harness.cluster.finished(harness.cluster.stop(skewed));
      await harness.cluster.finished(harness.cluster.start(skewed, { clockFaults: { rate: 1, wallSkewMs } }));
      await harness.cluster.advance(3_000);
      const first = await write(harness, leader);
      await write(harness, leader);
      const response = await changes(harness, skewed, { revisions: [first.revision], atUs: first.afterUs });
      expect(response.revisionAt).toBe(first.revision);
      expect(Math.abs(Number((response.changes[0]?.timeUs ?? 0n) - first.madeUs))).toBeLessThan(1_000_000);
    });
  }

  it("do not answer for a time that a clock jump has skipped", async () => {
    const harness = await mustStart({ members: 1 });
    const at = await harness.led();
    const first = await write(harness, at);
    await write(harness, at);
    harness.cluster.clock.jumpWall(hourMs);
    const skippedUs = nowUs(harness) - 60_000_000n;
    expect((await changes(harness, at, { atUs: skippedUs })).revisionAt).toBe(0n);
    const last = await write(harness, at);
    const found = [];
    for (const atUs of [first.afterUs, skippedUs, last.afterUs]) {
      found.push((await changes(harness, at, { atUs })).revisionAt);
    }
    expect(found).toEqual([first.revision, 0n, last.revision]);
  });

  it("do not answer for recent times without a quorum", async () => {
    const harness = await mustStart();
    const [leader, away] = await leaderAndFollower(harness);
    await write(harness, leader);
    await partition(harness, away);
    const missed = await write(harness, leader);
    expect((await changes(harness, away, { atUs: missed.afterUs })).revisionAt).toBe(0n);
  });
});
