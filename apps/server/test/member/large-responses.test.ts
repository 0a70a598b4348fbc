import { type FakeStream, type FakeUnary, newConnection } from "@quorate/api/test/fake-call";
import type { MemoryOptions, MemoryPressure } from "@quorate/core/contract";
import { RetainedTxn, ResponseWriter } from "@quorate/state-machine";
import { describe, expect, it, vi } from "vitest";
import { memoryWith } from "../support/drawn-limits.js";
import { harnesses } from "../support/harnesses.js";
import { responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const everything = { key: "\0", rangeEnd: "\0" };
const keyOf = (i: number): string => `k${String(i).padStart(3, "0")}`;
const value = "v".repeat(10_000);
const small = { responseBytes: 400_000, rangeBytes: 100_000, chunkBytes: 20_000, sortBytes: 100_000 };

/** A member with 2 MB of values, whose clients' unread bytes count against its memory. */
async function begin(shares: Partial<MemoryOptions> = {}) {
  const calls: (FakeUnary | FakeStream)[] = [];
  const world = { pressure: "none" as MemoryPressure, turnMs: 0, unsentBytes: 0, mayDrop: false, freeBytes: 1e12 };
  const unsentBytes = () => calls.reduce((sum, call) => sum + (call.isOver ? 0 : call.queuedBytes), world.unsentBytes);
  const stalled: number[] = [];
  /** As a listener does when `world.mayDrop`: the client with unread bytes is gone. */
  const dropStalled = (stalledMs: number) => {
    if (!world.mayDrop) return false;
    stalled.push(stalledMs);
    world.unsentBytes = 0;
    return true;
  };
  const harness = await mustStart({
    options: { memory: memoryWith({ ...small, ...shares }), heapShareBytes: 10_000 },
    memoryGauge: { pressure: () => world.pressure, unsentBytes, allocated() {}, dropStalled },
    freeDiskBytes: () => world.freeBytes,
    turnMs: () => world.turnMs,
  });
  for (let i = 0; i < 200; i++) await harness.must("KV/Put", { key: keyOf(i), value });
  const paused = (method: string, request: PlainMessage, connection = newConnection()) => {
    const call = harness.begin(method, request, { room: 0, connection });
    calls.push(call);
    return call;
  };
  const watch = (...creates: PlainMessage[]) => {
    const stream = harness.stream(pathOf("Watch/Watch"));
    for (const create of creates) {
      stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: create } }));
    }
    return stream;
  };
  const heldBytes = () => unsentBytes() + harness.member.core.memoryUse().rangeBytes;
  return { harness, world, paused, watch, heldBytes, stalled };
}

/** A transaction with `count` times forty gets, after an optional put. */
function nestedGets(count: number, put?: PlainMessage): PlainMessage {
  const op = (kind: string, fields: PlainMessage) => ({ request: { kind, value: fields } });
  const gets = op("requestTxn", { success: Array(40).fill(op("requestRange", { key: "small" })) });
  return { success: [...(put === undefined ? [] : [op("requestPut", put)]), ...Array(count).fill(gets)] };
}

const lengthOf = (list: unknown): number => (list as unknown[]).length;
const told = (stream: FakeStream) => stream.take().map((message) => decodeResponse("Watch/Watch", message));

