import type { FakeStream } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { createMemberView } from "../../src/serving/http/running-member-view.js";
import type { ClusterHarness, ClusterHarnessOptions } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { memoryWith } from "../support/drawn-limits.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const headBytesMax = 16_384;
const faults = ["stalled log", "full log", "stalled database", "full database"] as const;
type DiskFault = (typeof faults)[number];

/** A cluster with lease 7, to which the key "lock" is attached. */
async function withLease(ttl: bigint, given: ClusterHarnessOptions = {}) {
  const harness = await mustStart({ ...given, options: { writeBufferBytesMax: headBytesMax, ...given.options } });
  const leader = await harness.led();
  await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: ttl });
  await harness.must(leader, "KV/Put", { key: "lock", lease: 7n });
  await harness.level();
  const [follower = leader, third = leader] = harness.founders.filter((id) => id !== leader);
  return { harness, leader, follower, third };
}

/** Breaks a disk and writes enough through `through` for the member to wait for it. */
async function breakDisk(harness: ClusterHarness, member: MemberId, fault: DiskFault, through: MemberId) {
  const machine = harness.cluster.machine(member);
  if (fault === "stalled log") machine.disk.stall();
  else if (fault === "full log") machine.disk.isFull = true;
  else machine.databaseDisk.set(fault === "full database" ? "full" : "stalled");
  for (const value of ["x".repeat(2 * headBytesMax), "y"]) harness.begin(through, "KV/Put", { key: "filler", value });
  await harness.cluster.advance(50);
}

function repair(harness: ClusterHarness, member: MemberId): void {
  harness.cluster.machine(member).disk.resume();
  harness.cluster.machine(member).disk.isFull = false;
  harness.cluster.machine(member).databaseDisk.set("healthy");
}

function keepAlive(harness: ClusterHarness, at: MemberId, ID = 7n): FakeStream {
  const call = harness.stream(at, pathOf("Lease/LeaseKeepAlive"));
  harness.cluster.enter(at, () => call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID })));
  return call;
}

/** The TTL of a keep-alive's response, or its error. */
async function outcome(harness: ClusterHarness, call: FakeStream): Promise<unknown> {
  await harness.cluster.until(() => call.sentMessages > 0 || call.isOver);
  const [message] = call.take();
  return message === undefined ? call.status?.message : decodeResponse("Lease/LeaseKeepAlive", message).TTL;
}

const renew = (harness: ClusterHarness, at: MemberId, ID = 7n) => outcome(harness, keepAlive(harness, at, ID));
const hasLock = async (harness: ClusterHarness, at: MemberId): Promise<boolean> =>
  (await harness.must(at, "KV/Range", { key: "lock" })).count === 1n;
const termOf = (harness: ClusterHarness, member: MemberId): number => harness.member(member).core.raftStatus().term;

const seeds = process.env.QUORATE_TESTS === "quick" ? [1] : [1, 2, 3, 4, 5, 6, 7, 8];

describe.each(["stalled database", "full database"] as const)("an election beside a follower with a %s", (fault) => {
  it.each(seeds.slice(0, 4))("succeeds when that follower has the longest log: seed %i", async (seed) => {
    const { harness, leader, follower, third } = await withLease(200n, { seed });
    harness.cluster.network.partition([[third]]);
    await breakDisk(harness, follower, fault, leader);
    await harness.must(leader, "KV/Put", { key: "last" });
    await harness.cluster.advance(1500);
    harness.cluster.network.partition([[leader]]);
    await harness.cluster.advance(8000);
    expect(harness.leader).toBe(third);
    expect(await harness.must(third, "KV/Range", { key: "last" })).toMatchObject({ count: 1n });
    expect(await renew(harness, third)).toBe(200n);
  });

  it.each(seeds)("gets its vote for an equally long log: seed %i", async (seed) => {
    const { harness, leader, follower, third } = await withLease(200n, { seed });
    await breakDisk(harness, follower, fault, leader);
    await harness.cluster.advance(1500);
    const term = termOf(harness, leader);
    harness.cluster.network.partition([[leader]]);
    await harness.cluster.advance(2200);
    expect([harness.leader, termOf(harness, third)]).toEqual([third, term + 1]);
  });
});

