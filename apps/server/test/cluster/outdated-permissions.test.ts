import type { CallOptions, FakeUnary } from "@quorate/api/test/fake-call";
import type { MemberId, PeerNetwork } from "@quorate/common";
import { ForwardedProposals } from "@quorate/core/propose";
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { type Ask, guard, logIn } from "../support/guarded.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();
const anonymous = "etcdserver: user name is empty";
const distant = { dropChance: 0, repeatChance: 0, delayMsMin: 15, delayMsMax: 15 };

/** A cluster with history and a lease. `outdated` is the follower that will miss a change of permissions. */
async function prepare(options = {}) {
  const harness = await mustStart({ options: { auth: { authenticatesByCertificate: true }, ...options } });
  const leader = await harness.led();
  const [other, outdated] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
  const ask: Ask = (method, request, options) => harness.must(leader, method, request, options);
  for (const value of ["old", "new"]) await ask("KV/Put", { key: "a", value });
  await ask("Lease/LeaseGrant", { ID: 7n, TTL: 600n });
  await harness.level();
  const forAdmins: [string, PlainMessage][] = [
    ["KV/Compact", { revision: 3n }],
    ["Maintenance/Alarm", { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: leader }],
    ["Cluster/MemberUpdate", { ID: other, peerURLs: ["http://127.0.0.1:1"] }],
    ["Cluster/MemberPromote", { ID: other }],
  ];
  const forUsers: [string, PlainMessage][] = [
    ["Lease/LeaseGrant", { ID: 8n, TTL: 600n }],
    ["Lease/LeaseRevoke", { ID: 7n }],
    ["Lease/LeaseTimeToLive", { ID: 7n, keys: true }],
  ];
  const begin = (requests: [string, PlainMessage][], options?: CallOptions) =>
    requests.map(([method, request]) => harness.begin(outdated, method, request, options));
  const effects = () => {
    const { mvcc, alarms, lessor, membership } = harness.member(leader).state;
    return [mvcc.compactedRevision, alarms.list(AlarmType.NONE), lessor.list(), membership.get(other)?.peerURLs];
  };
  const isolate = () => harness.cluster.network.partition([[leader, other], [outdated]]);
  return { harness, leader, other, outdated, ask, forAdmins, forUsers, begin, effects, isolate, before: effects() };
}

async function expectRefused(harness: ClusterHarness, calls: Pick<FakeUnary, "isOver" | "status">[], message: string) {
  await harness.cluster.until(() => calls.every((call) => call.isOver));
  expect(calls.map((call) => call.status?.message)).toEqual(calls.map(() => message));
  await harness.cluster.advance(2000);
}

