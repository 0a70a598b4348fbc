import type { FakeStream } from "@quorate/api/test/fake-call";
import type { MemberId, PeerNetwork } from "@quorate/common";
import { PeerRequestKind } from "@quorate/core/peers";
import { describe, expect, it, vi } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { asEtcd, clusters } from "../support/clusters.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";

// All durations are simulated. The heartbeat interval is 100 ms and the election timeout 1 s.
const mustStart = clusters();
const leaderFailed = { code: 14, message: "etcdserver: request timed out, possibly due to previous leader failure" };

/** A settled cluster; `followers` are in the order in which they campaign. */
async function started(given: Parameters<typeof mustStart>[0] = {}) {
  const harness = await mustStart(given);
  await harness.cluster.advance(500);
  const leader = await harness.led();
  const followers = harness.cluster.running.filter((id) => id !== leader) as [MemberId, MemberId, ...MemberId[]];
  return { harness, cluster: harness.cluster, leader, followers, term: harness.member(leader).core.raftStatus().term };
}

/** The time until a member other than `old` leads. */
async function electionMs(harness: ClusterHarness, old: MemberId): Promise<number> {
  const startMs = harness.cluster.clock.monotonicMs();
  await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== old);
  return harness.cluster.clock.monotonicMs() - startMs;
}

function keepAlive(harness: ClusterHarness, at: MemberId, ID: bigint): FakeStream {
  const call = harness.stream(at, pathOf("Lease/LeaseKeepAlive"));
  call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID }));
  return call;
}

async function ttlOf(harness: ClusterHarness, call: FakeStream): Promise<unknown> {
  await harness.cluster.until(() => call.sentMessages > 0);
  return decodeResponse("Lease/LeaseKeepAlive", call.take()[0] as Uint8Array).TTL;
}

describe("a leader whose process is killed", () => {
  for (const members of [3, 5]) {
    for (const seed of [1, 4]) {
      it(`is replaced in one term and within 250 ms under load: ${members} members, seed ${seed}`, async () => {
        const network = { dropChance: 0, repeatChance: 0, delayMsMin: 0.2, delayMsMax: 3 * seed };
        const { harness, cluster, leader, followers, term } = await started({ members, seed, network });
        await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
        for (let i = 0; i < 20; i++) {
          harness.begin(followers[i % 2] as MemberId, "KV/Put", { key: "a" });
          keepAlive(harness, leader, 7n);
          await cluster.advance(4);
        }
        cluster.crash(leader, "process");
        expect(await electionMs(harness, leader)).toBeLessThan(250);
        await harness.must(followers[0], "KV/Put", { key: "b" });
        expect(harness.member(followers[0]).core.raftStatus().term).toBe(term + 1);
      });
    }
  }

  it("is replaced by the second member when the log of the first is behind", async () => {
    const { harness, cluster, leader, followers } = await started();
    cluster.network.cut(leader, followers[0]);
    await harness.must(leader, "KV/Put", { key: "a" });
    await cluster.advance(20); // entries that are in flight would still arrive
    cluster.network.heal();
    cluster.crash(leader, "process");
    expect(await electionMs(harness, leader)).toBeLessThan(100);
    expect(harness.leader).toBe(followers[1]);
  });

  it("is replaced soon after the last voter of a quorum has noticed", async () => {
    const { harness, cluster, leader, followers } = await started();
    cluster.network.cut(leader, followers[1]);
    cluster.crash(leader, "process");
    await cluster.advance(90);
    expect(harness.leader).toBeUndefined();
    cluster.network.heal();
    expect(await electionMs(harness, leader)).toBeLessThan(100);
  });

  it("is replaced only after the election timeout without pre-vote", async () => {
    const options = { isPreVoteOn: false };
    const { harness, cluster, leader } = await started({ options });
    cluster.crash(leader, "process");
    expect(await electionMs(harness, leader)).toBeGreaterThan(800);
  });
});

