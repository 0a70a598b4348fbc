import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

/** Starts a cluster, and fills the disk of a follower's log. */
async function startWithFullFollower(options = {}) {
  const harness = await mustStart({ options });
  const leader = await harness.led();
  const follower = harness.founders.find((id) => id !== leader) as MemberId;
  await harness.level();
  const { disk } = harness.cluster.machine(follower);
  disk.failWhen(({ kind }) => (kind === "write" ? "ENOSPC" : undefined));
  return { harness, leader, follower, free: () => disk.failWhen(() => undefined) };
}

async function putMany(harness: ClusterHarness, at: MemberId, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await harness.must(at, "KV/Put", { key: `k${i}`, value: "v" });
}

describe("a follower whose log disk is full", () => {
  it.each([
    { how: "from the log", options: {} },
    { how: "from a snapshot", options: { catchUpBytes: 2000, snapshotCount: 40 } },
  ])("applies nothing, refuses writes, and catches up $how when there is space", async ({ options }) => {
    const { harness, leader, follower, free } = await startWithFullFollower(options);
    await putMany(harness, leader, 600);
    await harness.cluster.until(() => !harness.member(follower).api.state.hasFreeSpace);
    expect(harness.member(follower).state.mvcc.keyCount()).toBe(0);
    expect(await harness.ask(follower, "KV/Put", { key: "a", value: "1" })).toMatchObject({
      error: { message: "etcdserver: mvcc: database space exceeded" },
    });
    free();
    await harness.level();
    expect(harness.member(follower).state.mvcc.keyCount()).toBe(600);
    await harness.cluster.until(() => harness.member(follower).api.state.hasFreeSpace);
    await harness.must(follower, "KV/Put", { key: "a", value: "1" });
  });

  it("does not count for a quorum", async () => {
    const { harness, leader, follower, free } = await startWithFullFollower();
    harness.cluster.crash(harness.founders.find((id) => id !== leader && id !== follower) as MemberId, "process");
    expect(await harness.ask(leader, "KV/Put", { key: "a", value: "1" })).toHaveProperty("error");
    free();
    await harness.cluster.until(() => harness.member(follower).state.mvcc.keyCount() === 1);
  });

  it("stops without waiting for space, and catches up after its next start", async () => {
    const { harness, leader, follower, free } = await startWithFullFollower();
    await putMany(harness, leader, 5);
    await harness.cluster.finished(harness.cluster.stop(follower));
    free();
    await harness.start(follower);
    await harness.level();
    expect(harness.member(follower).state.mvcc.keyCount()).toBe(5);
  });
});
