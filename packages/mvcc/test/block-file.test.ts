import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Revision, silentMeter } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { afterEach, describe, expect, it } from "vitest";
import { Block } from "../src/record/block.js";
import { BlockCache } from "../src/cache/block-cache.js";
import { BlockFile, type Slot } from "../src/cache/block-file.js";
import { Partitions } from "../src/backend/format/partitions.js";
import type { BackendReader } from "../src/backend/query/reader.js";
import type { Latin1Span } from "../src/record/key-range.js";
import { encodeRecord, keyLatin1Of, recordValue } from "../src/record/record.js";
import {
  buildPorts,
  bytes,
  ManualClock,
  mustOpen,
  nextEntry,
  realClock,
  removeScratch,
  scratchDirectory,
  text,
} from "./support/open.js";

afterEach(removeScratch);

const slab = new ByteSlab();
const recordOf = (key: string, value: string): Uint8Array =>
  encodeRecord(slab, bytes(key), bytes(value), {
    createRevision: 2 as Revision,
    modRevision: 3 as Revision,
    version: 1,
    lease: undefined,
  });
const blockOf = (keys: readonly string[], value: string): Block =>
  new Block(Buffer.concat(keys.map((key) => recordOf(key, value))));
const keysOf = (block: Block | undefined): string[] | undefined => block?.records(0, 999).map(keyLatin1Of);

/** Keeps a block once the disk was looked at. */
async function mustKeep(file: BlockFile, block: Block): Promise<Slot> {
  for (let round = 0; round < 100; round++) {
    const slot = file.store(block);
    if (slot !== undefined) return slot;
    await sleep(10);
  }
  throw new Error("the block is not kept");
}

/** Waits until a slot's block is in the file alone. */
async function written(slot: Slot): Promise<void> {
  for (let round = 0; slot.block !== undefined && round < 100; round++) await sleep(10);
  expect(slot.block).toBeUndefined();
}

describe("Block.with", () => {
  it("replaces records and puts new ones between the others", () => {
    const older = blockOf(["b", "d", "f"], "old");
    const { block, replaced } = older.merge(blockOf(["a", "d", "e", "g"], "new"));
    expect(replaced).toBe(1);
    const found = block.records(0, 99).map((record) => `${keyLatin1Of(record)}=${text(recordValue(record))}`);
    expect(found).toEqual(["a=new", "b=old", "d=new", "e=new", "f=old", "g=new"]);
    expect(text(recordValue(block.find("f") as Uint8Array))).toBe("old");
  });
});

describe("BlockFile", () => {
  it("gives blocks back as they were, from a file without a name", async () => {
    const path = `${scratchDirectory()}/blocks`;
    const file = new BlockFile({ path, bytesMax: 1e9 }, { clock: new ManualClock() });
    const slots: Slot[] = [];
    for (let i = 0; i < 12; i++) slots.push(await mustKeep(file, blockOf([`a${i}`, `b${i}`], "x".repeat(50_000 + i))));
    for (const slot of slots.slice(0, 10)) await written(slot);
    expect(readdirSync(path.slice(0, -"/blocks".length))).toEqual([]);
    slots.forEach((slot, i) => {
      expect(keysOf(file.load(slot, { isBorrowed: false }))).toEqual([`a${i}`, `b${i}`]);
      expect(keysOf(file.load(slot, { isBorrowed: true }))).toEqual([`a${i}`, `b${i}`]);
    });
    file.close();
    expect(file.load(slots[0] as Slot, { isBorrowed: false })).toBeUndefined();
    expect(file.store(blockOf(["a"], "x"))).toBeUndefined();
  });

  it("hands out records that outlive the memory that is lent", async () => {
    const file = new BlockFile({ path: `${scratchDirectory()}/blocks`, bytesMax: 1e9 }, { clock: new ManualClock() });
    const slots: Slot[] = [];
    for (const key of ["a", "b", "c"]) slots.push(await mustKeep(file, blockOf([key, `${key}2`], key.repeat(600_000))));
    await written(slots[0] as Slot);
    const [first] = (file.load(slots[0] as Slot, { isBorrowed: true }) as Block).records(0, 1);
    const second = (file.load(slots[0] as Slot, { isBorrowed: true }) as Block).find("a2");
    file.load(slots[1] as Slot, { isBorrowed: true });
    expect([first, second].map((record) => text(recordValue(record as Uint8Array).subarray(0, 3)))).toEqual([
      "aaa",
      "aaa",
    ]);
    file.close();
  });

  it("finds single keys without reading the block", async () => {
    const file = new BlockFile({ path: `${scratchDirectory()}/blocks`, bytesMax: 1e9 }, { clock: new ManualClock() });
    const slots: Slot[] = [];
    for (let i = 0; i < 3; i++) {
      slots.push(await mustKeep(file, blockOf([`${i}/a`, `${i}/b`, `${i}/c`], String(i).repeat(400_000))));
    }
    const find = (slot: Slot, key: string) => file.find(slot, bytes(key), key);
    const [first, , last] = slots as [Slot, Slot, Slot];
    await written(first);
    for (const key of ["0/a", "0/b", "0/c"]) {
      const record = find(first, key) as Uint8Array;
      expect([keyLatin1Of(record), recordValue(record).length]).toEqual([key, 400_000]);
    }
    expect(find(first, "0/aa")).toBeUndefined();
    expect(find(last, "2/b")).toBeDefined();
    expect(find(last, "2/d")).toBeUndefined();
    file.close();
    expect(find(first, "0/a")).toBeNull();
  });

  it("uses room again, and takes no more than it may", async () => {
    const file = new BlockFile(
      { path: `${scratchDirectory()}/blocks`, bytesMax: 3_000_000 },
      { clock: new ManualClock() },
    );
    const large = "x".repeat(1_200_000);
    const slots = [await mustKeep(file, blockOf(["a"], large)), await mustKeep(file, blockOf(["b"], large))];
    expect(file.store(blockOf(["c"], large))).toBeUndefined();
    for (const slot of slots) await written(slot);
    file.drop(slots[0] as Slot);
    const again = await mustKeep(file, blockOf(["d"], large));
    await written(again);
    expect(keysOf(file.load(again, { isBorrowed: false }))).toEqual(["d"]);
    expect(keysOf(file.load(slots[1] as Slot, { isBorrowed: false }))).toEqual(["b"]);
    file.close();
  });
});

