// What an application does with each public method. A task releases only what a call has returned to it.
import { LeaseKeepAliveRequest } from "@quorate/proto";
import { expect } from "vitest";
import {
  type CallOptions,
  type Client,
  ClientError,
  type Election,
  type HeldLease,
  prefix,
  rpcs,
  streamRpcs,
} from "../../src/index.js";
import type { Simulation } from "../fake/simulation.js";

/** The objects that all tasks share. */
export type Shared = Readonly<{
  simulation: Simulation;
  client: Client;
  lease: HeldLease;
  election: Election;
  holders: Map<string, AbortSignal>;
  transfers: { certain: number; possible: number };
}>;
export type Task = (shared: Shared, options: CallOptions) => Promise<unknown>;

/** Leases with this TTL do not expire during a test, so a leak shows. */
export const longTtl = 100_000;
const onLost = () => {};

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

async function exclusively({ holders, simulation }: Shared, name: string, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  expect(holders.get(name)?.aborted, `two holders of ${name}`).not.toBe(false);
  holders.set(name, signal);
  await simulation.sleep(50);
  if (holders.get(name) === signal) holders.delete(name);
}

/** Repeats a revocation, as an application can that has the lease. */
async function insist(revoke: () => Promise<unknown>): Promise<void> {
  try {
    await revoke();
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code !== "client/closed" && error.code !== "etcd/lease-not-found") await insist(revoke);
  }
}

/** Like `Promise.all`, but waits for all even after a failure. */
async function together(calls: Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(calls);
  await Promise.all(calls);
}

