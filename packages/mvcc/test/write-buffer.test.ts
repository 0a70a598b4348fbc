import { describe, expect, it } from "vitest";
import { noPreviousRecords } from "../src/record/previous-record.js";
import { WriteBuffer } from "../src/write-buffer/write-buffer.js";
import type { Memtable, MemtableState } from "../src/write-buffer/memtable.js";

const mebibyte = 1024 * 1024;
const state = { applied: { index: 0, term: 0 }, revision: 1, compacted: undefined, lastRowId: 0 } as MemtableState;

/** A write buffer after `count` transactions of 1 MiB each. */
function filled(flushBytes: number, count: number): WriteBuffer {
  const head = new WriteBuffer(state, { flushBytes, source: noPreviousRecords });
  const value = new Uint8Array(mebibyte);
  for (let i = 0; i < count; i++) {
    head.active.changeBucket({ bucket: "test", key: `${i}`, value });
    head.sealIfFull();
  }
  return head;
}

const changesIn = (memtables: readonly Memtable[]) => memtables.map((layer) => layer.bucketChanges.length);

describe("the layers of a flush", () => {
  it("hold about flushBytes when the store thread lags", () => {
    const head = filled(12 * mebibyte, 23);
    const first = head.selectForFlush();
    expect(changesIn(first)).toEqual([6, 6]);
    head.dropOldest(first, []);
    expect(changesIn(head.selectForFlush())).toEqual([6, 5]);
    expect(head.active.isEmpty).toBe(true);
  });

  it("are combined when flushBytes is small", () => {
    expect(changesIn(filled(1024, 3).selectForFlush())).toEqual([1, 1, 1, 0]);
  });
});
