import type { MemberId, SnapshotSource } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it, vi } from "vitest";
import { divideMemory } from "../../src/config/memory-budget.js";
import type { MemberOptions } from "../../src/lifecycle/start/open-member.js";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";

const mustStart = clusters();
const logBytes = 8000;
const segmentsKept = 2;
const value = "x".repeat(1000);

/** A cluster whose log leaves memory after eight writes, and the WAL after some fifty unless a member needs it. */
async function start(given: Partial<MemberOptions> = {}, seed = 1) {
  const memory = {
    ...divideMemory(192 * 2 ** 20, { apiThreads: 0 }),
    ...{ logTailBytes: 3000, logBytes, pinnedLogBytes: 2 * logBytes },
    blockFile: { directory: undefined, bytesMax: 0 },
  };
  const options = { memory, snapshotCount: 10, segmentBytesMax: 16_384, segmentsKept, ...given };
  const harness = await mustStart({ seed, options });
  const leader = await harness.led();
  await harness.level();
  const [away, third] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  return { harness, leader, away, third };
}

/** Writes over enough time for the checkpoints that let the WAL delete segments. */
async function write(harness: ClusterHarness, at: MemberId, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    await harness.must(at, "KV/Put", { key: `k${i}`, value });
    await harness.cluster.advance(60);
    expect(harness.member(at).core.memoryUse().logBytes).toBeLessThan(2 * logBytes);
  }
}

async function mustBeEqual(harness: ClusterHarness): Promise<void> {
  await harness.level();
  const hashes = new Set<unknown>();
  for (const id of harness.cluster.running) hashes.add((await harness.must(id, "Maintenance/HashKV", {})).hash);
  expect(hashes.size).toBe(1);
}

const segmentsOf = (harness: ClusterHarness, id: MemberId): string[] =>
  harness.cluster
    .machine(id)
    .disk.list("/wal")
    .filter((name) => name.endsWith(".wal"));

/** Holds back a member's snapshots until `resume` is called. */
function delaySnapshots(harness: ClusterHarness, id: MemberId): { sent: SnapshotSource[]; resume(): void } {
  const network = harness.networks.get(id);
  if (network === undefined) throw new Error("no such member");
  const send = network.sendSnapshot;
  const sent: SnapshotSource[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  network.sendSnapshot = (to, snapshot, done) => {
    sent.push(snapshot);
    void promise.then(() => send(to, snapshot, done));
  };
  return { sent, resume: resolve };
}

describe("a member that needs entries which have left the leader's memory", () => {
  it("gets them from the WAL, which keeps them until then and no longer", async () => {
    const { harness, leader, away } = await start();
    harness.cluster.network.partition([[away]]);
    await write(harness, leader, 200);
    expect(segmentsOf(harness, leader).length).toBeGreaterThan(10);
    harness.cluster.network.heal();
    await mustBeEqual(harness);
    expect(harness.cluster.network.counts.snapshots).toBe(0);
    await harness.cluster.advance(6000);
    await write(harness, leader, 12);
    expect(segmentsOf(harness, leader).length).toBeLessThanOrEqual(segmentsKept + 1);
  });

  it.each([1, 2, 3])("gets none of those that a later leader has replaced: seed %i", async (seed) => {
    const { harness, leader: first, away, third } = await start({ segmentsKept: 100, masksFaults: false }, seed);
    const { network } = harness.cluster;
    // The first leader's WAL gets entries that are never committed, and then their replacements.
    network.partition([[first]]);
    for (let i = 0; i < 5; i++) harness.begin(first, "KV/Put", { key: "lost", value });
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== first);
    const second = harness.leader as MemberId;
    const behind = second === away ? third : away;
    await harness.cluster.advance(200);
    network.partition([[behind]]);
    await write(harness, second, 30);
    await harness.must(second, "Maintenance/MoveLeader", { targetID: first });
    await write(harness, first, 30);
    network.heal();
    await mustBeEqual(harness);
    expect(network.counts.snapshots).toBe(0);
    expect((await harness.must(behind, "KV/Range", { key: "lost" })).kvs ?? []).toEqual([]);
  });

  it("replaces its own uncommitted entries by them", async () => {
    const { harness, leader } = await start();
    harness.cluster.network.partition([[leader]]);
    for (let i = 0; i < 20; i++) harness.begin(leader, "KV/Put", { key: "lost" });
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader);
    await write(harness, harness.leader as MemberId, 100);
    harness.cluster.network.heal();
    await mustBeEqual(harness);
    expect(harness.cluster.network.counts.snapshots).toBe(0);
  });

  it("gets a snapshot when a segment has been deleted", async () => {
    const { harness, leader, away } = await start();
    harness.cluster.network.partition([[away]]);
    await write(harness, leader, 100);
    harness.cluster.machine(leader).disk.remove(`/wal/${segmentsOf(harness, leader)[2]}`);
    harness.cluster.network.heal();
    await mustBeEqual(harness);
    expect(harness.cluster.network.counts.snapshots).toBe(1);
  });

  it("holds no WAL for it once it is to get a snapshot", async () => {
    const { harness, leader, away } = await start({ catchUpEntries: 20 });
    harness.cluster.network.partition([[away]]);
    await write(harness, leader, 200);
    await harness.cluster.advance(6000);
    await write(harness, leader, 12);
    expect(segmentsOf(harness, leader).length).toBeLessThanOrEqual(segmentsKept + 1);
  });
});

