import type { Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { Block } from "../src/record/block.js";
import { BlockCache } from "../src/cache/block-cache.js";
import { Partitions } from "../src/backend/format/partitions.js";
import type { BackendReader } from "../src/backend/query/reader.js";
import type { Latin1Span } from "../src/record/key-range.js";
import { encodeRecord, keyLatin1Of } from "../src/record/record.js";
import { bytes } from "./support/open.js";

const slab = new ByteSlab();
const numbers = { createRevision: 2 as Revision, modRevision: 300 as Revision, version: 200, lease: undefined };
const recordOf = (key: string, value: string): Uint8Array => encodeRecord(slab, bytes(key), bytes(value), numbers);

/** Ten fences of 100 keys with values of 100 bytes: about 12 kB a fence. */
function build(bytesMax: number) {
  const partitions = new Partitions(
    Array.from({ length: 10 }, (_, i) => ({ key: i === 0 ? "" : `k${i}`, count: 100 })),
  );
  const loads: string[] = [];
  const latest = (span: Latin1Span): Block => {
    loads.push(span.start);
    const records = Buffer.concat(
      Array.from({ length: 100 }, (_, i) =>
        recordOf(`${span.start || "k0"}/${String(i).padStart(2, "0")}`, "v".repeat(100)),
      ),
    );
    return new Block(records);
  };
  /** Places of the large records that were read. */
  const asked: number[] = [];
  const record = (rowId: number): Uint8Array => {
    asked.push(rowId);
    return new Uint8Array(200_000).fill(rowId);
  };
  const reader = { latest, record } as unknown as BackendReader;
  const cache = new BlockCache({ partitions, reader, file: undefined }, { bytesMax, lastRowId: 1000 });
  return { cache, loads, asked };
}

const edits = (touched: number[]) => ({
  counts: new Float64Array(0),
  splices: [],
  touched: Float64Array.from(touched),
});

describe("Block", () => {
  it("finds keys and cuts records, long and odd ones included", () => {
    const keys = ["\n", "\n\n", "a", `b${"long".repeat(50)}`, "c\xff", "\xff"];
    const values = ["", "\n\n\n", "x".repeat(300), "\n", "\x0a\x01a", "z"];
    const block = new Block(Buffer.concat(keys.map((key, i) => recordOf(key, values[i] as string))));
    expect(block.records(0, 99).map(keyLatin1Of)).toEqual(keys);
    keys.forEach((key, i) => {
      expect(block.lowerBound(key)).toBe(i);
      expect(Buffer.from(block.find(key) ?? []).equals(recordOf(key, values[i] as string))).toBe(true);
    });
    expect(["", "b", "d", "\xff\0"].map((key) => [block.lowerBound(key), block.find(key)])).toEqual([
      [0, undefined],
      [3, undefined],
      [5, undefined],
      [6, undefined],
    ]);
  });

  it("finds the place of any key among keys with common prefixes", async () => {
    const key = fc.string({ unit: fc.constantFrom("\0", "a", "\xff"), minLength: 1, maxLength: 6 });
    const prefix = fc.constantFrom("", "/registry/", "p".repeat(125));
    await fc.assert(
      fc.property(prefix, fc.uniqueArray(key, { maxLength: 40, size: "max" }), key, (start, ends, other) => {
        const keys = ends.map((end) => start + end).sort();
        const block = new Block(Buffer.concat(keys.map((one) => recordOf(one, "v"))));
        for (const wanted of [...keys, start + other, start, other]) {
          expect(block.lowerBound(wanted)).toBe(keys.filter((one) => one < wanted).length);
          expect(block.find(wanted) !== undefined).toBe(keys.includes(wanted));
        }
      }),
    );
  });
});

describe("BlockCache", () => {
  it("loads a block when reads in part have cost as much, and keeps it", () => {
    const { cache, loads } = build(1e6);
    for (let i = 0; i < 99; i++) expect(cache.forPartialRead(3, 1)).toBeUndefined();
    expect(cache.forPartialRead(3, 1)?.length).toBe(100);
    expect(cache.forPartialRead(3, 1)?.find("k3/42")).toBeDefined();
    expect(cache.forPartialRead(4, 60)).toBeUndefined();
    expect(cache.forPartialRead(4, 60)?.length).toBe(100);
    expect(loads).toEqual(["k3", "k4"]);
  });

  it("loads a fence that is read as a whole at once", () => {
    const { cache, loads } = build(1e6);
    expect(cache.forWholeRead(0)?.length).toBe(100);
    expect(cache.forPartialRead(0, 1)?.length).toBe(100);
    expect(loads).toEqual([""]);
  });

  it("forgets what a flush has written into", () => {
    const { cache, loads } = build(1e6);
    for (const place of [1, 2, 3]) cache.forWholeRead(place);
    cache.apply(edits([2]), 1001);
    expect(
      [cache.forPartialRead(1, 1), cache.forPartialRead(2, 1), cache.forPartialRead(3, 1)].map(
        (block) => block !== undefined,
      ),
    ).toEqual([true, false, true]);
    const splice = {
      at: 1,
      remove: 1,
      insert: [
        { key: "k1", count: 50 },
        { key: "k1/50", count: 50 },
      ],
    };
    cache.apply({ ...edits([1]), splices: [splice] }, 1002);
    expect([0, 1, 2, 3, 4, 5].map((place) => cache.forPartialRead(place, 1) !== undefined)).toEqual([
      false,
      false,
      false,
      false,
      true,
      false,
    ]);
    expect(loads).toEqual(["k1", "k2", "k3"]);
  });

  it("stays within its bytes and lets go what is read least", () => {
    const { cache, loads } = build(60_000);
    for (let i = 0; i < 500; i++) cache.forPartialRead(7, 1);
    for (let round = 0; round < 3; round++) for (let place = 0; place < 7; place++) cache.forWholeRead(place);
    expect(cache.bytes).toBeLessThanOrEqual(60_000);
    expect(cache.bytes).toBeGreaterThan(30_000);
    expect(loads.filter((start) => start === "k7")).toHaveLength(1);
    expect(loads.length).toBeGreaterThan(10);
  });

  it("keeps nothing when it may not", () => {
    const { cache, loads } = build(0);
    expect(cache.forWholeRead(1)).toBeUndefined();
    expect(loads).toEqual([]);
  });

  it("keeps records that are too large for blocks, within the same bytes", () => {
    const { cache, loads, asked } = build(1e6);
    cache.forWholeRead(1);
    for (const seq of [1, 2, 3, 1, 2, 3, 1]) expect(cache.largeRecord(seq)?.[0]).toBe(seq);
    expect(asked).toEqual([1, 2, 3]);
    cache.largeRecord(4);
    cache.largeRecord(1);
    expect(asked).toEqual([1, 2, 3, 4]);
    cache.largeRecord(2);
    expect(asked).toEqual([1, 2, 3, 4, 2]);
    cache.forWholeRead(1);
    expect(loads).toEqual(["k1"]);
  });
});

describe("the choices of a BlockCache", () => {
  const blockOf = (...keys: string[]) => new Block(Buffer.concat(keys.map((key) => recordOf(key, "v"))));
  const weight = blockOf("a").memoryBytes;

  /** Ten fences that claim 64 keys, above a reader and a file that pretend. */
  function open({ bytesMax = 4 * weight, hasFile = true } = {}) {
    const partitions = new Partitions(Array.from({ length: 10 }, (_, i) => ({ key: `${i}`, count: i === 9 ? 0 : 64 })));
    const reader = {
      latest: vi.fn(() => blockOf("a")),
      changedSince: vi.fn(),
      record: (seq: number) => new Uint8Array(seq),
    };
    const file = {
      hasFreeSpace: vi.fn(() => true),
      store: vi.fn((block) => ({ block })),
      load: vi.fn(({ block }) => block),
      drop: vi.fn(),
      find: vi.fn(),
      close: vi.fn(),
    };
    const requestPrefetch = vi.fn();
    const cache = new BlockCache({ partitions, reader, file: hasFile ? file : undefined, requestPrefetch } as never, {
      bytesMax,
      lastRowId: 1,
    });
    return { cache, reader, file, want: requestPrefetch };
  }

  it("wants a block gathered from a 32nd of its cost on, and halves that cost after 65,536 rows", () => {
    const { cache, want } = open();
    const wantsAfter = (at: number, rows: number) => [cache.forPartialRead(at, rows), want.mock.calls.length][1];
    expect([
      wantsAfter(1, 1),
      wantsAfter(1, 1),
      wantsAfter(2, 1),
      wantsAfter(0, 65_533),
      wantsAfter(2, 1),
      wantsAfter(1, 1),
    ]).toEqual([0, 1, 1, 1, 1, 2]);
  });

  it("has a span gathered only once, if it fits and the file has space", () => {
    const { cache, file } = open();
    cache.keep(1, blockOf("a"));
    cache.keep(1, blockOf("b"));
    cache.keep(2, undefined);
    expect([1, 2, 3, 9].map((at) => cache.spanToPrefetch(at))).toEqual([
      undefined,
      undefined,
      { start: "3", end: "4" },
      { start: "9" },
    ]);
    expect([
      file.store.mock.calls.length,
      cache.isUncacheable(1),
      cache.isUncacheable(2),
      cache.forWholeRead(2),
    ]).toEqual([1, false, true, undefined]);
    cache.apply(edits([2]), 2);
    expect(cache.spanToPrefetch(2)).toBeDefined();
    file.hasFreeSpace.mockReturnValue(false);
    expect([cache.spanToPrefetch(3), open({ hasFile: false }).cache.spanToPrefetch(3)]).toEqual([undefined, undefined]);
  });

  it("reads a block in the file until that has cost twice its keys, and drops its slot with its fence", () => {
    const { cache, file, reader } = open();
    cache.keep(1, blockOf("a"));
    for (let i = 0; i < 130; i++) cache.find(1, bytes("a"), "a");
    expect([file.find.mock.calls.length, reader.latest.mock.calls.length, cache.bytes]).toEqual([128, 0, weight]);
    cache.apply({ ...edits([]), splices: [{ at: 1, remove: 2, insert: [] }] }, 2);
    cache.close();
    expect([file.drop.mock.calls.length, file.close.mock.calls.length, cache.bytes]).toEqual([1, 1, 0]);
  });

  it.each([
    [0, 1],
    [1, 2],
  ])("renews a block from its changes, unless keys were deleted: %d", (deleted, loads) => {
    const { cache, reader } = open({ bytesMax: 100 * weight });
    cache.forWholeRead(1);
    cache.apply(edits([1]), 2);
    reader.changedSince.mockReturnValue({ changed: blockOf("b"), unchanged: 1 - deleted });
    expect([cache.forWholeRead(1)?.length, reader.latest.mock.calls.length]).toEqual([2 - deleted, loads]);
    expect(reader.changedSince.mock.calls).toEqual([[{ start: "1", end: "2" }, 1]]);
  });

  it("loads no block of an empty fence, none above a quarter of its bytes, and none that is damaged", () => {
    const [{ cache, reader }, small] = [open(), open({ bytesMax: 4 * weight - 1 }).cache];
    const failWith = (code: string) =>
      reader.latest.mockImplementationOnce(() => {
        throw Object.assign(new Error(code), { code });
      });
    expect([
      cache.forWholeRead(9),
      cache.forWholeRead(0)?.length,
      small.forWholeRead(0),
      small.isUncacheable(0),
    ]).toEqual([undefined, 1, undefined, true]);
    failWith("SQLITE_CORRUPT");
    expect([cache.forWholeRead(1), cache.isUncacheable(1)]).toEqual([undefined, true]);
    failWith("EIO");
    expect(() => cache.forWholeRead(2)).toThrow("EIO");
  });

  it("keeps the large records that were read last in three quarters of its bytes", () => {
    const { cache } = open({ bytesMax: 8 });
    for (const seq of [1, 2, 3, 1]) cache.largeRecord(seq);
    expect(cache.largeBytes).toBe(6);
    cache.largeRecord(4);
    expect([cache.largeBytes, ...[1, 2, 3, 4].map((seq) => cache.cachedLargeRecord(seq)?.length)]).toEqual([
      5,
      1,
      undefined,
      undefined,
      4,
    ]);
    cache.clear();
    expect([cache.largeBytes, cache.cachedLargeRecord(4)]).toEqual([0, undefined]);
  });
});
