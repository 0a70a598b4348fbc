import { MemberListResponse, WatchRequest, WatchResponse, StatusResponse } from "@quorate/proto";
import { Readable } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Client, type ClientOptions, createClient, type Lock, text } from "../../src/index.js";
import { errorOf } from "../build.js";
import { FakeStore } from "../fake/fake-store.js";
import { ScriptedTransport } from "../fake/scripted-transport.js";
import { Simulation } from "../fake/simulation.js";
import { ManualClock } from "../manual-clock.js";

function simulate(
  body: (simulation: Simulation, client: Client) => Promise<void>,
  options: Partial<ClientOptions> = {},
): Promise<void> {
  const simulation = new Simulation(Number(process.env.SEED ?? 1));
  return simulation.run(body(simulation, simulation.client(options)));
}

const header = { clusterId: 1n, memberId: 1n, revision: 9n, raftTerm: 1n };

function scripted({ version = "3.7.1", isProxy = false } = {}) {
  const [transport, clock] = [new ScriptedTransport(), new ManualClock()];
  const result = (method: string, message: Uint8Array) =>
    transport.answers.set(`/etcdserverpb.${method}`, () => ({ kind: "answer", message }));
  result("Maintenance/Status", StatusResponse.encode({ header, version }));
  result("Cluster/MemberList", MemberListResponse.encode(isProxy ? {} : { header }));
  const client = createClient({ endpoints: "http://a:1" }, { clock, transport: () => transport });
  onTestFinished(() => client.close());
  const respond = (response: Partial<WatchResponse>) =>
    transport.streams.at(-1)?.handlers.onMessage(WatchResponse.encode({ header, ...response }));
  return { client, transport, clock, respond };
}

describe("a held lease", () => {
  it.each([
    [2, 1],
    [10, 1],
    [10, 2],
  ])("of %i s survives %i frozen endpoints", (ttlSeconds, frozen) =>
    simulate(async (simulation) => {
      const leases = [];
      for (let index = 0; index < 30; index += 1) {
        const client = simulation.client();
        for (let turn = 0; turn < index % 3; turn += 1) await client.text.get("a");
        leases.push(await client.leases.hold({ ttlSeconds, onLost() {} }));
        for (let turn = 0; turn < index % 4; turn += 1) await client.text.get("a");
        await simulation.sleep(100);
      }
      simulation.fateOf = ({ url }) => (simulation.urls.indexOf(url) < frozen ? "drop" : "deliver");
      await simulation.sleep(30_000);
      expect(leases.filter((lease) => lease.isLost).length).toBe(0);
    }),
  );

  it("ends its locks, waiters and other handles as soon as it is released", () =>
    simulate(async (_, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60 });
      const other = await client.leases.keepAlive(lease.id, { onLost() {} });
      const { signal } = await client.lock("a", { lease });
      const waiting = errorOf(client.lock("a", { lease }));
      const released = lease.release();
      expect([signal.aborted, other.isLost, lease.isLost]).toEqual([true, true, false]);
      expect(await waiting).toMatchObject({ code: "client/lock-lost" });
      await released;
    }));

  it("is not revoked by a second handle after its ID has been granted again", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60, id: 7n });
      const other = await client.leases.keepAlive(7n);
      await lease.release();
      await client.leases.grant(60, { id: 7n });
      await other.release();
      expect(simulation.store.leases.size).toBe(1);
    }));

  // An unhandled rejection fails the test run.
  it("can be released through two handles, each of which waits for the revocation", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60 });
      const other = await client.leases.keepAlive(lease.id);
      const released = lease.release();
      await other.release();
      expect([other.isLost, simulation.store.leases.size]).toEqual([true, 0]);
      await released;
    }));
});