it.each([
  ["log in memory", { catchUpBytes: 10_000 }],
  ["uncommitted entries", { memory: memoryWith({ uncommittedBytes: 50_000, writeBufferBytes: headBytesMax }) }],
])("defers forwarded proposals at a leader whose apply is far behind, at the limit of its %s", async (_, options) => {
  const { harness, leader, follower } = await withLease(200n, { options });
  await breakDisk(harness, leader, "stalled database", follower);
  const puts = [];
  for (let i = 0; i < 30; i++) {
    puts.push(harness.begin(follower, "KV/Put", { key: "a", value: "x".repeat(10_000) }));
    await harness.cluster.advance(5);
  }
  expect(puts.filter(({ isOver }) => !isOver).length).toBeGreaterThan(15);
  repair(harness, leader);
  await harness.cluster.advance(2000);
  expect(puts.map(({ status }) => status?.code)).toEqual(puts.map(() => 0));
});

describe.each(faults)("a leader with a %s", (fault) => {
  it("does not renew or report a lease whose revocation another member has acknowledged", async () => {
    const { harness, leader, follower } = await withLease(200n);
    await breakDisk(harness, leader, fault, follower);
    await harness.must(follower, "Lease/LeaseRevoke", { ID: 7n });
    const calls = [keepAlive(harness, leader), keepAlive(harness, follower)];
    const list = harness.ask(leader, "Lease/LeaseLeases", {});
    expect(await list).toMatchObject({ error: { code: 14 } });
    for (const call of calls) expect(await outcome(harness, call)).toBe(0n);
    expect(await harness.must(leader, "Lease/LeaseTimeToLive", { ID: 7n })).toMatchObject({ TTL: -1n });
  });

  it("renews a lease whose grant another member has acknowledged", async () => {
    const { harness, leader, follower } = await withLease(200n);
    await breakDisk(harness, leader, fault, follower);
    await harness.must(follower, "Lease/LeaseGrant", { ID: 8n, TTL: 60n });
    expect(await renew(harness, leader, 8n)).toBe(60n);
  });

  it("transfers leadership, and a lease that is renewed at any member survives", async () => {
    const { harness, leader, follower } = await withLease(3n);
    const term = termOf(harness, leader);
    await breakDisk(harness, leader, fault, follower);
    for (let i = 0; i < 10; i++) {
      expect(await renew(harness, i % 2 === 0 ? leader : follower)).toBe(3n);
      await harness.cluster.advance(1000);
    }
    expect(harness.leader).not.toBe(leader);
    expect(termOf(harness, follower)).toBe(term + 1);
    expect(await hasLock(harness, follower)).toBe(true);
    await harness.cluster.advance(4000);
    expect(await hasLock(harness, follower)).toBe(false);
  });

  it("is not elected again until its disk works", async () => {
    const { harness, leader, follower } = await withLease(200n);
    await breakDisk(harness, leader, fault, follower);
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader);
    const next = harness.leader as MemberId;
    await harness.cluster.advance(500);
    expect(await harness.ask(next, "Maintenance/MoveLeader", { targetID: leader })).toHaveProperty("error");
    expect(harness.leader).toBe(next);
    repair(harness, leader);
    await harness.level();
    await harness.cluster.advance(200);
    await harness.must(next, "Maintenance/MoveLeader", { targetID: leader });
  });

  it("keeps leading as the only member, and renews leases but expires none meanwhile", async () => {
    const { harness, leader } = await withLease(5n, { members: 1 });
    await breakDisk(harness, leader, fault, leader);
    await harness.cluster.advance(1500);
    expect(await renew(harness, leader)).toBe(5n);
    await harness.cluster.advance(7000);
    expect(harness.member(leader).api.state.leader).toBe(leader);
    repair(harness, leader);
    await harness.cluster.advance(2500);
    expect(await hasLock(harness, leader)).toBe(true);
    await harness.cluster.advance(3500);
    expect(await hasLock(harness, leader)).toBe(false);
  });
});

describe("the only member, with a stalled log", () => {
  it.each([
    ["applied", 7000],
    ["still in flight", 4800],
  ])("acknowledges the TTL that survives a crash when a checkpoint is %s", async (_, ageMs) => {
    const { harness, leader } = await withLease(30n, { members: 1 });
    await harness.cluster.advance(ageMs);
    await breakDisk(harness, leader, "stalled log", leader);
    await harness.cluster.advance(750);
    expect([await renew(harness, leader), await renew(harness, leader)]).toEqual([25n, 25n]);
    repair(harness, leader);
    await harness.cluster.advance(500);
    expect(await renew(harness, leader)).toBe(30n);
  });
});

