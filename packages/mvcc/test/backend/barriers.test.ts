import { statSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, expect, it, vi } from "vitest";
import { openReadSnapshot } from "../../src/backend/verify/live-check.js";
import { TransactionCount } from "../../src/backend/threads/transaction-count.js";
import { ReadPool } from "../../src/read/read-pool.js";
import { buildPorts, mustOpen, realClock, removeScratch } from "../support/open.js";
import { put } from "../support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

it("reuses SQLite's log beside reads that follow each other without a pause", async () => {
  const store = mustOpen({ storeThread: false }, buildPorts({ clock: realClock }));
  const { path } = store.replicaLocation;
  let reading = openReadSnapshot(path);
  vi.spyOn(ReadPool.prototype, "whenReadsEnded").mockImplementation(async () => {
    await nextTurn();
    reading.close();
    reading = openReadSnapshot(path);
  });
  const logBytes: number[] = [];
  for (let round = 0; round < 10; round++) {
    for (let i = 0; i < 100; i++) put(store, `k${i}`, `${round}`.padEnd(1000, `${i},`));
    await store.checkpoint();
    logBytes.push(statSync(`${path}-wal`).size);
  }
  await store.close();
  reading.close();
  expect(Math.max(...logBytes)).toBeLessThan(2 * Math.min(...logBytes));
});

it("waits only for a transaction that is open", async () => {
  const own = new TransactionCount();
  const other = new TransactionCount(own.memory);
  expect(await other.around(() => own.whenEnded())).toBe("ok");
  expect(() => other.around(() => expect.fail("unreadable"))).toThrow("unreadable");
  expect(own.whenEnded()).toBeUndefined();
});