describe("a response that is larger than its memory", () => {
  it("holds one piece while its client pauses, and is completed after its keys have gone", async () => {
    const { harness, paused, heldBytes } = await begin();
    const deleting = paused("KV/DeleteRange", { ...everything, prevKv: true });
    await harness.advance(10_000);
    expect(await harness.must("KV/Range", everything)).toMatchObject({ count: 0n });
    await harness.must("KV/Compact", { revision: 202n });
    await harness.advance(10_000);
    expect([deleting.isOver, heldBytes() < 3 * small.chunkBytes]).toEqual([false, true]);
    for (let i = 0; i < 1000 && !deleting.isOver; i++) {
      deleting.drain();
      await harness.settle();
    }
    const prevKvs = Array.from({ length: 200 }, (_, i) => ({ key: keyOf(i), value }));
    expect(responseOf("KV/DeleteRange", deleting)).toMatchObject({ ok: { deleted: 200n, prevKvs } });
    expect([heldBytes(), harness.member.api.pending]).toEqual([0, 0]);
  });

  it("is fetched in pieces at its revision, also inside a transaction, while its keys change", async () => {
    const { harness, paused, heldBytes } = await begin({ responseBytes: 4_000_000 });
    await harness.advance(5000);
    await harness.must("KV/Put", { key: keyOf(100), value: "unflushed" });
    const chunks = vi.spyOn(ResponseWriter.prototype, "chunk");
    const range = paused("KV/Range", everything);
    const txn = paused("KV/Txn", { success: [{ request: { kind: "requestRange", value: everything } }] });
    await harness.advance(100);
    await harness.must("KV/DeleteRange", { key: keyOf(50), rangeEnd: keyOf(150) });
    for (let i = 0; i < 1000 && !(range.isOver && txn.isOver); i++) {
      for (const call of [range, txn]) call.drain();
      await harness.advance(10);
    }
    const kvs = Array.from({ length: 200 }, (_, i) => ({ key: keyOf(i), value: i === 100 ? "unflushed" : value }));
    expect(responseOf("KV/Range", range)).toMatchObject({ ok: { kvs } });
    expect(responseOf("KV/Txn", txn)).toMatchObject({ ok: { responses: [{ response: { value: { kvs } } }] } });
    expect(new Set(chunks.mock.calls.map(([{ bytes }]) => bytes === undefined))).toEqual(new Set([true, false]));
    expect([heldBytes(), harness.member.api.pending]).toEqual([0, 0]);
    chunks.mockRestore();
  });

  it.each([{}, { sortOrder: 2, sortTarget: 3, limit: 60n }])(
    "is finished from a file when it delays a compaction (%o)",
    async (order) => {
      const { harness, paused, heldBytes } = await begin();
      const request = { ...everything, ...order };
      const prompt = harness.begin("KV/Range", request);
      const slow = Array.from({ length: 6 }, () => paused("KV/Range", request));
      await harness.advance(100);
      for (const call of slow) call.drain();
      await harness.must("KV/DeleteRange", everything);
      const compaction = harness.begin("KV/Compact", { revision: 202n, physical: true });
      await harness.advance(6000);
      expect([compaction.status?.code, slow.some(({ isOver }) => isOver)]).toEqual([0, false]);
      const { findings } = await harness.must("Insight/Diagnose", {});
      expect(findings).toMatchObject([
        { kind: "slow-client", sentence: expect.stringContaining(prompt.peer.remoteAddress) },
      ]);
      await harness.advance(60_000);
      while (!slow.every(({ isOver }) => isOver)) {
        for (const call of slow) call.drain();
        await harness.advance(10);
      }
      for (const call of slow) expect(responseOf("KV/Range", call)).toEqual(responseOf("KV/Range", prompt));
      expect([heldBytes(), harness.member.state.mvcc.owner.fileUses]).toEqual([0, []]);
    },
  );

  it("is not ended by an overdue compaction while it waits for other sorts", async () => {
    const { harness, world } = await begin();
    const { owner } = harness.member.state.mvcc;
    world.turnMs = 1;
    const sorted = { ...everything, sortOrder: 2, sortTarget: 3, limit: 60n };
    const calls = Array.from({ length: 8 }, () => harness.begin("KV/Range", sorted));
    let pressed = 0;
    while (!calls.every(({ isOver }) => isOver)) {
      for (const { applyPressure } of owner.fileUses) {
        applyPressure?.("end");
        if (applyPressure !== undefined) pressed++;
      }
      await harness.advance(1);
    }
    expect([pressed > 0, calls.map(({ status }) => status?.code)]).toEqual([true, Array(8).fill(0)]);
  });

  it("loses its spill file when the disk fills", async () => {
    const { harness, world, paused } = await begin();
    const deleting = paused("KV/DeleteRange", { ...everything, prevKv: true });
    await harness.advance(100);
    await harness.must("KV/Compact", { revision: 202n });
    await harness.advance(40_000);
    expect(deleting.isOver).toBe(false);
    world.freeBytes = 100_000_000;
    await harness.advance(1000);
    expect(deleting.status?.message).toMatch(/^etcdserver: the request was applied, but .*no space/);
    expect(harness.member.state.mvcc.owner.fileUses).toEqual([]);
  });

  it("says that its write was applied when it has to give way to a compaction", async () => {
    const { harness, world, paused } = await begin();
    world.freeBytes = 100_000_000;
    const deleting = paused("KV/DeleteRange", { ...everything, prevKv: true });
    await harness.advance(100);
    const compaction = harness.begin("KV/Compact", { revision: 202n, physical: true });
    await harness.advance(40_000);
    expect(deleting.status?.message).toMatch(/^etcdserver: the request was applied, but .* has been compacted$/);
    expect(compaction.status?.code).toBe(0);
  });

  it("is refused only as a read that sorts far more than fits", async () => {
    const { harness } = await begin();
    const sorted = { ...everything, sortOrder: 2, sortTarget: 4 };
    expect(await harness.ask("KV/Range", sorted)).toMatchObject({
      error: { code: 8, message: expect.stringMatching(/set a limit/) },
    });
    expect(lengthOf((await harness.must("KV/Range", { ...sorted, limit: 30n })).kvs)).toBe(30);
    const success = [
      { request: { kind: "requestPut", value: { key: "z", value: "z" } } },
      { request: { kind: "requestRange", value: sorted } },
    ];
    const kvs = [{ key: "z" }, ...Array.from({ length: 200 }, (_, i) => ({ key: keyOf(i) }))];
    expect(await harness.must("KV/Txn", { success })).toMatchObject({
      responses: [{}, { response: { value: { kvs, count: 201n } } }],
    });
  });
});

