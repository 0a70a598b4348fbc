import type { LeaseId, Revision } from "@quorate/common";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Memtable, BufferedVersion } from "../src/write-buffer/memtable.js";
import { latin1FromBytes } from "../src/record/key-range.js";
import { keyHashOf } from "../src/record/key-hash.js";
import { RecentKeys } from "../src/cache/recent-keys.js";
import { RecordArena } from "../src/record/record-arena.js";
import { recordBytesOf, writeRecord } from "../src/record/record.js";
import { FlushBatchPool } from "../src/record/flush-batch.js";
import { noPreviousRecords } from "../src/record/previous-record.js";
import { bytes } from "./support/open.js";

const layer = new Memtable(
  { applied: { index: 0, term: 0 }, revision: 1, compacted: undefined, lastRowId: 0 } as never,
  { memory: new FlushBatchPool(), source: noPreviousRecords },
);
const created = 2 as Revision;

/** Makes versions, and tells `recent` of each. */
function writer(recent: RecentKeys) {
  const memory = new RecordArena();
  let seq = 0x1_0000_0000 - 5;
  return (key: string, value: string | undefined, lease?: LeaseId): BufferedVersion => {
    const revision = ++seq as Revision;
    const numbers = { createRevision: created, modRevision: revision, version: value === undefined ? 0 : 7, lease };
    const length = recordBytesOf(bytes(key), bytes(value ?? ""), numbers);
    const start = memory.reserve(length);
    writeRecord(memory.bytes, start, bytes(key), bytes(value ?? ""), numbers);
    const end = start + length;
    const { version } = numbers;
    const made = new BufferedVersion(
      layer,
      memory.bytes,
      start,
      end,
      revision,
      0,
      seq,
      0,
      created,
      version,
      lease,
      undefined,
    );
    recent.update(bytes(key), made);
    return made;
  };
}

describe("RecentKeys", () => {
  it("knows the newest state of what was written, with its place beyond 2^32", () => {
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    const log = Array.from({ length: 20 }, (_, i) =>
      write(`k${i % 10}`, `v${i}`, i % 2 === 0 ? (-5n as LeaseId) : undefined),
    );
    for (const version of log.slice(10)) {
      const found = recent.find(version.key);
      expect(found).toMatchObject({ rowId: version.rowId, revision: version.revision, createRevision: 2, version: 7 });
      expect(found?.lease).toBe(version.lease);
      expect(found?.record).toEqual(version.record);
      expect(recent.record(version.key)).toEqual(version.record);
    }
    expect(recent.coversAllSince(0)).toBe(true);
  });

  it("knows that a key was deleted, and keeps the numbers alone of what is too large", () => {
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    write("a", "1");
    write("a", undefined);
    const large = write("b", "long".repeat(3000), 7n as LeaseId);
    expect(recent.find(bytes("a"))).toMatchObject({ version: 0, record: undefined });
    expect(recent.find(bytes("b"))).toMatchObject({ rowId: large.rowId, lease: 7n, record: undefined });
    expect(["a", "b", "c"].map((key) => recent.record(bytes(key)))).toEqual([0, large.rowId, undefined]);
  });

  it("says what it does not know", () => {
    const nothing = new RecentKeys(0);
    const { rowId } = writer(nothing)("a", "1");
    expect(nothing.find(bytes("a"))).toBeUndefined();
    expect([nothing.coversAllSince(rowId - 1), nothing.coversAllSince(rowId)]).toEqual([false, true]);
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    write("a", "1");
    const before = write("older".repeat(300), "1");
    const long = write("long".repeat(300), "1");
    write("b", "1");
    recent.update(before.key, before); // as when a later version is taken back
    expect([recent.coversAllSince(long.rowId - 1), recent.coversAllSince(long.rowId)]).toEqual([false, true]);
  });

  it("forgets what was taken back", () => {
    const recent = new RecentKeys(1_000_000);
    writer(recent)("a", "1");
    recent.invalidate(bytes("a"));
    expect(recent.find(bytes("a"))).toBeUndefined();
  });

  it("looks at the bytes of a key each time, also where they lie in the same memory", () => {
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    const [a, b] = [write("a", "1"), write("b", "2")];
    const key = bytes("a");
    expect(recent.find(key)?.rowId).toBe(a.rowId);
    key.set(bytes("b"));
    expect(recent.find(key)?.rowId).toBe(b.rowId);
    recent.update(key, b);
    key.set(bytes("a"));
    recent.update(key, write("a", "3"));
    expect(recent.find(bytes("b"))?.rowId).toBe(b.rowId);
  });

  it("knows a key long after its record is gone", () => {
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    const first = write("first", "v");
    for (let i = 0; i < 2500; i++) write(`k${i}`, "v".repeat(1000));
    recent.trim();
    expect(recent.find(bytes("first"))).toMatchObject({ rowId: first.rowId, version: 7, record: undefined });
  });

  it("keeps a key that is written again, however many others come", () => {
    const recent = new RecentKeys(100_000);
    const write = writer(recent);
    for (let i = 0; i < 5000; i++) {
      write(`k${i}`, "v");
      const again = write("again", "v");
      expect(recent.coversAllSince(again.rowId - 100)).toBe(true);
    }
    expect(recent.find(bytes("again"))?.version).toBe(7);
    expect(recent.find(bytes("k0"))).toBeUndefined();
  });

  it("lets no bucket grow, whatever the keys", () => {
    const recent = new RecentKeys(1_000_000);
    const write = writer(recent);
    const together = [];
    for (let i = 0; together.length < 40; i++) {
      const key = `k${i}`;
      if ((keyHashOf(bytes(key), 0, key.length) & 0x3fff) === 0) together.push(write(key, "v"));
    }
    const known = together.filter((change) => recent.find(change.key) !== undefined);
    expect(known).toEqual(together.slice(-16));
    expect(recent.coversAllSince((together[23] as BufferedVersion).rowId)).toBe(true);
    expect(recent.coversAllSince((together[23] as BufferedVersion).rowId - 1)).toBe(false);
  });

  it("never answers with anything but the newest state, in bounded memory, and knows all since it says", async () => {
    const key = fc.oneof(
      { weight: 20, arbitrary: fc.integer({ min: 0, max: 300 }).map((i) => `key/${i}`) },
      { weight: 1, arbitrary: fc.integer({ min: 900, max: 1100 }).map((length) => "long".padEnd(length, "x")) },
    );
    const change = fc.record({
      key,
      value: fc.option(fc.string({ maxLength: 300 }), { freq: 5 }),
      lease: fc.option(fc.bigInt({ min: 1n, max: 9n }), { freq: 8 }),
    });
    await fc.assert(
      fc.property(fc.array(fc.array(change, { maxLength: 60 }), { maxLength: 30 }), (flushes) => {
        const recent = new RecentKeys(16_384);
        const write = writer(recent);
        const newest = new Map<string, BufferedVersion>();
        for (const flush of flushes) {
          for (const { key, value, lease } of flush) {
            newest.set(key, write(key, value ?? undefined, (lease ?? undefined) as LeaseId | undefined));
          }
          recent.trim();
          for (const version of newest.values()) {
            const found = recent.find(version.key);
            if (found === undefined) {
              expect(recent.coversAllSince(version.rowId - 1)).toBe(false);
              continue;
            }
            const { rowId, revision, createRevision, lease } = version;
            expect(found).toMatchObject({ rowId, revision, createRevision, version: version.version });
            expect(found.lease).toBe(lease);
            if (found.record !== undefined) expect(latin1FromBytes(found.record)).toBe(latin1FromBytes(version.record));
          }
        }
      }),
      { numRuns: 100 },
    );
  });
});

