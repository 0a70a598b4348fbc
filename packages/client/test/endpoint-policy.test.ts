import { describe, expect, it } from "vitest";
import { type Client, type ClientError, prefix, rpcs } from "../src/index.js";
import { Simulation } from "./fake/simulation.js";

/** Three members with a record of the requests, of which some can be made faulty. */
function buildCluster(seed = 1) {
  const simulation = new Simulation(seed);
  const faults = new Map<string, "drop" | "delay">();
  const requests: { method: string; url: string }[] = [];
  simulation.fateOf = ({ method, url, isRequest }) => {
    if (isRequest) requests.push({ method, url });
    return faults.get(url) ?? "deliver";
  };
  const strikes = {
    vanishes: (url: string) => faults.set(url, "drop"),
    "is slow": (url: string) => faults.set(url, "delay"),
    "is cut off": (url: string) => simulation.isolate(url),
  };
  const urlsOf = (method: string) => requests.filter((one) => one.method === method).map(({ url }) => url);
  const wait = (ms: number) => simulation.run(simulation.sleep(ms));

  /** Ten calls a second, none of which waits for another. */
  async function load(client: Client, seconds: number, timeoutMs = 5_000) {
    const calls = [];
    for (let step = 0; step < 10 * seconds; step += 1) {
      const [isWrite, startMs] = [simulation.random() < 0.5, simulation.clock.nowMs()];
      const call = isWrite ? client.text.put("k", "v", { timeoutMs }) : client.text.get("k", { timeoutMs });
      const end = (error?: ClientError) => ({ step, isWrite, error, tookMs: simulation.clock.nowMs() - startMs });
      calls.push(call.then(() => end(), end));
      await wait(100);
    }
    return simulation.run(Promise.all(calls));
  }
  return { simulation, faults, requests, strikes, urlsOf, wait, load, client: simulation.client() };
}

const [a, b, c] = new Simulation().urls as [string, string, string];

describe.each(["vanishes", "is slow", "is cut off"] as const)("when a member %s", (fault) => {
  it.each([1, 2, 3, 4, 5, 6])("calls avoid it within a second, and no read fails (seed %i)", async (seed) => {
    const { simulation, client, strikes, load } = buildCluster(seed);
    const before = await load(client, 1);
    strikes[fault](simulation.urls[seed % 3] as string);
    const calls = await load(client, 20);
    expect(calls.filter(({ step, error, tookMs }) => step >= 10 && (error || tookMs > 20))).toEqual([]);
    expect(calls.filter(({ isWrite, error, tookMs }) => !isWrite && (error || tookMs > 1_000))).toEqual([]);
    expect(calls.filter(({ error }) => error?.mayHaveRun === false)).toEqual([]);
    const writes = [...before, ...calls].filter(({ isWrite }) => isWrite);
    expect(Number(simulation.store.revision) - 1).toBeLessThanOrEqual(writes.length);
    expect(client.endpoints().findIndex(({ isHealthy }) => !isHealthy)).toBe(seed % 3);
  });

  it("calls with a very short deadline avoid it too", async () => {
    const { client, strikes, load } = buildCluster();
    await load(client, 1);
    strikes[fault](a);
    expect((await load(client, 5, 50)).filter(({ step, error }) => step >= 10 && error)).toEqual([]);
  });

  it("a new client sends it no call", async () => {
    const { simulation, client, strikes, urlsOf } = buildCluster();
    for (const url of [a, b]) strikes[fault](url);
    await simulation.run(client.text.put("k", "v", { timeoutMs: 300 }));
    expect(urlsOf("Put")).toEqual([c]);
  });

  it("the watch of an otherwise idle client moves", async () => {
    const { simulation, client, strikes, wait } = buildCluster();
    const watch = client.text.watch("k");
    await simulation.run(watch.ready);
    strikes[fault](a);
    await wait(4_500);
    expect([...simulation.calls].filter(({ method }) => method === "Watch").map(({ url }) => url)).toEqual([b]);
    simulation.store.put({ key: Buffer.from("k"), value: Buffer.from("v") });
    expect((await simulation.run(watch[Symbol.asyncIterator]().next())).value).toMatchObject({ key: "k" });
  });

  it("a persistent stream stays for as long as its owner forbids a move", async () => {
    const { simulation, client, strikes, wait } = buildCluster();
    const hooks = { onOpen() {}, onMessage() {}, onBroken() {}, mayMove: () => false };
    const stream = client.keepStream("/etcdserverpb.Watch/Watch", {}, hooks);
    stream.start();
    await wait(100);
    stream.markHealthy();
    strikes[fault](a);
    await wait(20_000);
    const urls = () => [...simulation.calls].filter(({ method }) => method === "Watch").map(({ url }) => url);
    expect(urls()).toEqual([a]);
    hooks.mayMove = () => true;
    await wait(9_000);
    expect(urls()).toEqual([b]);
  });

  it("a streamed read starts again elsewhere", async () => {
    const { simulation, client, strikes, load } = buildCluster();
    await load(client, 1);
    strikes[fault](a);
    const reads = [1, 2, 3].map(() =>
      client.text.stream(prefix("k"), { timeoutMs: 3_500 })[Symbol.asyncIterator]().next(),
    );
    expect((await simulation.run(Promise.all(reads))).map(({ done }) => done)).toEqual([false, false, false]);
  });
});

