import { expect, it } from "vitest";
import { type Client, everything, json, prefix, prefixed, text, type ViewChange } from "../../src/index.js";
import { FakeStore } from "../fake/fake-store.js";
import { Simulation } from "../fake/simulation.js";

async function inSimulation(body: (client: Client, simulation: Simulation) => Promise<void>): Promise<void> {
  const simulation = new Simulation();
  await using client = simulation.client();
  await simulation.run(body(client, simulation));
}

const numbers = (client: Client) => client.keyspace({ key: prefixed("n/", text), value: json<number>() });
const brief = (changes: readonly ViewChange<string, unknown>[]) => changes.map(({ type, key }) => `${type} ${key}`);

function storeOf(pairs: Record<string, string>): FakeStore {
  const store = new FakeStore();
  for (const [key, value] of Object.entries(pairs)) store.put({ key: Buffer.from(key), value: Buffer.from(value) });
  return store;
}

it("is a map in key order, which shows and reports each transaction whole", () =>
  inSimulation(async (client, simulation) => {
    simulation.store = storeOf({ "n/c": "3", "n/b": "2", other: "0" });
    const { op } = numbers(client);
    await using view = await numbers(client).view(everything, { pageSize: 1 });
    const seen: unknown[] = [];
    view.on("change", (changes) => seen.push([brief(changes), [...view.keys()], view.revision]));
    const earlier = view.entries();
    await client.txn({ success: [op.put("a", 1), op.delete("b")] });
    await simulation.sleep(20);
    expect(seen).toEqual([[["put a", "delete b"], ["a", "c"], 5n]]);
    expect(Object.fromEntries(earlier)).toEqual({ b: 2, c: 3 });
    expect([view.size, view.get("a"), view.has("b"), view.entry("c")?.modRevision]).toEqual([2, 1, false, 2n]);
  }));

it("finds keys that are objects, and follows a single key", () =>
  inSimulation(async (client, simulation) => {
    simulation.store = storeOf({ a: "1", ab: "2" });
    await using view = await client.bytes.view(Buffer.from("a"));
    expect([view.size, view.get(Uint8Array.of(97))]).toEqual([1, Uint8Array.of(49)]);
  }));

it("lacks only the key of a bad value, until that is corrected", () =>
  inSimulation(async (client, simulation) => {
    simulation.store = storeOf({ "n/a": "1", "n/b": "two" });
    await using view = await numbers(client).view(everything);
    expect([[...view], view.errors]).toMatchObject([[["a", 1]], [{ code: "client/bad-value" }]]);
    const seen: string[] = [];
    view.on("change", (changes) => seen.push(...brief(changes)));
    const { op } = client.text;
    await client.txn({ success: [op.put("n/a", "one"), op.put("n/b", "2")] });
    await client.bytes.put(Buffer.from("n/\xff", "latin1"), Buffer.from("3"));
    await simulation.sleep(20);
    expect([[...view], view.size, view.errors.length]).toEqual([[["b", 2]], 1, 2]);
    await client.text.delete(prefix("n/"));
    await simulation.sleep(20);
    expect(seen).toEqual(["bad-value a", "put b", "bad-value undefined", "delete a", "delete b"]);
    expect([view.size, view.errors]).toEqual([0, []]);
  }));

it("reports only the differences after a restore that has reused the cluster ID and the revisions", () =>
  inSimulation(async (client, simulation) => {
    simulation.store = storeOf({ "n/same": "0", "n/a": "1", "n/gone": "1" });
    await using view = await numbers(client).view(everything);
    const seen: unknown[] = [];
    view.on("change", (changes) => seen.push(brief(changes)));
    for (const name of ["connected", "disconnected"] as const) view.on(name, () => seen.push([name, view.isConnected]));
    simulation.store = storeOf({ "n/same": "0", "n/a": "2", "n/new": "1" });
    simulation.restart();
    await simulation.sleep(5_000);
    expect(seen).toEqual([
      ["disconnected", false],
      ["put a", "put new", "delete gone"],
      ["connected", true],
    ]);
    expect(Object.fromEntries(view)).toEqual({ a: 2, new: 1, same: 0 });
  }));

it("never mixes two histories, whichever message of its start a restore precedes", async () => {
  const histories = [
    { a: "1", b: "1" },
    { a: "2", b: "2" },
  ] as const;
  for (let point = 0; point < 14; point += 1) {
    await inSimulation(async (client, simulation) => {
      simulation.store = storeOf(histories[0]);
      let messages = 0;
      simulation.fateOf = () => {
        if (messages++ === point) {
          simulation.store = storeOf(histories[1]);
          simulation.restart();
        }
        return "deliver";
      };
      await using view = await client.text.view(everything, { pageSize: 1 });
      expect(histories, `at ${point}`).toContainEqual(Object.fromEntries(view));
      await simulation.sleep(10_000);
      expect(Object.fromEntries(view), `at ${point}`).toEqual(histories[1]);
    });
  }
});

it("logs in again if its token has expired while it waited to start", () =>
  inSimulation(async (_, simulation) => {
    await using client = simulation.client({ credentials: { user: "ann", password: "secret" } });
    const failures = [14, 14, 14, 16];
    simulation.fateOf = ({ method }) => {
      const status = method === "Watch" ? failures.shift() : undefined;
      if (status === undefined) return "deliver";
      const message = status === 14 ? "Connection dropped" : "etcdserver: invalid auth token";
      for (const call of simulation.calls)
        if (call.method === "Watch") queueMicrotask(() => call.end({ status, message, wasSent: true }));
      return "drop";
    };
    await using view = await client.text.view(everything, { timeoutMs: 60_000 });
    expect([view.isConnected, failures]).toEqual([true, []]);
  }));

it("says why it did not start, and leaves nothing behind", () =>
  inSimulation(async (client, simulation) => {
    for (const url of simulation.urls) simulation.isolate(url);
    const failure = { code: "client/deadline", message: expect.stringContaining("no leader") };
    await expect(client.text.view(everything, { timeoutMs: 3_000 })).rejects.toMatchObject(failure);
    await expect(client.text.view("a", { endpoint: "http://d:1" })).rejects.toMatchObject({
      code: "client/bad-endpoint",
    });
    await simulation.sleep(100);
    expect([simulation.calls.size, simulation.timers.size]).toEqual([0, 0]);
  }));