describe("a request whose permission apply does not check", () => {
  it("is refused by a member that was down when authentication was enabled", async () => {
    const { harness, leader, other, outdated, ask, forAdmins, forUsers, begin, effects, before } = await prepare();
    await harness.cluster.finished(harness.cluster.stop(outdated));
    await guard(ask);
    for (const member of [other, leader]) await harness.cluster.finished(harness.cluster.stop(member));
    await harness.cluster.finished(harness.cluster.start(outdated));
    await harness.cluster.advance(3000);
    const calls = begin([...forAdmins, ...forUsers, ["Lease/LeaseTimeToLive", { ID: 7n }]]);
    const renewal = harness.stream(outdated, pathOf("Lease/LeaseKeepAlive"));
    renewal.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n }));
    await harness.start(leader, other);
    await expectRefused(harness, [...calls, renewal], anonymous);
    expect(effects()).toEqual(before);
  });

  it.each([0, 3000])("is refused by a member that was cut off for another %i ms", async (cutOffMs) => {
    const { harness, ask, forAdmins, forUsers, begin, effects, isolate, before } = await prepare();
    isolate();
    await guard(ask);
    await harness.cluster.advance(cutOffMs);
    harness.cluster.network.heal();
    await expectRefused(harness, begin([...forAdmins, ...forUsers]), anonymous);
    expect(effects()).toEqual(before);
  });

  it("is refused if its user has lost the root role meanwhile", async () => {
    const { harness, ask, forAdmins, begin, effects, isolate, before } = await prepare();
    await guard(ask, [{ name: "ann", rights: [] }]);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    await ask("Auth/UserGrantRole", { user: "ann", role: "root" }, root);
    await harness.level();
    isolate();
    const calls = begin(forAdmins, ann);
    await ask("Auth/UserRevokeRole", { name: "ann", role: "root" }, root);
    harness.cluster.network.heal();
    await expectRefused(harness, calls, "etcdserver: permission denied");
    expect(effects()).toEqual(before);
  });

  it.each([false, true])(
    "is checked again if it could not be sent after its check (masking: %s)",
    async (masksFaults) => {
      const { harness, outdated, ask, forAdmins, begin, effects, isolate, before } = await prepare({ masksFaults });
      const network = harness.networks.get(outdated) as NonNullable<ReturnType<typeof harness.networks.get>>;
      const send = network.send.bind(network);
      let wasUnsent = false;
      network.send = (...call) => {
        if (wasUnsent || !Buffer.concat([call[1]].flat()).includes("127.0.0.1:1")) return send(...call);
        wasUnsent = true;
        isolate();
        return false;
      };
      // With masking, only the membership change waits for a read index.
      const calls = begin(forAdmins.slice(masksFaults ? 2 : 0, 3));
      await harness.cluster.until(() => wasUnsent);
      await guard(ask);
      harness.cluster.network.heal();
      await expectRefused(harness, calls, anonymous);
      expect(effects()).toEqual(before);
    },
  );

  it("is served if its certificate has the permission", async () => {
    const { harness, leader, outdated, ask, isolate } = await prepare();
    isolate();
    await guard(ask);
    harness.cluster.network.heal();
    await harness.must(outdated, "KV/Compact", { revision: 3n }, { certificateName: "root" });
    await harness.level();
    expect(harness.member(leader).state.mvcc.compactedRevision).toBe(3);
  });
});

