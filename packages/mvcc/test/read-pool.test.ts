import { afterEach, describe, expect, it, vi } from "vitest";
import { FileGuard } from "../src/backend/file/file-guard.js";
import { type ChunkRequest, ChunkReader } from "../src/backend/query/chunk-reader.js";
import { type FromReader, startReadThread } from "../src/backend/threads/read-thread.js";
import type { BackendReader } from "../src/backend/query/reader.js";
import { withCheckedDatabase } from "../src/backend/format/schema.js";
import { ReadPool } from "../src/read/read-pool.js";
import { bytes, ManualClock, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { put } from "./support/write.js";

afterEach(removeScratch);

class FakeThread {
  readonly queue: { request: ChunkRequest; done(response: FromReader): void }[] = [];
  isClosed = false;
  hasExited = false;

  get pending(): number {
    return this.queue.length;
  }

  read(request: ChunkRequest, done: (response: FromReader) => void): void {
    this.queue.push({ request, done });
  }

  async close(): Promise<void> {
    this.isClosed = true;
  }
}

const limits = { bytes: 1000, threads: 4, cores: 8, fromBytes: 0 };

function open(other: Partial<typeof limits> = {}, hasSpareThread = () => true) {
  const clock = new ManualClock();
  const threads: FakeThread[] = [];
  const startThread = () => threads[threads.push(new FakeThread()) - 1] as FakeThread;
  const disk = { ms: 0, blocks: 0, total: 0 };
  const chunk = () => {
    clock.advance(disk.ms);
    disk.total += disk.blocks;
  };
  const parts = {
    reader: { readChunk: chunk } as unknown as BackendReader,
    startThread,
    clock,
    diskBlocksRead: () => disk.total,
  };
  const pool = new ReadPool({ ...parts, hasSpareThread }, { ...limits, ...other });
  const readSome = (blockedMs: number) => {
    for (let i = 0; i < 10; i++) pool.read({ kind: "lengths", rows: [1] }, 1);
    for (const { done } of threads.flatMap(({ queue }) => queue.splice(0)))
      done({ chunk: { lengths: [1] }, blockedMs });
  };
  return { pool, clock, threads, readSome, disk };
}

describe("the pool of reader threads", () => {
  it.each([
    [0.01, 2],
    [1, 5],
  ])("has, at %d ms a record, %d threads, and ends them when they are idle", (blockedMs, count) => {
    const { pool, clock, threads, readSome } = open();
    readSome(blockedMs);
    readSome(blockedMs);
    pool.prefetch([bytes("a")]);
    clock.advance(30_000);
    pool.prefetch([bytes("a")]);
    expect(threads.map(({ isClosed }) => isClosed)).toEqual(Array(count).fill(true));
  });

  it.each([
    [1, 1],
    [2, 2],
    [3, 2],
  ])("has, on %d cores, %d threads until the disk is slow", (cores, count) => {
    const { threads, readSome } = open({ cores });
    readSome(1);
    expect(threads).toHaveLength(count);
    readSome(1);
    expect(threads).toHaveLength(4);
  });

  it("starts no thread for a small store, and reads it in small pieces", () => {
    const { pool, threads, readSome } = open({ bytes: 2 ** 24, fromBytes: 5000 });
    const usedAt = (storeBytes: number) => {
      pool.storeBytes = storeBytes;
      readSome(0);
      return [threads.length, pool.chunkBytes(2 ** 18)];
    };
    expect(usedAt(4999)).toEqual([0, 2 ** 18]);
    expect(usedAt(5000)).toEqual([2, 2 ** 20]);
  });

  it.each([
    ["a slow disk", { ms: 20, blocks: 8 }, 1],
    ["a fast disk", { ms: 1, blocks: 8 }, 0],
    ["a CPU limit", { ms: 100, blocks: 0 }, 0],
  ])("decides after one piece whether a small store needs a thread: %s", (_, cost, count) => {
    const { pool, threads, disk } = open({ fromBytes: 5000 });
    Object.assign(disk, cost);
    pool.read({ kind: "lengths", rows: [1] }, 1).take();
    pool.read({ kind: "lengths", rows: [2] }, 1);
    expect([threads.length, pool.mayReadAhead]).toEqual([count, count > 0]);
  });

  it("gives a small store on a slow disk one thread, which only keeps its reads off the caller", () => {
    const { pool, threads, disk, readSome } = open({ fromBytes: 5000, cores: 2 });
    Object.assign(disk, { ms: 20, blocks: 8 });
    pool.read({ kind: "lengths", rows: [1] }, 1).take();
    readSome(1);
    readSome(1);
    pool.prefetch([bytes("a")]);
    expect(threads).toHaveLength(1);
  });

  it("starts no thread while copies take all that the memory allows, also on a slow disk", () => {
    let isCopying = true;
    const { pool, threads, disk } = open({}, () => !isCopying);
    Object.assign(disk, { ms: 20, blocks: 8 });
    for (const row of [1, 2]) pool.read({ kind: "lengths", rows: [row] }, 1).take();
    expect(threads).toHaveLength(0);
    isCopying = false;
    pool.read({ kind: "lengths", rows: [3] }, 1);
    expect(threads).toHaveLength(1);
  });

  it("overlaps no reads while writes need the disk too", () => {
    const { pool, clock, threads, readSome } = open();
    const busyThreads = (): number => {
      for (let i = 0; i < 10; i++) pool.read({ kind: "lengths", rows: [1] }, 1);
      const count = threads.filter(({ queue }) => queue.length > 0).length;
      readSome(1);
      return count;
    };
    const prefetch = (blockedMs: number): void => {
      pool.prefetch([bytes("a")]);
      for (const { done } of threads.flatMap(({ queue }) => queue.splice(0)))
        done({ chunk: { lengths: [] }, blockedMs });
    };
    readSome(1);
    prefetch(10);
    expect(busyThreads()).toBe(4);
    prefetch(100);
    expect(busyThreads()).toBe(1);
    clock.advance(500);
    expect(busyThreads()).toBe(4);
  });

  it("replaces a thread that has died, after a pause", async () => {
    const clock = new ManualClock();
    const reader = {} as BackendReader;
    const missing = { path: `${scratchDirectory()}/db`, guard: new FileGuard().memory };
    const next = new FakeThread();
    const startThread = vi
      .fn()
      .mockReturnValueOnce(startReadThread(missing, reader, () => {}))
      .mockReturnValue(next);
    const parts = { reader, startThread, clock, diskBlocksRead: () => 0, hasSpareThread: () => true };
    const pool = new ReadPool(parts, { ...limits, threads: 1 });
    const read = () => pool.read({ kind: "lengths", rows: [1] }, 1);
    await new Promise<void>((resolve) => read().wait?.(resolve));
    expect(read().wait).toBeUndefined();
    clock.advance(5000);
    read();
    expect(next.pending).toBe(1);
    await pool.close();
  });

  it("replaces a prefetching thread that has died", () => {
    const { pool, clock, threads } = open();
    pool.setPreload({ restBytes: 1e9, ended: new Promise(() => {}) });
    for (let i = 0; i < 3; i++) {
      pool.prefetch([bytes("a")]);
      for (const thread of threads) thread.hasExited = true;
      clock.advance(5000);
    }
    expect(threads.map(({ pending }) => pending)).toEqual([1, 1]);
  });

  it("prefetches a bounded number of keys during a preload", async () => {
    const { pool, threads } = open();
    pool.setPreload({ restBytes: 1e9, ended: new Promise(() => {}) });
    for (let i = 0; i < 20; i++) pool.prefetch(Array(20).fill(bytes("a")));
    const request = { kind: "latest", keys: Array(16).fill("a") } as const;
    expect(threads.flatMap(({ queue }) => queue.map((read) => read.request))).toEqual(Array(16).fill(request));

    const store = mustOpen();
    put(store, "a", "1");
    await store.close();
    const chunk = withCheckedDatabase(store.replicaLocation.path, (db) =>
      new ChunkReader(db).read(request, { acceptsUnchecked: false }),
    );
    expect(chunk).toEqual({ lengths: [] });
  });
});

it("reports a row of a piece that is missing from the file", async () => {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path });
  put(store, "a", "1");
  await store.close();
  const request: ChunkRequest = { kind: "records", rows: [1, 2], bytesMax: 1000 };
  expect(() =>
    withCheckedDatabase(path, (db) => new ChunkReader(db).read(request, { acceptsUnchecked: false })),
  ).toThrow("a record that is missing");
});