describe("calls that share a lease", () => {
  it.each([0, 1, 2])("leave no key in the way of a process that takes over the lease after %i releases", (releases) =>
    simulate(async (simulation, dead) => {
      const old = await dead.leases.hold({ ttlSeconds: 60 });
      const held: Lock[] = [];
      const calls = Promise.allSettled([1, 2, 3].map(async () => held.push(await dead.lock("a", { lease: old }))));
      for (let turn = 0; turn <= releases; turn += 1) {
        await held.at(-1)?.release();
        await simulation.sleep(1_000);
        expect(held.length).toBe(turn + 1);
      }
      await dead.close();
      await calls;
      expect(simulation.keys("a/")).not.toEqual([]);

      const heir = simulation.client();
      const lease = await heir.leases.keepAlive(old.id);
      const lock = await heir.lock("a", { lease, timeoutMs: 5_000 });
      expect(lock.revision).toBe(held.at(-1)?.revision);
      expect(await errorOf(heir.lock("a", { lease, timeoutMs: 5_000 }))).toMatchObject({ code: "client/deadline" });
      await lock.release();
      expect(simulation.keys("a/")).toEqual([]);
    }),
  );

  it("keep their key when the deletion of an earlier call arrives late", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60 });
      const first = await client.lock("a", { lease });
      let requests = 0;
      simulation.fateOf = ({ method, isRequest }) =>
        method === "Txn" && isRequest && ++requests === 1 ? "late" : "deliver";
      await first.release();
      const { signal } = await client.lock("a", { lease });
      expect(simulation.clock.nowMs()).toBeLessThan(2_000); // The first deletion is still on its way.
      await simulation.sleep(5_000);
      expect([simulation.keys("a/").length, signal.aborted]).toEqual([1, false]);
    }));

  it("fail when another client revokes it", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 600, onLost() {} });
      await client.lock("a", { lease });
      const waiting = errorOf(client.lock("a", { lease }));
      await simulation.client().leases.revoke(lease.id);
      expect(await waiting).toMatchObject({ code: "client/lock-lost" });
    }));
});

describe("a lock that timed out", () => {
  it("does not delay the next call, which goes on watching for the lost request", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60 });
      simulation.fateOf = ({ method }) => (method === "Txn" ? "drop" : "deliver");
      await errorOf(client.lock("a", { lease, timeoutMs: 400 }));
      simulation.fateOf = () => "deliver";
      await simulation.sleep(1_000);
      const lock = await client.lock("a", { lease, timeoutMs: 400 });
      await lock.release();
      await client.text.put(Buffer.from(lock.key).toString(), "", { lease: lease.id });
      await simulation.sleep(1_000);
      expect([simulation.keys("a/"), lease.ownerKeys.size]).toEqual([[], 0]);
    }));

  it("rejects without waiting for an unreachable cluster, and is freed when that returns", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 10_000 });
      simulation.fateOf = ({ isRequest }) => (isRequest ? "deliver" : "drop");
      expect(await errorOf(client.lock("a", { lease, timeoutMs: 400 }))).toMatchObject({ code: "client/deadline" });
      expect(simulation.clock.nowMs()).toBeLessThan(1_500);
      await simulation.sleep(700_000);
      expect(simulation.keys("a/").length).toBe(1);
      simulation.fateOf = () => "deliver";
      await simulation.sleep(30_000);
      expect(simulation.keys("a/")).toEqual([]);
    }));

  it("watches for its lost request for ten minutes", () =>
    simulate(async (simulation, client) => {
      const lease = await client.leases.hold({ ttlSeconds: 60 });
      simulation.fateOf = ({ method }) => (method === "Txn" ? "drop" : "deliver");
      await errorOf(client.lock("a", { lease, timeoutMs: 400 }));
      await simulation.sleep(590_000);
      expect(simulation.watchStreams.size).toBe(1);
      await simulation.sleep(20_000);
      expect([simulation.watchStreams.size, lease.ownerKeys.size]).toEqual([0, 0]);
    }));
});

