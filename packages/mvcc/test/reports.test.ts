import { afterEach, describe, expect, it, vi } from "vitest";
import { BackendExecutor } from "../src/backend/executor.js";
import { takeSlice } from "../src/backend/rewrite/rewrite-slices.js";
import { Rewriter } from "../src/backend/rewrite/rewriter.js";
import { ThreadThrottle } from "../src/backend/threads/thread-throttle.js";
import { Buckets } from "../src/write-buffer/buckets.js";
import type { MvccPorts } from "../src/index.js";
import { TopKSelection, selectedBytes } from "../src/read/top-k-selection.js";
import { buildRecorder, errorWith, follow } from "./jobs/support.js";
import { buildPorts, bytes, mustOpen, nextEntry, removeScratch, scratchDirectory, text } from "./support/open.js";
import { compact, everything, put } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** A store whose jobs that write fail with `disk.code`, if there is one. */
function open(other: Partial<MvccPorts> = {}) {
  const { ports, lines, clock } = buildRecorder();
  const disk: { code?: string | undefined } = {};
  const [path, fatal] = [`${scratchDirectory()}/db`, vi.fn()];
  const scheduleWrite: MvccPorts["scheduleWrite"] = (run, fail) => (disk.code ? fail(errorWith(disk.code)) : run());
  const store = mustOpen({ path }, buildPorts({ ...ports, fatal, scheduleWrite, ...other }));
  put(store, "a", "1");
  return { store, disk, lines, clock, path, fatal };
}

describe("a store whose writes fail", () => {
  it.each([
    ["SQLITE_FULL", true],
    ["SQLITE_LOCKED_X", false],
  ])("with %s logs the start and the end once", async (code, isFull) => {
    const { store, disk, lines, clock, path } = open();
    disk.code = code;
    await expect(store.flush()).rejects.toMatchObject({ fault: { path, reason: code } });
    clock.advance(5000);
    expect(store.isDiskFull()).toBe(isFull);
    disk.code = undefined;
    clock.advance(5000);
    expect([store.isDiskFull(), ...lines]).toEqual([
      false,
      ["warn: the database cannot be written; trying again", { path, job: "flush", error: code }],
      ["info: the database is written again", { path }],
    ]);
    await store.close();
  });

  it("for good stops once, and refuses all work on the file with that error", async () => {
    const { store, disk, lines, fatal } = open();
    disk.code = "SQLITE_IOERR_FSYNC";
    const error = await follow(store.flush())();
    expect([error, lines]).toMatchObject([{ fault: { code: "mvcc/io" } }, []]);
    const later = [store.checkpoint(), store.scrub(), store.defragment(), store.liveBackup(), store.upgradeFormat()];
    for (const outcome of later.map(follow)) expect(await outcome()).toBe(error);
    expect(fatal.mock.calls).toEqual([[error]]);
    await store.close();
  });

  it.each([false, true])("reports damage that a hash finds, to a port if there is one: %s", async (hasPort) => {
    const corrupt = vi.fn();
    const { store, lines, path } = open(hasPort ? { damaged: corrupt } : {});
    await store.flush();
    vi.spyOn(BackendExecutor.prototype, "run").mockImplementationOnce(() => {
      throw errorWith("SQLITE_CORRUPT");
    });
    const error = await follow(store.hash())();
    const line = ["error: the database is corrupt", { path, job: "hash", error: "SQLITE_CORRUPT" }];
    expect([lines, corrupt.mock.calls]).toEqual(hasPort ? [[], [[error]]] : [[line], []]);
    await store.close();
  });
});

