import { expect, it } from "vitest";
import { Simulation } from "../fake/simulation.js";

/** Registers "service" with the value "a". `stored` waits for the client to settle, and reads the key. */
async function registered() {
  const simulation = new Simulation();
  const client = simulation.client();
  const registration = await simulation.run(client.text.register("service", "a", { ttlSeconds: 6 }));
  const events: string[] = [];
  registration.on("lost", ({ code }) => events.push(code));
  registration.on("registered", () => events.push("registered"));
  const run = <T>(promise: Promise<T>) => simulation.run(promise);
  const stored = () => run(simulation.sleep(20_000).then(() => client.text.get("service")));
  return { simulation, client, registration, events, run, stored, [Symbol.dispose]: () => client.close() };
}

it("registers the newest value again after an outage that outlasts the lease", async () => {
  using world = await registered();
  const { simulation, registration, run } = world;
  await run(Promise.all([registration.update("b"), registration.update("c")]));
  simulation.fateOf = () => "reset";
  await expect(run(registration.update("refused"))).rejects.toThrow();
  await run(simulation.sleep(30_000));
  expect([simulation.keys("service"), registration.isRegistered]).toEqual([[], false]);
  simulation.fateOf = () => "deliver";
  expect([(await world.stored())?.value, world.events]).toEqual(["c", ["client/lease-lost", "registered"]]);
  await run(registration.release());
  expect([await world.stored(), simulation.store.leases.size]).toEqual([undefined, 0]);
});

it("writes a deleted key again, and one whose lease was revoked", async () => {
  using world = await registered();
  const { lease = 0n } = (await world.stored()) ?? {};
  await world.run(world.client.text.delete("service"));
  expect(await world.stored()).toMatchObject({ value: "a", lease });
  await world.run(world.client.leases.revoke(lease));
  expect(await world.stored()).toMatchObject({ value: "a" });
  expect(world.events).toEqual(["client/conflict", "registered", "client/conflict", "registered"]);
});

it("yields to a later registration of its key, and returns when that ends", async () => {
  using world = await registered();
  const other = await world.run(world.client.text.register("service", "other"));
  expect([await world.stored(), world.registration.isRegistered]).toMatchObject([
    { value: "other", version: 2n },
    false,
  ]);
  await world.run(other.release());
  expect([(await world.stored())?.value, world.registration.isRegistered]).toEqual(["a", true]);
});

it("leaves the key to its successor after it has lost its lease, and refuses an update", async () => {
  using world = await registered();
  const { lease = 0n } = (await world.stored()) ?? {};
  const other = await world.run(world.client.text.register("service", "other"));
  await world.run(world.client.leases.revoke(lease));
  expect(await world.stored()).toMatchObject({ value: "other", version: 2n });
  await expect(world.run(world.registration.update("b"))).rejects.toMatchObject({ code: "client/conflict" });
  expect([(await world.stored())?.version, other.isRegistered]).toEqual([2n, true]);
  await world.run(other.release());
  expect((await world.stored())?.value).toBe("a");
});

it("takes the key again from a predecessor that a restore has brought back", async () => {
  using world = await registered();
  const snapshot = world.simulation.store.copy();
  const other = await world.run(world.client.text.register("service", "other"));
  world.simulation.restore(snapshot);
  expect((await world.stored())?.value).toBe("other");
  expect([other.isRegistered, world.registration.isRegistered]).toEqual([true, false]);
});