describe("transact", () => {
  it("commits 100 concurrent increments of one key", () =>
    simulate(async (_, client) => {
      const increment = () =>
        client.transact(async (view) =>
          view.put(client.text, "n", String(Number((await view.get(client.text, "n")) ?? 0) + 1)),
        );
      await Promise.all(Array.from({ length: 100 }, increment));
      expect(await client.text.get("n")).toMatchObject({ value: "100" });
    }));

  it("has one deadline for all runs", () =>
    simulate(async (simulation, client) => {
      const conflicting = client.transact(
        async (view) => {
          view.put(client.text, "n", (await view.get(client.text, "n")) ?? "");
          simulation.store.put({ key: Buffer.from("n") });
        },
        { timeoutMs: 300 },
      );
      expect(await errorOf(conflicting)).toMatchObject({ code: "client/deadline" });
      expect(simulation.clock.nowMs()).toBeLessThan(310);
    }));

  it.each([
    ["client/deadline", "writes"],
    ["client/deadline", "returns"],
    ["client/deadline", "throws"],
    ["client/aborted", "writes"],
    ["client/aborted", "returns"],
    ["client/aborted", "throws"],
  ])("fails with %s without waiting for a slow function that %s", (code, ending) =>
    simulate(async (simulation, client) => {
      const controller = new AbortController();
      simulation.clock.after(200, () => controller.abort());
      const slow = client.transact(
        async (view) => {
          if (ending === "writes") view.put(client.text, "n", "1");
          await simulation.sleep(3_000);
          if (ending === "throws") throw new Error("late");
        },
        code === "client/deadline" ? { timeoutMs: 200 } : { signal: controller.signal },
      );
      expect(await errorOf(slow)).toMatchObject({ code, mayHaveRun: false });
      expect(simulation.clock.nowMs()).toBeLessThan(210);
      await simulation.sleep(5_000);
      expect([simulation.keys("n"), simulation.timers.size]).toEqual([[], 0]);
    }),
  );
});

