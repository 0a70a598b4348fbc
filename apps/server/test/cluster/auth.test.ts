import type { CallOptions, FakeStream } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { type Ask, guard, logIn, READWRITE, withToken } from "../support/guarded.js";
import { responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const denied = { error: { code: 7, message: "etcdserver: permission denied" } };

const at =
  (harness: ClusterHarness, member: MemberId): Ask =>
  (method, request, options) =>
    harness.must(member, method, request, options);

/** A cluster with a user who may do everything with `mine/`. */
async function mustGuard(harness: ClusterHarness): Promise<{ leader: MemberId; followers: readonly MemberId[] }> {
  const leader = await harness.led();
  await guard(at(harness, leader), [
    { name: "ann", rights: [{ permType: READWRITE, key: "mine/", rangeEnd: "mine0" }] },
  ]);
  return { leader, followers: harness.founders.filter((id) => id !== leader) };
}

function watch(harness: ClusterHarness, member: MemberId, options: CallOptions): FakeStream {
  const stream = harness.stream(member, pathOf("Watch/Watch"), undefined, options);
  const value = { key: "mine/1" };
  stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
  return stream;
}

describe("a token", () => {
  it("is good at every member at once, also at one that has not heard of it yet", async () => {
    const harness = await mustStart();
    const { leader, followers } = await mustGuard(harness);
    const [near, far] = followers as [MemberId, MemberId];
    await harness.level();
    harness.cluster.network.partition([[leader, near], [far]]);
    const ann = await logIn(at(harness, near), "ann");
    const read = harness.begin(far, "KV/Range", { key: "mine/1", serializable: true }, ann);
    const stream = watch(harness, far, ann);
    const put = harness.begin(far, "KV/Put", { key: "mine/1", value: "1" }, ann);
    await harness.cluster.advance(100);
    expect([read.isOver, stream.sentMessages, put.isOver]).toEqual([false, 0, false]);
    harness.cluster.network.heal();
    await harness.cluster.until(() => read.isOver && put.isOver && stream.sentMessages === 2);
    expect([read.status?.code, put.status?.code]).toEqual([0, 0]);
    const [created] = stream.take().map((message) => decodeResponse("Watch/Watch", message));
    expect(created).toMatchObject({ created: true, canceled: false });
  });

  it("that was made up is refused after the time of an election, and holds nothing up", async () => {
    const harness = await mustStart();
    const { leader } = await mustGuard(harness);
    const { metadata } = await logIn(at(harness, leader), "ann");
    const [nonce] = (metadata?.get("token") ?? "").split(".");
    const call = harness.begin(leader, "KV/Range", { key: "mine/1" }, withToken(`${nonce}.999999`));
    await harness.cluster.until(() => call.isOver);
    expect(responseOf("KV/Range", call)).toMatchObject({ error: { code: 16 } });
  });
});

describe("a right that is taken away", () => {
  it("ends watchers of a member that learns of it from a snapshot, before they hear of anything in it", async () => {
    // A log in memory so short that a member that misses a few entries needs a snapshot.
    const harness = await mustStart({ options: { catchUpBytes: 2000, snapshotCount: 40, segmentBytesMax: 16_384 } });
    const { leader, followers } = await mustGuard(harness);
    const [near, far] = followers as [MemberId, MemberId];
    const ask = at(harness, leader);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    const stream = watch(harness, far, ann);
    await harness.cluster.until(() => stream.sentMessages === 1);
    stream.take();
    harness.cluster.network.partition([[leader, near], [far]]);
    await ask("Auth/RoleRevokePermission", { role: "ann", key: "mine/", rangeEnd: "mine0" }, root);
    for (let i = 0; i < 150; i++) await ask("KV/Put", { key: "mine/1", value: `secret ${i}` }, root);
    harness.cluster.network.heal();
    await harness.level();
    expect(harness.cluster.network.counts.snapshots).toBe(1);
    await harness.cluster.until(() => stream.sentMessages > 1);
    const told = stream.take().map((message) => decodeResponse("Watch/Watch", message));
    expect(told).toMatchObject([{ canceled: true, events: [] }]);
    expect(told[0]?.cancelReason).toContain("permission denied");
  });

  it("counts for each member from the same entry on: nobody hears of what was written later", async () => {
    const harness = await mustStart();
    const { leader, followers } = await mustGuard(harness);
    const ask = at(harness, leader);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    const streams = followers.map((member) => watch(harness, member, ann));
    await harness.cluster.until(() => streams.every(({ sentMessages }) => sentMessages === 1));
    harness.cluster.network.partition([[leader, followers[0] as MemberId], [followers[1] as MemberId]]);
    await ask("KV/Put", { key: "mine/1", value: "before" }, root);
    await ask("Auth/RoleDelete", { role: "ann" }, root);
    await ask("KV/Put", { key: "mine/1", value: "after" }, root);
    harness.cluster.network.heal();
    await harness.level();
    await harness.cluster.advance(200);
    for (const stream of streams) {
      const told = stream.take().map((message) => decodeResponse("Watch/Watch", message));
      const values = told.flatMap(({ events }) => (events as { kv: { value: string } }[]).map(({ kv }) => kv.value));
      expect([values, told.at(-1)?.canceled]).toEqual([["before"], true]);
    }
  });

  it("stops a write that was allowed when it was asked for", async () => {
    const harness = await mustStart();
    const { leader, followers } = await mustGuard(harness);
    const [near, far] = followers as [MemberId, MemberId];
    const ask = at(harness, leader);
    const [root, ann] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    await harness.level();
    harness.cluster.network.partition([[leader, near], [far]]);
    const put = harness.begin(far, "KV/Put", { key: "mine/1", value: "late" }, ann);
    await ask("Auth/RoleDelete", { role: "ann" }, root);
    harness.cluster.network.heal();
    await harness.cluster.until(() => put.isOver);
    expect(put.status?.code).not.toBe(0);
    expect(await harness.must(leader, "KV/Range", { key: "mine/1" }, root)).toMatchObject({ count: 0n });
  });
});

it("a member that joins by a snapshot knows who may do what", async () => {
  const harness = await mustStart({ options: { snapshotCount: 5, catchUpEntries: 1 } });
  const { leader } = await mustGuard(harness);
  const root = await logIn(at(harness, leader), "root");
  for (let i = 0; i < 20; i++) await harness.must(leader, "KV/Put", { key: "theirs/1", value: `${i}` }, root);
  // Nobody may add a member without credentials, and the harness has none.
  await harness.must(leader, "Auth/AuthDisable", {}, root);
  const joined = await harness.join(leader);
  await harness.must(leader, "Auth/AuthEnable", {});
  await harness.level();
  expect(await harness.ask(joined, "KV/Range", { key: "mine/1", serializable: true })).toMatchObject({
    error: { message: "etcdserver: user name is empty" },
  });
  const ann = await logIn(at(harness, joined), "ann");
  expect(await harness.ask(joined, "KV/Range", { key: "theirs/1" }, ann)).toEqual(denied);
  expect(await harness.ask(joined, "KV/Range", { key: "mine/1" }, ann)).toMatchObject({ ok: { count: 0n } });
});
