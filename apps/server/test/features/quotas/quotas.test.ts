import { type CallOptions, newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { chargeOfPut } from "@quorate/mvcc/internal";
import { AlarmRequest_AlarmAction, AlarmType, DiagnoseResponse, LockRequest, QuotaResponse } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { describe, expect, it } from "vitest";
import type { ClusterHarnessOptions } from "../../support/cluster-harness.js";
import { clusters } from "../../support/clusters.js";
import { type Ask, guard, logIn, READWRITE } from "../../support/guarded.js";
import type { PlainMessage } from "../../support/plain.js";
import { readUse } from "./hostile-tenants.js";

const mustStart = clusters();
const data = new DataGenerator(1);
const putOp = (value: PlainMessage): PlainMessage => ({ request: { kind: "requestPut", value } });
const txnOp = (value: PlainMessage): PlainMessage => ({ request: { kind: "requestTxn", value } });
const refused = { error: { code: 8, message: expect.stringMatching(/^quorate: quota exceeded/) } };

async function started(given: ClusterHarnessOptions = { members: 1 }) {
  const harness = await mustStart(given);
  const leader = await harness.led();
  const must: Ask = (method, request, options) => harness.must(leader, method, request, options);
  const respond = async (method: string, request: PlainMessage, at = leader): Promise<Uint8Array> => {
    const call = harness.begin(at, method, request);
    await harness.cluster.until(() => call.isOver);
    expect(call.status).toMatchObject({ code: 0 });
    return call.message as Uint8Array;
  };
  return {
    harness,
    leader,
    must,
    respond,
    mvcc: harness.member(leader).state.mvcc,
    ask: (...args: Parameters<Ask>) => harness.ask(leader, ...args),
    list: async (at?: MemberId) => QuotaResponse.decode(await respond("Quota/List", {}, at)),
  };
}

describe("a quota", () => {
  it("refuses a write whole and names its limit, while reads, deletions and compactions work", async () => {
    const { must, ask, mvcc, list } = await started();
    await must("KV/Put", { key: "/app/old", value: data.token(6000) });
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 10000n });
    expect((await list()).quotas).toMatchObject([{ keys: 1n, dataBytes: 6008n, usedBytes: 6160n, measuring: false }]);
    const { revision } = mvcc;
    const large = { key: "/app/new", value: data.token(4000) };
    const message =
      'quorate: quota exceeded: the prefix "/app/" is limited to 10000 bytes (10 kB), including the history that is not yet compacted';
    expect(await ask("KV/Put", large)).toEqual({ error: { code: 8, message } });
    expect(await ask("KV/Put", { key: "/app/old", ignoreValue: true })).toEqual(refused);
    expect(await ask("KV/Txn", { success: [putOp({ key: "/other" }), putOp(large)] })).toEqual(refused);
    expect(await ask("KV/Txn", { failure: [txnOp({ failure: [putOp(large)] })] })).toEqual(refused);
    expect(mvcc.revision).toBe(revision);
    // Only one branch runs, so they do not add up.
    const half = putOp({ key: "/app/new", value: data.token(3000) });
    await must("KV/Txn", { success: [half], failure: [half] });
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 1n });
    await must("KV/Range", { key: "/app/old" });
    await must("KV/DeleteRange", { key: "/app/", rangeEnd: "/app0" });
    await must("KV/Compact", { revision: BigInt(mvcc.revision), physical: true });
    expect((await list()).quotas).toMatchObject([{ keys: 0n, usedBytes: 0n }]);
    await must("Quota/Remove", { prefix: "/app/" });
    await must("KV/Put", large);
  });

  it("is exact for a client that changes members, and lets it overwrite at the limit on keys", async () => {
    const { harness, must } = await started({
      network: { dropChance: 0, repeatChance: 0, delayMsMin: 1, delayMsMax: 30 },
    });
    await must("Quota/Set", { prefix: "/", keysLimit: 100n });
    await must("Quota/Set", { prefix: "/app/", keysLimit: 3n });
    await harness.level();
    let turn = 0;
    const ask = (method: string, key: string) => harness.ask(harness.founders[turn++ % 3] as MemberId, method, { key });
    for (const n of [1, 2]) expect(await ask("KV/Put", `/app/${n}`)).toHaveProperty("ok");
    for (let round = 0; round < 6; round++) {
      expect(await ask("KV/Put", "/app/3")).toHaveProperty("ok");
      const message = 'quorate: quota exceeded: the prefix "/app/" is limited to 3 keys';
      expect(await ask("KV/Put", "/app/4")).toEqual({ error: { code: 8, message } });
      expect(await ask("KV/Put", "/app/1")).toHaveProperty("ok");
      expect(await ask("KV/DeleteRange", "/app/3")).toHaveProperty("ok");
    }
    await must("Quota/Set", { prefix: "/", keysLimit: 2n });
    expect(await harness.ask(await harness.led(), "KV/Put", { key: "/app/3" })).toMatchObject({
      error: { message: expect.stringContaining('"/" is limited to 2 keys') },
    });
  });

  it("covers locks and elections, and frees the keys of a lease that expires", async () => {
    const { harness, leader, must } = await started();
    await must("Quota/Set", { prefix: "/app/", keysLimit: 1n });
    const [short, long] = [await must("Lease/LeaseGrant", { TTL: 3n }), await must("Lease/LeaseGrant", { TTL: 100n })];
    const acquire = async (method: string, name: string, lease: PlainMessage[string]) => {
      const call = harness.begin(
        leader,
        method,
        LockRequest.encode({ name: Buffer.from(name), lease: lease as bigint }),
      );
      await harness.cluster.until(() => call.isOver);
      return { error: call.status };
    };
    expect(await acquire("Lock/Lock", "/app/first", short.ID)).toMatchObject({ error: { code: 0 } });
    // A campaign's request begins with the same two fields.
    for (const method of ["Lock/Lock", "Election/Campaign"])
      expect(await acquire(method, "/app/second", long.ID)).toEqual(refused);
    await harness.cluster.advance(5000);
    expect(await acquire("Lock/Lock", "/app/second", long.ID)).toMatchObject({ error: { code: 0 } });
  });

  it("lets a tenant that only overwrites recover through automatic compaction", async () => {
    const autoCompaction = { mode: "periodic", retentionMs: 10_000 } as const;
    const maintenance = { autoCompaction, corruptCheckMs: 0, compactHashCheckMs: 0, downgradeCheckMs: 0 };
    const { harness, must, ask } = await started({ members: 1, options: { maintenance } });
    expect(await must("Quota/Set", { prefix: "/app/", bytesLimit: 10000n })).toMatchObject({ warnings: [] });
    const write = { key: "/app/one", value: data.token(3000) };
    for (let n = 0; n < 3; n++) await must("KV/Put", write);
    expect(await ask("KV/Put", write)).toEqual(refused);
    await harness.cluster.advance(25_000);
    await must("KV/Put", write);
  });

  it("bounds a burst through all members, and is right on a new member and after a restart", async () => {
    const { harness, must, mvcc, leader, list } = await started({ options: { snapshotCount: 20, catchUpEntries: 5 } });
    const limit = 320_000;
    await must("Quota/Set", { prefix: "/app/", bytesLimit: BigInt(limit) });
    await harness.level();
    const calls = harness.founders.flatMap((member) =>
      Array.from({ length: 200 }, (_, n) =>
        harness.begin(member, "KV/Put", { key: `/app/${member}/${n}`, value: data.token(2000) }),
      ),
    );
    await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
    await harness.level();
    expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0, 8]));
    const { bytes, keys } = readUse(mvcc, "/app/");
    expect(bytes).toBeGreaterThan(limit - chargeOfPut(10, 2000));
    expect(bytes).toBeLessThanOrEqual(limit + (2 * limit) / 32);
    await harness.cluster.advance(6000);
    const joiner = await harness.join(leader);
    await harness.cluster.finished(harness.cluster.stop(leader));
    await harness.start(leader);
    for (const member of [joiner, leader]) {
      expect((await list(member)).quotas).toMatchObject([{ usedBytes: BigInt(bytes), keys: BigInt(keys) }]);
      expect(await harness.ask(member, "KV/Put", { key: "/app/more", value: data.token(3000) })).toEqual(refused);
    }
  });

  it("stops counting a write as in flight whose result a snapshot has hidden from its member", async () => {
    const { harness, leader, must, mvcc } = await started({ options: { snapshotCount: 20, catchUpEntries: 5 } });
    const { cluster } = harness;
    const follower = harness.founders.find((member) => member !== leader) as MemberId;
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 100_000n });
    await harness.level();
    // It is larger than the window, so no other write of this member passes it.
    const write = { key: "/app/large", value: data.token(10_000) };
    cluster.network.cut(leader, follower);
    const hidden = harness.begin(follower, "KV/Put", write);
    const others = Array.from({ length: 50 }, () => harness.begin(leader, "KV/Put", { key: "/other" }));
    await cluster.until(() => others.every(({ isOver }) => isOver));

    for (let n = 0; n < 25; n++) await must("KV/Put", { key: "/other" });
    expect(readUse(mvcc, "/app/").keys).toBe(1);
    cluster.network.heal();
    await cluster.until(() => hidden.isOver);
    expect(hidden.status).toMatchObject({ code: 14, message: "etcdserver: request timed out" });
    await harness.must(follower, "KV/Put", write);
  });

  it("counts a write as in flight while a former leader proposes it again", async () => {
    const network = { dropChance: 0, repeatChance: 0, delayMsMin: 10, delayMsMax: 10 };
    const { harness, leader, must } = await started({ network });
    const { cluster } = harness;
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 100_000n });
    await harness.level();
    for (const other of harness.founders) {
      cluster.network.cut(leader, other);
      cluster.network.cut(other, leader);
    }
    const calls = [30_000, 80_000].map((bytes, n) =>
      harness.begin(leader, "KV/Put", { key: `/app/${n}`, value: data.token(bytes) }),
    );
    await cluster.advance(3000);
    cluster.network.heal();
    await cluster.until(() => calls.every(({ isOver }) => isOver));
    expect(calls.map(({ status }) => status?.code)).toEqual([0, 8]);
  });

  it("keeps leases, and a transaction of many tiny puts, from raising NOSPACE", async () => {
    const options = { quotaBytes: 400_000, requestBytesMax: 100_000 };
    const { harness, leader, must, ask } = await started({ members: 1, options });
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 100000n });
    const puts = (outer: number) => Array.from({ length: 50 }, (_, n) => putOp({ key: `/app/${outer}/${n}` }));
    const success = Array.from({ length: 50 }, (_, outer) => txnOp({ success: puts(outer) }));
    expect(await ask("KV/Txn", { success })).toMatchObject({ error: { code: 8 } });
    let leases = 0;
    while (leases < 1000 && "ok" in (await ask("Lease/LeaseGrant", { TTL: 1000n }))) leases++;
    expect(leases).toBeLessThan(400);
    expect(await ask("Lease/LeaseGrant", { TTL: 1000n })).toMatchObject({
      error: { code: 8, message: expect.stringContaining("quota exceeded: no space for more leases") },
    });
    expect(harness.member(leader).state.alarms.isActive(AlarmType.NOSPACE)).toBe(false);
    await must("KV/Put", { key: "/app/small" });
  });

  it("leaves leases for other tenants, however many addresses one of them uses", async () => {
    const { must, ask } = await started({ members: 1, options: { quotaBytes: 400_000, requestBytesMax: 100_000 } });
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 100000n });
    await guard(must, [
      { name: "greedy", rights: [] },
      { name: "modest", rights: [] },
    ]);
    const [greedy, modest] = [await logIn(must, "greedy"), await logIn(must, "modest")];
    const grant = (login: CallOptions, host: number) => {
      const connection = { ...newConnection(), remoteAddress: `10.0.0.${host}` };
      return ask("Lease/LeaseGrant", { TTL: 1000n }, { ...login, connection });
    };
    for (let host = 1; host <= 40; host++) while ("ok" in (await grant(greedy, host)));
    expect(await grant(modest, 100)).toHaveProperty("ok");
    const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 1n };
    expect(await ask("Maintenance/Alarm", alarm, greedy)).toMatchObject({ error: { code: 7 } });
  });

  it("is managed by root only, and tells a stranger nothing", async () => {
    const { must, ask } = await started();
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 1n });
    await guard(must, [{ name: "other", rights: [{ permType: READWRITE, key: "/other/", rangeEnd: "/other0" }] }]);
    const login = await logIn(must, "other");
    const denied = { error: { code: 7, message: "etcdserver: permission denied" } };
    expect(await ask("KV/Put", { key: "/app/key" }, login)).toEqual(denied);
    for (const method of ["Quota/Set", "Quota/Remove", "Quota/List"])
      expect(await ask(method, {}, login)).toEqual(denied);
  });

  it("keeps a limit that is not given, and rejects bad requests", async () => {
    const { must, ask, list } = await started();
    await must("Quota/Set", { prefix: "/app/", bytesLimit: 1000n, keysLimit: 5n });
    await must("Quota/Set", { prefix: "/app/", bytesLimit: -1n });
    expect((await list()).quotas).toMatchObject([{ bytesLimit: 0n, keysLimit: 5n }]);
    for (const keysLimit of [-1n, -2n])
      expect(await ask("Quota/Set", { prefix: "/app/", keysLimit })).toMatchObject({ error: { code: 3 } });
    const missing = { error: { code: 5, message: 'quorate: no quota is set for this prefix: "/app"' } };
    expect(await ask("Quota/Remove", { prefix: "/app" })).toEqual(missing);
    expect(await ask("Quota/List", { prefixes: ["/app"] })).toEqual(missing);
  });

  it("warns if the quotas do not fit or nothing compacts, and is diagnosed from 80 %", async () => {
    const { must, respond } = await started();
    await must("Quota/Set", { prefix: "/app/", bytesLimit: BigInt(2 ** 30), keysLimit: 5n });
    await must("Quota/Set", { prefix: "/app/a/", bytesLimit: BigInt(2 ** 30) });
    expect((await must("Quota/Set", { prefix: "/app/b/", bytesLimit: BigInt(2 ** 30) })).warnings).toEqual([
      expect.stringContaining("quota-backend-bytes is at least 3221225472"),
      expect.stringContaining('The quotas within "/app/" add up to 2.1 GB'),
      expect.stringContaining("Automatic compaction is off"),
    ]);
    const sentences = async () =>
      DiagnoseResponse.decode(await respond("Insight/Diagnose", {}))
        .findings.filter(({ kind }) => kind === "prefix-near-quota")
        .map(({ sentence }) => sentence);
    for (const n of [1, 2, 3]) await must("KV/Put", { key: `/app/${n}` });
    expect(await sentences()).toEqual([]);
    await must("KV/Put", { key: "/app/4" });
    expect(await sentences()).toEqual([expect.stringContaining('"/app/" uses 80 % of its quota: 4 of 5 keys')]);
  });
});
