import type { MemberId } from "@quorate/common";
import { LockRequest, LockResponse, UnlockRequest, WatchResponse } from "@quorate/proto";
import { WatchTraces } from "@quorate/proto/internal";
import { SimulatedRandom } from "@quorate/testkit";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import type { ClusterHarnessOptions } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { memoryWith } from "../support/drawn-limits.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { SpanRecorder } from "../support/traced-cluster.js";

const mustStart = clusters();
const metadata = Metadata.fromWire([["quorate-watch-traces", "1"]]);
const random = new SimulatedRandom(1);
const text = (bytes: number): string => Buffer.from(random.bytes(bytes / 2)).toString("hex");

async function start(given: ClusterHarnessOptions = {}) {
  const recorder = new SpanRecorder();
  const harness = await mustStart({ members: 1, ports: recorder.ports, ...given });
  const leader = await harness.led();
  const watch = (value: PlainMessage, { at = leader, wantsTraces = true } = {}) => {
    const stream = harness.stream(at, pathOf("Watch/Watch"), undefined, wantsTraces ? { metadata } : {});
    stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
    return stream;
  };
  const call = (method: string, request: PlainMessage) => recorder.call(harness, leader, method, request);
  return { recorder, harness, cluster: harness.cluster, leader, watch, call };
}

const tracesIn = (messages: readonly Uint8Array[]) => messages.flatMap((bytes) => WatchTraces.decode(bytes).traces);

describe("a write's trace", () => {
  it("reaches a watcher that asks for it, while others get the usual bytes", async () => {
    const { recorder, harness, leader, watch, call } = await start();
    const [asking, other] = [watch({ key: "a" }), watch({ key: "a" }, { wantsTraces: false })];
    const traceId = await call("KV/Put", { key: "a" });
    await harness.must(leader, "KV/Put", { key: "a" });
    const [delivery] = recorder.named("core.watch", traceId);
    expect(delivery?.attributes).toEqual({ "watch.watchers": 2 });
    const [messages, usual] = [asking.take(), other.take()];
    expect(tracesIn(messages)).toEqual([{ revision: 2n, traceId, spanId: delivery?.spanId }]);
    const etcdFields = messages.map((bytes) => Buffer.from(WatchResponse.encode(WatchResponse.decode(bytes))));
    expect(usual).toEqual(etcdFields);
  });

  it("reaches later watchers of its own keys only, and grows by a bounded number of spans", async () => {
    const { recorder, cluster, watch, call } = await start();
    const traceIds = [];
    for (const key of ["a", "other", "a"]) traceIds.push(await call("KV/Put", { key }));
    await cluster.advance(250);
    const streams = Array.from({ length: 20 }, () => watch({ key: "a", startRevision: 1n }));
    await cluster.advance(100);
    for (const stream of streams)
      expect(tracesIn(stream.take()).map(({ traceId }) => traceId)).toEqual([traceIds[0], traceIds[2]]);
    expect(traceIds.map((id) => recorder.named("core.watch", id).length)).toEqual([16, 0, 16]);
    const [late] = recorder.named("core.watch", traceIds[0]);
    expect((late?.endMs ?? 0) - (late?.startMs ?? 0)).toBeGreaterThanOrEqual(250);
  });

  it.each([false, true])("reaches the watcher of a revision that is sent in parts, fragments: %s", async (fragment) => {
    const options = { requestBytesMax: 100_000, memory: memoryWith({ chunkBytes: 20_000 }) };
    const { harness, leader, cluster, watch, call } = await start({ options });
    for (let key = 0; key < 16; key++) await harness.must(leader, "KV/Put", { key: `a${key}`, value: text(90_000) });
    const stream = watch({ key: "a", rangeEnd: "b", prevKv: true, fragment });
    const traceId = await call("KV/DeleteRange", { key: "a", rangeEnd: "b" });
    await cluster.advance(100);
    const messages = stream.take();
    expect(messages.length > 2).toBe(fragment);
    expect(tracesIn(messages.slice(-1))).toMatchObject([{ traceId }]);
  });

  it("reaches the watchers of a follower that gets the entry after its commit", async () => {
    const { harness, cluster, leader, watch, call } = await start({ members: 3 });
    const at = harness.founders.find((id) => id !== leader) as MemberId;
    const stream = watch({ key: "a" }, { at });
    cluster.network.cut(leader, at);
    const traceId = await call("KV/Put", { key: "a" });
    await cluster.advance(200);
    cluster.network.heal();
    await harness.level();
    expect(tracesIn(stream.take())).toMatchObject([{ traceId }]);
  });

  it("shows the watchers that its compaction has cancelled", async () => {
    const { recorder, cluster, watch, call } = await start();
    for (let count = 0; count < 3; count++) await call("KV/Put", { key: "a" });
    const traceId = await call("KV/Compact", { revision: 4n });
    watch({ key: "a", startRevision: 2n });
    await cluster.advance(100);
    expect(recorder.named("core.watch", traceId)).toMatchObject([{ attributes: { "error.type": "mvcc/compacted" } }]);
  });
});

