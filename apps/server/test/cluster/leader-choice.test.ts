import { Links } from "@quorate/core/availability";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it, vi } from "vitest";
import { asEtcd, clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const cut = { isCut: true };

describe("the leadership moves", () => {
  it.each([3, 5, 7])("to a member that reaches all when one link is cut: %i members", async (members) => {
    const { harness, leader, followers, between, load, elections } = await faulty(await mustStart({ members }));
    between(leader, followers[0], cut);
    const put = harness.begin(followers[0], "KV/Put", { key: "a" });
    await load(2000);
    expect(followers.slice(1)).toContain(harness.leader);
    expect(put.status?.code).toBe(0);
    expect([await load(10_000), elections()]).toEqual([[], 1]);
  });

  it.each([
    ["lose packets", { lossChance: 0.15 }, 5000],
    ["add 200 ms", { delayMs: 200 }, 2500],
    ["add 700 ms", { delayMs: 700 }, 3500],
    ["carry 3 kB/s", { bytesPerSecond: 3000 }, 4000],
    ["drop large packets", { frameBytesMax: 1400 }, 1400],
    ["pass heartbeats but no entries", { frameBytesMax: 1400, hasUrgentLane: true }, 1400],
    ["are cut", cut, 1300],
  ])("once, from a leader whose links %s", async (_, fault, withinMs) => {
    const { harness, leader, followers, around, load, elections } = await faulty(await mustStart());
    around(leader, fault);
    await load(withinMs);
    expect(followers).toContain(harness.leader);
    expect([await load(10_000), elections()]).toEqual([[leader], 1]);
  });

  it("an election timeout after a leader turns deaf, although TCP delivers its messages for a while", async () => {
    const { harness, cluster, leader, followers, around, load, elections } = await faulty(await mustStart());
    for (const id of followers) cluster.network.impair(id, leader, cut);
    await load(400);
    around(leader, cut);
    await load(600);
    expect(elections()).toBe(0);
    await load(300);
    expect([followers.includes(harness.leader ?? leader), elections()]).toEqual([true, 1]);
  });

  it("from a silent leader under a CPU limit only after two election timeouts", async () => {
    const cpuLimit = { millicores: 100, isThrottled: false, throttledShare: () => 0.5 };
    const { leader, around, load, elections } = await faulty(await mustStart({ ports: () => ({ cpuLimit }) as never }));
    around(leader, cut);
    await load(1700);
    expect(elections()).toBe(0);
    await load(700);
    expect(elections()).toBe(1);
  });

  it("in one election when all members are far apart", async () => {
    const { harness, cluster, leader, followers, around, load, elections } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, { delayMs: 170 });
    await load(15_000);
    around(leader, cut);
    await load(3000);
    expect([followers.includes(harness.leader ?? leader), elections()]).toEqual([true, 1]);
  });

  it("from a leader of ten busy members, whose followers then probe each other within a budget", async () => {
    const cpuLimit = { millicores: 500, isThrottled: true, throttledShare: () => 0 };
    const { harness, cluster, leader, followers, around, load, elections } = await faulty(
      await mustStart({ members: 10, ports: () => ({ cpuLimit }) as never }),
    );
    around(leader, cut);
    await load(1500);
    expect([followers.includes(harness.leader ?? leader), await load(3000), elections()]).toEqual([true, [leader], 1]);
    using reports = vi.spyOn(Links.prototype, "reported");
    await cluster.advance(10_000);
    // In each of 100 ticks: 8 probes of the leader and about 9 between followers, with their replies.
    expect(reports.mock.calls.length).toBeGreaterThan(100 * 2 * 14);
    expect(reports.mock.calls.length).toBeLessThan(100 * 2 * 18);
  });

  it("from a leader that is heard but hears nothing", async () => {
    const { harness, cluster, leader, followers, load, elections } = await faulty(await mustStart());
    for (const id of followers) cluster.network.impair(id, leader, cut);
    await load(1800);
    expect([followers.includes(harness.leader ?? leader), elections()]).toEqual([true, 1]);
  });

  it("from a leader with narrow, lossy links, which then receives its backlog only once", async () => {
    const { harness, cluster, leader, followers, around, elections } = await faulty(await mustStart({ seed: 1 }));
    around(leader, { lossChance: 0.15, bytesPerSecond: 150_000, hasUrgentLane: true });
    using sent = vi.spyOn(Links.prototype, "entriesSent");
    const random = new SimulatedRandom(1);
    const puts = 200;
    for (let put = 0; put < puts; put++) {
      const value = Buffer.from(random.bytes(1000)).toString("hex");
      harness.begin(put % 4 === 0 ? leader : followers[0], "KV/Put", { key: "a", value });
      harness.begin(followers[1], "KV/Range", { key: "a" });
      await cluster.advance(40);
    }
    const bytes = sent.mock.calls.reduce((sum, [to, size]) => sum + (to === leader ? size : 0), 0);
    expect(elections()).toBe(1);
    // Each put has 2,000 bytes and some framing.
    expect(bytes).toBeLessThan(1.25 * puts * 2000);
  });

  it("at a shutdown to a member that reaches the others", async () => {
    const { harness, cluster, leader, followers, between, load } = await faulty(await mustStart({ members: 5 }));
    between(followers[0], followers[1], cut);
    await load(3000);
    await cluster.finished(harness.member(leader).transferLeadership());
    expect(followers.slice(2)).toContain(harness.leader);
  });

  it("ever more rarely when a fault follows it", async () => {
    const { harness, leader, followers, around, between, load, elections } = await faulty(await mustStart());
    for (let round = 0; round < 20; round++) {
      around(followers[0], {});
      between(harness.leader ?? leader, followers[0], cut);
      await load(6000, 8);
    }
    expect(elections()).toBeGreaterThan(1);
    expect(elections()).toBeLessThan(10);
  });
});

