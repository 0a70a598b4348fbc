import { describe, expect, it } from "vitest";
import {
  between,
  type Client,
  type ClientError,
  everything,
  from,
  json,
  prefixed,
  type StmView,
  text,
} from "../src/index.js";
import { errorOf } from "./build.js";
import { Simulation } from "./fake/simulation.js";

async function simulated(body: (client: Client, simulation: Simulation) => Promise<void>): Promise<void> {
  const simulation = new Simulation();
  const client = simulation.client();
  await simulation.run(body(client, simulation));
  client.close();
  await simulation.run(simulation.sleep(1));
  expect([simulation.calls.size, simulation.timers.size]).toEqual([0, 0]);
}

const numbersOf = (client: Client) => client.keyspace({ key: prefixed("k/n/", text), value: json<number>() });

describe("a keyspace", () => {
  it("deletes nothing outside its range", () =>
    simulated(async (client, simulation) => {
      for (const key of ["k/a", "k/n/a", "k/n/z", "k/n0"]) await client.text.put(key, "1");
      for (const span of [from("m"), everything]) expect((await numbersOf(client).delete(span)).deleted).toBe(1n);
      await client.text.delete(between("k/a", ""));
      expect(simulation.keys("k/")).toEqual(["k/a", "k/n0"]);
    }));

  it("says that a write was executed if its response cannot be decoded", () =>
    simulated(async (client) => {
      const numbers = numbersOf(client);
      for (const write of [
        () => numbers.put("a", 1, { previous: true }),
        () => numbers.delete("a", { previous: true }),
        () => client.txn({ success: [numbers.op.get("a"), numbers.op.put("b", 1)] }),
      ]) {
        await client.text.put("k/n/a", "not JSON");
        expect(await errorOf(write())).toMatchObject({ code: "client/bad-value", mayHaveRun: true });
      }
    }));
});

describe("transact with callbacks that are not awaited", () => {
  it.each([true, false])("writes nothing if their reads are pending (with a write of its own: %s)", (writes) =>
    simulated(async (client, simulation) => {
      const numbers = numbersOf(client);
      const failure = client.transact((view) => {
        if (writes) view.put(numbers, "a", 1);
        for (const key of ["b", "c"]) void view.get(numbers, key).then(() => view.put(numbers, key, 1));
      });
      expect(await errorOf(failure)).toMatchObject({ code: "client/not-awaited", mayHaveRun: false });
      await simulation.sleep(100);
      expect(simulation.keys("k/")).toEqual([]);
    }),
  );

  it("writes everything if they need no request", () =>
    simulated(async (client) => {
      const numbers = numbersOf(client);
      const count = async (view: StmView) => {
        for (let n = 0; n < 50; n++) view.put(numbers, "a", ((await view.get(numbers, "a")) ?? 0) + 1);
      };
      await client.transact(async (view) => {
        await view.get(numbers, "a");
        void count(view);
      });
      expect((await numbers.get("a"))?.value).toBe(50);
    }));

  it("throws where they use the view after the commit", () =>
    simulated(async (client) => {
      const view = await client.transact((given) => given);
      expect(() => view.put(client.text, "a", "1")).toThrow(/already returned/);
      expect(() => view.delete(client.text, "a")).toThrow(/already returned/);
      await expect(view.get(client.text, "a")).rejects.toMatchObject({ code: "client/not-awaited" });
    }));
});

describe("a request that takes longer than the TTL", () => {
  /** Delays the next such message by 2 to 4 seconds. */
  function delayOnce(simulation: Simulation, method: string, isRequest: boolean): void {
    let count = 0;
    simulation.fateOf = (one) =>
      one.method === method && one.isRequest === isRequest && count++ === 0 ? "delay" : "deliver";
  }

  it.each(["hold", "lock", "keepAlive"] as const)("does not cost %s its lease", (method) =>
    simulated(async (client, simulation) => {
      delayOnce(simulation, method === "keepAlive" ? "LeaseKeepAlive" : "LeaseGrant", true);
      const { signal } = await {
        hold: () => client.leases.hold({ ttlSeconds: 2 }),
        lock: () => client.lock("l", { ttlSeconds: 2 }),
        keepAlive: () => client.leases.keepAlive(simulation.store.grant(2n, 7n)),
      }[method]();
      await simulation.sleep(10_000);
      expect([signal.aborted, simulation.store.leases.size]).toEqual([false, 1]);
    }),
  );

  it("fails hold if the lease has expired meanwhile", () =>
    simulated(async (client, simulation) => {
      delayOnce(simulation, "LeaseGrant", false);
      expect(await errorOf(client.leases.hold({ ttlSeconds: 1 }))).toMatchObject({ code: "client/lease-lost" });
    }));
});

describe.each(["lock", "campaign"])("a deleted key of %s", (method) => {
  it.each([false, true])("is reported on the lease unless its own signal is used (%s)", (isUsed) =>
    simulated(async (client, simulation) => {
      const losses: ClientError[] = [];
      const lease = await client.leases.hold({ ttlSeconds: 60, onLost: (error) => losses.push(error) });
      const held = await (method === "lock" ? client.lock("l", { lease }) : client.election("l").campaign(lease, ""));
      if (isUsed) expect(held.signal.aborted).toBe(false);
      await client.text.delete(everything);
      await simulation.sleep(100);
      expect([held.signal.aborted, lease.signal.aborted]).toEqual([true, !isUsed]);
      expect(losses).toMatchObject(isUsed ? [] : [{ code: "client/lease-lost", cause: { code: "client/lock-lost" } }]);
      await lease.release();
      expect(simulation.store.leases.size).toBe(0);
    }),
  );
});

it.each(["no", "the same", "another"])("tryLock with %s lease takes only a free lock, and leaves nothing", (kind) =>
  simulated(async (client, simulation) => {
    const hold = () => client.leases.hold({ ttlSeconds: 60 });
    const [same, another] = [await hold(), await hold()];
    const lease = { "the same": same, another }[kind];
    const first = await client.lock("l", { lease: same });
    expect(await client.tryLock("l", { lease })).toBeUndefined();
    expect([simulation.keys("l/").length, simulation.store.leases.size]).toEqual([1, 2]);
    await first.release();
    const locks = await Promise.all([1, 2, 3].map(() => client.tryLock("l", { lease })));
    expect(locks.filter((lock) => lock !== undefined)).toHaveLength(1);
  }),
);

it("close ends a kept stream that waits to reconnect", async () => {
  const finals: boolean[] = [];
  await simulated(async (client, simulation) => {
    const hooks = { onOpen() {}, onMessage() {}, onBroken: (_: unknown, isFinal: boolean) => finals.push(isFinal) };
    client.keepStream("/etcdserverpb.Watch/Watch", {}, hooks).start();
    await simulation.sleep(20);
    simulation.restart();
    await simulation.sleep(1);
  });
  expect(finals).toEqual([false, true]);
});
