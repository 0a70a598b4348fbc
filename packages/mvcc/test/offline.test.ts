import { crc32c } from "@quorate/common/internal/crc32c";
import * as fc from "fast-check";
import { writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { afterEach, describe, expect, it } from "vitest";
import {
  type BuiltState,
  checkDatabase,
  DatabaseBuilder,
  DatabaseReader,
  type Mvcc,
  type StoredRecord,
} from "../src/index.js";
import { bytes, mustOpen, removeScratch, scratchDirectory, text } from "./support/open.js";
import { compactFully, everything, put, remove, revision } from "./support/write.js";

afterEach(removeScratch);

type Step = { kind: "put" | "remove"; key: string } | { kind: "compact" };
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 20, arbitrary: fc.record({ kind: fc.constant("put" as const), key: fc.constantFrom("a", "b", "c", "d") }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant("remove" as const), key: fc.constantFrom("a", "b", "c") }) },
  { weight: 1, arbitrary: fc.constant({ kind: "compact" as const }) },
);

async function carryOut(store: Mvcc, steps: readonly Step[]): Promise<void> {
  for (const [i, one] of steps.entries()) {
    if (one.kind === "put") put(store, one.key, `v${i}`, i % 5 === 0 ? BigInt(-i - 1) : undefined);
    else if (one.kind === "remove") remove(store, { kind: "key", key: bytes(one.key) });
    else if (store.revision > (store.compactedRevision ?? 1)) await compactFully(store, store.revision);
  }
}

/** The file of a store that has been closed. */
async function closedFile(steps: readonly Step[]): Promise<{ path: string; hashes: number[]; from: number }> {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path });
  await carryOut(store, steps);
  const result = { path, ...(await hashesOf(store)) };
  await store.close();
  return result;
}

/** HashKV at each kept revision. The one at the compaction is a stored one, which only the store that compacted knows. */
async function hashesOf(store: Mvcc): Promise<{ hashes: number[]; from: number }> {
  const from = (store.compactedRevision ?? 0) + 1;
  const hashes: number[] = [];
  for (let at = from; at <= store.revision; at++) hashes.push((await store.hashKv(revision(at))).hash);
  return { hashes, from };
}

function rebuild(
  path: string,
  change: (records: Iterable<StoredRecord>) => Iterable<StoredRecord> = (all) => all,
  cacheBytes?: number,
): string {
  const reader = DatabaseReader.open(path);
  const copy = `${scratchDirectory()}/db`;
  const builder = new DatabaseBuilder(copy, { cacheBytes });
  for (const record of change(reader.records())) builder.add(record);
  builder.setBucket("meta", "colour", bytes("red"));
  builder.finish({ ...reader.facts, finishedCompaction: reader.finishedCompaction } satisfies BuiltState);
  reader.close();
  return copy;
}

