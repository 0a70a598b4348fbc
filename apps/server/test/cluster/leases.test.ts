import type { FakeStream } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { PeerRequests } from "@quorate/core/peers";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { asEtcd, clusters } from "../support/clusters.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();

const others = (harness: ClusterHarness, member: MemberId): MemberId[] =>
  harness.cluster.running.filter((id) => id !== member);

function keepAlive(harness: ClusterHarness, at: MemberId, ID: bigint): FakeStream {
  const call = harness.stream(at, pathOf("Lease/LeaseKeepAlive"));
  call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID }));
  return call;
}

/** The one answer of a keep-alive, or its error. */
async function renewed(harness: ClusterHarness, at: MemberId, ID: bigint): Promise<PlainMessage | string> {
  const call = keepAlive(harness, at, ID);
  await harness.cluster.until(() => call.sentMessages > 0 || call.isOver);
  const [message] = call.take();
  return message === undefined ? (call.status?.message ?? "") : decodeResponse("Lease/LeaseKeepAlive", message);
}

const timeToLive = (harness: ClusterHarness, at: MemberId, ID: bigint): Promise<PlainMessage> =>
  harness.must(at, "Lease/LeaseTimeToLive", { ID, keys: true });

/** True while the key is there, as the leader has it. */
async function exists(harness: ClusterHarness, key: string): Promise<boolean> {
  await harness.cluster.until(() => harness.leader !== undefined);
  const { count } = await harness.must(harness.leader as MemberId, "KV/Range", { key, serializable: true });
  return count === 1n;
}

describe("leases at a follower", () => {
  it("are granted, renewed, looked up and revoked there as at the leader, and the answer is its own", async () => {
    const harness = await mustStart();
    const [follower] = others(harness, await harness.led()) as [MemberId];
    await harness.must(follower, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    await harness.must(follower, "KV/Put", { key: "k", lease: 7n });
    await harness.cluster.advance(10_000);
    expect(await timeToLive(harness, follower, 7n)).toMatchObject({ ID: 7n, TTL: 49n, grantedTTL: 60n, keys: ["k"] });
    const { header, ...response } = (await renewed(harness, follower, 7n)) as PlainMessage;
    expect(response).toEqual({ ID: 7n, TTL: 60n });
    expect(header).toMatchObject({ memberId: follower, revision: 2n });
    expect(await timeToLive(harness, follower, 7n)).toMatchObject({
      header: { memberId: follower, revision: 2n },
      TTL: 59n,
    });
    await harness.must(follower, "Lease/LeaseRevoke", { ID: 7n });
    expect(await renewed(harness, follower, 7n)).toMatchObject({ ID: 7n, TTL: 0n });
    expect(await timeToLive(harness, follower, 7n)).toMatchObject({ ID: 7n, TTL: -1n, grantedTTL: 0n });
  });

  it("are renewed many at a time on one stream, and answered in order", async () => {
    const harness = await mustStart({ network: { dropChance: 0, repeatChance: 0, delayMsMin: 5, delayMsMax: 20 } });
    const [follower] = others(harness, await harness.led()) as [MemberId];
    const ids = Array.from({ length: 500 }, (_, i) => BigInt(i + 1));
    const call = harness.stream(follower, pathOf("Lease/LeaseKeepAlive"));
    for (const ID of ids) call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID }));
    await harness.cluster.advance(2000); // one round trip each would take five seconds at least
    expect(call.take().map((message) => decodeResponse("Lease/LeaseKeepAlive", message).ID)).toEqual(ids);
  });

  it("are listed without a leader, although requests for their keys wait for one", async () => {
    const harness = await mustStart();
    const [follower] = others(harness, await harness.led()) as [MemberId];
    await harness.must(follower, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    harness.cluster.network.partition([[follower]]);
    await harness.cluster.advance(3000);
    const waiting = harness.begin(follower, "Lease/LeaseTimeToLive", { ID: 7n, keys: true });
    expect(await harness.must(follower, "Lease/LeaseLeases", {})).toMatchObject({ leases: [{ ID: 7n }] });
    expect(waiting.isOver).toBe(false);
  });

  it("are renewed beside more lookups than the link to the leader takes", async () => {
    const harness = await mustStart({ network: { dropChance: 0, repeatChance: 0, delayMsMin: 20, delayMsMax: 20 } });
    const [follower] = others(harness, await harness.led()) as [MemberId];
    await harness.must(follower, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    const requests = vi.spyOn(PeerRequests.prototype, "handle");
    onTestFinished(() => requests.mockRestore());
    const flood = Array.from({ length: 2000 }, () => harness.begin(follower, "Lease/LeaseTimeToLive", { ID: 7n }));
    expect(await renewed(harness, follower, 7n)).toMatchObject({ TTL: 60n });
    expect(requests.mock.calls.length).toBeLessThan(1024);
    await harness.cluster.until(() => flood.every(({ isOver }) => isOver));
    expect(new Set(flood.map(({ status }) => status?.code))).toEqual(new Set([0]));
  });

  it("are renewed ahead of another client's thousands of renewals", async () => {
    const harness = await mustStart({ network: { dropChance: 0, repeatChance: 0, delayMsMin: 20, delayMsMax: 20 } });
    const [follower] = others(harness, await harness.led()) as [MemberId];
    await harness.must(follower, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    const flood = Array.from({ length: 50 }, () =>
      harness.stream(follower, pathOf("Lease/LeaseKeepAlive"), undefined, { certificateName: "noisy" }),
    );
    for (const stream of flood)
      for (let i = 0; i < 64; i++) stream.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n }));
    const answered = (): number => flood.reduce((sum, { sentMessages }) => sum + sentMessages, 0);
    expect(await renewed(harness, follower, 7n)).toMatchObject({ TTL: 60n });
    expect(answered()).toBeLessThan(1600);
    await harness.cluster.until(() => answered() === 3200);
  });

  it("are over at the leader, too, once a follower has told its client so", async () => {
    const harness = await mustStart({ network: { dropChance: 0, repeatChance: 0, delayMsMin: 20, delayMsMax: 20 } });
    const leader = await harness.led();
    const [follower] = others(harness, leader) as [MemberId];
    await harness.must(follower, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    expect(await renewed(harness, leader, 7n)).toMatchObject({ TTL: 60n });
    await harness.must(follower, "Lease/LeaseRevoke", { ID: 7n });
    expect(await renewed(harness, leader, 7n)).toMatchObject({ TTL: 0n });
  });

  it("wait for a leader, and are answered by the next one", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    await harness.level();
    const [follower] = others(harness, leader) as [MemberId];
    harness.cluster.crash(leader, "process");
    expect(await renewed(harness, follower, 7n)).toMatchObject({ ID: 7n, TTL: 60n });
  });

  it("say that there is no leader when none comes in time", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    const [one, two] = others(harness, leader) as [MemberId, MemberId];
    harness.cluster.crash(leader, "process");
    harness.cluster.crash(two, "process");
    await harness.cluster.until(() => harness.member(one).api.state.leader === undefined);
    expect(await renewed(harness, one, 7n)).toBe("etcdserver: no leader");
    const response = await harness.ask(one, "Lease/LeaseTimeToLive", { ID: 7n });
    expect(response).toEqual({ error: { code: 14, message: "etcdserver: no leader" } });
  });

  it("time out when the leader cannot be reached", async () => {
    const harness = await mustStart(asEtcd);
    const leader = await harness.led();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    const [follower] = others(harness, leader) as [MemberId];
    harness.cluster.network.cut(follower, leader);
    expect(await renewed(harness, follower, 7n)).toBe("etcdserver: request timed out");
  });
});

