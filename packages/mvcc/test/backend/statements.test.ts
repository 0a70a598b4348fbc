import Database, { type Statement } from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Compactor } from "../../src/backend/write/compactor.js";
import { Hasher } from "../../src/backend/query/hasher.js";
import { BackendReader } from "../../src/backend/query/reader.js";
import { openForWriting } from "../../src/backend/format/schema.js";
import type { Mvcc } from "../../src/index.js";
import { bytes, mustOpen, removeScratch, scratchDirectory } from "../support/open.js";
import { compactFully, everything, oneKey, put, remove, revision } from "../support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** Hides the tables after the statement has been prepared, which only a new plan notices. */
function isPlannedAgain(path: string, sql: string): boolean {
  const db = new Database(":memory:");
  db.prepare("ATTACH ? AS store").run(path);
  const statement = db.prepare(sql);
  for (const table of ["latest", "history", "versions", "fences", "bucket", "meta"]) {
    db.exec(`CREATE TABLE main.${table}(hidden)`);
  }
  db.exec("BEGIN");
  try {
    const named = Object.fromEntries([...sql.matchAll(/@(\w+)/g)].map(([, name]) => [name, 1]));
    const values = [...sql.matchAll(/\?/g)].map(() => 1);
    // Some statements keep their first plan for one run.
    for (let run = 0; run < 2; run++) statement.run(...values, named);
    return false;
  } catch (error) {
    if (!(error instanceof Database.SqliteError)) throw error;
    return /no such|has \d+ columns/.test(error.message);
  } finally {
    db.close();
  }
}

/** Counts the statements that run on all connections of this thread: those that write, and those that read. */
function countStatements(): { take(): { writes: number; reads: number } } {
  const db = new Database(":memory:");
  const prototype = Object.getPrototypeOf(db.prepare("SELECT 1")) as Statement;
  db.close();
  const run = vi.spyOn(prototype, "run");
  const reads = [vi.spyOn(prototype, "get"), vi.spyOn(prototype, "all")];
  return {
    take() {
      const counted = {
        writes: run.mock.calls.length,
        reads: reads.reduce((sum, spy) => sum + spy.mock.calls.length, 0),
      };
      for (const spy of [run, ...reads]) spy.mockClear();
      return counted;
    },
  };
}

const putAll = (mvcc: Mvcc, count: number, keyOf: (i: number) => string): void => {
  for (let i = 0; i < count; i++) put(mvcc, keyOf(i), "value");
};

/** Rows of `meta`, `fences` and what a job asks of its connection. */
const perFlush = 30;

