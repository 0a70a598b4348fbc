import { getEventListeners } from "node:events";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { reliableNetwork } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";
import { createLists, fill, fillPastSnapshots, listMachine, readList, startLists } from "./support/list-world.js";

const mebibyte = 1024 * 1024;

describe("a command", () => {
  it("is applied once and in order, although messages are lost, repeated and reordered", async () => {
    await using world = await startLists(() => ({ options: { requestTimeoutMs: 60_000 } }));
    const [, follower] = await world.roles();
    world.cluster.network.setFaults({ dropChance: 0.2, repeatChance: 0.5, delayMsMin: 1, delayMsMax: 50 });
    const items = Array.from({ length: 20 }, (_, index) => String(index + 1));
    const results: Promise<number>[] = [];
    for (const item of items) {
      results.push(world.get(follower).replica.propose(item));
      await world.cluster.advance(10);
    }
    expect(await world.run(Promise.all(results))).toEqual(items.map(Number));
    await world.cluster.advance(2000);
    expect(await readList(world, "a")).toEqual(items);
  });

  it("survives the leader's death, which is noticed before the election timeout", async () => {
    await using world = await startLists();
    const [leader, follower] = await world.roles();
    const { replica } = world.get(follower);
    const leaders: (string | undefined)[] = [];
    replica.on("leader", (name) => leaders.push(name));
    const result = replica.propose("x");
    await world.cluster.advance(1);
    world.crash(leader);
    expect(await world.cluster.finished(result, 900)).toBe(1);
    expect(leaders).toEqual([undefined, (await world.roles())[0]]);
  });

  it("is applied although the leader's disk has stalled", async () => {
    await using world = await startLists();
    const [leader, follower] = await world.roles();
    const { disk } = world.cluster.machine(world.id(leader));
    disk.stall();
    const result = world.get(leader).replica.propose("x");
    await world.cluster.advance(5000);
    const [next] = await world.roles();
    disk.resume();
    expect(next).not.toBe(leader);
    expect(await world.run(result)).toBe(1);
    expect(await readList(world, follower)).toEqual(["x"]);
  });

  it("keeps its leader while all disks are stalled", async () => {
    await using world = await startLists();
    const [leader] = await world.roles();
    const { replica } = world.get(leader);
    const leaders: unknown[] = [];
    replica.on("leader", (name) => leaders.push(name));
    const disks = world.names.map((name) => world.cluster.machine(world.id(name)).disk);
    for (const disk of disks) disk.stall();
    const result = replica.propose("x");
    await world.cluster.advance(5000);
    for (const disk of disks) disk.resume();
    expect([await world.run(result), leaders]).toEqual([1, []]);
  });

  it("whose apply throws leaves the same state everywhere, also after a restart", async () => {
    await using world = await startLists();
    const error = await world.failure(world.get("b").replica.propose("throw"));
    expect(error).toMatchObject({ code: "replica/apply-threw", outcome: "applied", cause: new RangeError("no") });
    await fill(world, "a", 1);
    world.crash("c");
    await world.start("c");
    for (const name of world.names) expect(await readList(world, name)).toEqual(["throw", "x"]);
  });

  it("has an unknown outcome only if it was sent", async () => {
    await using world = await startLists();
    const [leader] = await world.roles();
    const { replica } = world.get(leader);
    world.isolate(leader);
    expect(await world.failure(replica.propose("sent"))).toMatchObject({ code: "replica/timeout", outcome: "unknown" });
    const unsent = await world.failure(replica.propose("unsent"));
    expect(unsent).toMatchObject({ code: "replica/timeout", outcome: "not-applied" });
    expect(unsent.message).toMatch(/no leader; cannot reach/);
    world.cluster.network.heal();
    await fill(world, leader, 1);
    expect(await readList(world, leader)).toEqual(["x"]);
  });

  it("that a snapshot covers is reported as applied, without its result", async () => {
    await using world = await startLists(() => ({ options: { snapshotAfterBytes: 200 } }));
    const [leader, follower] = await world.roles();
    world.cluster.network.cut(world.id(leader), world.id(follower));
    const result = world.get(follower).replica.propose("mine");
    result.catch(() => {});
    await fillPastSnapshots(world, leader, 20);
    world.cluster.network.heal();
    expect(await world.failure(result)).toMatchObject({ code: "replica/result-lost", outcome: "applied" });
    expect((await readList(world, follower)).filter((item) => item === "mine")).toHaveLength(1);
  });

  it("from before a restart does not answer one from after it", async () => {
    await using world = await startLists();
    const [, follower] = await world.roles();
    world.cluster.network.setFaults({ ...reliableNetwork, delayMsMin: 300, delayMsMax: 300 });
    void world.get(follower).replica.propose("old");
    await world.cluster.advance(1);
    world.crash(follower);
    await world.start(follower);
    expect(await world.run(world.get(follower).replica.propose("new"))).toBe(2);
  });

  it("stops a member that cannot decode it, and no other", async () => {
    const codec = (name: string) => ({
      encode: (item: string) => Buffer.from(item),
      decode: (bytes: Buffer) => (name === "c" ? JSON.parse(`${bytes}`) : `${bytes}`),
    });
    await using world = await startLists((_, name) => ({ options: { codec: codec(name) } }));
    world.mayFail = true;
    await fill(world, "a", 2);
    await world.cluster.until(() => world.get("c").closedBy !== undefined);
    expect(world.get("c").closedBy?.message).toMatch(/cannot decode the command at index 3/);
    expect(await readList(world, "b")).toEqual(["x", "x"]);
  });
});