describe("many responses at once", () => {
  it("hold no previous values of puts while their client does not read", async () => {
    const { harness, paused, heldBytes } = await begin();
    const large = "v".repeat(50_000);
    for (let i = 0; i < 50; i++) await harness.must("KV/Put", { key: keyOf(i), value: large });
    const connection = newConnection();
    const puts = Array.from({ length: 50 }, (_, i) => paused("KV/Put", { key: keyOf(i), prevKv: true }, connection));
    await harness.advance(100);
    expect(heldBytes()).toBeLessThan(small.responseBytes);
    for (let i = 0; i < 200; i++) {
      for (const put of puts) put.drain();
      await harness.advance(10);
    }
    expect(puts.map((put) => responseOf("KV/Put", put))).toMatchObject(
      puts.map((_, i) => ({ ok: { prevKv: { key: keyOf(i), value: large } } })),
    );
  });

  it("sort a few at a time, and do not wait for those whose clients pause", async () => {
    const { harness, world, paused, heldBytes } = await begin();
    const sorted = { ...everything, sortOrder: 1, sortTarget: 4 };
    world.turnMs = 10;
    const sorts = Array.from({ length: 30 }, () => harness.begin("KV/Range", { ...sorted, limit: 1n }));
    await harness.advance(200);
    expect(sorts.filter(({ isOver }) => isOver).length).toBeLessThan(10);
    expect(heldBytes()).toBeLessThan(2 * small.sortBytes);
    world.turnMs = 0;
    for (let i = 0; i < 8; i++) paused("KV/Range", { ...sorted, limit: 30n });
    sorts.push(harness.begin("KV/Range", { ...sorted, limit: 1n }));
    await harness.advance(2000);
    for (const sort of sorts) expect(responseOf("KV/Range", sort)).toMatchObject({ ok: { kvs: [{ key: keyOf(0) }] } });
  });

  it.each([
    ["sorts", "KV/Range", { ...everything, sortOrder: 2, sortTarget: 3, limit: 30n }, 8],
    ["very large transactions", "KV/Txn", nestedGets(30), 6],
    ["transactions", "KV/Txn", nestedGets(20), 24],
    ["writing transactions", "KV/Txn", nestedGets(20, { key: "new", value: "v" }), 24],
  ])(
    "give up their memory while their clients pause, and go on where they were: %s",
    async (_, method, request, count) => {
      const { harness, paused, heldBytes } = await begin();
      await harness.must("KV/Put", { key: "small", value: "v".repeat(100) });
      const release = vi.spyOn(RetainedTxn.prototype, "release");
      const withoutRevisions = (response: unknown) =>
        JSON.stringify(response, (key, field) =>
          key === "revision" ? 0 : typeof field === "bigint" ? String(field) : field,
        );
      const expected = withoutRevisions(await harness.must(method, request));
      const calls = Array.from({ length: count }, () => paused(method, request));
      await harness.advance(3000);
      expect(withoutRevisions(await harness.must(method, request))).toBe(expected);
      if (method === "KV/Txn") expect(release.mock.calls.length).toBeGreaterThan(count);
      else expect(heldBytes()).toBeLessThan(count * 2 * small.chunkBytes + small.sortBytes);
      for (let round = 0; round < 200 && !calls.every(({ isOver }) => isOver); round++) {
        for (const call of calls) call.drain();
        await harness.advance(round < 3 ? 2000 : 10);
      }
      for (const call of calls)
        expect(withoutRevisions((responseOf(method, call) as { ok: unknown }).ok)).toBe(expected);
      expect(harness.member.core.memoryUse().rangeBytes).toBe(0);
    },
  );

  it("end the key lists of clients that do not read, in favor of later ones", async () => {
    const { harness, paused, heldBytes } = await begin({ leaseKeysBytes: 100_000 });
    await harness.must("Lease/LeaseGrant", { ID: 1n, TTL: 600n });
    await harness.must("KV/Put", { key: "k".repeat(80_000), lease: 1n });
    const request = { ID: 1n, keys: true };
    const calls = [];
    for (let i = 0; i < 6; i++) {
      calls.push(paused("Lease/LeaseTimeToLive", request));
      await harness.advance(6000);
      expect(heldBytes()).toBeLessThan(3 * 80_000);
    }
    expect(calls.map(({ status }) => status?.message)).toEqual([
      ...Array(4).fill(expect.stringContaining("too many requests")),
      undefined,
      undefined,
    ]);
    expect(await harness.must("Lease/LeaseTimeToLive", request)).toMatchObject({ keys: ["k".repeat(80_000)] });
  });

  it("choose the same branches again for a transaction that was too large to keep", async () => {
    const { harness } = await begin();
    const op = (kind: string, fields: PlainMessage) => ({ request: { kind, value: fields } });
    const reads = op("requestTxn", { success: Array(40).fill(op("requestRange", { key: "new", keysOnly: true })) });
    const isAbsent = { key: "new", target: 0, result: 0, targetUnion: { kind: "version", value: 0n } };
    const request = { compare: [isAbsent], success: [op("requestPut", { key: "new" }), ...Array(30).fill(reads)] };
    const found = { response: { value: { responses: Array(40).fill({ response: { value: { count: 1n } } }) } } };
    expect(await harness.must("KV/Txn", request)).toMatchObject({
      succeeded: true,
      responses: [{}, ...Array(30).fill(found)],
    });
  });

  it("list the keys of a lease only as fast as clients take them", async () => {
    const { harness, world } = await begin({ leaseKeysBytes: 100_000 });
    await harness.must("Lease/LeaseGrant", { ID: 1n, TTL: 600n });
    await harness.must("KV/Put", { key: "k".repeat(80_000), lease: 1n });
    world.unsentBytes = 2 * small.responseBytes;
    const calls = Array.from({ length: 30 }, () => harness.begin("Lease/LeaseTimeToLive", { ID: 1n, keys: true }));
    await harness.advance(1000);
    expect(calls.filter(({ isOver }) => isOver).length).toBe(1);
    expect(await harness.must("Lease/LeaseTimeToLive", { ID: 1n })).toMatchObject({ grantedTTL: 600n });
    world.unsentBytes = 0;
    await harness.advance(100);
    expect(calls.map(({ status }) => status?.code)).toEqual(calls.map(() => 0));
  });
});