describe("a leader that fails silently", () => {
  const failures: Record<string, (harness: ClusterHarness, leader: MemberId) => void> = {
    "loses power": ({ cluster }, leader) => cluster.crash(leader, "power"),
    "is paused": ({ cluster }, leader) => cluster.pause(leader),
    "is partitioned": ({ cluster }, leader) => cluster.network.partition([[leader]]),
  };
  for (const [title, fail] of Object.entries(failures)) {
    it(`is replaced only after the election timeout when it ${title}`, async () => {
      const { harness, leader, followers } = await started();
      fail(harness, leader);
      const put = harness.begin(followers[0], "KV/Put", { key: "a" });
      expect(await electionMs(harness, leader)).toBeGreaterThan(800);
      await harness.cluster.until(() => put.isOver, 50);
      expect(put.status?.code).toBe(0);
    });
  }
});

describe("a running leader whose connections are refused", () => {
  for (const members of [3, 5]) {
    for (const isOneWay of [false, true]) {
      it(`keeps leading while a minority's ${isOneWay ? "one-way " : ""}links flap: ${members} members`, async () => {
        const { harness, cluster, leader, followers, term } = await started({ members, ...asEtcd });
        const minority = followers.slice(0, (members - 1) / 2);
        for (const forMs of [5, 30, 150, 2500, 30, 5]) {
          for (const id of minority) cluster.network.reject(id, leader, { isOneWay });
          await cluster.advance(forMs);
          await harness.must(leader, "KV/Put", { key: "a" });
          cluster.network.heal();
          await cluster.advance(105); // one heartbeat
          for (const id of cluster.running)
            expect(harness.member(id).core.raftStatus()).toMatchObject({ leader, term });
        }
      });
    }
  }

  /** Every follower is refused just after it has confirmed the leader's lease. */
  async function deposed() {
    const { harness, cluster, leader, followers } = await started();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 3n });
    await harness.must(leader, "KV/Put", { key: "k", value: "old", lease: 7n });
    await ttlOf(harness, keepAlive(harness, leader, 7n));
    await cluster.advance(60);
    await ttlOf(harness, keepAlive(harness, leader, 7n));
    for (const id of followers) cluster.network.reject(id, leader);
    return { harness, cluster, leader };
  }

  it("renews no lease and serves no read once another member leads", async () => {
    const { harness, cluster, leader } = await deposed();
    expect(await electionMs(harness, leader)).toBeLessThan(100);
    await harness.must(harness.leader as MemberId, "Lease/LeaseRevoke", { ID: 7n });
    expect(harness.member(leader).core.raftStatus().isLeader).toBe(true);
    const [renewal, read] = [keepAlive(harness, leader, 7n), harness.begin(leader, "KV/Range", { key: "k" })];
    await cluster.advance(500);
    expect([renewal.sentMessages, read.isOver]).toEqual([0, false]);
    cluster.network.heal();
    expect(await ttlOf(harness, renewal)).toBe(0n);
  });

  it("has its last renewal honoured by the next leader", async () => {
    const { harness, cluster, leader } = await deposed();
    let renewedAtMs = 0;
    while (harness.leader === leader) {
      const [askedAtMs, call] = [cluster.clock.monotonicMs(), keepAlive(harness, leader, 7n)];
      await cluster.advance(1);
      if (call.sentMessages > 0) renewedAtMs = askedAtMs;
    }
    expect(renewedAtMs).toBeGreaterThan(0);
    const { lessor } = harness.member(harness.leader as MemberId).state;
    await cluster.until(() => !lessor.has(7n as never));
    expect(cluster.clock.monotonicMs()).toBeGreaterThan(renewedAtMs + 3000);
  });

  it("gets the three heartbeats of an earlier release when it cannot state its lease", async () => {
    const { harness, cluster, leader: first, followers: others } = await started();
    const [leader, followers] = [others[0], [first, others[1]]];
    for (const id of followers) {
      const network = harness.networks.get(id);
      const ask = network?.ask;
      if (network === undefined || ask === undefined) throw new Error("a running member has a network");
      network.ask = (to, request, options) =>
        ask(to, request[0] === PeerRequestKind.leaderLease ? Uint8Array.of(255) : request, options);
    }
    await harness.must(first, "Maintenance/MoveLeader", { targetID: leader }); // each leader is asked once
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    await ttlOf(harness, keepAlive(harness, leader, 7n));
    await cluster.advance(10);
    for (const id of followers) cluster.network.reject(id, leader);
    const tookMs = await electionMs(harness, leader);
    expect(tookMs).toBeGreaterThan(300);
    expect(tookMs).toBeLessThan(600);
  });
});

