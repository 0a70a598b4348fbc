import { afterEach, describe, expect, it, vi } from "vitest";
import { FileGuard } from "../src/body/file/file-guard.js";
import { type PieceRequest, PieceReader } from "../src/body/read/piece-reader.js";
import { type FromReader, startReadThread } from "../src/body/threads/read-thread.js";
import type { BodyReader } from "../src/body/read/reader.js";
import { openWhole } from "../src/body/format/schema.js";
import { ReadPool } from "../src/read/read-pool.js";
import { bytes, ManualClock, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { put } from "./support/write.js";

afterEach(removeScratch);

class FakeThread {
  readonly queue: { request: PieceRequest; done(answer: FromReader): void }[] = [];
  isClosed = false;
  hasExited = false;

  get pending(): number {
    return this.queue.length;
  }

  read(request: PieceRequest, done: (answer: FromReader) => void): void {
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
  const piece = () => {
    clock.advance(disk.ms);
    disk.total += disk.blocks;
  };
  const parts = { reader: { piece } as unknown as BodyReader, startThread, clock, blocksRead: () => disk.total };
  const pool = new ReadPool({ ...parts, hasSpareThread }, { ...limits, ...other });
  const readSome = (blockedMs: number) => {
    for (let i = 0; i < 10; i++) pool.read({ kind: "lengths", rows: [1] }, 1);
    for (const { done } of threads.flatMap(({ queue }) => queue.splice(0)))
      done({ piece: { lengths: [1] }, blockedMs });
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
      return [threads.length, pool.pieceBytes(2 ** 18)];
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
        done({ piece: { lengths: [] }, blockedMs });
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
    const reader = {} as BodyReader;
    const missing = { path: `${scratchDirectory()}/db`, guard: new FileGuard().memory };
    const next = new FakeThread();
    const startThread = vi
      .fn()
      .mockReturnValueOnce(startReadThread(missing, reader, () => {}))
      .mockReturnValue(next);
    const parts = { reader, startThread, clock, blocksRead: () => 0, hasSpareThread: () => true };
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
    pool.notePreload({ restBytes: 1e9, ended: new Promise(() => {}) });
    for (let i = 0; i < 3; i++) {
      pool.prefetch([bytes("a")]);
      for (const thread of threads) thread.hasExited = true;
      clock.advance(5000);
    }
    expect(threads.map(({ pending }) => pending)).toEqual([1, 1]);
  });

  it("prefetches a bounded number of keys during a preload", async () => {
    const { pool, threads } = open();
    pool.notePreload({ restBytes: 1e9, ended: new Promise(() => {}) });
    for (let i = 0; i < 20; i++) pool.prefetch(Array(20).fill(bytes("a")));
    const request = { kind: "latest", keys: Array(16).fill("a") } as const;
    expect(threads.flatMap(({ queue }) => queue.map((read) => read.request))).toEqual(Array(16).fill(request));

    const store = mustOpen();
    put(store, "a", "1");
    await store.close();
    const piece = openWhole(store.mirrorPlace.path, (db) =>
      new PieceReader(db).read(request, { acceptsUnchecked: false }),
    );
    expect(piece).toEqual({ lengths: [] });
  });
});

it("reports a row of a piece that is missing from the file", async () => {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path });
  put(store, "a", "1");
  await store.close();
  const request: PieceRequest = { kind: "records", rows: [1, 2], bytesMax: 1000 };
  expect(() => openWhole(path, (db) => new PieceReader(db).read(request, { acceptsUnchecked: false }))).toThrow(
    "a record that is missing",
  );
});