describe("a read", () => {
  it("is not served by a leader that was replaced", async () => {
    await using world = await startLists();
    const [leader, follower] = await world.roles();
    world.cluster.pause(world.id(leader));
    world.isolate(leader);
    await fill(world, follower, 1);
    world.cluster.wake(world.id(leader));
    expect(world.get(leader).replica.isLeader).toBe(true);
    expect((await world.failure(world.get(leader).replica.read(() => "stale"))).code).toBe("replica/timeout");
  });

  it("passes on what its query throws", async () => {
    await using world = await startLists();
    expect(await world.failure(world.get("b").replica.read(() => JSON.parse("{")))).toBeInstanceOf(SyntaxError);
  });
});

describe("a signal", () => {
  it("ends the requests that share it, through one listener that is removed afterwards", async () => {
    await using world = await startLists();
    const { replica } = world.get("a");
    const controller = new AbortController();
    const { signal } = controller;
    await world.run(replica.propose("x", { signal }));
    expect(getEventListeners(signal, "abort")).toHaveLength(0);
    const sent = replica.propose("sent", { signal });
    await world.cluster.advance(0);
    const others = [replica.propose("unsent", { signal }), replica.read(() => 0, { signal })];
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    controller.abort("enough");
    const all = [sent, ...others, replica.propose("late", { signal })];
    expect(await Promise.all(all.map((request) => request.catch((error) => error)))).toMatchObject(
      ["unknown", "not-applied", "not-applied", "not-applied"].map((outcome) => ({
        code: "replica/aborted",
        outcome,
        cause: "enough",
      })),
    );
    await fill(world, "a", 1);
    expect(await readList(world, "a")).toEqual(["x", "sent", "x"]);
  });
});