export const tasks = {
  async lock(shared, options) {
    await using lock = await shared.client.lock("line/lock", { ...options, ttlSeconds: 30 });
    await exclusively(shared, "lock", lock.signal);
  },
  async lockWithLease(shared, options) {
    const lock = await shared.client.lock("line/lock", { ...options, lease: shared.lease });
    await exclusively(shared, "lock", lock.signal);
    await together([lock.release(), lock.release()]);
  },
  async tryLock(shared, options) {
    await using lock = await shared.client.tryLock("line/lock", { ...options, lease: shared.lease });
    if (lock !== undefined) await exclusively(shared, "lock", lock.signal);
  },
  async lockWithSecondHandle(shared, options) {
    const lease = await shared.client.leases.keepAlive(shared.lease.id, { ...options, onLost });
    try {
      await using lock = await shared.client.lock("line/lock", { ...options, lease });
      await exclusively(shared, "lock", lock.signal);
    } finally {
      lease.abandon();
    }
  },
  async campaign(shared, options) {
    const leadership = await shared.election.campaign(shared.lease, "one", options);
    await exclusively(shared, "election", leadership.signal);
    await together([leadership.proclaim("two", options), shared.election.leader(options)]).finally(leadership.resign);
  },
  async lead(shared, { signal }) {
    const work = (leadership: { signal: AbortSignal }) => exclusively(shared, "election", leadership.signal);
    await shared.election.lead("three", work, { signal, ttlSeconds: 60 });
  },
  async observe({ election, simulation }, options) {
    const leaders = election.observe(options);
    await together([collect(leaders), simulation.sleep(300).then(() => leaders.return())]);
  },
  async hold({ client }, options) {
    const lease = await client.leases.hold({ ...options, ttlSeconds: longTtl, onLost });
    const release = () => insist(() => lease.release());
    await client.text
      .put("line/held", "", { ...options, lease: lease.id })
      .finally(() => together([release(), release()]));
  },
  async grant({ client: { leases } }, options) {
    const { id } = await leases.grant(longTtl, options);
    await together([leases.keepAliveOnce(id, options), leases.state(id, options), leases.list(options)]).finally(() =>
      insist(() => leases.revoke(id)),
    );
  },
  async transact({ client, transfers }, options) {
    try {
      await client.transact(async (view) => {
        const values = await Promise.all(["sum/a", "sum/b", "sum/a"].map((key) => view.get(client.text, key)));
        const [a = 0, b = 0, again] = values.map(Number);
        expect([a + b, again]).toEqual([0, a]);
        view.put(client.text, "sum/a", String(a + 1));
        view.put(client.text, "sum/b", String(b - 1));
        view.delete(client.text, "other");
      }, options);
      transfers.certain += 1;
    } catch (error) {
      if (error instanceof ClientError && error.mayHaveRun) transfers.possible += 1;
      throw error;
    }
  },
  async ranges({ client }, options) {
    for (const method of ["entries", "stream"] as const) {
      const [a, b] = await collect(client.text[method](prefix("sum/"), { ...options, pageSize: 1 }));
      expect(Number(a?.value) + Number(b?.value)).toBe(0);
    }
    await collect(client.stream(streamRpcs.rangeStream, { key: Buffer.from("key") }, options));
  },
  keys: ({ client, client: { text } }, options) =>
    together([
      text.put("key", "1", options).then(() => text.touch("key", options)),
      text.get("key", options),
      text.count("key", options),
      text.delete("other", options),
      client.txn({ success: [text.op.put("other", "")] }, options),
      client.call(rpcs.range, { key: Buffer.from("key") }, options),
    ]),
  async watch({ client, simulation }, options) {
    const watch = client.text.watch("sum/a", { ...options, startRevision: 1n, bufferedEventsMax: 1 });
    await watch.ready;
    watch.requestProgress();
    void simulation.sleep(3_000).then(() => watch.cancel());
    let count = 0;
    for await (const event of watch) expect(event).toMatchObject({ entry: { value: String(count++) } });
  },
  async view({ client, simulation }, options) {
    await using view = await client.text.view(prefix("sum/"), { ...options, pageSize: 1 });
    const check = () => expect(Number(view.get("sum/a")) + Number(view.get("sum/b"))).toBe(0);
    view.on("change", check);
    await simulation.sleep(100);
    check();
  },
  async register({ client }, options) {
    const registration = await client.text.register("line/service", "a", { ...options, ttlSeconds: longTtl });
    await registration.update("b").finally(() => insist(() => registration.release()));
  },
  async keepStream({ client, lease, simulation }) {
    const stream = client.keepStream(
      "/etcdserverpb.Lease/LeaseKeepAlive",
      {},
      {
        onOpen: () => stream.send(LeaseKeepAliveRequest.encode({ ID: lease.id })),
        onMessage: () => stream.markHealthy(),
        onBroken() {},
      },
    );
    stream.start();
    stream.start();
    await simulation.sleep(100);
    stream.stop();
  },
  async endpoints({ client, simulation }, options) {
    client.on("retry", () => {})();
    client.setEndpoints(
      client
        .endpoints()
        .slice(-2)
        .map(({ url }) => url),
    );
    await client.syncEndpoints(options).finally(() => client.setEndpoints(simulation.urls));
  },
  cluster: ({ client: { cluster } }, options) =>
    together([
      cluster.add([], options),
      cluster.update(1n, [], options),
      cluster.promote(1n, options),
      cluster.remove(1n, options),
    ]),
  maintenance: ({ client: { maintenance } }, options) =>
    together([
      ...(["status", "health", "isServing", "defragment", "hash"] as const).map((name) => maintenance[name](options)),
      ...(["compact", "hashKv", "moveLeader"] as const).map((name) => maintenance[name](1n, options)),
      maintenance.disarm(undefined, options),
      maintenance.downgrade("cancel", "", options),
      collect(maintenance.snapshot(options)),
    ]),
  auth: ({ client: { auth } }, options) =>
    together([
      ...(["enable", "disable", "status", "users", "roles"] as const).map((name) => auth[name](options)),
      ...(["user", "deleteUser", "addRole", "role", "deleteRole"] as const).map((name) => auth[name]("a", options)),
      ...(["addUser", "changePassword", "grantRole", "revokeRole", "revokePermission"] as const).map((name) =>
        auth[name]("a", "b", options),
      ),
      auth.grantPermission("a", "read", "b", options),
    ]),
} satisfies Record<string, Task>;