describe("a watch", () => {
  const resumed = { value: { events: [{ key: "idle" }] } };
  it.each([
    ["3.7.1", resumed],
    ["3.5.13", resumed],
    ["3.5.7", { code: "etcd/compacted" }],
  ])("that is idle resumes after a compaction only if progress is reliable: %s", (version, expected) =>
    simulate(async (simulation, client) => {
      simulation.version = version;
      const watch = client.text.watch("idle", { progress: true });
      await watch.ready;
      for (let index = 0; index < 5; index += 1) await client.text.put("other", "");
      await simulation.sleep(2_100);
      simulation.store.compact(simulation.store.revision);
      simulation.restart();
      await client.text.put("idle", "");
      expect(
        await watch
          .batches()
          .next()
          .catch((error: unknown) => error),
      ).toMatchObject(expected);
    }),
  );

  it("has a resume revision that follows progress, but passes no unfinished event", () =>
    simulate(async (simulation, client) => {
      const watch = client.text.watch("a");
      await watch.ready;
      const writeElsewhere = async () => {
        for (let index = 0; index < 5; index += 1) await client.text.put("other", "");
        await simulation.sleep(5_000);
      };
      await writeElsewhere();
      expect(watch.resumeRevision).toBe(7n);
      await client.text.put("a", "");
      await writeElsewhere();
      expect(watch.resumeRevision).toBe(7n);
      const events = watch[Symbol.asyncIterator]();
      expect((await events.next()).value).toMatchObject({ revision: 7n });
      expect(watch.resumeRevision).toBe(7n);
      void events.next();
      await simulation.sleep(1);
      expect(watch.resumeRevision).toBe(13n);
    }));

  it.each(["events", "batches"])("ends when its iterator of %s is returned during a read", (kind) =>
    simulate(async (simulation, client) => {
      const watch = client.text.watch("idle");
      const iterator = kind === "events" ? watch[Symbol.asyncIterator]() : watch.batches();
      const next = iterator.next();
      await watch.ready;
      await iterator.return();
      expect([(await next).done, simulation.watchStreams.size]).toEqual([true, 0]);
    }),
  );

  it.each([undefined, new Error("stop")])("ends when its Readable is destroyed with %s", (error) =>
    simulate(async (simulation, client) => {
      const readable = Readable.from(client.text.watch("idle"))
        .on("error", () => {})
        .resume();
      await simulation.sleep(100);
      await new Promise((resolve) => readable.destroy(error).on("close", resolve));
      expect(simulation.watchStreams.size).toBe(0);
    }),
  );

  it("passes on the caller's error in the middle of a batch", () =>
    simulate(async (simulation, client) => {
      await client.text.put("a", "1");
      const events = client.text.watch("a", { startRevision: 1n })[Symbol.asyncIterator]();
      await events.next();
      const error = new Error("stop");
      await expect(events.throw(error)).rejects.toBe(error);
      await simulation.sleep(100);
      expect(simulation.watchStreams.size).toBe(0);
    }));

  it("does not skip its history because of a progress request from before its creation", async () => {
    const { client, transport, clock, respond } = scripted();
    client.text.watch("a", { startRevision: 2n });
    respond({ created: true, watchId: 0n });
    clock.advance(2_000);
    await setImmediate(); // The client learns the version, and requests progress.
    client.text.watch("b", { startRevision: 2n });
    respond({ created: true, watchId: 1n });
    respond({ watchId: -1n });
    transport.streams[0]?.handlers.onEnd(undefined);
    clock.advance(100);
    const requests = transport.streams[1]?.sent.map((bytes) => WatchRequest.decode(bytes).requestUnion?.value);
    expect(requests).toMatchObject([{ startRevision: 10n }, { startRevision: 2n }]);
  });

  it.each([
    [{ version: "3.7.1" }, 3],
    [{ version: "3.4.16" }, 0],
    [{ version: "3.7.1", isProxy: true }, 0],
  ])("requests progress by itself only where that is safe and useful: %o", async (endpoint, requests) => {
    const { client, transport, clock, respond } = scripted(endpoint);
    client.text.watch("a");
    respond({ created: true });
    for (const ms of [2_000, 4_000, 8_000]) {
      clock.advance(ms);
      await setImmediate();
    }
    const kinds = transport.streams[0]?.sent.map((bytes) => WatchRequest.decode(bytes).requestUnion?.kind);
    expect(kinds).toEqual(["createRequest", ...Array(requests).fill("progressRequest")]);
  });

  it("resumes behind a proxy that sometimes sends no cluster ID", async () => {
    const { client, transport, clock, respond } = scripted();
    const failure = errorOf(client.text.watch("a", { startRevision: 2n }).batches().next());
    for (const clusterId of [0n, 1n, 0n, 1n, 2n]) {
      respond({ created: true, header: { ...header, clusterId } });
      transport.streams.at(-1)?.handlers.onEnd(undefined);
      clock.advance(100);
    }
    expect(await failure).toMatchObject({ code: "client/other-cluster" });
    expect(transport.streams.length).toBe(5);
  });

  it("fails after a restore only if it began before, and a lock that the snapshot lacks is lost", () =>
    simulate(async (simulation, client) => {
      const { signal } = await client.lock("lock", { ttlSeconds: 1_000 });
      const before = client.text.watch("a");
      await simulation.sleep(100);
      const [id = 0n] = simulation.store.leases.keys();
      simulation.store = new FakeStore(2n);
      simulation.store.grant(1_000n, id);
      simulation.restart();
      expect(await client.text.watch("a").ready).toBe(1n);
      expect(await errorOf(before.batches().next())).toMatchObject({ code: "client/other-cluster" });
      await simulation.sleep(2_000);
      expect(signal.reason).toMatchObject({ code: "client/lock-lost" });
    }));
});

it("observe leaves a member that has no leader", () =>
  simulate(async (simulation, client) => {
    const next = client.election("e").observe().next();
    await simulation.sleep(100);
    expect(simulation.calls.size).toBe(1);
    for (const { url } of [...simulation.calls]) simulation.isolate(url);
    simulation.store.put({ key: Buffer.from("e/1"), value: Buffer.from("ann") });
    expect(text.decode((await next).value?.value ?? new Uint8Array(0))).toBe("ann");
  }));

it("a stream that waits for a login ends at its deadline", () =>
  simulate(
    async (simulation, client) => {
      simulation.fateOf = () => "drop";
      expect(await errorOf(client.leases.keepAliveOnce(1n, { timeoutMs: 100 }))).toMatchObject({
        code: "client/deadline",
      });
      expect(simulation.clock.nowMs()).toBeLessThanOrEqual(100);
    },
    { credentials: { user: "ann", password: "secret" } },
  ));
