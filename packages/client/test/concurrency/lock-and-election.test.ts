import { describe, expect, it } from "vitest";
import { type Client, type Lock, prefix } from "../../src/index.js";
import { buildClient, errorOf, until } from "../build.js";
import { FakeMember } from "../fake/fake-member.js";

const decode = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes);

describe("lock", () => {
  it("is held by one at a time, in the order of asking", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const order: number[] = [];
    let holders = 0;
    const work = async (index: number) => {
      await using lock = await client.lock("jobs");
      holders += 1;
      expect(holders).toBe(1);
      order.push(Number(lock.revision));
      await client.text.put("work", String(index));
      holders -= 1;
    };
    await Promise.all([1, 2, 3, 4, 5].map(work));
    expect(order).toEqual([...order].sort((one, other) => one - other));
    expect(new Set(order).size).toBe(5);
    expect(member.store.leases.size).toBe(0);
  });

  it("stands under the key that etcd's own lock service would use", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const lock = await client.lock("jobs");
    const [id] = [...member.store.leases.keys()];
    expect(decode(lock.key)).toBe(`jobs/${id?.toString(16)}`);
    expect(await client.text.get(decode(lock.key))).toMatchObject({ createRevision: lock.revision });
    await lock.release();
    await lock.release();
  });

  it("is not waited for longer than asked, and leaves no place in the line", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const lock = await client.lock("jobs");
    expect(await errorOf(client.lock("jobs", { timeoutMs: 5 }))).toMatchObject({ code: "client/deadline" });
    const controller = new AbortController();
    const failed = errorOf(client.lock("jobs", { signal: controller.signal }));
    await until(() => member.watchStreams.size === 1); // it waits for the one before it
    controller.abort();
    expect(await failed).toMatchObject({ code: "client/aborted" });
    expect(await client.text.count(prefix("jobs/"))).toBe(1n);
    await lock.release();
  });

  it("can live with a lease that is held already, which stays", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    await using lease = await client.leases.hold({ ttlSeconds: 60 });
    const [first, second] = [await client.lock("a", { lease }), await client.lock("b", { lease })];
    await first.release();
    expect(await client.text.get(decode(first.key))).toBeUndefined();
    expect(await client.text.get(decode(second.key))).toBeDefined();
    expect(member.store.leases.size).toBe(1);
    const third = client.lock("b", { lease });
    expect(await errorOf(client.lock("b", { lease, timeoutMs: 20 }))).toMatchObject({ code: "client/deadline" });
    expect(await client.text.get(decode(second.key))).toBeDefined();
    await second.release();
    expect((await third).revision).toBeGreaterThan(second.revision);
  });

  it("fails when the lease ends while it waits", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const lock = await client.lock("jobs");
    const lease = await client.leases.hold({ ttlSeconds: 60, onLost: () => {} });
    const failed = errorOf(client.lock("jobs", { lease }));
    await until(() => member.watchStreams.size === 1);
    await client.leases.revoke(lease.id);
    await lock.release();
    expect(await failed).toMatchObject({ code: "client/lock-lost" });
    lease.abandon();
  });
});

