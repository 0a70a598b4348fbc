import { describe, expect, it } from "vitest";
import { memoryWith } from "../support/drawn-limits.js";
import { guard, logIn, READWRITE } from "../support/guarded.js";
import { harnesses } from "../support/harnesses.js";
import { responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const everything = { key: "\0", rangeEnd: "\0" };
const keys = 2000;
const keyOf = (i: number): string => `k${String(i).padStart(4, "0")}`;
const putOf = (value: PlainMessage) => ({ request: { kind: "requestPut", value } });

/** A member whose keys are all on lease 1, and for which a few dozen of them are a large entry. */
async function begin() {
  const world = { turnMs: 0, freeBytes: 1e9 };
  const memory = memoryWith({ transactionBytes: 4000, chunkBytes: 2000, leaseKeysBytes: 5000 });
  const harness = await mustStart({
    // With this budget, apply takes one step in each iteration of the event loop.
    options: { memory, scheduling: { budgetMs: 0.1 } },
    turnMs: () => world.turnMs,
    freeDiskBytes: () => world.freeBytes,
  });
  await harness.must("Lease/LeaseGrant", { ID: 1n, TTL: 600n });
  for (let from = 0; from < keys; from += 100) {
    const success = Array.from({ length: 100 }, (_, i) => putOf({ key: keyOf(from + i), value: "v", lease: 1n }));
    await harness.must("KV/Txn", { success });
  }
  const count = async () => {
    const { count: found, header } = await harness.must("KV/Range", {
      ...everything,
      countOnly: true,
      serializable: true,
    });
    return [Number(found), Number((header as PlainMessage).revision)];
  };
  return { harness, world, count };
}

const compared = [{ ...everything, target: 2, result: 2, targetUnion: { kind: "modRevision", value: 100n } }];

describe.each([
  ["KV/DeleteRange", everything],
  ["Lease/LeaseRevoke", { ID: 1n }],
  ["KV/Txn", { compare: compared, success: [{ request: { kind: "requestDeleteRange", value: everything } }] }],
])("%s over more keys than fit into memory", (method, request) => {
  it("takes one revision, and neither times out nor counts as a stall while it gets on", async () => {
    const { harness, world, count } = await begin();
    world.turnMs = 100;
    const call = harness.begin(method, request);
    for (let ms = 0; ms < 9000; ms += 1000) {
      await harness.advance(1000);
      expect([await count(), call.isOver, harness.member.core.stall]).toEqual([[keys, 21], false, undefined]);
      expect(harness.member.state.mvcc.writeBufferBytes()).toBeLessThan(1_000_000);
    }
    world.turnMs = 0;
    await harness.advance(200);
    expect(responseOf(method, call)).toMatchObject({ ok: { header: { revision: 22n } } });
    expect(await count()).toEqual([0, 22]);
  });

  it.each(["process", "stop"] as const)("is applied whole after the member has ended halfway (%s)", async (how) => {
    const { harness, world, count } = await begin();
    world.turnMs = 100;
    harness.begin(method, request);
    await harness.advance(9000);
    expect(await count()).toEqual([keys, 21]);
    await (how === "stop" ? harness.stop() : harness.crash(how));
    world.turnMs = 0;
    await harness.advance(1);
    await harness.start();
    expect(await count()).toEqual([0, 22]);
  });
});

describe("beside a large deletion", () => {
  it("renewals are acknowledged at once, also of leases that have checkpoints, are overdue or do not exist", async () => {
    const { harness, world } = await begin();
    const long = Array.from({ length: 100 }, (_, i) => BigInt(100 + i));
    for (const ID of long) await harness.must("Lease/LeaseGrant", { ID, TTL: 60n });
    await harness.advance(20_000);
    expect(harness.member.state.lessor.records().at(-1)?.remainingTtlSeconds).toBeLessThan(60);
    await harness.must("Lease/LeaseGrant", { ID: 2n, TTL: 2n });
    world.turnMs = 100;
    const deletion = harness.begin("KV/DeleteRange", everything);
    await harness.advance(3000);
    const stream = harness.stream(pathOf("Lease/LeaseKeepAlive"));
    for (let round = 0; round < 2; round++) {
      const ids = [2n, 99n, ...long.slice(round * 30, round * 30 + 60)];
      for (const ID of ids) stream.receive(encodeRequest("Lease/LeaseKeepAlive", { ID }));
      await harness.advance(1500);
      const ttls = stream.take().map((message) => decodeResponse("Lease/LeaseKeepAlive", message).TTL);
      expect(ttls).toEqual([0n, 0n, ...Array(60).fill(60n)]);
    }
    expect(deletion.isOver).toBe(false);
  });

  it("watchers of other keys stay up to date, and one that begins halfway misses nothing", async () => {
    const { harness, world } = await begin();
    const watch = (key: string) => {
      const stream = harness.stream(pathOf("Watch/Watch"));
      stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: { key } } }));
      return () => stream.take().map((message) => decodeResponse("Watch/Watch", message));
    };
    const other = watch("other");
    world.turnMs = 100;
    harness.begin("KV/DeleteRange", everything);
    await harness.advance(5000);
    const late = watch(keyOf(0));
    harness.begin("KV/Put", { key: "x" });
    harness.begin("KV/Put", { key: "other" });
    harness.begin("KV/Compact", { revision: 24n });
    world.turnMs = 0;
    await harness.advance(1000);
    expect(other()).toMatchObject([{ created: true }, { canceled: false, events: [{ kv: { modRevision: 24n } }] }]);
    const [, told] = late();
    expect(told?.compactRevision === 24n || (told?.events as unknown[] | undefined)?.length === 1).toBe(true);
  });
});

