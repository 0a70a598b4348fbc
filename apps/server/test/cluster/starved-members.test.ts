import { newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { ServiceLevel } from "@quorate/core/contract";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { faulty, goMetadata } from "../support/faulty-cluster.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const stepMs = 10;
const lease = { ID: 7n, TTL: 5n };
const renewal = encodeRequest("Lease/LeaseKeepAlive", { ID: lease.ID });

async function started() {
  const parts = await faulty(await mustStart());
  const { harness, cluster, leader } = parts;
  await harness.must(leader, "Lease/LeaseGrant", lease);
  await harness.must(leader, "KV/Put", { key: "leased", lease: lease.ID });
  return {
    ...parts,
    /**
     * Pauses the members in turn, while a client of the first of them writes and renews the lease.
     * @returns the highest service level of each member that has left `serving`.
     */
    async starve(members: MemberId[], runMs: number, pauseMs: number, forMs: number) {
      const at = members[0] as MemberId;
      const cycleMs = runMs + pauseMs;
      const levels = new Map<MemberId, number>();
      const calls: ReturnType<typeof harness.begin>[] = [];
      const renewals = harness.stream(at, pathOf("Lease/LeaseKeepAlive"));
      for (let ms = 0; ms < forMs; ms += stepMs) {
        for (const [position, id] of members.entries()) {
          const phaseMs = (ms + 20 * position * stepMs) % cycleMs;
          if (phaseMs === 0) cluster.pause(id);
          if (phaseMs === pauseMs) cluster.wake(id);
        }
        if (ms % 250 === 0) cluster.enter(at, () => calls.push(harness.begin(at, "KV/Put", { key: "a" })));
        if (ms % 1500 === 0) cluster.enter(at, () => renewals.receive(renewal));
        await cluster.advance(stepMs);
        for (const id of cluster.running) {
          const { level } = harness.member(id).api.state.service;
          if (level > (levels.get(id) ?? ServiceLevel.serving)) levels.set(id, level);
        }
      }
      for (const id of members) cluster.wake(id);
      await cluster.advance(500);
      expect([calls.length, calls.filter(({ status }) => status?.code !== 0)]).toEqual([forMs / 250, []]);
      expect(await harness.must(at, "KV/Range", { key: "leased" })).toMatchObject({ count: 1n });
      return [...levels];
    },
  };
}

describe.each([
  [70, 630],
  [20, 180],
  [400, 400],
])("with %i ms of CPU time after each pause of %i ms", (runMs, pauseMs) => {
  it("a leader hands over once, and keeps its clients", async () => {
    const { harness, cluster, leader, followers, starve, elections } = await started();
    expect(await starve([leader], runMs, pauseMs, 10_000)).toEqual([]);
    expect([followers.includes(harness.leader ?? leader), elections()]).toEqual([true, 1]);
    await cluster.advance(5000);
    expect(elections()).toBe(1);
  });

  it("a follower keeps its clients", async () => {
    const { followers, starve, elections } = await started();
    expect(await starve([followers[0]], runMs, pauseMs, 10_000)).toEqual([]);
    expect(elections()).toBe(0);
  });

  it("at all members, nobody acts", async () => {
    const { leader, followers, starve, elections } = await started();
    expect([await starve([leader, ...followers], runMs, pauseMs, 10_000), elections()]).toEqual([[], 0]);
  });
});

it.each([
  [20, 180],
  [70, 630],
])("with %i ms after each pause of %i ms, a follower serves the Go client at once", async (runMs, pauseMs) => {
  const { harness, cluster, followers } = await started();
  const [at] = followers;
  for (let ms = 0; ms < 7000; ms += runMs + pauseMs) {
    cluster.pause(at);
    await cluster.advance(pauseMs);
    cluster.wake(at);
    await cluster.advance(runMs);
  }
  expect(harness.member(at).core.availability.isStarved).toBe(true);
  const client = { metadata: goMetadata(), connection: newConnection() };
  for (const key of "abc") await harness.must(at, "KV/Put", { key }, client);
});

it.each([
  ["process", 0],
  ["process", 1],
  ["power", 0],
  ["power", 1],
] as const)("a starved leader keeps serving when a %s failure has just ended follower %i", async (kind, place) => {
  const { harness, cluster, leader, followers, elections } = await started();
  cluster.crash(followers[place], kind);
  for (let cycle = 0; cycle < 16; cycle++) {
    cluster.pause(leader);
    const put = harness.begin(followers[1 - place] as MemberId, "KV/Put", { key: "a" });
    await cluster.advance(400);
    cluster.wake(leader);
    await cluster.advance(100);
    expect([cycle, put.status?.code]).toEqual([cycle, 0]);
  }
  expect([harness.member(leader).core.availability.isStarved, elections()]).toEqual([true, 0]);
});

it("a single long pause of the leader changes nothing", async () => {
  const { leader, starve, elections } = await started();
  expect([await starve([leader], 9100, 900, 7000), elections()]).toEqual([[], 0]);
});

it.each([
  ["process", 1],
  ["power", 2],
] as const)("two survivors of a %s failure keep their clients when their link loses packets", async (kind, seed) => {
  const { cluster, leader, followers, between, load } = await faulty(await mustStart({ seed }));
  cluster.crash(followers[1], kind);
  await load(2000);
  between(leader, followers[0], { lossChance: 0.15 });
  expect(await load(30_000, 8)).toEqual([]);
});