describe("a piece that a thread reads", () => {
  const request: ChunkRequest = { kind: "lengths", rows: [1] };
  const respondWith = (size: number, blockedMs = 0): FromReader => ({
    chunk: { lengths: [1], bytes: new Uint8Array(size) },
    blockedMs,
  });
  const respond = (thread: FakeThread | undefined, value: FromReader) => thread?.queue.shift()?.done(value);

  it("counts as announced, then with its real size, and no longer once it is taken or has failed", () => {
    const { pool, threads } = open({ threads: 1 });
    const mayReadAfter = (_: unknown) => pool.mayReadAhead;
    const first = pool.read(request, 499);
    expect([mayReadAfter(first), mayReadAfter(respond(threads[0], respondWith(500)))]).toEqual([true, false]);
    expect([first.wait, first.take().bytes?.length, pool.mayReadAhead]).toEqual([undefined, 500, true]);
    first.drop();
    expect([mayReadAfter(pool.read(request, 500)), mayReadAfter(respond(threads[0], undefined))]).toEqual([
      false,
      true,
    ]);
  });

  it("wakes its reader, also one that asks late, but not one that has dropped it", async () => {
    const { pool, threads } = open({ threads: 1 });
    const woken: number[] = [];
    const chunks = [0, 1, 2, 3].map(() => pool.read(request, 200));
    const waits = chunks.map(
      ({ wait }, i) =>
        () =>
          wait?.(() => woken.push(i)),
    );
    for (const i of [0, 1]) waits[i]?.();
    chunks[1]?.drop();
    expect(pool.mayReadAhead).toBe(false);
    for (const _ of chunks) respond(threads[0], respondWith(200));
    for (const i of [2, 3]) waits[i]?.();
    chunks[3]?.drop();
    await Promise.resolve();
    expect([woken, pool.mayReadAhead]).toEqual([[0, 2], true]);
  });

  it("gives way after half a second if nobody takes it and memory is short", () => {
    const { pool, threads, clock } = open({ threads: 1 });
    const stale = pool.read(request, 1000);
    clock.advance(600);
    expect(pool.read(request, 1).wait).toBeUndefined();
    respond(threads[0], respondWith(1000));
    const mayReadAfter = (ms: number) => [clock.advance(ms), pool.mayReadAhead][1];
    expect([mayReadAfter(499), mayReadAfter(1), stale.take()]).toEqual([false, true, undefined]);
  });

  it.each([
    [Array(8).fill(0.11), 999, 3],
    [Array(8).fill(0.11), 1000, 2],
    [Array(8).fill(0.1), 0, 2],
    [[1, 1, 1, 1, 0, 1, 1, 1, 1, 1, 1, 1], 0, 2],
  ])("that was blocked for %j ms allows, %d ms later, %d threads", (blocked, ms, count) => {
    const { pool, threads, clock } = open({ threads: 3 });
    for (const blockedMs of blocked) {
      pool.read(request, 1);
      respond(threads[0], respondWith(1, blockedMs));
    }
    clock.advance(ms);
    for (let i = 0; i < 3 * count; i++) pool.read(request, 1);
    expect(threads.map(({ pending }) => pending)).toEqual(Array(count).fill(3));
  });

  it("is four steps long, within a sixteenth of the memory, unless steps are short", () => {
    const sizes = (bytes: number) => [131_071, 131_072].map((step) => open({ bytes }).pool.chunkBytes(step));
    expect([2 ** 30, 2 ** 22, 2 ** 20].flatMap(sizes)).toEqual([131_071, 2 ** 19, 131_071, 2 ** 18, 131_071, 2 ** 17]);
  });

  it("keeps its thread while there is use, is awaited by checkpoints, and gets none from a closed pool", async () => {
    const { pool, threads, clock } = open({ threads: 1 });
    for (const ms of [16_000, 28_999]) {
      pool.read(request, 1);
      clock.advance(ms);
    }
    expect([threads.length, threads[0]?.isClosed, pool.whenReadsEnded()]).toEqual([1, false, undefined]);
    Object.assign(threads[0] as FakeThread, { whenReadEnded: async () => "ended" });
    expect(await pool.whenReadsEnded()).toEqual(["ended"]);
    await pool.close();
    pool.setPreload({ restBytes: 1e9, ended: new Promise(() => {}) });
    pool.prefetch([bytes("a")]);
    expect([pool.read(request, 1).wait, threads.length, threads[0]?.isClosed]).toEqual([undefined, 1, true]);
  });
});

describe("a preload", () => {
  it("is waited for if its rest costs no more than reading the records", async () => {
    const { pool } = open();
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const resume = vi.fn();
    pool.setPreload({ restBytes: 2 ** 20, ended });
    pool.waitForPreload(4)?.(resume);
    expect([pool.waitForPreload(3), resume.mock.calls.length]).toEqual([undefined, 0]);
    resolve();
    await ended;
    expect([pool.waitForPreload(4), resume.mock.calls.length]).toEqual([undefined, 1]);
  });

  it.each([
    [2 ** 24 + 1, 2, "a", 1],
    [2 ** 24, 2, "a", 0],
    [2 ** 24 + 1, 1, "a", 0],
    [2 ** 24 + 1, 2, "", 0],
  ])("with %d bytes to go and %d threads allowed prefetches %j in %d threads", (restBytes, allowed, keys, count) => {
    const { pool, threads } = open({ threads: allowed });
    pool.setPreload({ restBytes, ended: new Promise(() => {}) });
    pool.prefetch([...keys].map(bytes));
    expect(threads).toHaveLength(count);
  });
});