describe("a follower", () => {
  function countReturns() {
    const spy = vi.spyOn(ForwardedProposals.prototype, "returned");
    onTestFinished(() => spy.mockRestore());
    return () => new Set(spy.mock.calls.map(([{ entries }]) => entries[0]?.data.join())).size;
  }

  it.each([
    { hasAuth: false, masksFaults: true, roundTrips: 1 },
    { hasAuth: true, masksFaults: true, roundTrips: 1 },
    { hasAuth: true, masksFaults: false, roundTrips: 2 },
  ])("grants and revokes in $roundTrips round trips: %j", async ({ hasAuth, masksFaults, roundTrips }) => {
    const { harness, leader, other, ask } = await prepare({ masksFaults });
    const { clock, network } = harness.cluster;
    if (hasAuth) await guard(ask);
    const caller = hasAuth ? await logIn(ask, "root") : {};
    await harness.level();
    network.setFaults(distant);
    for (const [method, request] of Object.entries({ LeaseGrant: { ID: 8n, TTL: 60n }, LeaseRevoke: { ID: 8n } })) {
      harness.begin(leader, "KV/Put", { key: "b" }, caller);
      await harness.cluster.advance(5);
      const sinceMs = clock.monotonicMs();
      await harness.must(other, `Lease/${method}`, request, caller);
      expect(Math.floor((clock.monotonicMs() - sinceMs) / 30)).toBe(roundTrips);
    }
  });

  it("refuses a user whose deletion it has not heard of", async () => {
    const { harness, ask, forUsers, begin, effects, isolate, before } = await prepare();
    await guard(ask, [{ name: "ann", rights: [] }]);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    await harness.level();
    const returns = countReturns();
    isolate();
    await ask("Auth/UserDelete", { name: "ann" }, root);
    harness.cluster.network.heal();
    await expectRefused(harness, begin(forUsers.slice(0, 2), ann), "etcdserver: invalid auth token");
    expect(returns()).toBe(2);
    expect(effects()).toEqual(before);
  });

  it("checks again what it has sent to a leader that was then replaced", async () => {
    const { harness, leader, other, outdated, forUsers, begin } = await prepare();
    const { cluster } = harness;
    cluster.pause(leader);
    const calls = begin(forUsers.slice(0, 2));
    await cluster.advance(20);
    cluster.network.partition([[outdated], [leader, other]]);
    await cluster.advance(20);
    cluster.crash(leader, "process");
    await harness.start(leader);
    await guard((...call) => harness.must(other, ...call));
    cluster.network.heal();
    await expectRefused(harness, calls, anonymous);
    expect(harness.member(other).state.lessor.list()).toEqual([7n]);
  });

  it("checks again what it could not send", async () => {
    const { harness, outdated, ask, forUsers, begin, effects, isolate, before } = await prepare();
    isolate();
    const send = vi.spyOn(harness.networks.get(outdated) as PeerNetwork, "send").mockReturnValue(false);
    await guard(ask);
    const calls = begin(forUsers.slice(0, 2));
    await harness.cluster.advance(20);
    send.mockRestore();
    harness.cluster.network.heal();
    await expectRefused(harness, calls, anonymous);
    expect(effects()).toEqual(before);
  });

  it.each([
    ["permissions have changed", "Auth/RoleAdd", 1],
    ["the leader has trimmed its log", "KV/Put", 40],
  ])("is told again that %s if the return was lost", async (_, method, count) => {
    const { harness, leader, outdated, ask, forUsers, begin } = await prepare({
      snapshotCount: 20,
      catchUpEntries: 10,
    });
    const { cluster } = harness;
    cluster.network.cut(leader, outdated);
    for (let i = 0; i < count; i++) await ask(method, { name: "role", key: `key-${i}` });
    const [call] = begin(forUsers.slice(0, 1));
    await cluster.advance(50);
    cluster.network.heal();
    await cluster.advance(1500);
    expect(call?.status?.code).toBe(0);
  });

  it("refuses without an effect while its disk is full", async () => {
    const { harness, outdated, ask, forUsers, begin, effects, before } = await prepare();
    harness.cluster.machine(outdated).disk.isFull = true;
    await ask("KV/Put", { key: "b" });
    await harness.cluster.advance(3500);
    const [revocation] = begin(forUsers.slice(1, 2));
    await harness.cluster.advance(300);
    expect(revocation?.status?.message).toBe("etcdserver: request timed out");
    expect(effects()).toEqual(before);
    harness.cluster.machine(outdated).disk.isFull = false;
  });

  it("has each request appended once while permissions and leaders change and frames are repeated", async () => {
    const { harness, other, ask } = await prepare();
    const { cluster, founders: initialMembers } = harness;
    const returns = countReturns();
    const appended = vi.spyOn(harness.member(other).state.lessor, "grant");
    cluster.network.setFaults({ dropChance: 0, repeatChance: 0.3, delayMsMin: 1, delayMsMax: 20 });
    const calls: FakeUnary[] = [];
    for (let round = 0; round < 150; round++) {
      const member = initialMembers[round % 3] as MemberId;
      if (round % 4 === 0) harness.begin(member, "Auth/RoleAdd", { name: `role-${round}` });
      if (round % 25 === 10) harness.begin(await harness.led(), "Maintenance/MoveLeader", { targetID: member });
      calls.push(harness.begin(member, "Lease/LeaseGrant", { ID: BigInt(100 + round), TTL: 600n }));
      await cluster.advance(15);
    }
    await cluster.until(() => calls.every((call) => call.isOver));
    await cluster.advance(2000);
    expect(calls.filter((call) => call.status?.code !== 0).map((call) => call.status)).toEqual([]);
    expect((await ask("Lease/LeaseLeases", {})).leases).toHaveLength(151);
    expect(appended).toHaveBeenCalledTimes(150);
    expect(returns()).toBeGreaterThan(10);
  });
});

