import type { Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { describe, expect, it } from "vitest";
import { encodeRecord } from "../src/record/record.js";
import { encodeFlushBatch, FlushBatchCursor, type BatchChange, FlushBatchPool } from "../src/record/flush-batch.js";
import { bytes } from "./support/open.js";

const changeOf = (key: string, valueBytes: number): BatchChange => {
  const numbers = { createRevision: 2 as Revision, modRevision: 3 as Revision, version: 1, lease: undefined };
  const record = encodeRecord(new ByteSlab(), bytes(key), new Uint8Array(valueBytes).fill(7), numbers);
  const place = { memory: record, start: 0, end: record.length, longRecord: undefined };
  return { ...place, revision: 3, sub: 0, previousRowId: 0, version: 1 };
};

describe("encodeFlushBatch", () => {
  it("packs into memory of runs that are written, whatever it held", () => {
    const memory = new FlushBatchPool();
    const first = encodeFlushBatch([changeOf("a", 900_000), changeOf("b", 900_000)], memory);
    memory.recycle([first]);
    const log = [changeOf("c", 700_000), changeOf("d", 10)];
    const second = encodeFlushBatch(log, memory);
    expect(second.buffer).toBe(first.buffer);
    const changes = new FlushBatchCursor([second]);
    expect(changes.length).toBe(2);
    for (const [i, { memory: record }] of log.entries()) {
      changes.moveTo(i);
      expect(Buffer.compare(changes.record, record)).toBe(0);
    }
  });

  it("keeps a bounded amount of memory, and none for runs that are much smaller", () => {
    const memory = new FlushBatchPool();
    const runs = Array.from({ length: 30 }, () => memory.take(1_000_000));
    memory.recycle(runs);
    expect(runs.some(({ buffer }) => buffer === memory.take(1000).buffer)).toBe(false);
    const again = Array.from({ length: 30 }, () => memory.take(1_000_000));
    const known = new Set(runs.map(({ buffer }) => buffer));
    expect(again.filter(({ buffer }) => known.has(buffer))).toHaveLength(21);
  });
});

describe("FlushBatchCursor", () => {
  it("finds each change by its place, in whichever run it is", () => {
    const log = Array.from({ length: 6 }, (_, i): BatchChange => {
      const change = { ...changeOf(`k${i}`, i), revision: 2 ** 40 + i, sub: i % 2, previousRowId: i * 2 ** 33 };
      return { ...change, version: i === 4 ? 0 : i + 6 };
    });
    const memory = new FlushBatchPool();
    const changes = new FlushBatchCursor(
      [log.slice(0, 1), [], log.slice(1, 4), log.slice(4)].map((part) => encodeFlushBatch(part, memory)),
    );
    expect(changes.length).toBe(6);
    for (const place of [5, 0, 3, 4, 1, 2]) {
      changes.moveTo(place);
      const { main, sub, kind, previous, record } = changes;
      expect([main, sub, kind, previous]).toEqual([
        2 ** 40 + place,
        place % 2,
        [0, 0, 2, 0, 1, 0][place],
        place * 2 ** 33,
      ]);
      expect(Buffer.from(record)).toEqual(Buffer.from((log[place] as BatchChange).memory));
    }
  });
});