describe("clients that have stopped reading", () => {
  it("hold a part of the memory with one connection, however many requests it has", async () => {
    const { harness, paused, heldBytes } = await begin();
    const connection = newConnection();
    for (let i = 0; i < 100; i++) paused("KV/Range", everything, connection);
    await harness.advance(5000);
    expect(heldBytes()).toBeLessThan(small.responseBytes / 2);
    const other = harness.begin("KV/Range", everything);
    await harness.settle();
    expect(responseOf("KV/Range", other)).toMatchObject({ ok: { count: 200n } });
  });

  it("delay others for a moment when they hold all of it, and have them refused only under critical pressure", async () => {
    const { harness, world, paused, heldBytes } = await begin();
    for (let i = 0; i < 100; i++) paused("KV/Range", everything);
    await harness.advance(100);
    expect(heldBytes()).toBeGreaterThan(small.responseBytes);
    expect(await harness.must("KV/Range", everything)).toMatchObject({ count: 200n });
    world.pressure = "critical";
    expect(await harness.ask("KV/Range", everything)).toMatchObject({
      error: { message: expect.stringMatching(/too many requests/) },
    });
    expect(await harness.must("KV/Range", { key: keyOf(0) })).toMatchObject({ count: 1n });
  });

  it("lose their connections under critical pressure, and others are served then", async () => {
    const { harness, world, stalled } = await begin();
    Object.assign(world, { unsentBytes: 2 * small.responseBytes, mayDrop: true });
    expect(await harness.must("KV/Range", everything)).toMatchObject({ count: 200n });
    expect(stalled).toEqual([]);
    world.pressure = "critical";
    expect(await harness.must("KV/Range", everything)).toMatchObject({ count: 200n });
    expect(stalled).toEqual([5000]);
  });
});

