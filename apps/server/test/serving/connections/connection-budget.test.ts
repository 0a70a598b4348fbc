import { expect, it } from "vitest";
import { ConnectionBudget } from "../../../src/serving/connections/connection-budget.js";
import { divideMemory } from "../../../src/config/memory-budget.js";

const tlsBytes = 65_536;

function begin(bytes = 100 * tlsBytes) {
  const world = { bytes, nowMs: 0, hasMemory: true, hasMemoryPressure: false, queued: 0, check() {} };
  const share = new ConnectionBudget({
    clock: {
      monotonicMs: () => world.nowMs,
      after: (_ms, run) => {
        world.check = run;
        return { cancel() {} };
      },
    },
    connectionBytes: () => world.bytes,
    heapBytes: () => 80_000_000,
    state: () => world,
    queuedRequests: () => world.queued,
  });
  /** Connections are numbered in the order of their arrival. */
  const closed: number[] = [];
  let arrivals = 0;
  const arrive = (address = "a") => {
    const id = arrivals++;
    return share.admit({ address, isLocal: address === "local", close: () => closed.push(id) });
  };
  const connect = (address = "a", commonName = "api", protocol: "http1" | "http2" = "http2") => {
    const permit = arrive(address);
    const peer = { remoteAddress: address, remotePort: 1, isTls: true, commonName };
    return permit?.beginHandshake() && permit.establish(peer, protocol) ? permit : undefined;
  };
  return { world, share, closed, arrive, connect };
}

function untilRefused<Item>(take: (n: number) => Item | undefined): Item[] {
  const taken: Item[] = [];
  for (let one = take(0); one !== undefined && taken.length < 50_000; one = take(taken.length)) taken.push(one);
  return taken;
}

it.each([
  [256, 1500],
  [1024, 10_000],
])("keeps the connections that %i MiB promise, also under pressure", (mebibytes, count) => {
  const { world, connect, closed } = begin(divideMemory(mebibytes * 2 ** 20, { apiThreads: 0 }).connectionBytes);
  world.hasMemoryPressure = true;
  untilRefused(() => connect());
  expect(closed[0]).toBeGreaterThanOrEqual(count);
});

it("admits other addresses, certificates and probes beside a client that has taken all it can", () => {
  const { world, connect, closed } = begin();
  // The share, half of the reserve, and one replacement.
  expect(untilRefused(() => connect())).toHaveLength(100 + 16 + 1);
  expect([connect("b"), connect("a", "operator"), connect("a", "api", "http1")]).not.toContain(undefined);
  expect(closed).toEqual([100]);
  world.nowMs += 250;
  expect(untilRefused(() => connect())).toHaveLength(1);
  expect(closed).toEqual([100, 101]);
});

it("takes the reserve from whoever holds the most, and admits probes and local commands among equals", () => {
  const { connect, closed } = begin();
  untilRefused(() => connect());
  expect(untilRefused((n) => connect(`other-${n}`))).toHaveLength(31);
  expect(closed.every((id) => id >= 100 && id <= 116)).toBe(true);
  expect([connect("local"), connect("kubelet", "", "http1")]).not.toContain(undefined);
});

it("frees what has closed, follows the budget, and halves the share while writes are refused", () => {
  const { world, connect } = begin();
  const count = (): number => untilRefused(() => connect()).map((permit) => permit.release()).length;
  expect([count(), count()]).toEqual([117, 116]);
  world.bytes *= 3;
  expect(count()).toBe(316);
  world.hasMemory = false;
  expect(count()).toBe(166);
});

it("closes the newest connections of the largest client while writes stay refused, down to half the share", () => {
  const { world, connect, closed } = begin();
  for (let i = 0; i < 96; i++) connect(i < 90 ? "a" : "b");
  const check = (hasMemory: boolean): void => Object.assign(world, { hasMemory }).check();
  for (const hasMemory of [false, true, false]) check(hasMemory);
  expect(closed).toEqual([]);
  check(false);
  expect(closed).toEqual([89, 88, 87, 86, 85, 84]);
  for (let i = 0; i < 50; i++) check(false);
  expect([closed.length, Math.max(...closed)]).toEqual([46, 89]);
  check(true);
  expect(untilRefused(() => connect())).toHaveLength(17);
  world.nowMs += 600_000;
  expect(untilRefused(() => connect())).toHaveLength(51);
});

it("closes a slow or silent connection only at the limit, and for its own address only after a while", () => {
  const { world, arrive, connect, closed } = begin();
  expect(arrive("distant")?.beginHandshake()).toBe(true);
  world.nowMs += 60_000;
  expect(untilRefused(() => arrive())).toHaveLength(1397);
  expect(closed).toEqual([]);
  expect(connect("b")).toBeDefined();
  untilRefused(() => arrive());
  world.nowMs += 2000;
  expect(connect()).toBeDefined();
  expect(closed).not.toContain(0);
});

it("refuses streams under pressure to the connections that have many", () => {
  const { world, share } = begin();
  const admitted = (total: number) => [3, 30, 5000].map((own) => share.admitsStream(own, total));
  expect(admitted(50_000)).toEqual([true, true, true]);
  expect(admitted(750_000)).toEqual([true, true, false]);
  world.hasMemoryPressure = true;
  expect(admitted(9999)).toEqual([true, true, true]);
  expect(admitted(10_000)).toEqual([true, true, false]);
  world.queued = 20_000;
  expect(admitted(25_000)).toEqual([true, true, true]);
  world.hasMemory = false;
  expect(admitted(50_000)).toEqual([true, false, false]);
});