describe("statements", () => {
  it("are one read for an update or a further creation, none for ascending creations, and few writes for hundreds", async () => {
    const path = `${scratchDirectory()}/db`;
    const earlier = mustOpen({ path });
    putAll(earlier, 400, (i) => `k${i}`);
    await earlier.close();
    const mvcc = mustOpen({ path });
    put(mvcc, "z", "the first miss verifies the number of keys");
    const statements = countStatements();
    putAll(mvcc, 400, (i) => `z${i}`);
    expect(statements.take()).toEqual({ writes: 0, reads: 0 });
    putAll(mvcc, 400, (i) => `k${i}`);
    expect(statements.take()).toEqual({ writes: 0, reads: 400 });
    putAll(mvcc, 400, (i) => `k${i}!`);
    expect(statements.take()).toEqual({ writes: 0, reads: 1 + 400 });
    await mvcc.flush();
    expect(statements.take().writes).toBeLessThanOrEqual(perFlush);
    await mvcc.close();
  });

  it("are no read for each further put of a key between two flushes", async () => {
    const mvcc = mustOpen();
    put(mvcc, "hot", "value");
    const statements = countStatements();
    putAll(mvcc, 800, () => "hot");
    expect(statements.take()).toEqual({ writes: 0, reads: 0 });
    await mvcc.flush();
    expect(statements.take().writes).toBeLessThanOrEqual(perFlush);
    await mvcc.close();
  });

  it("are planned once, and not for each value of a limit", () => {
    const prepare = vi.spyOn(Database.prototype, "prepare");
    const db = openForWriting({ path: `${scratchDirectory()}/db`, pageBytes: 4096, cacheBytes: 100_000 });
    new BackendReader(db);
    new Compactor(db);
    new Hasher(
      db,
      { upTo: 1, compacted: undefined, finished: undefined, isCompaction: false },
      { lastRowId: 0, lastRevision: 1, keyCount: 0 },
    );
    const limits = prepare.mock.calls.flatMap(([sql]) => sql.match(/LIMIT [^)]*/g) ?? []);
    expect(new Set(limits)).toEqual(new Set(["LIMIT 1", "LIMIT ? + 0", "LIMIT 1 OFFSET ? + 0"]));
    db.close();
  });

  it("are not planned again for each value of a parameter", async () => {
    const prepare = vi.spyOn(Database.prototype, "prepare");
    const path = `${scratchDirectory()}/db`;
    const mvcc = mustOpen({ path });
    putAll(mvcc, 100, (i) => `k${i % 10}`);
    await compactFully(mvcc, 2);
    await mvcc.scrub({});
    await mvcc.close();
    const texts = new Set(prepare.mock.calls.map(([sql]) => sql).filter((sql) => sql.includes("?")));
    expect(texts.size).toBeGreaterThan(30);
    // `json_each` belongs to the main schema, so the check itself would have such a statement planned again.
    expect([...texts].filter((sql) => !sql.includes("json_each") && isPlannedAgain(path, sql))).toEqual([]);
    expect(isPlannedAgain(path, "SELECT key FROM latest LIMIT ?")).toBe(true);
  });

  it("do not grow with the number of keys for a list with a limit and its count", async () => {
    const mvcc = mustOpen();
    putAll(mvcc, 20_000, (i) => `k${String(i).padStart(6, "0")}`);
    await mvcc.flush();
    const statements = countStatements();
    const list = () => mvcc.range({ range: { kind: "span", start: bytes("k01"), end: bytes("l") }, limit: 100 });
    expect(list()).toMatchObject({ count: 10_000, more: true });
    // Three scans, and the lookups that verify their ends and the numbers of their keys.
    expect(statements.take().reads).toBeLessThanOrEqual(3 + 14);
    expect(mvcc.count(everything)).toBe(20_000);
    expect(statements.take().reads).toBe(0);
    for (let i = 0; i < 40; i++) list();
    statements.take();
    list();
    expect(statements.take().reads).toBe(0);
    await mvcc.close();
  });

  it("follow at most eight versions for a read at an old revision", async () => {
    const mvcc = mustOpen();
    putAll(mvcc, 1000, () => "hot");
    await mvcc.flush();
    const statements = countStatements();
    for (const at of [2, 3, 500, 501, 998, 1000]) {
      expect(mvcc.range({ range: oneKey("hot"), revision: revision(at) }).count).toBe(1);
      expect(statements.take().reads).toBeLessThanOrEqual(2 + 9);
    }
    await mvcc.close();
  });

  it("of a compaction grow with what has changed since the last one, not with the keys", async () => {
    const mvcc = mustOpen({ compactionSleepMs: 0 });
    putAll(mvcc, 3000, (i) => `k${i}`);
    await compactFully(mvcc, mvcc.revision);
    putAll(mvcc, 10, (i) => `k${i}`);
    remove(mvcc, oneKey("k0"));
    await mvcc.flush();
    const statements = countStatements();
    await compactFully(mvcc, mvcc.revision);
    const { writes } = statements.take();
    expect(writes).toBeGreaterThan(0);
    expect(writes).toBeLessThanOrEqual(11 + perFlush);
    await mvcc.close();
  });
});
