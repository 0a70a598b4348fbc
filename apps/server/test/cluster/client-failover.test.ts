import { INVALID_SPAN_CONTEXT, trace } from "@opentelemetry/api";
import { newConnection } from "@quorate/api/test/fake-call";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { Metadata } from "@quorate/transport";
import { describe, expect, it, vi } from "vitest";
import { createMetricsHandler } from "../../src/serving/http/http-handler.js";
import { createMemberView } from "../../src/serving/http/running-member-view.js";
import { buildPorts } from "../serving/http/fake-member.js";
import { clusters } from "../support/clusters.js";
import { memoryWith } from "../support/drawn-limits.js";
import { faulty, goMetadata, rejection } from "../support/faulty-cluster.js";
import { watchHealth } from "../support/health.js";
import { pathOf } from "../support/method-codec.js";

const mustStart = clusters();
const go = (...more: [string, string][]) => ({ metadata: goMetadata(...more), connection: newConnection() });
const noLeader = { code: 14, message: "etcdserver: no leader" };

async function started(settings = {}) {
  const parts = await faulty(await mustStart(settings));
  const [at] = parts.followers;
  const cutOff = (forMs: number) => {
    parts.cluster.network.partition([[at]]);
    return parts.cluster.advance(forMs);
  };
  const open = (method: string, options = {}) => parts.harness.stream(at, pathOf(method), undefined, options);
  const watch = (options = {}) => {
    const stream = open("Watch/Watch", options);
    const value = WatchCreateRequest.create({ key: Buffer.from("a"), progressNotify: true });
    if (!stream.isOver) stream.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    return stream;
  };
  return { ...parts, at, cutOff, open, watch };
}

