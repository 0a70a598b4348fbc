import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { ReturningWriters } from "../../../src/core/propose/returning-writers.js";

const entry = new Uint8Array(100);

/** Four writers who have come back at once for many rounds of 4 ms, and have just been answered. */
async function buildPool() {
  const clock = new SimulatedClock();
  const batches: number[] = [];
  const inbox = { push: () => batches.push(1), pushAll: ({ length }: readonly unknown[]) => batches.push(length) };
  const writers = new ReturningWriters(inbox, { clock });
  let serial = 0;
  const write = (count: number, data = entry) => {
    for (let i = 0; i < count; i++) writers.propose(++serial, data);
  };
  for (let round = 0; round < 60; round++) {
    write(4);
    await clock.advance(4);
    writers.answered(serial);
  }
  batches.length = 0;
  return { clock, batches, writers, write };
}

describe("ReturningWriters", () => {
  it("lets the writes go when the last one is back, and one more at once", async () => {
    const { batches, write, clock } = await buildPool();
    write(3);
    expect(batches).toEqual([]);
    write(2);
    expect([batches, clock.timerCount]).toEqual([[4, 1], 0]);
  });

  it("waits no longer than a round for one who stays away", async () => {
    const { batches, write, clock } = await buildPool();
    write(3);
    await clock.advance(4);
    expect(batches).toEqual([3]);
  });

  it("keeps nobody waiting after a pause", async () => {
    const { batches, write, clock } = await buildPool();
    await clock.advance(5);
    write(1);
    expect(batches).toEqual([1]);
  });

  it("keeps no large write waiting", async () => {
    const { batches, write } = await buildPool();
    write(1);
    write(1, new Uint8Array(100_000));
    expect(batches).toEqual([2]);
  });

  it("leaves no timer behind", async () => {
    const { writers, write, clock } = await buildPool();
    write(1);
    writers.stop();
    expect(clock.timerCount).toBe(0);
  });
});

type Load = { clients?: number; thinkMs?: number; strangersPerMs?: number; syncMs: number; tripMs?: number };

/** How long writes take in a model: a disk that syncs what has come meanwhile, and a way to other members. */
async function simulate({ clients = 0, thinkMs = 0.05, strangersPerMs, syncMs, tripMs = 0 }: Load, waits: boolean) {
  const clock = new SimulatedClock();
  const random = new SimulatedRandom(1);
  const drawMs = (meanMs: number) => -Math.log(random.integer(1, 1e6) / 1e6) * meanMs;
  const answers: (() => void)[] = [];
  const tookMs: number[] = [];
  let [taken, synced, answered, isSyncing] = [0, 0, 0, false];
  const take = (count: number) => {
    taken += count;
    if (isSyncing || synced === taken) return;
    isSyncing = true;
    const upTo = taken;
    clock.after(syncMs * 0.9 + drawMs(syncMs * 0.1), () => {
      [synced, isSyncing] = [upTo, false];
      take(0);
      clock.after(tripMs, () => {
        writers.answered(upTo);
        while (answered < upTo) answers[answered++]?.();
      });
    });
  };
  const writers = new ReturningWriters({ push: () => take(1), pushAll: ({ length }) => take(length) }, { clock });
  const write = (next?: () => void) => {
    const beganMs = clock.monotonicMs();
    const serial = answers.push(() => {
      tookMs.push(clock.monotonicMs() - beganMs);
      next?.();
    });
    if (waits) writers.propose(serial, entry);
    else take(1);
  };
  const client = (): void => void clock.after(drawMs(thinkMs), () => write(client));
  for (let i = 0; i < clients; i++) client();
  const stranger = (perMs: number): void => {
    write();
    clock.after(drawMs(1 / perMs), () => stranger(perMs));
  };
  if (strangersPerMs !== undefined) stranger(strangersPerMs);
  await clock.runUntil(() => tookMs.length >= 8000);
  return tookMs.reduce((sum, ms) => sum + ms) / tookMs.length;
}

describe("the mean time of a write, in simulated time, over that without waiting", () => {
  it.each([
    { load: { clients: 2, syncMs: 2 }, atMost: 0.6 },
    { load: { clients: 8, syncMs: 2 }, atMost: 0.6 },
    { load: { clients: 32, syncMs: 5 }, atMost: 0.6 },
    { load: { clients: 1, syncMs: 2 }, atMost: 1 },
    { load: { clients: 100, syncMs: 2 }, atMost: 1 },
    { load: { clients: 8, thinkMs: 2, syncMs: 1 }, atMost: 1.03 },
    { load: { clients: 8, thinkMs: 0.3, syncMs: 0.3, tripMs: 2 }, atMost: 1.03 },
    { load: { clients: 8, syncMs: 1, tripMs: 40 }, atMost: 1.03 },
    { load: { clients: 1, strangersPerMs: 0.5, syncMs: 1 }, atMost: 1.03 },
    { load: { strangersPerMs: 1, syncMs: 1 }, atMost: 1.03 },
    { load: { strangersPerMs: 3, syncMs: 0.3, tripMs: 2 }, atMost: 1.03 },
  ])("is at most $atMost for $load", async ({ load, atMost }) => {
    expect((await simulate(load, true)) / (await simulate(load, false))).toBeLessThanOrEqual(atMost);
  });
});