describe("DatabaseReader and DatabaseBuilder", () => {
  it("make the same store again, which goes on like the first", async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 80, size: "max" }),
        fc.array(step, { maxLength: 20 }),
        // The smaller caches hold a few records, or less than one, in each batch.
        fc.constantFrom(undefined, 800, 80),
        async (before, after, cacheBytes) => {
          const { path, hashes, from } = await closedFile(before);
          const copy = mustOpen({ path: rebuild(path, undefined, cacheBytes) });
          const original = mustOpen({ path });
          try {
            expect(await hashesOf(copy)).toEqual({ hashes, from });
            expect(copy.applied).toEqual(original.applied);
            expect(text(copy.bucket("meta").get("colour"))).toBe("red");
            for (const store of [copy, original]) await carryOut(store, after);
            expect(await hashesOf(copy)).toEqual(await hashesOf(original));
            expect(copy.range({ range: everything }).records).toEqual(original.range({ range: everything }).records);
            expect(
              [...copy.history((copy.compactedRevision ?? 1) as never, { revisionsMax: 99, bytesMax: 1e6 }).changes]
                .length,
            ).toBe(
              original.history((original.compactedRevision ?? 1) as never, { revisionsMax: 99, bytesMax: 1e6 }).changes
                .length,
            );
          } finally {
            await copy.close();
            await original.close();
          }
        },
      ),
      { numRuns: 12 },
    );
  });

  it("write the rows that the store wrote, whether they index the keys in one pass or in many", async () => {
    const steps = Array.from({ length: 1500 }, (_, i): Step => {
      const key = `key-${i % 4 === 0 ? i % 40 : (i * 7919) % 400}`;
      return { kind: i % 11 === 0 ? "remove" : "put", key };
    });
    const { path } = await closedFile(steps.toSpliced(500, 0, { kind: "compact" }));
    const rowsOf = (file: string) => {
      using db = new DatabaseSync(file, { readOnly: true });
      // A rebuild closes the gaps that the compaction has left in the row IDs, and keeps the index entries below it.
      return [
        "h.main, h.kind, hex(h.record), p.main AS before FROM history h LEFT JOIN history p ON p.seq = h.previous",
        "hex(key), mod, created, version, lease, main FROM latest JOIN history USING (seq)",
        "hex(key), v.main, kind FROM versions v JOIN history USING (seq) WHERE v.main > 500",
      ].map((query) =>
        db
          .prepare(`SELECT ${query} ORDER BY 1, 2`)
          .all()
          .map((row) => Object.values(row).join()),
      );
    };
    const expected = rowsOf(path);
    for (const cacheBytes of [undefined, 30_000, 3000]) {
      const copy = rebuild(path, undefined, cacheBytes);
      checkDatabase(copy);
      expect(rowsOf(copy)).toEqual(expected);
    }
  });

  it("keep a revision without a key, which nobody sees but the hash", async () => {
    const { path } = await closedFile([{ kind: "put", key: "a" }]);
    const reader = DatabaseReader.open(path);
    const copy = `${scratchDirectory()}/db`;
    const builder = new DatabaseBuilder(copy);
    for (const record of reader.records()) builder.add(record);
    builder.add({ main: 100, sub: 0, isDeletion: false, record: new Uint8Array(0) });
    const compactedRevision = revision(100);
    builder.finish({ ...reader.facts, revision: revision(100), compactedRevision, finishedCompaction: undefined });
    reader.close();
    const store = mustOpen({ path: copy });
    expect(store.range({ range: everything }).count).toBe(1);
    expect(store.history(revision(100), { revisionsMax: 9, bytesMax: 99 }).changes).toEqual([]);
    await store.whenCompacted();
    put(store, "b", "2", undefined);
    expect(store.revision).toBe(101);
    await store.flush();
    const again = DatabaseReader.open(copy);
    expect([...again.records()].map(({ main, record }) => [main, record.length > 0])).toEqual([
      [2, true],
      [100, false],
      [101, true],
    ]);
    again.close();
    await store.close();
  });

  it("treat revisions without a key as etcd does: as versions of one key, which stays live", async () => {
    const { path } = await closedFile([{ kind: "put", key: "a" }]);
    const reader = DatabaseReader.open(path);
    const copy = `${scratchDirectory()}/db`;
    const builder = new DatabaseBuilder(copy);
    for (const record of reader.records()) builder.add(record);
    for (const main of [100, 200]) builder.add({ main, sub: 0, isDeletion: false, record: new Uint8Array(0) });
    const compactedRevision = revision(200);
    builder.finish({ ...reader.facts, revision: revision(200), compactedRevision, finishedCompaction: undefined });
    reader.close();
    const store = mustOpen({ path: copy });
    await store.whenCompacted();
    const again = DatabaseReader.open(copy);
    expect([...again.records()].map(({ main }) => main)).toEqual([2, 200]);
    again.close();

    // With no live key at all, etcd would hash the put at revision 2 as well.
    remove(store, { kind: "key", key: bytes("a") });
    const place = (main: number) => `${main.toString(16).padStart(16, "0")}5f${"0".repeat(16)}`;
    const hashed = Buffer.concat([bytes("key"), Buffer.from(`${place(200)}${place(201)}740a0161`, "hex")]);
    expect((await store.hashKv(undefined)).hash).toBe(crc32c(hashed));
    await store.close();
  });

  it("refuse records that are out of order or none", async () => {
    const { path } = await closedFile([
      { kind: "put", key: "a" },
      { kind: "put", key: "b" },
    ]);
    expect(() => rebuild(path, (all) => [...all].reverse())).toThrow(
      /^mvcc\/bad-record: change 0 of revision 2 is invalid: it comes after/,
    );
    const junk = { main: 3, sub: 0, isDeletion: false, record: bytes("junk") };
    expect(() => rebuild(path, () => [junk])).toThrow(/^mvcc\/bad-record: .*revision 3/);
    expect(() => rebuild(path, () => [{ ...junk, isDeletion: true }])).toThrow(/it is a deletion without a key/);
  });

  it("name the path when there is nothing to read, or something where the new file goes", () => {
    const path = `${scratchDirectory()}/db`;
    expect(() => DatabaseReader.open(path)).toThrow(/^mvcc\/cannot-open: /);
    writeFileSync(path, "mine");
    expect(() => new DatabaseBuilder(path)).toThrow(/^mvcc\/cannot-open: .*there is a file already/);
    expect(() => DatabaseReader.open(path)).toThrow(/^mvcc\/foreign-file/);
  });
});
