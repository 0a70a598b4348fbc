import { free } from "@quorate/common";
import Database, { type Statement } from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { Mvcc } from "../src/index.js";
import { Model } from "./model/model.js";
import { bytes, mustOpen, nextEntry, removeScratch } from "./support/open.js";
import { valueBytesOf } from "../src/record/record.js";
import { compact, everything, oneKey, put, remove, revision } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const valueBytes = 30_000;
const keys = 120;
const keyOf = (i: number): string => `k${String(i).padStart(3, "0")}${i % 50 === 0 ? "long".repeat(6000) : ""}`;
const textOf = (i: number, version: number): string =>
  String.fromCharCode(97 + ((i + version) % 26)).repeat(valueBytes);

const sizeOf = (found: unknown): number => {
  if (typeof found === "string" || found instanceof Uint8Array) return found.length;
  if (typeof found !== "object" || found === null) return 0;
  return Object.values(found).reduce((sum: number, part) => sum + sizeOf(part), 0);
};

/** Watches what SQLite hands over in one call, on all connections of this thread. */
function watchResponses(): { largest(): number } {
  const db = new Database(":memory:");
  const prototype = Object.getPrototypeOf(db.prepare("SELECT 1")) as Statement;
  db.close();
  let largest = 0;
  for (const name of ["get", "all"] as const) {
    const original = prototype[name] as (...parameters: unknown[]) => unknown;
    vi.spyOn(prototype, name).mockImplementation(function (this: Statement, ...parameters: unknown[]) {
      const found = original.apply(this, parameters);
      largest = Math.max(largest, sizeOf(found));
      return found as never;
    });
  }
  return { largest: () => largest };
}

/** Keys with two versions each in the file, and as many again that were deleted. */
async function fill(mvcc: Mvcc, model: Model): Promise<void> {
  for (let version = 0; version < 2; version++) {
    for (let i = 0; i < keys; i++) {
      put(mvcc, keyOf(i), textOf(i, version));
      const transaction = model.begin();
      transaction.put(keyOf(i), textOf(i, version), 0n);
      transaction.commit();
      if (i % 50 === 0) await mvcc.flush();
    }
  }
  await mvcc.flush();
}

const drain = (mvcc: Mvcc, from: number): number => {
  let count = 0;
  for (let next = revision(from); next <= mvcc.revision;) {
    const batch = mvcc.history(next, { revisionsMax: 1000, bytesMax: 200_000 });
    expect(batch.changes.reduce((sum, change) => sum + change.record.length, 0)).toBeLessThan(300_000);
    count += batch.changes.length;
    next = batch.next;
  }
  return count;
};

describe("a store with large values", () => {
  it("gives the records of a range away, and keeps what it reads again", async () => {
    const mvcc = mustOpen();
    const text = "long".repeat(50_000);
    for (const key of ["a", "b"]) put(mvcc, key, text);
    await mvcc.flush();
    const read = (): readonly Uint8Array[] => {
      const cursor = mvcc.openRange({ range: everything });
      const { records } = cursor.next({ maxRecords: 2, maxBytes: 1e6 });
      cursor.close();
      return records;
    };
    const [given, alone] = [read(), mvcc.range({ range: oneKey("a") }).records];
    for (const record of [...given, ...alone]) free(record);
    expect([...given, ...alone].map(({ length }) => length > 0)).toEqual([false, false, true]);
    expect(read().map((record) => valueBytesOf(record))).toEqual([text.length, text.length]);
    expect(mvcc.range({ range: oneKey("a") }).records.map((record) => valueBytesOf(record))).toEqual([text.length]);
    await mvcc.close();
  });

  it("gives two answers at once the same memory, which lasts until both are sent", async () => {
    const mvcc = mustOpen();
    for (let i = 0; i < 300; i++) put(mvcc, `k${i}`, "long".repeat(i < 2 ? 50_000 : 5000));
    await mvcc.flush();
    const read = (): readonly Uint8Array[] => mvcc.range({ range: everything }).records;
    const sizes = (records: readonly Uint8Array[]) => records.slice(0, 2).map((record) => valueBytesOf(record));
    const [first, second] = [read(), read()];
    expect(second.map(({ buffer }, i) => buffer === first[i]?.buffer)).toEqual(Array(300).fill(true));
    for (const record of first) free(record);
    expect(sizes(second)).toEqual([200_000, 200_000]);
    for (const record of second) free(record);
    expect(second.slice(0, 2).map(({ length }) => length)).toEqual([0, 0]);
    expect(sizes(read())).toEqual([200_000, 200_000]);
    await mvcc.close();
  });

  it("reads no more for an answer than it is allowed to, and deletes all the same", async () => {
    const mvcc = mustOpen();
    for (let i = 0; i < 30; i++) put(mvcc, keyOf(i), textOf(i, 0));
    await mvcc.flush();
    const responses = watchResponses();
    expect(mvcc.range({ range: everything, bytesMax: 5 * valueBytes }).records).toHaveLength(5);
    const transaction = mvcc.begin(nextEntry(mvcc));
    const deleted = transaction.deleteRange(everything, { wantPrevious: true, previousBytesMax: 5 * valueBytes });
    transaction.commit();
    expect([deleted.deleted, deleted.previous.length]).toEqual([30, 5]);
    expect(responses.largest()).toBeLessThan(2 * valueBytes);
    await mvcc.close();
  });

  it("has a few of them in memory at a time, whatever is done with all", async () => {
    const mvcc = mustOpen({ compactionSleepMs: 0 });
    const model = new Model();
    await fill(mvcc, model);
    const responses = watchResponses();
    const past = revision(keys + 1);

    expect((await mvcc.hashKv(undefined)).hash, "HashKV").toBe(model.hashKv(model.revision).hash);
    expect(drain(mvcc, 2), "history").toBe(2 * keys);
    const cursor = mvcc.openRange({ range: everything, revision: past });
    let read = 0;
    for (let isDone = false; !isDone;) {
      const chunk = cursor.next({ maxRecords: 1000, maxBytes: 60_000 });
      expect(chunk.records.length).toBeLessThan(4);
      read += chunk.records.length;
      isDone = chunk.done;
    }
    cursor.close();
    expect(read, "a cursor").toBe(keys);
    const { records } = mvcc.range({ range: everything });
    expect(records.map((record) => record.length > valueBytes)).toEqual(Array(keys).fill(true));
    expect(mvcc.range({ range: everything, keysOnly: true }).records, "keys only").toHaveLength(keys);
    expect(mvcc.range({ range: everything, revision: past, limit: 3 }).records, "a past list").toHaveLength(3);
    expect(mvcc.count(everything, revision(100)), "a past count").toBe(99);
    compact(mvcc, keys + 50);
    await mvcc.whenCompacted();
    model.compact(keys + 50, { takesHash: true });
    expect((await mvcc.hashKv(undefined)).hash, "HashKV after a compaction").toBe(model.hashKv(model.revision).hash);
    const transaction = mvcc.begin(nextEntry(mvcc));
    const { previous } = transaction.deleteRange(
      { kind: "span", start: bytes("k00"), end: bytes("k01") },
      { wantPrevious: true },
    );
    transaction.commit();
    expect(previous, "a deletion with what it deleted").toHaveLength(10);
    expect(remove(mvcc, everything), "a deletion").toBe(keys - 10);
    await mvcc.flush();

    expect(responses.largest()).toBeLessThan(2 * valueBytes);
    await mvcc.close();
  });
});
