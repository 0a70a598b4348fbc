import type { LeaseId, Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { afterEach, describe, expect, it } from "vitest";
import { canReferenceValue } from "../src/record/long-record.js";
import { encodeLongRecord, encodeRecord, valueBytesOf } from "../src/record/record.js";
import { encodeFlushBatch, FlushBatchCursor, FlushBatchPool } from "../src/record/flush-batch.js";
import { bytes, mustOpen, nextEntry, removeScratch } from "./support/open.js";
import { oneKey, put } from "./support/write.js";

afterEach(removeScratch);

const numbersWith = (lease: bigint | undefined) => ({
  createRevision: 200 as Revision,
  modRevision: 70_000 as Revision,
  version: 9,
  lease: lease as LeaseId | undefined,
});

describe("encodeLongRecord", () => {
  for (const lease of [undefined, 1n, -1n]) {
    it(`makes the bytes of encodeRecord around the value, with the lease ${lease}`, () => {
      const value = new Uint8Array(100_000).fill(5);
      const slab = new ByteSlab();
      const expected = encodeRecord(slab, bytes("key"), value, numbersWith(lease));
      const { prefix, longRecord } = encodeLongRecord(slab, bytes("key"), value, numbersWith(lease));
      const change = { revision: 70_000, sub: 0, previousRowId: 0, version: 9, longRecord };
      const packed = encodeFlushBatch(
        [{ ...change, memory: prefix, start: 0, end: prefix.length }],
        new FlushBatchPool(),
      );
      const changes = new FlushBatchCursor([packed]);
      changes.moveTo(0);
      expect(Buffer.compare(changes.record, expected)).toBe(0);
      expect(Buffer.compare(longRecord.contiguous, expected)).toBe(0);
      expect([longRecord.length, valueBytesOf(prefix), valueBytesOf(expected)]).toEqual([
        expected.length,
        100_000,
        100_000,
      ]);
    });
  }
});

describe("canReferenceValue", () => {
  it("takes long values only, and none that would keep much else in memory", () => {
    const memory = new Uint8Array(1_000_000);
    expect(canReferenceValue(memory.subarray(0, 900_000))).toBe(true);
    expect(canReferenceValue(memory.subarray(0, 300_000))).toBe(false);
    expect(canReferenceValue(new Uint8Array(1000))).toBe(false);
  });
});

describe("a store with a long value", () => {
  it("reads the same from memory, as the previous value, and from the file", async () => {
    const mvcc = mustOpen();
    const text = "long".repeat(50_000);
    put(mvcc, "a", text, 7n);
    const inMemory = mvcc.range({ range: oneKey("a") }).records[0] as Uint8Array;
    expect(valueBytesOf(inMemory)).toBe(text.length);
    const transaction = mvcc.begin(nextEntry(mvcc));
    const replaced = transaction.put({ key: bytes("a"), value: bytes("b"), lease: undefined });
    expect(Buffer.compare(replaced.previous as Uint8Array, inMemory)).toBe(0);
    const [change] = transaction.commit().changes;
    expect(Buffer.compare(change?.previous as Uint8Array, inMemory)).toBe(0);
    await mvcc.flush();
    const inFile = mvcc.range({ range: oneKey("a"), revision: 2 as Revision }).records[0] as Uint8Array;
    expect(Buffer.compare(inFile, inMemory)).toBe(0);
    await mvcc.close();
  });
});
