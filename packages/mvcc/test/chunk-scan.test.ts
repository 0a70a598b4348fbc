import { createHash } from "node:crypto";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { DatabaseFile } from "../src/backend/file/database-file.js";
import { BackendReader } from "../src/backend/query/reader.js";
import type { Mvcc, MvccOptions, RangeQuery } from "../src/index.js";
import { defaultReadMemory } from "../src/read/read-budget.js";
import { buildPorts, ManualClock, mustOpen, realClock, removeScratch } from "./support/open.js";
import { ChunkRead } from "./support/chunk-read.js";
import { compact, everything, oneKey, put, remove } from "./support/write.js";

const stores: Mvcc[] = [];
afterEach(async () => {
  vi.restoreAllMocks();
  for (const store of stores.splice(0)) await store.close();
  removeScratch();
});

const keyOf = (i: number): string => `k${String(i).padStart(4, "0")}`;
const noise = (seed: number, outputLength: number) =>
  createHash("shake128", { outputLength }).update(`${seed}`).digest();
/** Every other one is compressible. */
const valueFor = (i: number, bytes = 3000): string =>
  i % 2 === 0 ? noise(i, bytes).toString("latin1") : noise(i, bytes / 2).toString("hex");
const isSame = (a: readonly Uint8Array[], b: readonly Uint8Array[]): boolean =>
  a.length === b.length && Buffer.concat(a).equals(Buffer.concat(b));

async function filled(keys: number, options: Partial<MvccOptions> = {}, ports = buildPorts({ clock: realClock })) {
  const store = mustOpen({ storeThread: true, ...options }, ports);
  stores.push(store);
  for (let i = 0; i < keys; i++) put(store, keyOf(i), valueFor(i));
  await store.flush();
  return store;
}

function begin(store: Mvcc, query: Partial<RangeQuery> = {}) {
  const memory = { ...defaultReadMemory, stepBytes: () => 20_000 };
  const snapshot = store.openSnapshot({ oldest: query.revision, memory });
  return new ChunkRead(snapshot, { range: everything, ...query });
}

describe("a long range of large records", () => {
  it("is fetched by threads at its revision, while the store is written, defragmented and compacted", async () => {
    const store = await filled(1300);
    const { revision, records } = store.range({ range: everything });
    const change = (first: number) => {
      for (let i = first; i < 1300; i += 50) {
        for (let version = 0; version < 10; version++) put(store, keyOf(i), "newer");
        remove(store, oneKey(keyOf(i + 1)));
        put(store, `${keyOf(i)}-new`, valueFor(i));
      }
    };
    const [ownChunks, ownRecords] = [
      vi.spyOn(BackendReader.prototype, "readChunk"),
      vi.spyOn(BackendReader.prototype, "record"),
    ];
    change(10);
    const read = begin(store, { revision });
    while (read.records.length < 200) await read.step();
    await store.defragment();
    change(20);
    compact(store, store.revision);
    await store.flush();
    change(30);
    expect(await read.finish()).toEqual({ count: 1300, more: false });
    expect(isSame(read.records, records)).toBe(true);
    expect([read.inPieces, ownChunks.mock.calls.length, ownRecords.mock.calls.length]).toEqual([1296, 0, 0]);
  });

  it("keeps its pieces small where records grow, and leaves small records to the blocks", async () => {
    const store = await filled(60);
    for (let i = 60; i < 80; i++) put(store, keyOf(i), valueFor(i, 50_000));
    for (let i = 80; i < 3000; i++) put(store, keyOf(i), "small");
    await store.flush();
    const read = begin(store);
    await read.finish();
    expect(isSame(read.records, store.range({ range: everything }).records)).toBe(true);
    expect(read.pieceBytesMax).toBeGreaterThan(50_000);
    expect(read.pieceBytesMax).toBeLessThan(81_000);
    expect(read.inPieces).toBeLessThan(500);
  });

  it("goes on when paused readers hold all memory, and later takes theirs", async () => {
    const clock = new ManualClock();
    const store = await filled(100, { storeThread: false, readAheadBytes: 10_000 }, buildPorts({ clock }));
    const tick = () => clock.advance(0);
    const [paused, early, late] = [begin(store), begin(store), begin(store)];
    while (paused.waits < 3) await paused.step(tick);
    await early.finish(tick);
    clock.advance(500);
    await late.finish(tick);
    await paused.finish(tick);
    expect([early.waits, late.waits > 10]).toEqual([0, true]);
    const { records } = store.range({ range: everything });
    for (const read of [paused, early, late]) expect(isSame(read.records, records)).toBe(true);
  });

  it.each([
    ["is altered", "UPDATE history SET record = unhex(hex(substr(record, 1, 99)) || hex(substr(record, 99)))"],
    ["belongs to another key", "UPDATE history SET record = (SELECT record FROM history WHERE seq = 7)"],
    ["is missing", "DELETE FROM history"],
  ])("fails at a record that %s", async (_, corruption) => {
    const store = await filled(100);
    new Database(store.replicaLocation.path).exec(`${corruption} WHERE seq = 60`).close();
    put(store, "z", "makes the store read the new state");
    await store.flush();
    const read = begin(store);
    await expect(read.finish()).rejects.toThrow("mvcc/corrupt");
    expect([read.inPieces > 0, read.records.length < 60]).toEqual([true, true]);
  });

  it.each([1_000_000, 100_000_000])("follows a preload of at most %d bytes", async (preloadBytes) => {
    const before = await filled(600);
    await before.close();
    const reads = vi.spyOn(DatabaseFile.prototype, "read").mock;
    const store = await filled(0, { path: before.replicaLocation.path, preloadBytes });
    const read = begin(store);
    const chunks = Math.ceil(Math.min(preloadBytes, store.size().totalBytes) / 262_144);
    await read.step();
    // Only a preload of the whole file is worth waiting for.
    if (preloadBytes > store.size().totalBytes) expect(reads.calls).toHaveLength(chunks);
    expect(await read.finish()).toMatchObject({ count: 600 });
    await vi.waitUntil(() => reads.calls.length >= chunks, 60_000);
    expect(reads.calls.map(([, at]) => at)).toEqual(Array.from({ length: chunks }, (_, i) => i * 262_144));
  });

  it("ends when the store is closed", async () => {
    const store = await filled(100);
    const read = begin(store);
    while (read.inPieces === 0) await read.step();
    await store.close();
    await expect(read.finish()).rejects.toThrow("mvcc/closed");
  });
});