it("refuses a deletion that would not fit on the disk, and takes it in parts", async () => {
  const { harness, world, count } = await begin();
  world.freeBytes = 300_000;
  const refused = { error: { code: 8, message: expect.stringMatching(/not enough free disk space/) } };
  expect(await harness.ask("KV/DeleteRange", everything)).toMatchObject(refused);
  const failure = [{ request: { kind: "requestDeleteRange", value: everything } }];
  expect(await harness.ask("KV/Txn", { failure })).toMatchObject(refused);
  expect(await count()).toEqual([keys, 21]);
  await harness.must("KV/DeleteRange", { key: "k", rangeEnd: keyOf(keys / 2) });
  await harness.must("KV/DeleteRange", everything);
  expect(await count()).toEqual([0, 23]);
});

it("refuses a deletion that would not fit on the disk although its first and last keys are short", async () => {
  const { harness, world } = await begin();
  for (let from = 0; from < 1000; from += 100) {
    const success = Array.from({ length: 100 }, (_, i) => putOf({ key: `k1000/${from + i}`.padEnd(1000, "x") }));
    await harness.must("KV/Txn", { success });
  }
  world.freeBytes = 1_500_000;
  for (let round = 0; round < 2; round++) {
    expect(await harness.ask("KV/DeleteRange", everything)).toMatchObject({ error: { code: 8 } });
    await harness.advance(10_000);
  }
  await harness.must("KV/DeleteRange", { key: "k", rangeEnd: "k1000" });
});

describe("a lease with more keys than fit into memory", () => {
  it("is neither revoked nor expired while its keys do not fit on the disk, unlike other leases", async () => {
    const { harness, world, count } = await begin();
    await harness.must("Lease/LeaseGrant", { ID: 2n, TTL: 600n });
    await harness.must("KV/Put", { key: "lock", lease: 2n });
    world.freeBytes = 300_000;
    expect(await harness.ask("Lease/LeaseRevoke", { ID: 1n })).toMatchObject({
      error: { code: 8, message: expect.stringMatching(/not enough free disk space/) },
    });
    await harness.advance(620_000);
    expect(await count()).toEqual([keys, 23]);
    await harness.must("KV/DeleteRange", { key: "k", rangeEnd: keyOf(keys / 2) });
    await harness.advance(20_000);
    expect(await count()).toEqual([0, 25]);
  });

  it("expires at one revision", async () => {
    const { harness, count } = await begin();
    await harness.advance(602_000);
    expect(await count()).toEqual([0, 22]);
    expect(await harness.must("Lease/LeaseLeases", {})).toMatchObject({ leases: [] });
  });

  it("tells its time, and refuses to list its keys", async () => {
    const { harness } = await begin();
    expect(await harness.must("Lease/LeaseTimeToLive", { ID: 1n })).toMatchObject({ grantedTTL: 600n });
    expect(await harness.ask("Lease/LeaseTimeToLive", { ID: 1n, keys: true })).toMatchObject({
      error: { code: 8, message: expect.stringMatching(/ask without keys/) },
    });
  });

  it("is refused to a user who lacks the permission for one of them", async () => {
    const { harness } = await begin();
    const must = harness.must.bind(harness);
    const permissionsUpTo = (gap: number, from: number) => [
      { permType: READWRITE, key: "a", rangeEnd: keyOf(gap) },
      { permType: READWRITE, key: keyOf(from), rangeEnd: "\0" },
    ];
    await must("KV/DeleteRange", { key: keyOf(500) });
    await guard(must, [
      { name: "ann", rights: permissionsUpTo(1500, 1501) },
      { name: "bob", rights: permissionsUpTo(500, 501) },
    ]);
    const [ann, bob] = [await logIn(must, "ann"), await logIn(must, "bob")];
    expect(await harness.ask("Lease/LeaseRevoke", { ID: 1n }, ann)).toMatchObject({ error: { code: 7 } });
    await must("Lease/LeaseRevoke", { ID: 1n }, bob);
  });
});