describe("a watch revision that is larger than its memory", () => {
  const shares = { watchRevisionBytes: 50_000 };

  it("comes as one message or as fragments, and what follows waits for it", async () => {
    const { harness, watch } = await begin(shares);
    for (let i = 200; i < 250; i++) await harness.must("KV/Put", { key: keyOf(i), value });
    const [whole, fragmented] = [false, true].map((fragment) => watch({ ...everything, prevKv: true, fragment })) as [
      FakeStream,
      FakeStream,
    ];
    whole.room = 0;
    await harness.must("KV/DeleteRange", everything);
    await harness.must("KV/Put", { key: "later" });
    whole.drain();
    await harness.settle();
    whole.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: { key: "other" } } }));
    expect([told(whole).length, whole.queuedBytes < 200_000]).toEqual([1, true]);
    whole.room = Number.POSITIVE_INFINITY;
    whole.drain();
    await harness.advance(100);
    expect(told(whole).map(({ created, events }) => [created, lengthOf(events)])).toEqual([
      [false, 250],
      [true, 0],
      [false, 1],
    ]);
    const [, ...messages] = told(fragmented);
    expect(messages.map(({ fragment }) => fragment).slice(-3)).toEqual([true, false, false]);
    expect(messages.reduce((sum, { events }) => sum + lengthOf(events), 0)).toBe(251);
  });

  it("ends the stream of a client that delays a compaction, so that it watches again", async () => {
    const { harness, watch } = await begin(shares);
    const stream = watch({ ...everything, prevKv: true });
    stream.room = 1000;
    await harness.must("KV/DeleteRange", everything);
    const compaction = harness.begin("KV/Compact", { revision: 202n, physical: true });
    await harness.advance(40_000);
    expect([stream.status?.code, compaction.status?.code, harness.member.core.watchStreams]).toEqual([14, 0, 0]);
  });
});

it("takes leases beyond their share while memory is plentiful", async () => {
  const { harness, world } = await begin();
  const rejections = async () => {
    await harness.advance(500); // An idle member without peers checks its memory this often.
    const grants = Array.from({ length: 20 }, () => harness.begin("Lease/LeaseGrant", { TTL: 60n }));
    await harness.settle();
    return grants.filter(({ status }) => status?.code).length;
  };
  expect(await rejections()).toBe(0);
  world.pressure = "high";
  expect(await rejections()).toBe(19); // The reserve holds one.
});
