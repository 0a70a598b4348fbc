import { awaitSteps, type Revision } from "@quorate/common";
import * as fc from "fast-check";
import { afterEach, expect, it, vi } from "vitest";
import { BackendReader } from "../src/backend/query/reader.js";
import type { Change, Mvcc } from "../src/mvcc.js";
import { Store } from "../src/open/store.js";
import { recordValue } from "../src/record/record.js";
import { buildPorts, bytes, mustOpen, nextEntry, realClock, removeScratch } from "./support/open.js";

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

it("the previous records of a hot key are found without a walk through its later versions", async () => {
  const store = mustOpen();
  const [put, deletion] = [30, undefined].map((valueBytes) => ({ key: "lock", valueBytes })) as [Write, Write];
  const cycle = [[put], [put, put], [deletion]];
  const changes = [...cycle, ...cycle, ...cycle].flatMap((writes) => begin(store, writes).commit().changes);
  using lookups = vi.spyOn(Store.prototype, "recordAt");
  const found = changes.slice(1).filter(({ previous }) => previous !== undefined);
  expect([found.length, lookups.mock.calls.length]).toEqual([9, 0]);
  await store.close();
});

const put = (key: string, value: string) =>
  ({ kind: "put", key: bytes(key), value: bytes(value), lease: undefined }) as const;
const previousValueOf = ({ previous }: Change) => previous && textOf(recordValue(previous));

/** Aborts a put, so that the large transaction reuses its row. @returns the previous values in the parts, for key `a`. */
async function writeLarge(store: Mvcc, writes: Parameters<Mvcc["write"]>[1]) {
  const first = store.begin(nextEntry(store));
  for (let i = 0; i < 50; i++) first.put(put(`filler${i}`, "x"));
  for (const key of ["a", "b"]) first.put(put(key, "old"));
  first.commit();
  begin(store, [{ key: "b", valueBytes: 30 }]).abort();
  const seen: (string | undefined)[] = [];
  const onPart = (changes: readonly Change[]) =>
    void seen.push(...changes.filter(({ keyLatin1 }) => keyLatin1 === "a").map(previousValueOf));
  const deletion = { kind: "delete", range: { kind: "span", start: bytes("f"), end: bytes("g") } } as const;
  await awaitSteps(store.write(nextEntry(store), [...writes, deletion], { onPart }));
  return seen;
}

it.each([
  { name: "one revision", between: [], expected: ["old", "old"] },
  { name: "two revisions", between: [{ kind: "next-revision" } as const], expected: ["old", "one"] },
])("a large transaction that puts a key twice in $name has its previous values", async ({ between, expected }) => {
  const store = mustOpen({ transactionBytes: 2000 }, buildPorts({ clock: realClock }));
  expect(await writeLarge(store, [put("a", "one"), ...between, put("a", "two")])).toEqual(expected);
  const { changes } = store.history(3 as Revision, { revisionsMax: 10, bytesMax: 1e6 });
  expect(changes.filter(({ keyLatin1 }) => keyLatin1 === "a").map(previousValueOf)).toEqual(expected);
  await store.close();
});

it("a row of another key is reported as corruption instead of being returned", async () => {
  const store = mustOpen();
  using rows = vi.spyOn(Store.prototype, "recordInRow");
  const [a, b] = ["a", "b"].map((key) => ({ key, valueBytes: 30 })) as [Write, Write];
  begin(store, [a, b]).commit();
  await store.flush();
  store.evictCaches();
  expect(begin(store, [a]).commit().changes[0]?.previous).toBeDefined();
  const [rowOfA = 0] = rows.mock.calls.map(([, rowId]) => rowId);
  expect(() => (rows.mock.contexts[0] as Store).recordInRow(bytes("b"), rowOfA)).toThrow("another key's record");
  await store.close();
});