it("readmits a member by a probe", async () => {
  const { client, faults, load, urlsOf } = buildCluster();
  faults.set(a, "drop");
  await load(client, 30);
  expect(urlsOf("Put")).not.toContain(a);
  faults.clear();
  await load(client, 12);
  expect(urlsOf("Put")).toContain(a);
});

it("returns less and less often to a member that passes probes but fails calls", async () => {
  const { simulation, client, load } = buildCluster();
  simulation.fateOf = ({ url, method }) => (url === a && method === "Put" ? "reset" : "deliver");
  const late = (await load(client, 60)).filter(({ step, error }) => step >= 200 && error);
  expect(late.length).toBeGreaterThan(0);
  expect(late.length).toBeLessThanOrEqual(5);
});

it("fails no call and adds little load when all members are slow", async () => {
  const { client, faults, load, requests } = buildCluster();
  await load(client, 1);
  for (const url of [a, b, c]) faults.set(url, "delay");
  expect((await load(client, 30, 9_000)).filter(({ error }) => error)).toEqual([]);
  expect(requests.length / 310).toBeLessThan(1.25);
});

it("leaves a watch where it is when no member has a leader", async () => {
  const { simulation, client, wait } = buildCluster();
  await simulation.run(client.text.watch("k").ready);
  const [stream] = simulation.watchStreams;
  for (const url of [a, b, c]) simulation.isolate(url);
  await wait(30_000);
  expect([...simulation.watchStreams].map((one) => one === stream)).toEqual([true]);
});

it.each([1, 2, 3, 4, 5, 6])("keeps an idle watch that could not resume through an election (seed %i)", async (seed) => {
  const { simulation, client, wait } = buildCluster(seed);
  // Without reliable progress responses, the watch's resume revision falls behind the compaction.
  simulation.version = "3.5.12";
  const watch = client.text.watch("k");
  await simulation.run(watch.ready);
  for (const value of ["1", "2", "3"]) await simulation.run(client.text.put("other", value));
  simulation.store.compact(simulation.store.revision);
  for (const url of [a, b, c]) simulation.isolate(url);
  await wait(2_500);
  for (const url of [a, b, c]) simulation.rejoin(url);
  await wait(5_000);
  await simulation.run(client.text.put("k", "v"));
  expect((await simulation.run(watch[Symbol.asyncIterator]().next())).value).toMatchObject({ key: "k" });
});

it("moves a stream less and less often if its own traffic delays the probes", async () => {
  const { simulation, client, wait } = buildCluster();
  const streams = new Set<object>();
  await simulation.run(client.text.watch("k").ready);
  simulation.fateOf = ({ url, method }) => {
    const watch = [...simulation.calls].find((call) => call.method === "Watch");
    if (watch !== undefined) streams.add(watch);
    return method !== "Watch" && url === watch?.url ? "drop" : "deliver";
  };
  await wait(120_000);
  expect(streams.size).toBe(6);
});

it("knows that a write had no effect if no endpoint could be reached", async () => {
  const { simulation, client, faults } = buildCluster();
  for (const url of [a, b, c]) faults.set(url, "drop");
  const put = simulation.run(client.text.put("k", "v", { timeoutMs: 1_000 }));
  await expect(put).rejects.toMatchObject({ code: "client/deadline", mayHaveRun: false });
});

it("probes each healthy endpoint once, a sole endpoint never, and keeps no timer while idle", async () => {
  const { simulation, client, load, requests } = buildCluster();
  await load(client, 5);
  await load(simulation.client({ endpoints: a }), 5);
  expect([requests.length, simulation.timers.size]).toEqual([103, 0]);
});

it("uses healthy endpoints in turn", async () => {
  const { simulation, client, urlsOf } = buildCluster();
  await simulation.run(client.text.get("k").then(() => simulation.sleep(20)));
  for (let count = 0; count < 6; count += 1) await simulation.run(client.text.put("k", "v"));
  expect(urlsOf("Put")).toEqual([b, c, a, b, c, a]);
});

it.each([
  ["Scrub", rpcs.scrub],
  ["BackupNow", rpcs.backupNow],
  ["HashKV", rpcs.hashKv],
])("does not start %s a second time when its member falls silent", async (method, rpc) => {
  const { simulation, client, strikes, load, urlsOf } = buildCluster();
  await load(client, 1);
  const { fateOf } = simulation;
  simulation.fateOf = (message) => {
    if (message.method === method) strikes.vanishes(message.url);
    return fateOf(message);
  };
  await expect(simulation.run(client.call<object, unknown>(rpc, {}, { timeoutMs: 3_000 }))).rejects.toThrow(/deadline/);
  expect(urlsOf(method)).toHaveLength(1);
});
