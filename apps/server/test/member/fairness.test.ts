import type { FakeUnary } from "@quorate/api/test/fake-call";
import { DiskUsageRequest } from "@quorate/proto";
import { Metadata, type PeerInfo } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { ConnectionScheduler } from "../../src/serving/connections/connection-scheduler.js";
import { memoryWith } from "../support/drawn-limits.js";
import type { Harness, HarnessOptions } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { responseOf, decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const from = (remoteAddress: string, remotePort = 1) => ({ connection: { remoteAddress, remotePort } as PeerInfo });
const noisy = from("10.0.0.2");
const other = from("10.0.0.3");
const all = { key: "k", rangeEnd: "l" };
const keyOf = (i: number): string => `k${String(i).padStart(3, "0")}`;
const put = (key: string, lease = 1n) => ({ request: { kind: "requestPut", value: { key, value: key, lease } } });
const ended = (calls: readonly FakeUnary[]): number => calls.filter(({ isOver }) => isOver).length;

/** A member with 100 keys on lease 1. A sync and an iteration take a millisecond, and the latter has time for one step of a response. */
async function start(given: HarnessOptions = {}): Promise<Harness> {
  const options = {
    memory: memoryWith({ chunkBytes: 4000 }),
    scheduling: { budgetMs: 0.01, writeWindowMs: 0.1 },
    ...given.options,
  };
  const harness = await mustStart({ turnMs: () => 1, syncMs: () => 1, ...given, options });
  await harness.must("Lease/LeaseGrant", { ID: 1n, TTL: 600n });
  await harness.must("KV/Txn", { success: Array.from({ length: 100 }, (_, i) => put(keyOf(i))) });
  return harness;
}

async function until(harness: Harness, isSo: () => boolean): Promise<void> {
  for (let ms = 0; !isSo() && ms < 20_000; ms++) await harness.advance(1);
  expect(isSo()).toBe(true);
}

const floods: [string, string, PlainMessage][] = [
  ["lists", "KV/Range", all],
  ["sorts", "KV/Range", { ...all, sortOrder: 2, sortTarget: 3 }],
  ["read-only transactions", "KV/Txn", { success: [{ request: { kind: "requestRange", value: all } }] }],
  ["lists of a lease's keys", "Lease/LeaseTimeToLive", { ID: 1n, keys: true }],
  ["lists of leases", "Lease/LeaseLeases", {}],
  ["status requests", "Maintenance/Status", {}],
  ["puts", "KV/Put", { key: "p" }],
  ["range deletions", "KV/DeleteRange", { key: "x", rangeEnd: "y" }],
];

describe.each(floods)("a flood of %s", (_, method, request) => {
  it.each([
    { who: "another client, although it has a connection for each", connections: 200, passer: other },
    { who: "another connection of its client", connections: 1, passer: from("10.0.0.2", 999) },
  ])("is passed by $who", async ({ connections, passer }) => {
    const harness = await start();
    const flood = Array.from({ length: 200 }, (_, i) =>
      harness.begin(method, request, from("10.0.0.2", 1 + (i % connections))),
    );
    const call = harness.begin(method, request, passer);
    await until(harness, () => call.isOver);
    expect(ended(flood)).toBeLessThan(50);
    await until(harness, () => ended(flood) === flood.length);
    expect(new Set([call, ...flood].map(({ status }) => status?.code))).toEqual(new Set([0]));
    expect(harness.member.core.load()).toMatchObject({ queuedTasks: 0, queuedWrites: 0 });
  });
});

describe("a busy member", () => {
  it("renews leases and answers probes without queueing", async () => {
    const harness = await start();
    for (let i = 0; i < 100; i++) harness.begin("KV/Range", all, noisy);
    const renewals = harness.stream(pathOf("Lease/LeaseKeepAlive"), undefined, noisy);
    renewals.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 1n }));
    expect(renewals.take()).toHaveLength(1);
    expect(await harness.member.api.probe({ isLinearizable: true }, new AbortController().signal)).toBeUndefined();
    expect(harness.member.core.load().queuedTasks).toBeGreaterThanOrEqual(90);
  });

  it("keeps the order of a connection's writes and of a watch stream's requests", async () => {
    const harness = await start();
    const watch = harness.stream(pathOf("Watch/Watch"), undefined, noisy);
    const puts = Array.from({ length: 50 }, (_, i) => {
      const watchId = BigInt(i + 1);
      for (const requestUnion of [
        { kind: "createRequest", value: { key: "w", watchId } },
        { kind: "cancelRequest", value: { watchId } },
      ])
        watch.receive(encodeRequest("Watch/Watch", { requestUnion }));
      return harness.begin("KV/Put", { key: "p" }, noisy);
    });
    const { queuedTasks, queuedWrites } = harness.member.core.load();
    expect(Math.min(queuedTasks, queuedWrites)).toBeGreaterThan(30);
    await harness.advance(500);
    expect(puts.map((call) => responseOf("KV/Put", call))).toMatchObject(
      puts.map((_, i) => ({ ok: { header: { revision: BigInt(i + 3) } } })),
    );
    expect(watch.take().map((message) => decodeResponse("Watch/Watch", message))).toMatchObject(
      puts.flatMap((_, i) => [
        { watchId: BigInt(i + 1), created: true },
        { watchId: BigInt(i + 1), canceled: true },
      ]),
    );
  });

  it("lets a watch catch up beside another client's many", async () => {
    const harness = await start();
    const open = (client: typeof noisy, i: number) => {
      const stream = harness.stream(pathOf("Watch/Watch"), undefined, client);
      const value = { key: keyOf(i % 100), startRevision: 1n };
      stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
      return stream;
    };
    const many = Array.from({ length: 1000 }, (_, i) => open(noisy, i));
    const one = open(other, 0);
    await until(harness, () => one.sentMessages === 2);
    expect(many.filter(({ sentMessages }) => sentMessages === 2).length).toBeLessThan(200);
    await until(harness, () => many.every(({ sentMessages }) => sentMessages === 2));
  });

  it("delivers an entry to some of very many watchers, and lets the others catch up", async () => {
    const harness = await start({ options: { scheduling: { budgetMs: 0.01, deliveryBytes: 10_000 } } });
    const stream = harness.stream(pathOf("Watch/Watch"));
    for (let i = 0; i < 50; i++)
      stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: all } }));
    await until(harness, () => stream.sentMessages === 50);
    stream.take();
    const atResponse: number[] = [];
    harness.begin("KV/Txn", { success: [put("ka"), put("kb")] }).onEnded = () =>
      atResponse.push(stream.sentMessages - 50);
    await harness.advance(200);
    const responses = stream.take().map((message) => decodeResponse("Watch/Watch", message));
    expect([atResponse, new Set(responses.map(({ watchId }) => watchId)).size]).toEqual([[5], 50]);
    expect(responses).toMatchObject(new Array(50).fill({ events: [{ kv: { key: "ka" } }, { kv: { key: "kb" } }] }));
  });

  it("lets a write pass a flood of logins", async () => {
    const harness = await start();
    const root = { name: "root", password: "secret" };
    await harness.must("Auth/UserAdd", root);
    await harness.must("Auth/UserGrantRole", { user: "root", role: "root" });
    await harness.must("Auth/AuthEnable", {});
    const metadata = new Metadata([["token", String((await harness.must("Auth/Authenticate", root)).token)]]);
    const logins = Array.from({ length: 200 }, () => harness.begin("Auth/Authenticate", root, noisy));
    await harness.settle();
    const call = harness.begin("KV/Put", { key: "p" }, { ...other, metadata });
    await until(harness, () => call.isOver);
    expect(ended(logins)).toBeLessThan(50);
    await until(harness, () => ended(logins) === logins.length);
    expect(new Set([call, ...logins].map(({ status }) => status?.code))).toEqual(new Set([0]));
  });

  it("keeps the bytes of a queued request", async () => {
    const harness = await start();
    for (let i = 0; i < 100; i++) harness.begin("KV/Range", all, noisy);
    const request = DiskUsageRequest.encode({ prefix: Buffer.from("k042"), largestKeys: 1 });
    const call = harness.stream("/quoratepb.Insight/DiskUsage", request);
    await until(harness, () => call.isOver);
    expect(Buffer.concat(call.take()).toString()).toContain("k042");
  });

  it("drops the queued work of a client that has given up", async () => {
    const harness = await start();
    const calls = Array.from({ length: 100 }, () => [
      harness.begin("KV/Range", all),
      harness.begin("KV/Put", { key: "p" }),
    ]).flat();
    const proposed = 100 - harness.member.core.load().queuedWrites;
    for (const call of calls) {
      call.cancel();
      harness.member.api.abandon(call);
    }
    expect(harness.member.core.load()).toMatchObject({ queuedTasks: 0, queuedWrites: 0 });
    await harness.advance(100);
    expect(proposed).toBeLessThan(20);
    expect([harness.member.state.mvcc.revision, harness.member.api.pending]).toEqual([2 + proposed, 0]);
  });

  it("reads no more from a connection whose writes fill the queue, until they have left it", async () => {
    const harness = await start({ options: { scheduling: { queuedMax: 100, writeWindowMs: 0.05 } } });
    const work = new ConnectionScheduler({ turn: (run) => run() });
    work.scheduling = harness.member.core.scheduling;
    for (let i = 0; i < 300; i++) harness.begin("KV/Put", { key: "p" }, noisy);
    const queuedAtInput: number[] = [];
    for (const { connection } of [noisy, other])
      work.defer(connection, () => queuedAtInput.push(harness.member.core.load().queuedWrites));
    await until(harness, () => queuedAtInput.length === 2);
    expect(queuedAtInput.map((queued) => queued >= 100)).toEqual([true, false]);
  });

  it("keeps fewer writes in flight than the backlog at which it refuses, however long they wait", async () => {
    let syncMs = 0;
    const harness = await start({ syncMs: () => syncMs, options: { scheduling: {} } });
    syncMs = 5000;
    for (let i = 0; i < 6000; i++) harness.begin("KV/Put", { key: "p" });
    await harness.advance(4000);
    expect(harness.member.core.load().uncommitted).toBeGreaterThanOrEqual(4800);
    expect(harness.member.core.load().uncommitted).toBeLessThan(5000);
  });

  it("proposes a few writes of idle connections at once, although the window is full", async () => {
    const harness = await start();
    const queued = (): number => harness.member.core.load().queuedWrites;
    for (let i = 0; i < 100; i++) harness.begin("KV/Put", { key: "p" }, noisy);
    const before = queued();
    for (let port = 1; port <= 30; port++) harness.begin("KV/Put", { key: "q" }, from("10.0.0.3", port));
    expect([before, queued()]).toEqual([90, 90 + 21]);
  });

  it("does not time out a read for its wait in the queue", async () => {
    let turnMs = 1;
    const harness = await start({ turnMs: () => turnMs });
    turnMs = 1000;
    const calls = Array.from({ length: 200 }, () => harness.begin("KV/Range", { key: "k000" }));
    await harness.advance(10_000);
    expect(ended(calls)).toBeLessThan(200);
    await harness.advance(20_000);
    expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0]));
  });

  it("takes another client's write while a flood on a stalled disk is refused", async () => {
    let syncMs = 0;
    const harness = await start({
      syncMs: () => syncMs,
      options: { memory: memoryWith({ uncommittedBytes: 10_000, deferredBytes: 10_000 }) },
    });
    syncMs = 2000;
    const flood = Array.from({ length: 200 }, () => harness.begin("KV/Put", { key: "p" }, noisy));
    expect(flood.at(-1)?.status?.message).toBe("etcdserver: too many requests");
    await harness.must("KV/Put", { key: "q" }, other);
  });

  it("lets a few writes pass the queue after a pause, also when they arrive together", async () => {
    const harness = await start();
    for (let i = 0; i < 100; i++) harness.begin("KV/Put", { key: "p" }, noisy);
    const before = harness.member.core.load().queuedWrites;
    for (let i = 0; i < 6; i++) harness.begin("KV/Put", { key: "q" }, other);
    expect(harness.member.core.load().queuedWrites - before).toBe(2);
  });

  it.each([20, 2000])("widens the write window when a sync takes %i ms", async (slowMs) => {
    let syncMs = 0;
    const harness = await start({ syncMs: () => syncMs, options: { scheduling: { writeWindowMs: 0.5 } } });
    await harness.advance(2000);
    syncMs = slowMs;
    const calls = Array.from({ length: 2000 }, () => harness.begin("KV/Put", { key: "p" }));
    expect(harness.member.core.load().queuedWrites).toBeGreaterThan(1900);
    await harness.advance(10 * slowMs); // The minimum window would need 40 syncs.
    expect(new Set(calls.map(({ status }) => status?.code))).toEqual(new Set([0]));
  });

  it.each([
    ["KV/Range", all],
    ["KV/Put", { key: "p" }],
  ])("shows the wait of %s in its trace", async (method, request) => {
    const harness = await start();
    for (let i = 0; i < 100; i++) harness.begin(method, request);
    const call = harness.begin(method, request, { metadata: new Metadata([["quorate-trace", "1"]]) });
    await until(harness, () => call.isOver);
    expect(Number(/core\.queue;dur=([\d.]+)/.exec(call.trailers?.get("server-timing") ?? "")?.[1])).toBeGreaterThan(1);
  });

  it("lists a lease's keys as of one revision, although a transaction commits between the steps", async () => {
    const harness = await start();
    const call = harness.begin("Lease/LeaseTimeToLive", { ID: 1n, keys: true });
    await harness.advance(3);
    const txn = harness.begin("KV/Txn", { success: [put("a"), put(keyOf(0), 0n), put(keyOf(99), 0n), put("z")] });
    await until(harness, () => txn.isOver);
    expect(call.isOver).toBe(false);
    await until(harness, () => call.isOver);
    const keys = ["a", ...Array.from({ length: 98 }, (_, i) => keyOf(i + 1)), "z"];
    expect(responseOf("Lease/LeaseTimeToLive", call)).toMatchObject({ ok: { keys } });
  });
});
