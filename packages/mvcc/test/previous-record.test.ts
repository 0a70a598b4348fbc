import type { Revision } from "@quorate/common";
import * as fc from "fast-check";
import { afterEach, expect, it, vi } from "vitest";
import { BackendReader } from "../src/backend/query/reader.js";
import type { Change, Mvcc } from "../src/mvcc.js";
import { bytes, mustOpen, nextEntry, removeScratch } from "./support/open.js";

afterEach(removeScratch);

type Write = { key: string; valueBytes: number | undefined };

let values = 0;

function begin(store: Mvcc, writes: readonly Write[]) {
  const transaction = store.begin(nextEntry(store));
  for (const { key, valueBytes } of writes) {
    if (valueBytes === undefined) transaction.deleteRange({ kind: "key", key: bytes(key) }, { wantPrevious: false });
    else transaction.put({ key: bytes(key), value: bytes("".padEnd(valueBytes, `${++values},`)), lease: undefined });
  }
  return transaction;
}

const textOf = (record: Uint8Array | undefined) => record && Buffer.from(record).toString("latin1");

// The sizes are those of an empty, a cached and an uncached value, and of one that the write buffer does not copy.
const write = fc.record({
  key: fc.constantFrom("a", "b", "c"),
  valueBytes: fc.constantFrom(undefined, 0, 30, 30, 500, 9000, 300_000),
});
const step = fc.record({
  writes: fc.array(write, { minLength: 1, maxLength: 3 }),
  after: fc.constantFrom("nothing", "nothing", "nothing", "abort", "flush", "flush", "evict", "compact", "defragment"),
});

it("a change has its key's record of the revision before, at its commit and until that revision is compacted", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 15, maxLength: 30 }), async (steps) => {
      const store = mustOpen();
      const records = new Map<string, string | undefined>();
      const known: { change: Change; previous: string | undefined }[] = [];
      const check = () => {
        for (const { change, previous } of known.slice(-8))
          expect(textOf(change.previous)).toBe(change.revision > (store.compactedRevision ?? 0) ? previous : undefined);
      };
      for (const { writes, after } of steps) {
        const transaction = begin(store, writes);
        if (after === "abort") transaction.abort();
        else {
          const { changes } = transaction.commit();
          known.push(...changes.map((change) => ({ change, previous: records.get(change.keyLatin1) })));
          for (const { kind, keyLatin1, record } of changes)
            records.set(keyLatin1, kind === "put" ? textOf(record) : undefined);
        }
        check();
        if (after === "flush") await store.flush();
        if (after === "evict") store.evictCaches();
        if (after === "defragment") await store.defragment();
        if (after === "compact" && store.revision - 1 > (store.compactedRevision ?? 1)) {
          const compaction = begin(store, []);
          compaction.compact((store.revision - 1) as Revision);
          compaction.commit();
          await store.whenCompacted();
        }
        check();
      }
      await store.close();
    }),
    { numRuns: 20 },
  );
});

it("the previous record of a recently written key takes no query, and that of any other key takes one", async () => {
  const store = mustOpen();
  const update = () => begin(store, [{ key: "a", valueBytes: 500 }]).commit().changes[0] as Change;
  using byKey = vi.spyOn(BackendReader.prototype, "meta");
  using byRow = vi.spyOn(BackendReader.prototype, "record");
  const queriesAfter = async (flushed: () => void) => {
    const { record } = update();
    await store.flush();
    flushed();
    const change = update();
    for (const query of [byKey, byRow]) query.mockClear();
    expect(textOf(change.previous)).toBe(textOf(record));
    return byKey.mock.calls.length + byRow.mock.calls.length;
  };
  expect([await queriesAfter(() => {}), await queriesAfter(() => store.evictCaches())]).toEqual([0, 1]);
  await store.close();
});