describe("leadership and bad disks", () => {
  it("stays with a stalled leader while no quorum is healthy, and moves when one is", async () => {
    const { harness, leader, follower, third } = await withLease(3n);
    const term = termOf(harness, leader);
    harness.cluster.machine(third).disk.stall();
    await breakDisk(harness, leader, "stalled log", follower);
    await harness.cluster.advance(10_000);
    expect([harness.leader, termOf(harness, follower)]).toEqual([leader, term]);
    repair(harness, third);
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader, 3000);
    expect(await renew(harness, follower)).toBe(3n);
  });

  it("moves between two members when only the leader's database is stalled", async () => {
    const { harness, leader, follower } = await withLease(3n, { members: 2 });
    await breakDisk(harness, leader, "stalled database", follower);
    await harness.cluster.until(() => harness.leader === follower, 3000);
    await harness.must(follower, "KV/Put", { key: "a" });
  });

  it("moves to the healthy members of five, past one that is down", async () => {
    const { harness, leader, follower, third } = await withLease(3n, { members: 5 });
    harness.cluster.crash(follower, "process");
    await breakDisk(harness, leader, "stalled log", third);
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader, 4000);
    expect(await renew(harness, third)).toBe(3n);
  });

  for (const syncMs of [
    { min: 2000, max: 2000 },
    { min: 0, max: 2500 },
  ]) {
    it(`does not flap when every sync of every disk takes ${syncMs.min} to ${syncMs.max} ms`, async () => {
      const { harness, leader, follower } = await withLease(10n);
      const term = termOf(harness, leader);
      for (const member of harness.founders) harness.cluster.machine(member).syncMs = syncMs;
      for (let i = 0; i < 60; i++) {
        harness.begin(follower, "KV/Put", { key: "a" });
        keepAlive(harness, follower);
        await harness.cluster.advance(1000);
      }
      expect(termOf(harness, follower)).toBe(term);
      for (const member of harness.founders) harness.cluster.machine(member).syncMs = { min: 0, max: 0 };
      await harness.cluster.advance(3000);
      expect(await hasLock(harness, follower)).toBe(true);
    });
  }

  it("does not go to a stalled follower when the leader stops", async () => {
    for (const place of ["follower", "third"] as const) {
      const { harness, leader, ...others } = await withLease(200n);
      await breakDisk(harness, others[place], "stalled log", leader);
      await harness.cluster.finished(harness.member(leader).transferLeadership(), 500);
      expect(harness.leader).toBe(others[place === "third" ? "follower" : "third"]);
    }
  });
});

describe.each(faults)("a follower with a %s", (fault) => {
  it("passes renewals on and keeps its watches, but fails its readiness and sends readers elsewhere", async () => {
    const { harness, leader, follower } = await withLease(200n);
    const ports = { clock: harness.cluster.clock, onProbed: () => {} };
    const view = createMemberView(harness.member(follower), { server: "", storage: "" }, ports);
    const { signal } = new AbortController();
    const requireLeader = { metadata: Metadata.fromWire([["hasleader", "true"]]) };
    const watch = harness.stream(follower, pathOf("Watch/Watch"), undefined, requireLeader);
    await breakDisk(harness, follower, fault, leader);
    const read = harness.begin(follower, "KV/Range", { key: "filler" });
    await harness.cluster.advance(1500);
    expect(await view.linearizableRead(signal)).toMatch(/^the disk of the (log|database) is stalled or full$/);
    expect(await harness.cluster.finished(view.serializableRead(signal))).toBeUndefined();
    expect(await renew(harness, follower)).toBe(200n);
    await harness.cluster.advance(2000);
    expect(read.status).toMatchObject({ code: 14 });
    await harness.cluster.advance(3000);
    expect(watch.isOver).toBe(false);
    expect(harness.leader).toBe(leader);
    repair(harness, follower);
    await harness.level();
    await harness.cluster.advance(200);
    expect(await harness.cluster.finished(view.linearizableRead(signal))).toBeUndefined();
    await harness.must(follower, "KV/Range", { key: "lock" }, requireLeader);
  });

  it("reports no watch progress beyond what it has applied", async () => {
    const { harness, leader, follower } = await withLease(200n);
    const watch = harness.stream(follower, pathOf("Watch/Watch"));
    watch.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: { key: "filler" } } }));
    await breakDisk(harness, follower, fault, leader);
    watch.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "progressRequest", value: {} } }));
    await harness.cluster.advance(100);
    const applied = harness.member(follower).state.mvcc.revision;
    expect(applied).toBeLessThan(harness.member(leader).state.mvcc.revision);
    const progress = decodeResponse("Watch/Watch", watch.take().at(-1) as Uint8Array);
    expect(progress).toMatchObject({ watchId: -1n, header: { revision: BigInt(applied) } });
  });
});

