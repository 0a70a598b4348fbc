import { getEventListeners } from "node:events";
import { describe, expect, it, vi } from "vitest";
import * as library from "../../src/index.js";
import { type Fate, Simulation } from "../fake/simulation.js";
import { longTtl, type Shared, type Task, tasks } from "./tasks.js";

const firstSeed = Number(process.env.SEED ?? 1);
const runs = Number(process.env.RUNS ?? 30);
const faults: readonly Fate[] = ["delay", "drop", "reset", "late"];

async function buildShared(seed: number, options: Partial<library.ClientOptions> = {}): Promise<Shared> {
  const simulation = new Simulation(seed);
  for (const key of ["sum/a", "sum/b"]) simulation.store.put({ key: Buffer.from(key), value: Buffer.from("0") });
  const client = simulation.client(options);
  const lease = await simulation.run(client.leases.hold({ ttlSeconds: longTtl, onLost() {} }));
  await simulation.run(simulation.sleep(20));
  const election = client.election("line/election");
  return { simulation, client, lease, election, holders: new Map(), transfers: { certain: 0, possible: 0 } };
}

/** Runs a task, which may fail only with a `ClientError`. @returns the error's code, or "ok". */
async function attempt(task: Task, shared: Shared, options: library.CallOptions): Promise<string> {
  try {
    await task(shared, options);
    return "ok";
  } catch (error) {
    if (error instanceof library.ClientError) return error.code;
    throw error;
  }
}

/** Heals the network, and checks that nothing but the shared lease is left, and nothing at all after its release. */
async function expectNothingLeft({ simulation, client, lease, transfers }: Shared): Promise<void> {
  simulation.fateOf = () => "deliver";
  simulation.onResume = () => {};
  await simulation.run(simulation.sleep(60_000));
  expect(simulation.keys("line/")).toEqual([]);
  expect([...simulation.store.leases.keys()]).toEqual([lease.id]);
  expect(lease.isLost).toBe(false);
  const count = Number((await simulation.run(client.text.get("sum/a")))?.value);
  expect(count).toBeGreaterThanOrEqual(transfers.certain);
  expect(count).toBeLessThanOrEqual(transfers.certain + transfers.possible);
  await simulation.run(lease.release());
  await simulation.run(simulation.sleep(10)); // One round trip, for a probe in flight.
  expect([simulation.calls.size, simulation.timers.size, lease.ownerKeys.size]).toEqual([0, 0, 0]);
}

/** Calls `body` for point 0, 1, 2 and so on, until a run ends before its point. `isDue` counts the points. */
async function atEachPoint(body: (shared: Shared, isDue: () => boolean) => Promise<void>): Promise<void> {
  for (let point = 0, passed = 1; passed >= point; point += 1) {
    passed = 0;
    await body(await buildShared(firstSeed), () => passed++ === point).catch((cause: unknown) => {
      throw new Error(`at point ${point} with SEED=${firstSeed}`, { cause });
    });
    if (point === 0) expect(passed).toBeGreaterThan(0);
  }
}

describe.each<[string, Task]>(Object.entries(tasks))(
  "two concurrent tasks of %s leave nothing behind",
  (_name, task) => {
    it("when one is aborted at each await", () =>
      atEachPoint(async (shared, isDue) => {
        const { simulation } = shared;
        const controller = new AbortController();
        const abortIfDue = () => void (isDue() && controller.abort());
        simulation.onResume = () => {
          abortIfDue();
          queueMicrotask(abortIfDue);
        };
        abortIfDue();
        const { signal } = controller;
        const [other, own] = await simulation.run(
          Promise.all([attempt(task, shared, {}), attempt(task, shared, { signal })]),
        );
        expect(other).toBe("ok");
        expect(["ok", "client/aborted"]).toContain(own);
        await expectNothingLeft(shared);
        expect(getEventListeners(signal, "abort")).toEqual([]);
      }));

    it.each(faults)("after a fault of each message: %s", (fault) =>
      atEachPoint(async (shared, isDue) => {
        shared.simulation.fateOf = () => (isDue() ? fault : "deliver");
        await shared.simulation.run(
          Promise.all([attempt(task, shared, {}), attempt(task, shared, { timeoutMs: 500 })]),
        );
        await expectNothingLeft(shared);
      }),
    );

    it("when the client is closed at each await", () =>
      atEachPoint(async (shared, isDue) => {
        const { simulation, client } = shared;
        simulation.onResume = () => {
          if (isDue()) client.close();
          if (isDue()) queueMicrotask(() => client.close());
        };
        const codes = await simulation.run(Promise.all([attempt(task, shared, {}), attempt(task, shared, {})]));
        for (const code of codes) expect(["ok", "client/closed"]).toContain(code);
        client.close();
        expect([simulation.calls.size, simulation.timers.size]).toEqual([0, 0]);
      }));
  },
);

describe("all tasks at once", () => {
  it("call every public method", async () => {
    const { Auth, Client, Cluster, Election, HeldLease, Keyspace, Leases, Lock, Maintenance, Watch } = library;
    const spies = [Auth, Client, Cluster, Election, HeldLease, Keyspace, Leases, Lock, Maintenance, Watch].flatMap(
      ({ name, prototype }) =>
        Object.entries(Object.getOwnPropertyDescriptors(prototype))
          .filter(([key, { value }]) => key !== "constructor" && typeof value === "function")
          .map(([key]) => ({
            name: `${name}.${key}`,
            spy: vi.spyOn(prototype as unknown as Record<string, () => void>, key),
          })),
    );
    const shared = await buildShared(firstSeed);
    for (const task of Object.values<Task>(tasks)) await shared.simulation.run(task(shared, {}));
    shared.client.close();
    const unused = spies.filter(({ spy }) => spy.mock.calls.length === 0).map(({ name }) => name);
    vi.restoreAllMocks();
    expect(unused).toEqual([]);
  });

  it.each(Array.from({ length: runs }, (_, run) => firstSeed + run))(
    "survive random faults with SEED=%i",
    async (seed) => {
      const shared = await buildShared(seed, { retryWrites: seed % 3 === 0 ? "always" : "unsent" });
      const { simulation } = shared;
      const { random } = simulation;
      const rate = random() * 0.2;
      // The client revokes a failed grant three times, and then leaves the lease to expire.
      simulation.fateOf = ({ method, isRequest }) =>
        method === "LeaseRevoke" && isRequest
          ? "deliver"
          : (faults[Math.floor((random() / rate) * faults.length)] ?? "deliver");
      const work = async (task: Task) => {
        await simulation.sleep(random() * 200);
        const controller = new AbortController();
        if (random() < 0.3) simulation.clock.after(random() ** 4 * 1_000, () => controller.abort());
        const timeoutMs = random() < 0.3 ? random() ** 4 * 3_000 : undefined;
        return attempt(task, shared, { signal: controller.signal, timeoutMs });
      };
      const codes = await simulation.run(
        Promise.all(Object.values<Task>(tasks).flatMap((task) => [task, task, task, task].map(work))),
      );
      expect(codes).toContain("ok");
      expect(new Set(codes).size).toBeGreaterThan(1);
      await expectNothingLeft(shared);
    },
  );
});