describe("lease expiry", () => {
  it("skips no scan when the followers' responses take a varying time", async () => {
    const harness = await mustStart({ network: { dropChance: 0, repeatChance: 0, delayMsMin: 1, delayMsMax: 40 } });
    const leader = await harness.led();
    const { lessor } = harness.member(leader).state;
    for (let ID = 1n; ID <= 40n; ID++) {
      harness.begin(leader, "Lease/LeaseGrant", { ID, TTL: 12n });
      await harness.cluster.advance(250);
    }
    expect(lessor.size).toBe(40);
    const revokedAtMs: number[] = [];
    while (lessor.size > 0) {
      const { size } = lessor;
      await harness.cluster.until(() => lessor.size < size);
      revokedAtMs.push(harness.cluster.clock.monotonicMs());
    }
    const gapsMs = revokedAtMs.slice(1).map((atMs, index) => atMs - (revokedAtMs[index] as number));
    // Scans are 500 ms apart, and a confirmation and a commit take up to 80 ms each.
    expect(Math.max(...gapsMs)).toBeLessThan(700);
  });
});

describe("leases when the leader changes", () => {
  it("end neither early nor never", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 10n });
    await harness.must(leader, "KV/Put", { key: "k", lease: 7n });
    await harness.level();
    await harness.cluster.advance(8000);
    await renewed(harness, leader, 7n);
    const renewedMs = harness.cluster.clock.monotonicMs();
    harness.cluster.crash(leader, "process");
    await harness.cluster.advance(renewedMs + 10_000 - harness.cluster.clock.monotonicMs());
    expect(await exists(harness, "k")).toBe(true);
    await harness.cluster.advance(5000);
    expect(await exists(harness, "k")).toBe(false);
  });

  for (const [what, afterMs] of [
    ["before its clock ticks again", 0],
    ["after its clock has ticked again", 250],
  ] as const) {
    it(`are not renewed by a leader that was stopped while another was elected, asked ${what}`, async () => {
      const harness = await mustStart();
      const old = await harness.led();
      await harness.must(old, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
      await harness.level();
      harness.cluster.pause(old);
      await harness.cluster.advance(afterMs);
      // A message of its client waits at its door, before all that others have to say to it.
      const call = harness.stream(old, pathOf("Lease/LeaseKeepAlive"));
      harness.cluster.enter(old, () => call.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n })));
      await harness.cluster.until(() => harness.leader !== old);
      const next = harness.leader as MemberId;
      await harness.cluster.advance(10_000);
      harness.cluster.wake(old);
      await harness.cluster.until(() => call.sentMessages > 0 || call.isOver);
      // Whoever answered: the leader has to count from then on, since the client does.
      const told = call.sentMessages > 0;
      const { TTL } = await timeToLive(harness, next, 7n);
      expect({ told, TTL }).toEqual({ told: true, TTL: 59n });
    });
  }
});