describe("a follower whose database is stalled", () => {
  it("accepts a bounded amount of entries, and catches up afterwards", async () => {
    const { harness, leader, follower } = await withLease(200n, { options: { catchUpBytes: 100_000 } });
    await breakDisk(harness, follower, "stalled database", leader);
    await harness.cluster.advance(1500);
    const { disk } = harness.cluster.machine(follower);
    const before = disk.writtenBytes;
    for (let i = 0; i < 50; i++) await harness.must(leader, "KV/Put", { key: "a", value: "x".repeat(10_000) });
    expect(disk.writtenBytes - before).toBeLessThan(200_000);
    repair(harness, follower);
    await harness.level();
    expect(await hasLock(harness, follower)).toBe(true);
  });
});

describe("renewals", () => {
  it("do not wait for unapplied entries that concern other leases", async () => {
    const { harness, leader, follower } = await withLease(200n);
    await harness.must(leader, "Lease/LeaseGrant", { ID: 8n, TTL: 60n });
    await breakDisk(harness, leader, "stalled database", follower);
    await harness.must(follower, "Lease/LeaseRevoke", { ID: 8n });
    const call = keepAlive(harness, leader);
    await harness.cluster.advance(20);
    expect(call.sentMessages).toBe(1);
  });

  it("are answered without a round trip while they keep coming", async () => {
    const { harness, leader } = await withLease(200n);
    await renew(harness, leader);
    for (let i = 0; i < 40; i++) {
      await harness.cluster.advance(20); // the leader lease lasts 50 ms, and is extended after half of that
      expect(keepAlive(harness, leader).sentMessages).toBe(1);
    }
  });

  it("are not acknowledged by a partitioned leader after its successor has revoked the lease", async () => {
    const { harness, leader, follower } = await withLease(200n);
    await renew(harness, leader);
    harness.begin(leader, "Maintenance/MoveLeader", { targetID: follower });
    await harness.cluster.until(() => harness.member(follower).core.raftStatus().leader === undefined);
    harness.cluster.network.partition([[leader]]);
    await harness.must(follower, "Lease/LeaseRevoke", { ID: 7n });
    expect(harness.member(leader).core.raftStatus().isLeader).toBe(true);
    const timeToLive = harness.begin(leader, "Lease/LeaseTimeToLive", { ID: 7n });
    expect(await renew(harness, leader)).toBe("etcdserver: no leader");
    expect(timeToLive.status).toMatchObject({ code: 14 });
  });

  it("go to the new leader as soon as there is one, when the old one is silent", async () => {
    const { harness, leader, follower } = await withLease(2n);
    harness.cluster.pause(leader);
    const call = keepAlive(harness, follower);
    await harness.cluster.until(() => call.sentMessages > 0, 4000);
    expect(await outcome(harness, call)).toBe(2n);
  });

  it("that wait during a pause of the only member keep their lease", async () => {
    const { harness, leader } = await withLease(5n, { members: 1 });
    harness.cluster.pause(leader);
    await harness.cluster.advance(3000);
    const call = keepAlive(harness, leader);
    await harness.cluster.advance(20_000);
    harness.cluster.wake(leader);
    expect(await outcome(harness, call)).toBe(5n);
  });

  it("are answered after the removal of their checkpoint was dropped", async () => {
    const { harness, leader, follower, third } = await withLease(1000n, { options: { uncommittedBytesMax: 1000 } });
    await harness.cluster.advance(302_000);
    for (const member of [follower, third]) harness.cluster.machine(member).disk.stall();
    harness.begin(leader, "KV/Put", { key: "a", value: "x".repeat(2000) });
    await harness.cluster.advance(100);
    const dropped = keepAlive(harness, leader);
    await harness.cluster.advance(100);
    for (const member of [follower, third]) repair(harness, member);
    expect(await outcome(harness, dropped)).toBe(1000n);
    expect(await renew(harness, leader)).toBe(1000n);
  });
});
