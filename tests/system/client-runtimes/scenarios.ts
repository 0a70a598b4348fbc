// Runs one scenario of an application with the installed client. `main.ts` copies this file into a project and runs it on each runtime.
// Usage: scenarios.ts NAME OPTIONS, where OPTIONS are those of `createClient` as JSON.
import assert from "node:assert/strict";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient, json, prefix, prefixed, text } from "@quorate/client";

const scenarios = {
  async "one write"(client: Client): Promise<void> {
    const value = crypto.randomUUID();
    await client.text.put("greeting", value);
    assert.equal((await client.text.get("greeting"))?.value, value);
  },

  async "keys and transactions"(client: Client): Promise<void> {
    const counters = client.keyspace({ key: prefixed(`${crypto.randomUUID()}/`, text), value: json<number>() });
    for (let index = 0; index < 30; index++) await counters.put(`k${index}`, index);
    for (const entries of [counters.entries(prefix("k"), { pageSize: 7 }), counters.stream(prefix("k"))]) {
      const values = new Set<number>();
      for await (const { value } of entries) values.add(value);
      assert.equal(values.size, 30);
    }
    const increment = () =>
      client.transact(async (view) => view.put(counters, "k0", ((await view.get(counters, "k0")) ?? 0) + 1));
    await Promise.all([increment(), increment(), increment()]);
    assert.equal((await counters.get("k0"))?.value, 3);
    await assert.rejects(counters.get("k0", { revision: 1n << 60n }), { code: "etcd/future-revision" });
  },

  /** These messages are larger than the flow control window of HTTP/2. */
  async "large messages"(client: Client): Promise<void> {
    const value = Array.from({ length: 25_000 }, () => crypto.randomUUID()).join("");
    await client.text.put("large", value);
    assert.ok((await client.text.get("large"))?.value === value, "the value has changed");
    let size = 0;
    for await (const { bytes } of client.maintenance.snapshot()) size += bytes.length;
    assert.ok(size > value.length, `the snapshot has only ${size} bytes`);
  },

  async "leases and locks"(client: Client): Promise<void> {
    const name = crypto.randomUUID();
    await using lease = await client.leases.hold({ ttlSeconds: 10 });
    await client.text.put(`${name}-held`, "", { lease: lease.id });
    const lock = await client.lock(name, { lease });
    await sleep(12_000);
    assert.notEqual(await client.text.get(`${name}-held`), undefined);
    assert.equal(await client.tryLock(name), undefined);
    const waiting = client.lock(name);
    await lock.release();
    await using next = await waiting;
    assert.ok(next.revision > lock.revision);
  },

  /** `main.ts` restarts the member when it reads the line "watching". */
  async "a watch across a restart"(client: Client): Promise<void> {
    const key = crypto.randomUUID();
    const watch = client.text.watch(key);
    await watch.ready;
    await client.text.put(key, "before");
    const term = async () => (await client.text.read(key)).header.raftTerm;
    const firstTerm = await term();
    console.log("watching");
    while ((await term().catch(() => firstTerm)) === firstTerm) await sleep(100);
    await client.text.put(key, "after");
    const values: string[] = [];
    for await (const event of watch) {
      if (values.push(event.type === "put" ? event.entry.value : "deleted") === 2) break;
    }
    assert.deepEqual(values, ["before", "after"]);
  },

  /** Prints the error, so that `main.ts` can check its reason. */
  async "a refused write"(client: Client): Promise<void> {
    await assert.rejects(client.text.put("refused", ""), (error: Error) => {
      console.log(error.message);
      return error.name === "ClientError";
    });
  },
};
export type Scenario = keyof typeof scenarios;

const [name, options = "{}"] = process.argv.slice(2);
await using client = createClient(JSON.parse(options));
await scenarios[name as Scenario](client);
console.log("passed");