describe("a lock that is lost while it is held", () => {
  const losses = {
    "its lease was revoked": async (client: Client, lock: Lock) => {
      const entry = await client.text.get(decode(lock.key));
      await client.leases.revoke(entry?.lease ?? 0n);
    },
    "somebody has deleted its key": (client: Client, lock: Lock) => client.text.delete(decode(lock.key)),
  };
  for (const [title, lose] of Object.entries(losses)) {
    it(`says so at once when ${title}`, async () => {
      await using member = await FakeMember.start();
      await using client = buildClient(member);
      const lock = await client.lock("jobs", { ttlSeconds: 3_600 });
      const next = client.lock("jobs");
      const lost = new Promise((resolve) => lock.signal.addEventListener("abort", resolve));
      await lose(client, lock);
      await lost;
      expect(lock.signal.reason).toMatchObject({ code: "client/lock-lost" });
      const successor = await next;
      await lock.release(); // of no effect on its successor
      expect(await client.text.get(decode(successor.key))).toBeDefined();
      await successor.release();
    });
  }

  it("is an unhandled rejection when nobody listens, and none when it is given up or its lease is heard of", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const unhandled: unknown[] = [];
    const listeners = process.listeners("unhandledRejection");
    process.removeAllListeners("unhandledRejection");
    process.on("unhandledRejection", (error) => unhandled.push(error));
    try {
      await (await client.lock("given up")).release();
      await using lease = await client.leases.hold({ ttlSeconds: 60, onLost: () => {} });
      const heard = await client.lock("heard", { lease });
      await client.text.delete(decode(heard.key));
      const silent = await client.lock("silent");
      await client.text.delete(decode(silent.key));
      await until(() => unhandled.length > 0);
      expect(unhandled).toMatchObject([{ code: "client/lock-lost", message: expect.stringContaining("is gone") }]);
    } finally {
      process.removeAllListeners("unhandledRejection");
      for (const listener of listeners) process.on("unhandledRejection", listener);
    }
  });

  it("says so also when the history since it was taken is compacted", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const first = await client.lock("jobs");
    const waiting = client.lock("jobs");
    await until(() => member.watchStreams.size === 1);
    for (let index = 0; index < 5; index += 1) await client.text.put("a", String(index));
    await first.release();
    await client.maintenance.compact((await client.text.read("a")).header.revision);
    const second = await waiting;
    const lost = new Promise((resolve) => second.signal.addEventListener("abort", resolve));
    await client.text.delete(decode(second.key));
    await lost;
    await second.release();
  });

  it("writes nothing more in transactions that name it", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const lock = await client.lock("jobs");
    const write = (value: string) => client.transact((view) => view.put(client.text, "report", value), { lock });
    await write("mine");
    const lost = new Promise((resolve) => lock.signal.addEventListener("abort", resolve));
    await client.text.delete(decode(lock.key));
    expect(await errorOf(write("too late"))).toMatchObject({ code: "client/lock-lost", mayHaveRun: false });
    expect(await client.text.get("report")).toMatchObject({ value: "mine" });
    await lost;
  });
});

describe("Election", () => {
  it("tells a leader at once that the lead is lost, and a candidate that its lease is", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const election = client.election("boss");
    const lease = await client.leases.hold({ ttlSeconds: 3_600, onLost: () => {} });
    const leadership = await election.campaign(lease, "one");
    const lost = new Promise((resolve) => leadership.signal.addEventListener("abort", resolve));
    await client.leases.revoke(lease.id);
    await lost;
    expect(await errorOf(leadership.proclaim("still me"))).toMatchObject({ code: "client/not-leader" });
    await leadership.resign();
    lease.abandon();
  });

  it("has one leader at a time, who says what it likes until it resigns", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const election = client.election("boss");
    expect(await election.leader()).toBeUndefined();
    await using one = await client.leases.hold({ ttlSeconds: 60 });
    await using other = await client.leases.hold({ ttlSeconds: 60 });
    const first = await election.campaign(one, "one");
    const waiting = election.campaign(other, "other");
    await first.proclaim("still one");
    expect(decode((await election.leader())?.value)).toBe("still one");
    await first.resign();
    const second = await waiting;
    expect(decode((await election.leader())?.value)).toBe("other");
    expect(second.revision).toBeGreaterThan(first.revision);
    expect(await errorOf(first.proclaim("me again"))).toMatchObject({ code: "client/not-leader" });
    await first.resign(); // of no effect on its successor
    expect(decode((await election.leader())?.value)).toBe("other");
  });

  it("shows each leader to those who observe", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const election = client.election("boss");
    const controller = new AbortController();
    const seen: string[] = [];
    const observing = (async () => {
      for await (const leader of election.observe({ signal: controller.signal })) seen.push(decode(leader.value));
    })();
    await using lease = await client.leases.hold({ ttlSeconds: 60 });
    const leadership = await election.campaign(lease, "one");
    await until(() => seen.length === 1);
    await leadership.proclaim("two");
    await until(() => seen.length === 2);
    controller.abort();
    expect(await errorOf(observing)).toMatchObject({ code: "client/aborted" });
    expect(seen).toEqual(["one", "two"]);
  });
});
