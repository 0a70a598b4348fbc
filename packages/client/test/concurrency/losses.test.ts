import process from "node:process";
import { expect, it, onTestFinished } from "vitest";
import type { Client, HeldLease } from "../../src/index.js";
import { errorOf } from "../build.js";
import { Simulation } from "../fake/simulation.js";

/** Runs `body` in simulated time. @returns the codes of the unhandled rejections. */
async function simulate(body: (simulation: Simulation) => Promise<void>): Promise<unknown[]> {
  const unhandled: unknown[] = [];
  const record = (error: unknown) => void unhandled.push((error as { code?: unknown }).code ?? error);
  const others = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", record);
  onTestFinished(() => {
    process.off("unhandledRejection", record);
    for (const other of others) process.on("unhandledRejection", other);
  });
  const simulation = new Simulation();
  await simulation.run(body(simulation).then(() => simulation.sleep(1)));
  return unhandled;
}

it.each(["an outage", "a revocation"])("a leader and a candidate that handle their loss survive %s", async (cause) => {
  const unhandled = await simulate(async (simulation) => {
    await using client = simulation.client();
    await using first = await client.leases.hold({ ttlSeconds: 8 });
    await using second = await client.leases.hold({ ttlSeconds: 8 });
    await using leadership = await client.election("boss").campaign(first, "ann");
    const { signal } = leadership;
    for (const { id } of [first, second]) await client.text.put(`presence/${id}`, "here", { lease: id });
    const waiting = errorOf(client.election("boss").campaign(second, "bob"));
    await simulation.sleep(100);
    if (cause === "an outage") simulation.fateOf = () => "drop";
    else for (const { id } of [second, first]) simulation.store.revoke(id);
    await simulation.sleep(20_000);
    expect([signal.aborted, first.isLost, second.isLost]).toEqual([true, true, true]);
    expect(await waiting).toMatchObject({ code: expect.stringMatching(/^client\/(lease|lock)-lost$/) });
  });
  expect(unhandled).toEqual([]);
});

it("a leader that listens to nothing does not run on after its lease is lost", async () => {
  const unhandled = await simulate(async (simulation) => {
    await using client = simulation.client();
    await client.election("boss").campaign(await client.leases.hold({ ttlSeconds: 8 }), "ann");
    simulation.fateOf = () => "drop";
    await simulation.sleep(20_000);
  });
  expect(unhandled).toEqual(["client/lease-lost"]);
});

const endings = {
  "a release": async (client: Client, lease: HeldLease) => (await client.lock("jobs", { lease })).release(),
  "a resignation": async (client: Client, lease: HeldLease) =>
    (await client.election("boss").campaign(lease, "ann")).resign(),
  "a refusal": (client: Client, lease: HeldLease) => client.tryLock("taken", { lease }),
  "a timeout": (client: Client, lease: HeldLease) => errorOf(client.lock("taken", { lease, timeoutMs: 500 })),
};

it.each(Object.entries(endings))("after %s, only a lease with keys of its own reports its loss", async (_, use) => {
  const unhandled = await simulate(async (simulation) => {
    await using client = simulation.client();
    await client.lock("taken", { ttlSeconds: 600 });
    const bare = await client.leases.hold({ ttlSeconds: 8 });
    const withKey = await client.leases.hold({ ttlSeconds: 8 });
    const withKnownId = await client.leases.keepAlive((await client.leases.grant(8)).id);
    await client.text.put("presence", "here", { lease: withKey.id });
    for (const lease of [bare, withKey, withKnownId]) await use(client, lease);
    simulation.fateOf = () => "drop";
    await simulation.sleep(20_000);
    expect(bare.isLost).toBe(true);
  });
  expect(unhandled).toEqual(["client/lease-lost", "client/lease-lost"]);
});

it("a restore that brings back the previous leader ends the leadership and its writes", async () => {
  const unhandled = await simulate(async (simulation) => {
    await using client = simulation.client();
    const campaign = async (name: string) =>
      client.election("boss").campaign(await client.leases.hold({ ttlSeconds: 60 }), name);
    const ann = await campaign("ann");
    const waiting = campaign("bob");
    await simulation.sleep(100);
    const snapshot = simulation.store.copy();
    await ann.resign();
    const bob = await waiting;
    const { signal } = bob;
    const write = () => client.transact((view) => view.put(client.text, "report", "bob"), { lock: bob });
    await write();
    await simulation.sleep(5_000);
    simulation.restore(snapshot);
    expect(await errorOf(write())).toMatchObject({ code: "client/lock-lost" });
    await simulation.sleep(5_000);
    expect([signal.aborted, simulation.keys("boss/")]).toEqual([true, [new TextDecoder().decode(ann.key)]]);
  });
  expect(unhandled).toEqual([]);
});

it("a waiter whose lease outlasts an outage keeps its place", async () => {
  await simulate(async (simulation) => {
    await using client = simulation.client();
    const lock = await client.lock("jobs", { ttlSeconds: 600 });
    const waiting = client.lock("jobs", { ttlSeconds: 600 });
    await simulation.sleep(100);
    simulation.fateOf = () => "reset";
    simulation.restart();
    await simulation.sleep(100_000);
    simulation.fateOf = () => "deliver";
    await lock.release();
    expect((await waiting).revision).toBe(lock.revision + 1n);
  });
});