describe("a store", () => {
  it("refuses an entry twice, a second transaction, and attachments after a change", async () => {
    const { store } = open();
    expect(() => store.markApplied(store.applied)).toThrow(/in order|after/);
    expect(() => store.attachments()).toThrow("before anything is applied");
    const transaction = store.begin(nextEntry(store));
    expect(() => store.markApplied(nextEntry(store))).toThrow(/transaction/);
    transaction.abort();
    await store.close();
    await expect(store.scrub()).rejects.toMatchObject({ fault: { code: "mvcc/closed" } });
  });

  it("has no record before its first revision or its compaction", async () => {
    const { store } = open();
    put(store, "a", "2");
    put(store, "a", "3");
    const known = () => [0, 1, 2, 3].map((at) => store.recordAt(bytes("a"), at as never) !== undefined);
    expect(known()).toEqual([false, false, true, true]);
    compact(store, 3);
    expect(known()).toEqual([false, false, false, true]);
    await store.close();
  });

  it("asks for room for what is in its file and in memory before a copy for a peer", async () => {
    const { store } = open();
    const check = vi.spyOn(store.owner, "checkSpaceForPeer");
    await store.checkSpaceForPeer();
    expect(store.writeBufferBytes()).toBeGreaterThan(0);
    expect(check.mock.calls).toEqual([[store.size().inUseBytes + store.writeBufferBytes()]]);
    await store.close();
  });

  it("ends a cursor's chunk at the record that reaches a limit, and refuses a closed cursor", async () => {
    const { store } = open();
    for (const key of "bcd") put(store, key, "1");
    const size = store.range({ range: everything }).records[0]?.length as number;
    const cursor = store.openRange({ range: everything });
    const chunks = [size, size + 1, 1].map((maxBytes) => cursor.next({ maxRecords: 9, maxBytes }));
    expect(chunks.map(({ records, done }) => `${records.length} ${done}`)).toEqual(["1 false", "2 false", "1 true"]);
    cursor.close();
    cursor.close();
    expect(() => cursor.next({ maxRecords: 1, maxBytes: 1 })).toThrow("closed");
    await store.close();
  });
});

it("a selection keeps the first records that fit, one at least, and none behind one that it has dropped", () => {
  const sort = { order: "ascend", target: "key" } as const;
  const select = (budget: number, ...offers: [string, number][]) => {
    const selection = new TopKSelection(sort, { after: undefined, count: 9, bytes: budget });
    for (const [record, position] of offers) selection.offer(bytes(record), position);
    return [0, 1, 2].map(() => selection.takeLast()?.record ?? "-").join("");
  };
  expect([selectedBytes("ab", sort), selectedBytes("ab", { ...sort, target: "value" })]).toEqual([114, 116]);
  expect([226, 225, 1].map((budget) => select(budget, ["c", 3], ["a", 1], ["b", 2]))).toEqual(["ba-", "a--", "a--"]);
  expect(select(226, ["a", 1], ["bb", 2], ["c", 3])).toBe("a--");
});

it("the content of the side tables is sorted, and leaves out empty tables", () => {
  const rows = ["b2y", "a3z", "b1x", "b3w"].map(([bucket = "", key = "", value = ""]) => ({
    bucket,
    key,
    value: bytes(value),
  }));
  const buckets = new Buckets(rows);
  buckets.get("empty");
  expect(text(buckets.content())).toBe("a3zb1x2y3w");
});

it("a slice of a rewrite ends with the row that reaches 4 MiB", () => {
  const memory = new Uint8Array(2 ** 21);
  const rowsOf = (length: number) => takeSlice(Array(4).fill([memory.subarray(0, length)]), () => {});
  expect([2 ** 21, 2 ** 21 - 1, 1].map(rowsOf)).toEqual([2, 3, 4]);
});

it("a rewrite that has not begun, or cannot, says why", () => {
  const path = scratchDirectory();
  const size = { pages: 10, freePages: 2, unusedPages: 0, pageBytes: 1000 } as never;
  const noSpace = { kind: "no-space", neededBytes: expect.toSatisfy((needed) => needed > 8000) };
  const failWith = (code: string) => () => {
    throw errorWith(code);
  };
  const begin = (freeBytes: () => number) => new Rewriter(path, freeBytes).begin({} as never, size, undefined);
  expect([new Rewriter(path, () => 1e12).advance(size), begin(() => 8000), begin(failWith("ENOSPC"))]).toEqual([
    noSpace,
    noSpace,
    noSpace,
  ]);
  expect(begin(failWith("EIO"))).toEqual({ kind: "failed", fault: { code: "mvcc/io", path, reason: "EIO" } });
});

it("a paced thread rests for its work, a millisecond at least, and not for the time that it was idle", () => {
  let nowMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const wait = vi.spyOn(Atomics, "wait").mockReturnValue("timed-out");
  const memory = new SharedArrayBuffer(8);
  const [pace, unpaced] = [new ThreadThrottle(memory), new ThreadThrottle(undefined)];
  for (const workMs of [1, 1, 1, 5]) {
    new Int32Array(memory).fill(50); // percent
    pace.idle(() => {
      nowMs += 100;
    });
    nowMs += workMs;
    pace.pause();
    unpaced.pause();
  }
  expect(wait.mock.calls.map((call) => call[3])).toEqual([1, 3]);
});