describe("a member that is cut off", () => {
  it("refuses a Go client what needs a quorum, without any effect, and serves the rest", async () => {
    const { harness, cluster, at, cutOff, causeAt } = await started();
    await cutOff(700);
    const read = { key: "a", serializable: true };
    for (const method of ["KV/Put", "KV/Range", "KV/DeleteRange"])
      expect(harness.begin(at, method, { key: "a" }, go()).status).toMatchObject(rejection);
    for (const method of ["Lease/LeaseGrant", "Auth/Authenticate", "Cluster/MemberRemove"])
      expect(harness.begin(at, method, {}, go()).status).toMatchObject(rejection);
    await harness.must(at, "KV/Range", read, go());
    await harness.must(at, "KV/Txn", { success: [{ request: { kind: "requestRange", value: read } }] }, go());
    for (const method of ["Maintenance/Status", "Cluster/MemberList"]) await harness.must(at, method, {}, go());
    cluster.network.heal();
    await cluster.until(() => causeAt(at) === "none", 500);
    expect(await harness.must(at, "KV/Range", { key: "a" }, go())).toMatchObject({ count: 0n });
  });

  it("gives the cause of a refusal in the call's span", async () => {
    const { harness, at, cutOff } = await started();
    await cutOff(700);
    const span = trace.wrapSpanContext(INVALID_SPAN_CONTEXT);
    const setAttribute = vi.spyOn(span, "setAttribute");
    harness.begin(at, "KV/Put", { key: "a" }, { ...go(), span });
    expect(setAttribute).toHaveBeenCalledWith("quorate.refusal.cause", "no-quorum");
  });

  it("refuses a read that was waiting, but not a write that has left", async () => {
    const { harness, cluster, at, cutOff } = await started();
    await cutOff(0);
    const [read, put] = ["KV/Range", "KV/Put"].map((method) => harness.begin(at, method, { key: "a" }, go()));
    await cluster.advance(3000);
    expect([read?.status, put?.isOver]).toMatchObject([rejection, false]);
    cluster.network.heal();
    await cluster.advance(500);
    expect(put?.status?.code).toBe(0);
    expect(await harness.must(at, "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ version: 1n }] });
  });

  it.each([60_000, undefined])("lets a client with one endpoint wait, with the timeout %s", async (timeoutMs) => {
    const { cluster, at, cutOff, pinnedTo } = await started();
    await cutOff(700);
    const send = pinnedTo(at);
    const deadlineMs = timeoutMs && cluster.get(at).clock.monotonicMs() + timeoutMs;
    const sent = [await send("KV/Put", { key: "a" }, deadlineMs), await send("KV/Range", { key: "a" }, deadlineMs)];
    expect(sent.map(({ attempts }) => attempts <= 6 && attempts > 1)).toEqual([true, false]);
    await cluster.advance(5000);
    cluster.network.heal();
    await cluster.advance(1000);
    expect(sent.map(({ call }) => call.status?.code)).toEqual([0, 0]);
  });

  it("does not mistake a client that polls one key for one without another endpoint", async () => {
    const { harness, cluster, at, cutOff } = await started();
    await cutOff(700);
    const client = go();
    for (let ms = 0; ms < 3000; ms += 10) {
      expect(
        harness.begin(
          at,
          "KV/Range",
          { key: "a" },
          { ...client, deadlineMs: cluster.get(at).clock.monotonicMs() + 5000 },
        ).status,
      ).toMatchObject(rejection);
      await cluster.advance(10);
    }
  });

  it("accepts a request whose attempts each have a new connection and deadline", async () => {
    const { harness, cluster, at, cutOff } = await started();
    await cutOff(700);
    const deadlineMs = cluster.get(at).clock.monotonicMs() + 5000;
    const attempt = (count: number) =>
      harness.begin(at, "KV/Put", { key: "a" }, { ...go(), deadlineMs: deadlineMs + 60 * count });
    expect(Array.from({ length: 40 }, (_, count) => attempt(count).isOver)).toEqual([...Array(39).fill(true), false]);
  });

  it("accepts such a request after 100 ms, although others with the same content come between", async () => {
    const { harness, cluster, at, cutOff } = await started();
    await cutOff(700);
    const rejections = [];
    for (let ms = 0; ms <= 150; ms += 30) {
      const deadlineMs = cluster.get(at).clock.monotonicMs() + 5000 + 60 * ms;
      rejections.push(...[0, 1].map(() => harness.begin(at, "KV/Range", { key: "a" }, { ...go(), deadlineMs }).isOver));
      await cluster.advance(30);
    }
    expect(rejections).toEqual([...Array(8).fill(true), ...Array(4).fill(false)]);
  });

  it("never refuses another client, unless it has asked for that", async () => {
    const { harness, cluster, at, cutOff } = await started();
    const put = (options = {}) => harness.begin(at, "KV/Put", { key: "a" }, options).status?.message;
    const stating = (value: string) => ({ metadata: new Metadata([["quorate-failover", value]]) });
    await cutOff(5000);
    expect([put(), put(stating("true"))]).toEqual([undefined, rejection.message]);
    await cluster.advance(3000);
    expect([put(stating("false")), put(), put()]).toEqual([undefined, undefined, undefined]);
    expect(put(go(["hasleader", "true"]))).toBe(noLeader.message);
  });

  it("moves the streams that their clients open again", async () => {
    const { cluster, cutOff, open, watch } = await started();
    const keepAlive = open("Lease/LeaseKeepAlive", go(["hasleader", "true"]));
    const watches = [go(), go(["hasleader", "true"]), {}].map((options) => watch(options));
    await cutOff(700);
    await cluster.advance(1600);
    expect([keepAlive.status, watches.some(({ isOver }) => isOver)]).toMatchObject([rejection, false]);
    await cluster.advance(1000);
    expect(watches.map(({ status }) => status?.message)).toEqual([rejection.message, rejection.message, undefined]);
    // A watch that requires a leader may come back, and lasts as long as it would have on etcd.
    const requiring = go(["hasleader", "true"]);
    const returned = Array.from({ length: 9 }, () => watch(requiring)).at(-1);
    expect(returned?.isOver).toBe(false);
    await cluster.advance(1000);
    expect([returned?.status, watch(requiring).status]).toMatchObject([noLeader, noLeader]);
    const client = go();
    const again = Array.from({ length: 9 }, () => watch(client));
    await cluster.advance(5000);
    expect(again.map(({ isOver }) => isOver)).toEqual([...Array(8).fill(true), false]);
  });

  it("accepts a keep-alive stream that has come back twice, because a renewal may yet get through", async () => {
    const { cluster, cutOff, open } = await started();
    await cutOff(2300);
    const rejections = [];
    for (let count = 0; count < 4; count++) {
      rejections.push(open("Lease/LeaseKeepAlive", go()).isOver);
      await cluster.advance(500);
    }
    expect(rejections).toEqual([true, true, true, false]);
  });

  it("moves keep-alive streams only once in half a minute while its links flap", async () => {
    const { cluster, cutOff, open } = await started();
    const moves = [];
    for (const healthyMs of [2000, 30_000, 0]) {
      const keepAlive = open("Lease/LeaseKeepAlive", go(["hasleader", "true"]));
      await cutOff(2400);
      moves.push(keepAlive.isOver);
      cluster.network.heal();
      await cluster.advance(healthyMs);
    }
    expect(moves).toEqual([true, false, true]);
  });

  it("moves the keep-alive stream of a client that arrives after the others have left, and that only once", async () => {
    const { harness, cluster, at, cutOff, open } = await started();
    const early = open("Lease/LeaseKeepAlive", go());
    await cutOff(5000);
    const client = go();
    harness.begin(at, "KV/Put", { key: "a" }, client);
    const rejections = [early.isOver];
    for (let count = 0; count < 4; count++) {
      rejections.push(open("Lease/LeaseKeepAlive", client).isOver);
      await cluster.advance(500);
    }
    expect(rejections).toEqual([true, true, true, true, false]);
  });

  it("keeps a watch that is still catching up, and has no revision to resume from", async () => {
    const { harness, cluster, at, cutOff } = await started();
    for (let count = 0; count < 12; count++)
      await harness.must(at, "KV/Put", { key: "a", value: "x".repeat(1_000_000) });
    const watch = harness.stream(at, pathOf("Watch/Watch"), undefined, { ...go(), room: 0 });
    const value = WatchCreateRequest.create({ key: Buffer.from("a"), startRevision: 1n, progressNotify: true });
    watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await cluster.advance(100);
    await cutOff(6000);
    expect(watch.isOver).toBe(false);
  });

  it("keeps a watch until it has received all of a large revision, because its client would resume after that", async () => {
    const memory = memoryWith({ watchBytes: 1000, watchRevisionBytes: 500, chunkBytes: 500 });
    const { harness, cluster, at, cutOff, open } = await started({ options: { memory } });
    const watch = open("Watch/Watch", go());
    const value = WatchCreateRequest.create({
      key: Buffer.from("a"),
      rangeEnd: Buffer.from("z"),
      progressNotify: true,
    });
    watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await cluster.advance(100);
    watch.room = 0;
    const puts = [..."abcdef"].map((key) => ({
      request: { kind: "requestPut", value: { key, value: "v".repeat(1000) } },
    }));
    await harness.must(at, "KV/Txn", { success: puts });
    await cutOff(6000);
    expect(watch.isOver).toBe(false);
    for (let step = 0; step < 40; step++) {
      watch.drain();
      await cluster.advance(50);
    }
    const events = watch.take().flatMap((message) => WatchResponse.decode(message).events);
    expect([events.length, watch.status]).toMatchObject([6, rejection]);
  });

  it("gives no notification after an event of the latest revision, which older Go clients would receive again", async () => {
    const { harness, cluster, at, cutOff, open } = await started();
    const watch = open("Watch/Watch", go());
    const value = WatchCreateRequest.create({ key: Buffer.from("a"), progressNotify: true });
    watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await harness.must(at, "KV/Put", { key: "a" });
    await cutOff(700);
    await cluster.until(() => watch.isOver, 4000);
    expect(watch.take().map((message) => WatchResponse.decode(message).events.length)).toEqual([0, 1]);
  });

  it("gives a watch with progress notifications a revision to resume from, because the others may have compacted", async () => {
    const { harness, cluster, at, cutOff } = await started();
    const create = WatchRequest.encode({
      requestUnion: {
        kind: "createRequest",
        value: WatchCreateRequest.create({ key: Buffer.from("quiet"), startRevision: 1n, progressNotify: true }),
      },
    });
    const watch = harness.stream(at, pathOf("Watch/Watch"), undefined, go());
    watch.receive(create);
    for (const key of "abc") await harness.must(at, "KV/Put", { key });
    await cutOff(700);
    await cluster.until(() => watch.isOver, 4000);
    expect(watch.take().map((message) => WatchResponse.decode(message))).toMatchObject([
      { created: true, header: { revision: 1n } },
      { created: false, events: [], header: { revision: 4n } },
    ]);
    expect(watch.status).toMatchObject(rejection);
  });

  it("bounds its refusals of streams that each have a new connection", async () => {
    const { cutOff, watch } = await started();
    await cutOff(5000);
    expect(Array.from({ length: 9 }, () => watch(go()).isOver)).toEqual([...Array(8).fill(true), false]);
  });

  it("is not ready, but alive", async () => {
    const { harness, cluster, at, cutOff } = await started();
    const view = createMemberView(
      harness.member(at),
      { server: "", storage: "" },
      { clock: cluster.clock, onProbed() {} },
    );
    const pages = createMetricsHandler(buildPorts(view));
    const probe = async (target: string) =>
      (await pages(new Request(`http://localhost${target}`), { method: "GET", target } as never)).status;
    const [liveness, readiness] = ["", "readiness"].map((service) => watchHealth(harness, at, service));
    await cutOff(700);
    expect([await probe("/livez"), await probe("/readyz")]).toEqual([200, 503]);
    cluster.network.heal();
    await cluster.advance(500);
    expect([liveness?.(), readiness?.()]).toEqual([[1], [1, 2, 1]]);
  });
});

it("stays healthy on slow links, and serves a client that returns after a long pause", async () => {
  const { harness, cluster, at, around, load } = await started();
  const readiness = watchHealth(harness, at, "readiness");
  around(at, { delayMs: 90 });
  await load(2000);
  const client = go();
  await harness.must(at, "KV/Put", { key: "first" }, client);
  expect(harness.begin(at, "KV/Put", { key: "a" }, client).status).toMatchObject(rejection);
  await cluster.advance(1200);
  await harness.must(at, "KV/Put", { key: "a" }, client);
  expect(readiness()).toEqual([1]);
});

it("gives a silent link more time under a CPU limit", async () => {
  const cpuLimit = { millicores: 100, isThrottled: false, throttledShare: () => 0.5 };
  const { followers, around, load } = await faulty(await mustStart({ ports: () => ({ cpuLimit }) as never }));
  around(followers[0], { isCut: true });
  expect([await load(900), await load(2000)]).toEqual([[], [followers[0]]]);
});

describe("a member with healthy links", () => {
  it("refuses nobody during an election, and applies each write once", async () => {
    const { harness, cluster, leader, followers, load } = await started();
    const puts = [harness.begin(followers[0], "KV/Put", { key: "a" })];
    await cluster.advance(2.5); // It is in the followers' logs, and the next ones are not.
    cluster.crash(leader, "power");
    puts.push(...followers.map((id) => harness.begin(id, "KV/Put", { key: "a" }, go())));
    const read = harness.begin(followers[1], "KV/Range", { key: "a" });
    expect(await load(1300)).toEqual([]);
    expect([...puts, read].map(({ status }) => status?.code)).toEqual([0, 0, 0, 0]);
    expect(await harness.must(followers[0], "KV/Range", { key: "a" })).toMatchObject({ kvs: [{ version: 3n }] });
  });

  it("accepts a Go watch that requires a leader during the election after the leader's process has ended", async () => {
    const { harness, cluster, leader, at, open } = await started();
    cluster.crash(leader, "process");
    await cluster.until(() => harness.member(at).api.state.leader === undefined, 2000);
    const watch = open("Watch/Watch", go(["hasleader", "true"]));
    await cluster.advance(5000);
    expect(watch.isOver).toBe(false);
  });

  it("sends clients away while its disk is stalled, unless all are", async () => {
    const { cluster, at, load, causeAt } = await started();
    for (const id of cluster.running) cluster.machine(id).syncMs = { min: 3000, max: 3000 };
    expect(await load(2500)).toEqual([]);
    for (const id of cluster.running) if (id !== at) cluster.machine(id).syncMs = { min: 0, max: 0 };
    expect([await load(2500), causeAt(at)]).toEqual([[at], "disk-stalled"]);
  });

  it.each([
    [200, false],
    [1500, true],
  ])("moves a keep-alive stream only if its links are too slow for renewals (%i ms)", async (delayMs, isMoved) => {
    const { at, around, load, open } = await started();
    const keepAlive = open("Lease/LeaseKeepAlive", go(["hasleader", "true"]));
    // A sudden delay would look like a cut link.
    for (let ms = 50; ms <= delayMs; ms += 50) {
      around(at, { delayMs: ms });
      await load(200);
    }
    expect(await load(3000)).toEqual([at]);
    expect(keepAlive.status?.message).toBe(isMoved ? rejection.message : undefined);
  });

  it("keeps and accepts keep-alive streams while only its disk is stalled", async () => {
    const { cluster, at, load, open, watch } = await started();
    const keepAlive = () => open("Lease/LeaseKeepAlive", go(["hasleader", "true"]));
    const streams = [keepAlive(), watch(go())];
    cluster.machine(at).syncMs = { min: 9000, max: 9000 };
    await load(7000);
    expect([...streams, keepAlive()].map(({ isOver }) => isOver)).toEqual([false, true, false]);
  });

  it("sends clients away while its disk is full, and tells one that returns", async () => {
    const full = new Set<bigint>();
    const ports = ({ member }: { member: bigint }) => ({ hasFreeSpace: () => !full.has(member) });
    const { followers, load, pinnedTo } = await faulty(await mustStart({ ports }));
    full.add(followers[0]);
    expect(await load(300)).toEqual([followers[0]]);
    const { call, attempts } = await pinnedTo(followers[0])("KV/Put", { key: "a" });
    expect([call.status?.message, attempts > 1]).toEqual(["etcdserver: mvcc: database space exceeded", true]);
  });

  it("refuses a Go client only what its full disk would fail", async () => {
    const full = new Set<bigint>();
    const ports = ({ member }: { member: bigint }) => ({ hasFreeSpace: () => !full.has(member) });
    const { harness, followers, load, around } = await faulty(await mustStart({ ports }));
    const [at] = followers;
    full.add(at);
    await load(300);
    const client = go();
    const txnOf = (kind: string) => ({ success: [{ request: { kind, value: { key: "a" } } }] });
    for (const method of ["KV/Range", "KV/DeleteRange"]) await harness.must(at, method, { key: "a" }, client);
    for (const kind of ["requestRange", "requestDeleteRange"]) await harness.must(at, "KV/Txn", txnOf(kind), client);
    const additions = { "KV/Put": { key: "a" }, "KV/Txn": txnOf("requestPut"), "Lease/LeaseGrant": { TTL: 5n } };
    for (const [method, request] of Object.entries(additions))
      expect(harness.begin(at, method, request, go()).status).toMatchObject(rejection);
    const leader = { key: "e/1", rev: 1n };
    const locking = { "Lock/Lock": {}, "Election/Campaign": {}, "Election/Proclaim": { leader } };
    for (const [method, request] of Object.entries(locking))
      expect(harness.begin(at, method, request, go()).status).toMatchObject(rejection);
    await harness.must(at, "Lock/Unlock", { key: "l/1" }, client);
    await harness.must(at, "Election/Resign", { leader }, client);
    around(at, { delayMs: 125 });
    await load(2000);
    expect(harness.begin(at, "KV/Put", { key: "b" }, go()).status).toMatchObject(rejection);
  });

  it("sends clients away until it has caught up", async () => {
    const { cluster, at, around, cutOff, load, causeAt } = await started();
    await cutOff(0);
    await load(3000, 20_000);
    // The link returns between two heartbeats. Otherwise the leader's report can wait behind the missed entries, and
    // the member then gives "no-leader" as its reason until it has caught up.
    await cluster.advance(50);
    cluster.network.heal();
    around(at, { bytesPerSecond: 1_000_000 });
    await cluster.until(() => causeAt(at) === "catching-up", 1000);
    await cluster.until(() => causeAt(at) === "none", 10_000);
  });
});

describe("a member on slow links", () => {
  it.each([
    ["new connections and the same deadline", () => 20_000, 1, undefined],
    ["new connections and no deadline", () => undefined, 1, undefined],
    ["new connections and a new deadline", (attempt: number) => 20_000 + 60 * attempt, 1, undefined],
    ["one connection and a new deadline", (attempt: number) => 20_000 + 60 * attempt, 3, go()],
  ])("accepts a request whose attempts have %s", async (_, deadlineOf, expected, kept) => {
    const { harness, cluster, at, around, load } = await started();
    around(at, { delayMs: 125 });
    await load(2000);
    if (kept !== undefined) await harness.must(at, "KV/Put", { key: "first" }, kept);
    const beganMs = cluster.get(at).clock.monotonicMs();
    let attempts = 1;
    for (; attempts < 100; attempts++) {
      const afterMs = deadlineOf(attempts);
      const call = harness.begin(
        at,
        "KV/Put",
        { key: "a" },
        { ...(kept ?? go()), deadlineMs: afterMs && beganMs + afterMs },
      );
      if (!call.isOver) break;
      await cluster.advance(25);
    }
    expect(attempts).toBe(expected);
  });

  it("delays only one request of an occasional client with one endpoint", async () => {
    const { at, around, load, pinnedTo } = await started();
    around(at, { delayMs: 125 });
    const send = pinnedTo(at);
    const attempts = [];
    for (const key of "abcde") {
      await load(5000);
      attempts.push((await send("KV/Put", { key })).attempts);
    }
    expect(attempts).toEqual([1, 3, 1, 1, 1]);
  });

  it("does not spend a short deadline on refusals", async () => {
    const { harness, cluster, at, around, load } = await started();
    around(at, { delayMs: 125 });
    await load(2000);
    const client = go();
    await harness.must(at, "KV/Put", { key: "first" }, client);
    const deadlineMs = cluster.get(at).clock.monotonicMs() + 400;
    await harness.must(at, "KV/Put", { key: "a" }, { ...client, deadlineMs });
  });

  it("serves an occasional client that does not retry, and tells Quorate's client to move its watches", async () => {
    const { harness, at, around, load } = await started();
    const check = Metadata.fromWire([
      ["hasleader", "true"],
      ["quorate-failover", "true"],
    ]);
    for (const delayMs of [100, 300, 600]) {
      around(at, { delayMs });
      await load(4000);
    }
    await load(4000);
    expect(harness.member(at).api.failover.canServe).toBe(false);
    for (let count = 0; count < 3; count++) {
      const put = harness.begin(at, "KV/Put", { key: "a" });
      await load(4000);
      expect(put.status?.code).toBe(0);
    }
    expect(harness.begin(at, "Cluster/MemberList", {}, { metadata: check }).status).toMatchObject(rejection);
  });
});