describe("the leadership stays", () => {
  it("for a member that reaches only the leader, whose client keeps its lease", async () => {
    const { harness, leader, followers, between, load, elections } = await faulty(await mustStart({ members: 5 }));
    const [lonely, ...others] = followers;
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 5n });
    for (const id of others) between(lonely, id, cut);
    for (const id of others.slice(1)) between(leader, id, cut);
    const renewals = harness.stream(lonely, pathOf("Lease/LeaseKeepAlive"));
    for (let second = 0; second < 10; second++) {
      renewals.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n }));
      await load(1000, 8);
    }
    expect([renewals.sentMessages, harness.leader, elections()]).toEqual([10, leader, 0]);
  });

  it.each([
    ["are cut", cut],
    ["lose packets", { lossChance: 0.15 }],
    ["add 200 ms", { delayMs: 200 }],
    ["drop large packets", { frameBytesMax: 1400 }],
    ["flap", { ...cut, flap: { faultyMs: 1500, healthyMs: 1000 } }],
  ])("when a follower's links %s", async (_, fault) => {
    const { followers, around, load, elections } = await faulty(await mustStart());
    around(followers[0], fault);
    expect([await load(15_000), elections()]).toEqual([[followers[0]], 0]);
  });

  it.each([
    [{ lossChance: 0.02 }, 1],
    [{ lossChance: 0.02 }, 11],
    [{ lossChance: 0.02 }, 12],
    [{ lossChance: 0.1 }, 1],
    [{ delayMs: 200 }, 1],
  ])("when all links have %o: seed %i", async (fault, seed) => {
    const { cluster, around, load, elections } = await faulty(await mustStart({ seed }));
    for (const id of cluster.running) around(id, fault);
    await load(30_000, 8);
    expect(elections()).toBe(0);
  });

  it.each([5, 10])("when equal loss makes the leader seem deaf: seed %i", async (seed) => {
    const { cluster, around, load, elections } = await faulty(await mustStart({ seed }));
    for (const id of cluster.running) around(id, { lossChance: 0.15 });
    await load(20_000, 8);
    expect(elections()).toBe(0);
  });

  it("under equal loss among nine members", async () => {
    const { cluster, around, load, elections } = await faulty(await mustStart({ members: 9 }));
    for (const id of cluster.running) around(id, { lossChance: 0.1 });
    await load(15_000, 8);
    expect(elections()).toBe(0);
  });

  it("and all serve, when all round trips exceed the election timeout", async () => {
    const { cluster, around, load, elections } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, { delayMs: 550 });
    await load(5000, 8);
    expect([await load(10_000, 8), elections()]).toEqual([[], 0]);
  });

  it("at a site that has always been distant", async () => {
    const { harness, cluster, leader, around, load } = await faulty(await mustStart());
    const ids = cluster.running;
    for (const id of ids) cluster.crash(id, "process");
    around(leader, { delayMs: 120 });
    await harness.start(...ids);
    await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID: leader });
    await load(1000);
    expect([await load(10_000), harness.leader]).toEqual([[], leader]);
  });

  it("where move-leader has put it, until clients fail", async () => {
    const { harness, leader, followers, around, between, load } = await faulty(await mustStart());
    around(followers[0], { delayMs: 150 });
    await load(3000);
    await harness.must(leader, "Maintenance/MoveLeader", { targetID: followers[0] });
    await load(10_000);
    expect(harness.leader).toBe(followers[0]);
    between(followers[0], leader, cut);
    between(followers[0], followers[1], cut);
    await load(2000);
    expect(harness.leader).not.toBe(followers[0]);
  });

  it.each([
    [2, 100_000, 125_000],
    [1, 1_300_000, 500_000],
  ])("while %i values of %i bytes cross links of %i bytes a second", async (count, bytes, bytesPerSecond) => {
    const { harness, cluster, leader, around, elections } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, { bytesPerSecond });
    const puts: ReturnType<typeof harness.begin>[] = [];
    while (puts.length < count) {
      const value = Buffer.from(new SimulatedRandom(puts.length).bytes(bytes / 2)).toString("hex");
      puts.push(harness.begin(leader, "KV/Put", { key: "large", value }));
      await cluster.advance(5);
    }
    await cluster.until(() => puts.every(({ status }) => status !== undefined));
    expect([puts.map(({ status }) => status?.code), elections()]).toEqual([puts.map(() => 0), 0]);
  });

  it("behind saturated links if a stalled disk leaves the others no quorum, and renews leases meanwhile", async () => {
    const { harness, cluster, leader, followers, around, load, elections } = await faulty(await mustStart());
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 10n });
    around(leader, { bytesPerSecond: 5000, hasUrgentLane: true });
    cluster.machine(followers[1]).disk.stall();
    const renewals = harness.stream(leader, pathOf("Lease/LeaseKeepAlive"));
    for (let second = 0; second < 12; second++) {
      renewals.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n }));
      await load(1000);
    }
    expect([renewals.sentMessages, harness.leader, elections()]).toEqual([12, leader, 0]);
  });

  it("while large values fill the links", async () => {
    const { cluster, around, load, elections } = await faulty(await mustStart());
    for (const id of cluster.running) around(id, { bytesPerSecond: 1_250_000 });
    expect([await load(3000, 180_000), elections()]).toEqual([[], 0]);
  });

  it("with a leader whose own work blocks it again and again", async () => {
    const usage = { cpuMs: 0, activeMs: 0, queuedMs: 0, blocksRead: 0 };
    const ports = () => ({ threadUsage: () => ({ ...usage }) });
    const { cluster, leader, load, elections } = await faulty(await mustStart({ ports }));
    for (let round = 0; round < 10; round++) {
      cluster.pause(leader);
      expect(await load(600)).toEqual([]);
      usage.cpuMs += 600;
      cluster.wake(leader);
      expect(await load(300)).toEqual([]);
    }
    expect(elections()).toBe(0);
  });

  it("when all members stall alike, as in a large deletion", async () => {
    const { cluster, load, elections } = await faulty(await mustStart());
    const members = cluster.running;
    for (const stallMs of [500, 2500, 6000]) {
      for (const id of members) cluster.pause(id);
      await cluster.advance(stallMs);
      for (const id of members) {
        cluster.wake(id);
        await cluster.advance(30);
      }
      expect(await load(2000)).toEqual([]);
    }
    expect(elections()).toBe(0);
  });

  it("while a snapshot crosses a narrow link for seconds", async () => {
    const options = { snapshotCount: 20, catchUpEntries: 10, segmentBytesMax: 65_536, segmentsKept: 1 };
    const { harness, cluster, leader, followers, around, load, elections } = await faulty(await mustStart({ options }));
    const [away] = followers;
    await cluster.finished(cluster.stop(away));
    await load(20_000, 20_000);
    around(away, { bytesPerSecond: 500_000 });
    await cluster.finished(cluster.start(away));
    const revision = harness.member(leader).state.mvcc.revision;
    await load(2000);
    expect(harness.member(away).state.mvcc.revision).toBeLessThan(revision);
    await load(15_000);
    expect(harness.member(away).state.mvcc.revision).toBeGreaterThan(revision);
    expect([cluster.network.counts.snapshots, elections()]).toEqual([1, 0]);
  });

  it("without fault masking, which also refuses nobody", async () => {
    const { leader, followers, between, load, elections } = await faulty(await mustStart(asEtcd));
    between(leader, followers[0], cut);
    expect([await load(8000), elections()]).toEqual([[], 0]);
  });
});