describe("the remaining time of a lease", () => {
  /** Lease 7 has 41.5 of its 60 seconds left. Its last periodic checkpoint is some seconds old. */
  async function aged() {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "Lease/LeaseGrant", { ID: 7n, TTL: 60n });
    await harness.must(leader, "KV/Put", { key: "lock", lease: 7n });
    await harness.cluster.advance(18_500);
    const [follower] = others(harness, leader) as [MemberId];
    return { harness, leader, follower };
  }
  type Aged = Awaited<ReturnType<typeof aged>>;

  const orderly: Record<string, (given: Aged) => Promise<unknown>> = {
    stops: ({ harness, leader }) => harness.cluster.finished(harness.cluster.stop(leader)),
    "is moved": ({ harness, leader, follower }) =>
      harness.must(leader, "Maintenance/MoveLeader", { targetID: follower }),
    "is removed": ({ harness, leader, follower }) => harness.must(follower, "Cluster/MemberRemove", { ID: leader }),
  };
  const crash = async ({ harness, leader }: Aged) => harness.cluster.network.partition([[leader]]);

  async function replaced({ harness, leader }: Aged): Promise<void> {
    await harness.cluster.until(() => harness.leader !== undefined && harness.leader !== leader);
  }

  it.each(Object.keys(orderly))("grows by an election timeout and a second at most when the leader %s", async (how) => {
    const given = await aged();
    const { harness, follower } = given;
    expect((await timeToLive(harness, follower, 7n)).TTL).toBe(41n);
    await orderly[how]?.(given);
    await replaced(given);
    expect((await timeToLive(harness, follower, 7n)).TTL).toBe(42n);
  });

  it("grows by a checkpoint interval more at most when the leader is lost", async () => {
    const given = await aged();
    await crash(given);
    await replaced(given);
    const { TTL } = await timeToLive(given.harness, given.follower, 7n);
    expect(TTL).toBeGreaterThanOrEqual(41n);
    expect(TTL).toBeLessThanOrEqual(48n);
  });

  it("is whole again after a renewal that the lost leader has just answered", async () => {
    const given = await aged();
    expect(await renewed(given.harness, given.follower, 7n)).toMatchObject({ TTL: 60n });
    await crash(given);
    await replaced(given);
    expect((await timeToLive(given.harness, given.follower, 7n)).TTL).toBe(60n);
  });

  it("is whole again after a renewal that races a transfer", async () => {
    const { harness, leader, follower } = await aged();
    harness.begin(leader, "Maintenance/MoveLeader", { targetID: follower });
    expect(await renewed(harness, leader, 7n)).toMatchObject({ TTL: 60n });
    await harness.cluster.advance(59_900);
    expect(await exists(harness, "lock")).toBe(true);
  });

  it("runs out although the leader changes every five seconds", async () => {
    const { harness } = await aged();
    for (let i = 0; i < 14; i++) {
      const leader = await harness.led();
      await harness.must(leader, "Maintenance/MoveLeader", { targetID: others(harness, leader)[0] });
      await harness.cluster.advance(5000);
    }
    expect(await exists(harness, "lock")).toBe(false);
  });

  it("costs no log entries while renewals come regularly", async () => {
    const { harness, leader, follower } = await aged();
    await renewed(harness, follower, 7n);
    const { commit } = harness.member(leader).core.raftStatus();
    for (const gapMs of [20_000, 21_000, 19_000, 23_000]) {
      await harness.cluster.advance(gapMs);
      expect(await renewed(harness, follower, 7n)).toMatchObject({ TTL: 60n });
    }
    expect(harness.member(leader).core.raftStatus().commit).toBe(commit);
  });

  it("costs one entry for renewals that come together after a transfer", async () => {
    const { harness, leader, follower } = await aged();
    const ids = [8n, 9n, 10n];
    for (const ID of ids) await harness.must(leader, "Lease/LeaseGrant", { ID, TTL: 60n });
    await harness.cluster.advance(2000);
    await harness.must(leader, "Maintenance/MoveLeader", { targetID: follower });
    await harness.cluster.advance(200);
    const { commit } = harness.member(follower).core.raftStatus();
    const calls = ids.map((ID) => keepAlive(harness, follower, ID));
    await harness.cluster.until(() => calls.every((call) => call.sentMessages > 0));
    expect(harness.member(follower).core.raftStatus().commit).toBe(commit + 1);
  });
});