describe("backpressure", () => {
  it("refuses requests beyond pendingBytesMax before they have an effect", async () => {
    await using world = await startLists(() => ({ options: { pendingBytesMax: 2000 } }));
    const { replica } = world.get("a");
    const results = await world.run(Promise.allSettled(["1", "2", "3", "4"].map((item) => replica.propose(item))));
    expect(results[3]).toMatchObject({ reason: { code: "replica/overloaded", outcome: "not-applied" } });
    await fill(world, "a", 1, "larger than the limit".padEnd(3000));
    expect(await readList(world, "a")).toHaveLength(4);
  });

  it("holds commands beyond the window back", async () => {
    await using world = await startLists();
    const [leader, follower] = await world.roles();
    world.isolate(leader);
    const { replica } = world.get(follower);
    const requests = [1, 2, 3].map(() => replica.propose("x".repeat(2 * mebibyte)).catch((error) => error.outcome));
    await world.cluster.advance(10);
    await world.run(replica.close());
    expect(await Promise.all(requests)).toEqual(["unknown", "unknown", "not-applied"]);
  });

  it("keeps a member that cannot apply from buffering the log without bound", async () => {
    const gate = Promise.withResolvers<void>();
    await using world = createLists((state, name) => {
      const apply = () => state.items.push("");
      const restore = () => (name === "c" ? gate.promise : undefined);
      const codec = { encode: (size: string) => new Uint8Array(Number(size)), decode: () => "" };
      return { options: { codec, machine: { ...listMachine(state), apply, restore }, snapshotAfterBytes: 2 ** 30 } };
    });
    await world.start("a", "b", "c");
    await fill(world, "a", 12, String(4 * mebibyte));
    const { disk } = world.cluster.machine(world.id("c"));
    const stored = () => disk.contents(`/data/wal/${disk.list("/data/wal")[0]}`).findLastIndex((byte) => byte !== 0);
    expect(stored()).toBeGreaterThan(32 * mebibyte);
    expect(stored()).toBeLessThan(41 * mebibyte);
    gate.resolve();
    expect(await readList(world, "c")).toHaveLength(12);
  });

  it("holds commands back while the leader has 64 MiB to apply", async () => {
    const gate = Promise.withResolvers<void>();
    let busy: string | undefined;
    await using world = await startLists(
      (state, name) => {
        const apply = () => state.items.push("");
        const snapshot = async () => (name === busy ? gate.promise.then(() => state.items) : state.items);
        const codec = { encode: (size: string) => new Uint8Array(Number(size)), decode: () => "" };
        return { options: { codec, machine: { ...listMachine(state), apply, snapshot }, snapshotAfterBytes: 1 } };
      },
      ["a"],
    );
    const { replica } = world.get("a");
    await fill(world, "a", 1, "1");
    await world.cluster.advance(1000);
    busy = "a";
    await fill(world, "a", 1, "1");
    const sizes = [...Array(8).fill(8 * mebibyte - 1024), 16 * 1024];
    for (const size of sizes) {
      // Giving up on a command makes room for the next in the window.
      const abort = new AbortController();
      replica.propose(String(size), { signal: abort.signal }).catch(() => {});
      await world.cluster.advance(100);
      if (size > mebibyte) abort.abort();
    }
    const { lastIndex, appliedIndex } = replica.status();
    gate.resolve();
    expect([lastIndex - appliedIndex, await world.run(replica.propose("1"))]).toEqual([8, 12]);
  });
});

it("traces a command through all members, and a read", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  await using world = await startLists(() => ({ ports: { tracer } }));
  const [, follower] = await world.roles();
  await fill(world, follower, 1);
  await readList(world, follower);
  await world.cluster.advance(200);
  const spans = () => exporter.getFinishedSpans();
  const childrenOf = (name: string) => {
    const parent = spans().find((span) => span.name === name);
    return spans().filter((span) => span.parentSpanContext?.spanId === parent?.spanContext().spanId);
  };
  const appliers = () =>
    childrenOf("replica.propose").flatMap(({ name, attributes }) =>
      name === "replica.apply" ? attributes["replica.name"] : [],
    );
  expect(appliers().sort()).toEqual(["a", "b", "c"]);
  expect(childrenOf("replica.propose").map(({ name }) => name)).toEqual(
    expect.arrayContaining(["raft.forward", "raft.propose", "raft.replicate", "raft.commit", "wal.append"]),
  );
  expect(childrenOf("replica.read").map(({ name }) => name)).toEqual(["raft.read-index"]);
  expect(spans().map(({ name }) => name)).toEqual(expect.arrayContaining(["replica.snapshot", "replica.restore"]));
  world.crash("a");
  await world.start("a");
  expect(appliers()).toHaveLength(3);
});

it("times spans by its clock, and not by the SDK's whole milliseconds", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  await using world = await startLists(() => ({ ports: { tracer } }), ["a"]);
  await fill(world, "a", 1);
  const timesOf = (wanted: string): number[] => {
    const span = exporter.getFinishedSpans().find(({ name }) => name === wanted);
    return [span?.startTime, span?.endTime].map(([seconds, nanos] = [Number.NaN, 0]) => seconds * 1000 + nanos / 1e6);
  };
  const [start, end] = timesOf("replica.propose");
  const times = [start, ...["raft.propose", "wal.append", "replica.apply"].flatMap(timesOf), end] as number[];
  expect(times.filter((time, at) => !(time >= (times[at - 1] ?? 0)))).toEqual([]);
});