describe("a leader", () => {
  async function prepareLeader() {
    const { harness, leader, other, outdated, ask, forUsers, forAdmins } = await prepare();
    const requests = [...forUsers.slice(0, 2), ...forAdmins.slice(0, 2)];
    const begin = (options?: CallOptions) => requests.map((request) => harness.begin(leader, ...request, options));
    const askOther: Ask = (...call) => harness.must(other, ...call);
    const expectNoEffect = async (calls: FakeUnary[], message = anonymous) => {
      await expectRefused(harness, calls, message);
      expect(harness.member(other).state.lessor.list()).toEqual([7n]);
    };
    /** The others elect a leader and enable authentication, while this one is frozen and cut off. */
    const replace = async () => {
      harness.cluster.pause(leader);
      harness.cluster.network.partition([[leader], [other, outdated]]);
      await harness.cluster.advance(3000);
      await guard(askOther);
    };
    return { harness, cluster: harness.cluster, leader, other, ask, askOther, begin, expectNoEffect, replace };
  }

  it.each([false, true])(
    "grants and revokes in one round trip beside other writes (authentication: %s)",
    async (hasAuth) => {
      const { harness, cluster, leader, ask } = await prepareLeader();
      if (hasAuth) await guard(ask);
      const caller = hasAuth ? await logIn(ask, "root") : {};
      cluster.network.setFaults(distant);
      for (const [method, request] of Object.entries({ LeaseGrant: { ID: 8n, TTL: 60n }, LeaseRevoke: { ID: 8n } })) {
        // The login's entry follows its read index, so it and the put are unapplied when the request arrives.
        harness.begin(leader, "Auth/Authenticate", { name: "root", password: "rootroot" });
        await cluster.advance(35);
        harness.begin(leader, "KV/Put", { key: "b" }, caller);
        await cluster.advance(5);
        const sinceMs = cluster.clock.monotonicMs();
        await ask(`Lease/${method}`, request, caller);
        expect(Math.floor((cluster.clock.monotonicMs() - sinceMs) / 30)).toBe(1);
      }
    },
  );

  it("heeds authentication that a follower has reported as enabled first", async () => {
    const { harness, cluster, leader, askOther, begin, expectNoEffect } = await prepareLeader();
    cluster.network.setFaults(distant);
    await guard(askOther);
    expect(harness.member(leader).state.auth.isEnabled).toBe(false);
    await expectNoEffect(begin());
  });

  it("refuses a user whose deletion a follower has acknowledged first", async () => {
    const { harness, cluster, leader, ask, askOther, begin, expectNoEffect } = await prepareLeader();
    await guard(ask, [{ name: "ann", rights: [] }]);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    cluster.network.setFaults(distant);
    await askOther("Auth/UserDelete", { name: "ann" }, root);
    expect(harness.member(leader).state.auth.user("ann")).toBeDefined();
    await expectNoEffect(begin(ann).slice(0, 2), "etcdserver: invalid auth token");
  });

  it("checks again what it has appended after it was replaced", async () => {
    const { cluster, leader, begin, expectNoEffect, replace } = await prepareLeader();
    await replace();
    const calls = begin();
    cluster.wake(leader);
    await cluster.advance(20);
    cluster.network.heal();
    await expectNoEffect(calls);
  });

  it("does not forward a request that arrives together with the news of its replacement", async () => {
    const { cluster, leader, begin, expectNoEffect, replace } = await prepareLeader();
    await replace();
    cluster.network.heal();
    await cluster.advance(300);
    const calls = begin();
    cluster.wake(leader);
    await expectNoEffect(calls);
  });

  it("checks again what it has held during a transfer", async () => {
    const { harness, cluster, leader, other, begin, expectNoEffect, replace } = await prepareLeader();
    cluster.network.setFaults(distant);
    harness.begin(leader, "Maintenance/MoveLeader", { targetID: other });
    await cluster.advance(10);
    const calls = begin();
    await cluster.advance(1);
    await replace();
    cluster.network.heal();
    cluster.wake(leader);
    await expectNoEffect(calls);
  });
});

it("a follower whose disk stalled before authentication was enabled serves maintenance only to root", async () => {
  const { harness, outdated, ask, begin } = await prepare();
  harness.cluster.machine(outdated).disk.isFull = true;
  await ask("KV/Put", { key: "b" });
  await harness.cluster.advance(2000);
  await guard(ask);
  const methods = ["Insight/Diagnose", "Insight/Traces", "Insight/Repair", "Maintenance/Defragment"];
  await expectRefused(harness, begin(methods.map((method) => [method, {}])), anonymous);
  await harness.must(outdated, "Insight/Diagnose", {}, await logIn(ask, "root"));
  expect(harness.member(outdated).state.auth.isEnabled).toBe(false);
});