describe("BlockCache with a file", () => {
  it("gathers each fence once, although memory holds a part of them", async () => {
    const partitions = new Partitions(
      Array.from({ length: 10 }, (_, i) => ({ key: i === 0 ? "" : `k${i}`, count: 100 })),
    );
    const gathered: string[] = [];
    const latest = (span: Latin1Span): Block => {
      gathered.push(span.start);
      const keys = Array.from({ length: 100 }, (_, i) => `${span.start || "k0"}/${String(i).padStart(2, "0")}`);
      return blockOf(keys, "v".repeat(1500));
    };
    const file = new BlockFile({ path: `${scratchDirectory()}/blocks`, bytesMax: 1e9 }, { clock: new ManualClock() });
    await mustKeep(file, blockOf(["a"], "a"));
    const reader = { latest } as unknown as BackendReader;
    const cache = new BlockCache({ partitions, reader, file }, { bytesMax: 650_000, lastRowId: 1000 });
    for (let round = 0; round < 4; round++) {
      for (let place = 0; place < 10; place++)
        expect(cache.forPartialRead(place, 100)?.find(`k${place}/42`)).toBeDefined();
      await sleep(20);
    }
    expect(cache.bytes).toBeLessThanOrEqual(650_000);
    expect(gathered).toHaveLength(10);
    cache.close();
  });
});

describe("a store with more records than its cache holds", () => {
  it("reads what is true, whatever is written and deleted meanwhile", async () => {
    const kinds = new Set<string | undefined>();
    const counter = { add: (_: number, labels?: Readonly<Record<string, string>>) => void kinds.add(labels?.kind) };
    const ports = buildPorts({ clock: realClock, meter: { ...silentMeter, counter: () => counter } });
    const mvcc = mustOpen({ storeThread: true, cacheBytes: 3_000_000 }, ports);
    const truth = new Map<string, string>();
    const keyOf = (n: number): string => `k${String(n).padStart(5, "0")}`;
    let state = 5;
    const random = (below: number): number => {
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      return Math.floor((state / 4294967296) * below);
    };
    const change = (count: number, deletes: number): void => {
      const transaction = mvcc.begin(nextEntry(mvcc));
      for (let i = 0; i < count; i++) {
        const key = keyOf(random(8000));
        const value = `${i}/${state}/${"v".repeat(400)}`;
        transaction.put({ key: bytes(key), value: bytes(value), lease: undefined });
        truth.set(key, value);
      }
      for (let i = 0; i < deletes; i++) {
        const key = keyOf(random(8000));
        transaction.deleteRange({ kind: "key", key: bytes(key) }, { wantPrevious: false });
        truth.delete(key);
      }
      transaction.commit();
    };
    change(16_000, 0);
    await mvcc.flush();
    for (let round = 0; round < 10; round++) {
      const keys = [...truth.keys()].sort();
      for (let i = 0; i < 8; i++) {
        const start = random(8000);
        const end = start + random(i % 3 === 0 ? 3000 : 150);
        const range = { kind: "span", start: bytes(keyOf(start)), end: bytes(keyOf(end)) } as const;
        const found = mvcc.range({ range });
        const expected = keys.filter((key) => key >= keyOf(start) && key < keyOf(end));
        expect(found.count).toBe(expected.length);
        expect(found.records.map(keyLatin1Of)).toEqual(expected);
        const wrong = found.records.find((record) => text(recordValue(record)) !== truth.get(keyLatin1Of(record)));
        expect(wrong).toBeUndefined();
      }
      for (let i = 0; i < 400; i++) {
        const key = keyOf(random(9000));
        const [record] = mvcc.range({ range: { kind: "key", key: bytes(key) } }).records;
        expect(record === undefined ? undefined : text(recordValue(record))).toBe(truth.get(key));
      }
      await sleep(20); // blocks are gathered meanwhile
      change(random(30), round % 3 === 0 ? random(5) : 0);
      await mvcc.flush();
    }
    expect(kinds).toContain("gather");
    await mvcc.close();
  });
});