describe("requests in flight to a killed leader", () => {
  it("end soon after the election, and no lost write is proposed again without fault masking", async () => {
    const { harness, cluster, leader, followers } = await started(asEtcd);
    const [at] = followers;
    await harness.must(at, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    const learner = await harness.join(at, { isLearner: true });
    const peerURLs = ["http://10.0.0.9:2380"];
    // Membership changes are sent only after the leader has answered a read index.
    const network = harness.networks.get(at) as PeerNetwork;
    const ask = network.ask.bind(network);
    const asked = vi.spyOn(network, "ask").mockImplementationOnce((...call) => {
      cluster.pause(leader);
      return ask(...call);
    });
    const update = harness.begin(at, "Cluster/MemberUpdate", { ID: learner, peerURLs });
    const promote = harness.begin(at, "Cluster/MemberPromote", { ID: learner });
    await cluster.until(() => asked.mock.calls.length > 0);
    const put = harness.begin(at, "KV/Put", { key: "lost" });
    const read = harness.begin(at, "KV/Range", { key: "a" });
    const renewal = keepAlive(harness, at, 7n);
    await cluster.advance(5);
    cluster.crash(leader, "process");
    await cluster.until(
      () => [put, update, promote, read].every(({ isOver }) => isOver) && renewal.sentMessages > 0,
      200,
    );
    for (const call of [put, update, promote]) expect(call.status).toMatchObject(leaderFailed);
    expect(read.status).toMatchObject({ code: 14, message: "etcdserver: leader changed" });
    expect(await ttlOf(harness, renewal)).toBe(60n);
    await cluster.advance(8000);
    expect(await harness.must(at, "KV/Range", { key: "lost" })).toMatchObject({ count: 0n });
    expect(harness.member(at).state.membership.get(learner)).toMatchObject({ isLearner: true });
  });

  it("get their result when the leader had replicated them", async () => {
    const { harness, cluster, leader, followers } = await started();
    cluster.network.cut(leader, followers[0]);
    const put = harness.begin(followers[0], "KV/Put", { key: "a" });
    await cluster.advance(20);
    cluster.network.heal();
    cluster.crash(leader, "process");
    await cluster.until(() => put.isOver, 200);
    expect(put.status?.code).toBe(0);
    expect(await harness.must(followers[0], "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ version: 1n }] });
  });

  it("go to the next leader when they could not be sent", async () => {
    const { harness, cluster, leader, followers } = await started();
    const network = harness.networks.get(followers[0]);
    const send = network?.send;
    if (network === undefined || send === undefined) throw new Error("a running member has a network");
    network.send = (to, parts, urgency) => to !== leader && send(to, parts, urgency);
    cluster.crash(leader, "process");
    await harness.must(followers[0], "KV/Put", { key: "a" });
    expect(await harness.must(followers[0], "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ version: 1n }] });
  });
});

describe("writes during a leadership transfer", () => {
  it("all succeed", async () => {
    const { harness, cluster, leader, followers } = await started();
    const move = harness.begin(leader, "Maintenance/MoveLeader", { targetID: followers[0] });
    const calls = [move];
    for (let i = 0; i < 40; i++) {
      calls.push(harness.begin(followers[i % 2] as MemberId, "KV/Put", { key: "a" }));
      await cluster.advance(0.25);
    }
    await cluster.until(() => calls.every(({ isOver }) => isOver), 200);
    expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0]));
  });
});