describe("a snapshot that is overtaken by more writes than memory holds", () => {
  it("is the only one that a follower gets", async () => {
    const { harness, leader, away } = await start({ catchUpEntries: 4 });
    const { sent, resume } = delaySnapshots(harness, leader);
    harness.cluster.network.partition([[away]]);
    await write(harness, leader, 20);
    harness.cluster.network.heal();
    await write(harness, leader, 200);
    resume();
    await write(harness, leader, 50);
    await mustBeEqual(harness);
    expect(sent.length).toBe(1);
  });

  it("is the only one that a learner gets", async () => {
    const { harness, leader } = await start();
    const { sent, resume } = delaySnapshots(harness, leader);
    await write(harness, leader, 100);
    const joining = harness.join(leader, { isLearner: true });
    // `join` advances the clock, so these writes are timed by it.
    const { clock } = harness.cluster;
    for (let i = 1; i <= 200; i++) clock.after(60 * i, () => harness.begin(leader, "KV/Put", { key: `l${i}`, value }));
    clock.after(11_000, resume);
    const learner = await joining;
    await harness.cluster.advance(2000);
    await harness.must(leader, "Cluster/MemberPromote", { ID: learner });
    await mustBeEqual(harness);
    expect(sent.length).toBe(1);
  });
});

it("is ready only when it has what was committed while it was away", async () => {
  const { harness, leader, away } = await start();
  await harness.cluster.finished(harness.cluster.stop(away));
  await write(harness, leader, 40);
  await harness.start(away);
  expect(harness.member(away).state.mvcc.revision).toBe(41);
});

it.each([
  ["is not heard", {}, { isCut: true }],
  ["receives no entries", { frameBytesMax: 1400, hasUrgentLane: true }, {}],
])("is ready after three election timeouts if it hears the leader but %s", async (_, inbound, outbound) => {
  const { harness, cluster, leader, followers, load, causeAt } = await faulty(await mustStart());
  const [away, third] = followers;
  await cluster.finished(cluster.stop(away));
  await load(1000);
  for (const other of [leader, third]) {
    cluster.network.impair(other, away, inbound);
    cluster.network.impair(away, other, outbound);
  }
  await cluster.finished(cluster.start(away));
  const ready = vi.fn();
  void harness.member(away).ready.then(ready);
  await cluster.advance(2500);
  expect(ready).not.toHaveBeenCalled();
  await cluster.advance(1500);
  expect(ready).toHaveBeenCalled();
  expect(causeAt(away)).not.toBe("none");
});

it("may serve its own data if it hears a new leader but is not heard", async () => {
  const { harness, cluster, leader, followers } = await faulty(await mustStart());
  const [away, third] = followers;
  await cluster.finished(cluster.stop(away));
  await harness.must(leader, "Maintenance/MoveLeader", { targetID: third });
  for (const other of [leader, third]) cluster.network.impair(away, other, { isCut: true });
  await cluster.finished(cluster.start(away));
  await cluster.advance(3000);
  expect([harness.member(away).core.raftStatus().leader, harness.member(away).canServeLocally()]).toEqual([
    third,
    true,
  ]);
});

it.each([
  { other: "up", cause: "no-leader" },
  { other: "down", cause: "no-quorum" },
])("does not serve its own data during a long backlog, with the other follower $other", async ({ other, cause }) => {
  const { harness, cluster, leader, followers, around, causeAt } = await faulty(await mustStart());
  const [away, third] = followers;
  await cluster.finished(cluster.stop(away));
  const random = new SimulatedRandom(1);
  for (let i = 0; i < 200; i++)
    await harness.must(leader, "KV/Put", { key: "b", value: Buffer.from(random.bytes(50_000)).toString("hex") });
  await harness.must(leader, "Maintenance/MoveLeader", { targetID: third });
  around(away, { bytesPerSecond: 2_500_000 });
  await cluster.finished(cluster.start(away));
  if (other === "down") await cluster.finished(cluster.stop(leader));
  const causes = new Set<string>();
  for (let ms = 0; ms < 6000; ms += 100) {
    await cluster.advance(100);
    causes.add(causeAt(away));
    if (ms > 500) expect(harness.member(away).canServeLocally()).toBe(false);
  }
  expect(causes).toContain(cause);
});