describe("a wait", () => {
  it("for a lock links to the holder's acquisition and release", async () => {
    const { recorder, harness, cluster, leader } = await start();
    const begin = (method: string, request: Uint8Array) => {
      const span = recorder.start(leader, method);
      return { call: harness.begin(leader, method, request, { span }), traceId: span.spanContext().traceId };
    };
    const request = LockRequest.encode({ name: Buffer.from("lock") });
    const holder = begin("Lock/Lock", request);
    await cluster.until(() => holder.call.isOver);
    const waiter = begin("Lock/Lock", request);
    await cluster.advance(1400);
    const { key } = LockResponse.decode(holder.call.message as Uint8Array);
    const release = begin("Lock/Unlock", UnlockRequest.encode({ key }));
    await cluster.until(() => waiter.call.isOver);
    const [wait] = recorder.named("core.wait-lock", waiter.traceId);
    expect((wait?.endMs ?? 0) - (wait?.startMs ?? 0)).toBeGreaterThan(1350);
    expect(recorder.linkedFrom(wait).map(({ traceId }) => traceId)).toEqual([holder.traceId, release.traceId]);
  });

  it("for apply names and links to the large entry before it", async () => {
    const recorder = new SpanRecorder();
    const { harness, cluster, leader } = await start({
      options: { scheduling: { budgetMs: 0.1 }, memory: memoryWith({ chunkBytes: 1000 }) },
      ports: (world) => ({ ...recorder.ports(world), turn: (run) => void world.clock.after(2, run) }),
    });
    for (let batch = 0; batch < 40; batch++) {
      const puts = Array.from({ length: 128 }, (_, at) => ({
        kind: "requestPut",
        value: { key: `big/${batch}/${at}` },
      }));
      await harness.must(leader, "KV/Txn", { success: puts.map((request) => ({ request })) });
    }
    const deletion = recorder.start(leader, "KV/DeleteRange");
    harness.begin(leader, "KV/DeleteRange", { key: "big/", rangeEnd: "big0" }, { span: deletion });
    const traceId = await recorder.call(harness, leader, "KV/Put", { key: "a" }, { certificateName: "another client" });
    await cluster.advance(100);
    const [wait] = recorder.named("core.wait-applied", traceId);
    const [blocker] = recorder.named("core.apply", deletion.spanContext().traceId);
    expect(recorder.linkedFrom(wait)).toEqual([blocker]);
    expect(wait?.attributes["wait.entry.index"]).toBe(blocker?.attributes["raft.index"]);
  });
});

describe("what a member starts by itself", () => {
  it("leads from a lease's grant to the watcher of its expiry", async () => {
    const { recorder, harness, cluster, leader, watch, call } = await start();
    const grant = await call("Lease/LeaseGrant", { ID: 1n, TTL: 2n });
    await harness.must(leader, "KV/Put", { key: "a", lease: 1n });
    const stream = watch({ key: "a" });
    await cluster.advance(4000);
    const [expiry] = recorder.named("core.lease-expiry");
    expect(recorder.linkedFrom(expiry)).toEqual(recorder.named("lease.grant", grant));
    expect(tracesIn(stream.take())).toMatchObject([{ traceId: expiry?.traceId }]);
  });

  it("has one trace on all members for each compaction, alarm, version and publication", async () => {
    const autoCompaction = { mode: "periodic", retentionMs: 1000 } as const;
    const maintenance = { autoCompaction, corruptCheckMs: 0, compactHashCheckMs: 0, downgradeCheckMs: 0 };
    const { recorder, harness, cluster, leader } = await start({
      members: 3,
      options: { maintenance, quotaBytes: 500_000 },
    });
    await harness.must(leader, "KV/Put", { key: "a" });
    await cluster.advance(3000);
    await harness.ask(leader, "KV/Put", { key: "a", value: text(600_000) });
    await cluster.advance(500);
    for (const name of ["core.auto-compaction", "core.alarm", "core.cluster-version", "core.publish-member"]) {
      const applies = recorder.named("core.apply", recorder.named(name).at(-1)?.traceId ?? "none");
      expect(applies.map(({ at }) => at).sort(), name).toEqual(harness.founders);
    }
    expect(recorder.named("core.alarm")[0]?.attributes).toMatchObject({
      "alarm.type": "NOSPACE",
      "alarm.active": true,
    });
  });
});

it("traces the leader's permission check of a maintenance call at a follower that is behind", async () => {
  const { recorder, harness, cluster, leader, call } = await start({
    members: 3,
    options: { writeBufferBytesMax: 1000 },
  });
  const at = harness.founders.find((id) => id !== leader) as MemberId;
  await call("Auth/UserAdd", { name: "root", password: "secret" });
  await call("Auth/UserGrantRole", { user: "root", role: "root" });
  await call("Auth/AuthEnable", {});
  const { token } = await harness.must(at, "Auth/Authenticate", { name: "root", password: "secret" });
  const options = { metadata: Metadata.fromWire([["token", token as string]]) };
  cluster.machine(at).databaseDisk.set("stalled");
  for (let count = 0; count < 5; count++)
    await harness.must(leader, "KV/Put", { key: "a", value: text(2000) }, options);
  const span = recorder.start(at, "Maintenance/HashKV");
  const hash = harness.begin(at, "Maintenance/HashKV", {}, { ...options, span });
  await cluster.advance(100);
  cluster.machine(at).databaseDisk.set("healthy");
  await cluster.until(() => hash.isOver);
  expect(recorder.named("auth.permission", span.spanContext().traceId).map((one) => one.at)).toEqual([at, leader]);
});