describe("the limits of RecentKeys", () => {
  const memory = new Uint8Array(9000);
  const change = (other: object) =>
    ({ memory, start: 1, end: 9, rowId: 5, revision: 4, createRevision: 3, version: 2, ...other }) as BufferedVersion;

  it.each([
    [1024, {}, true],
    [1025, {}, false],
    [1, { rowId: 2 ** 42 - 1, revision: 2 ** 42 - 2, createRevision: 2 ** 41 + 1, version: 2 ** 32 - 1 }, true],
    [1, { rowId: 2 ** 42 }, false],
    [1, { revision: 2 ** 42 }, false],
    [1, { version: 2 ** 32 }, false],
  ])("a key of %d bytes with %j is known: %s", (length, numbers, isKnown) => {
    const [recent, key] = [new RecentKeys(100_000), new Uint8Array(length)];
    recent.update(key, change({}));
    recent.update(key, change(numbers));
    expect([recent.find(key) !== undefined, recent.coversAllSince(4)]).toEqual([isKnown, isKnown]);
    if (isKnown) expect(recent.find(key)).toMatchObject(numbers);
  });

  it("keeps records of up to 8 KiB and leases with one half empty, and counts its bytes", () => {
    const recent = new RecentKeys(100_000);
    recent.update(bytes("a"), change({ end: 8193, lease: 1n << 32n }));
    recent.update(bytes("b"), change({ end: 8194, lease: 1n }));
    const found = ["a", "b"].map((key) => recent.find(bytes(key)));
    expect(found.flatMap((key) => [key?.record?.length, key?.lease])).toEqual([8192, 1n << 32n, undefined, 1n]);
    recent.shrink();
    expect(recent.bytes).toBe(2 * 92 + 9000);
    recent.update(bytes("a"), change({ memory: new Uint8Array(2 ** 20) }));
    recent.shrink();
    recent.clear(7);
    expect([recent.bytes, recent.coversAllSince(6), recent.coversAllSince(7)]).toEqual([2 ** 20, false, true]);
  });

  it("holds as many keys as fit into half of its bytes", () => {
    const recent = new RecentKeys(2 * 92 * 8);
    for (let rowId = 1; rowId <= 10; rowId++) recent.update(Uint8Array.of(rowId), change({ rowId }));
    expect([2, 3].map((key) => recent.find(Uint8Array.of(key))?.rowId)).toEqual([undefined, 3]);
    expect([recent.coversAllSince(1), recent.coversAllSince(2)]).toEqual([false, true]);
  });
});

it("RecordArena fills a chunk to its last byte, and gives a record above 16 KiB a chunk of its own", () => {
  const memory = new RecordArena();
  const head = memory.reserve(0);
  const first = memory.bytes;
  for (let i = 0; i < 7; i++) memory.reserve(16_384 - head);
  expect([memory.reserve(16_385 - head), memory.bytes.length, memory.view.byteLength]).toEqual([head, 16_385, 16_385]);
  expect([memory.reserve(16_384 - 2 * head), memory.bytes === first]).toEqual([7 * 16_384 + 2 * head, true]);
  expect([memory.reserve(1), memory.bytes === first]).toEqual([head, false]);
});
