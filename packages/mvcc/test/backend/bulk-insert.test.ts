import Database from "better-sqlite3";
import { describe, expect, it } from "vitest";
import { BulkInsert } from "../../src/backend/write/bulk-insert.js";

/** A table with a column of each kind, and what writes into it. */
function open() {
  const db = new Database(":memory:");
  db.exec(`CREATE TABLE kinds(next INTEGER PRIMARY KEY, count INTEGER NOT NULL, optional INTEGER, bytes BLOB NOT NULL,
    identity INTEGER) STRICT`);
  const rows = new BulkInsert(db, "INSERT INTO kinds", ["count", "count", "optional", "bytes", "identity"]);
  const read = () => db.prepare("SELECT * FROM kinds ORDER BY next").raw().safeIntegers().all();
  return { db, rows, read };
}

describe("BulkInsert", () => {
  it("writes numbers up to their limits, and bytes of any length", () => {
    const { db, rows, read } = open();
    const source = Buffer.alloc(300_000, "0123456789");
    const expected: unknown[] = [];
    const identities = [undefined, -1n, 2n ** 63n - 1n, -(2n ** 63n), 7n];
    const counts = [0, 1, 9_999, 10_000, 99_999_999, 1e8, 2 ** 32, 2 ** 53 - 1];
    let next = 1;
    let start = 0;
    for (let i = 0; i < 1000; i++) {
      // They follow each other at first, then with gaps.
      next += i < 400 ? 1 : 1 + (i % 3);
      const length = i === 500 ? 200_000 : i % 90;
      const count = i < 300 ? 0 : (counts[i % counts.length] as number);
      const identity = i < 600 ? undefined : identities[i % identities.length];
      rows.beginRow(source, start, start + length);
      rows.count(next);
      rows.count(count);
      rows.count(i % 5);
      rows.identity(identity);
      const optional = i % 5 === 0 ? null : BigInt(i % 5);
      const bytes = Buffer.from(source.subarray(start, start + length));
      expected.push([BigInt(next), BigInt(count), optional, bytes, identity ?? null]);
      start += length;
    }
    rows.finish();
    expect(read()).toEqual(expected);
    db.close();
  });

  it.each([1, 2, 3, 4, 200, 300])(
    "computes rows that change by constant steps, up to the exception in row %i",
    (odd) => {
      const { db, rows, read } = open();
      const source = Buffer.from(Array.from({ length: 3000 }, (_, i) => i % 251));
      const expected = Array.from({ length: 258 }, (_, i) => {
        const shift = i === odd ? 1 : 0;
        const [start, count, optional] = [5 + 9 * i + shift, 2 ** 53 - 1 - i * 2 ** 40 - shift, 257 - i + shift];
        rows.beginRow(source, start, start + 4);
        for (const number of [i, count, optional]) rows.count(number);
        rows.identity(undefined);
        return [BigInt(i), BigInt(count), BigInt(optional) || null, source.subarray(start, start + 4), null];
      });
      rows.finish();
      expect(read()).toEqual(expected);
      db.close();
    },
  );

  it("takes rows out of one source after the other", () => {
    const { db, rows, read } = open();
    for (const [i, text] of ["one", "two", "three"].entries()) {
      rows.beginRow(Buffer.from(text), 0, text.length);
      rows.count(i);
      rows.count(0);
      rows.count(0);
      rows.identity(undefined);
    }
    rows.finish();
    rows.finish();
    expect(read().map((row) => String((row as unknown[])[3]))).toEqual(["one", "two", "three"]);
    db.close();
  });
});
