import { statSync, truncateSync } from "node:fs";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { BackendExecutor } from "../../src/backend/executor.js";
import { FileGuard } from "../../src/backend/file/file-guard.js";
import { addSavings, noSavings } from "../../src/backend/format/compression-savings.js";
import { openForReading, openForWriting, withOpenErrors } from "../../src/backend/format/schema.js";
import { readUnusedPages, writeUnusedPages } from "../../src/backend/format/unused-pages.js";
import type { Backend, BackendJob, BackendSize } from "../../src/backend/jobs.js";
import { SizeEstimate } from "../../src/backend/rewrite/size-estimate.js";
import { aroundCheckpoints } from "../../src/backend/threads/barriers.js";
import { LocalBackend } from "../../src/backend/threads/local-backend.js";
import { localRuntime } from "../../src/backend/threads/runtime.js";
import { corruption, inconsistency, isInconsistent } from "../../src/backend/verify/corruption.js";
import { crossCheck } from "../../src/backend/verify/cross-check.js";
import { checkDatabase, DatabaseReader, inspectDatabase } from "../../src/index.js";
import { changeBuckets, findCorruption } from "../../src/offline/edit-database.js";
import { lockFileWithSqlite } from "../../src/open/sqlite-lock.js";
import { errorWith, follow } from "../jobs/support.js";
import { buildPorts, bytes, mustOpen, removeScratch, scratchDirectory, text } from "../support/open.js";
import { oneKey, put, remove } from "../support/write.js";
import { BackendReader } from "../../src/backend/query/reader.js";

afterEach(removeScratch);

const settingsOf = (path = `${scratchDirectory()}/db`) => ({ path, pageBytes: 4096, cacheBytes: 1 << 20 });

/** Changes 1 to 4: a, b, c, and the deletion of c. */
async function writeFile(format: 1 | 2 = 2): Promise<string> {
  const { path } = settingsOf();
  const store = mustOpen({ path, format });
  for (const key of "abc") put(store, key, "1");
  remove(store, oneKey("c"));
  await store.close();
  return path;
}

describe("the executor", () => {
  function open(freeBytes = () => 1e12) {
    const settings = settingsOf();
    const executor = new BackendExecutor(settings, freeBytes);
    onTestFinished(() => executor.close());
    executor.readContents();
    return { executor, path: settings.path };
  }

  it("neither trims its log nor replaces its file while another program reads an older state", () => {
    const { executor, path } = open();
    const [other, guard] = [new Database(path, { readonly: true }), new FileGuard()];
    other.exec("BEGIN; SELECT * FROM meta");
    executor.run({ kind: "finish-compaction", to: 0 });
    for (
      let job: BackendJob = { kind: "rewrite", begins: { compactedTo: undefined } };
      executor.run(job).rewrite?.kind === "copying";
    )
      job = { kind: "rewrite" };
    const attempt = () => [
      executor.run({ kind: "trim" }).isComplete,
      statSync(`${path}-wal`).size > 0,
      executor.run({ kind: "replace", guard: guard.memory }).rewrite?.kind,
    ];
    expect(attempt()).toEqual([false, true, "busy"]);
    other.close();
    expect([attempt(), guard.fileGeneration, guard.tryHold()]).toEqual([[true, false, "complete"], 1, true]);
  });

  it("says how much space a rewrite needs, at its start and when the space runs out", () => {
    const freeBytes = vi.fn(() => 0);
    const { executor } = open(freeBytes);
    const begin = () => executor.run({ kind: "rewrite", begins: { compactedTo: undefined } });
    const { size, rewrite } = begin();
    const neededBytes = size.pages * 4096 + (1 << 20);
    freeBytes.mockReturnValue(neededBytes - 1);
    expect([rewrite, begin().rewrite]).toEqual(Array(2).fill({ kind: "no-space", neededBytes }));
    freeBytes
      .mockReturnValueOnce(neededBytes)
      .mockReturnValueOnce(1 << 20)
      .mockReturnValue((1 << 20) - 1);
    expect([begin().rewrite?.kind, executor.run({ kind: "rewrite" }).rewrite?.kind]).toEqual([
      expect.stringMatching(/^cop/),
      "no-space",
    ]);
    const interrupted = { kind: "failed", fault: { code: "mvcc/io", reason: "a failed job has interrupted it" } };
    expect(executor.run({ kind: "rewrite", begins: { compactedTo: 1 } }).rewrite).toMatchObject(interrupted);
  });

  it.each<[BackendJob, string]>([
    [{ kind: "hash", request: undefined, rows: 1 }, "a hash begins with its request"],
    [{ kind: "usage", id: 1, query: undefined }, "a usage scan begins with its query"],
  ])("refuses %j", (job, message) => {
    expect(() => open().executor.run(job)).toThrow(message);
  });
});

it("a simulated disk schedules every job that writes, and a checkpoint waits for reads, as does the job after it", () => {
  const scheduleWrite = vi.fn();
  const body: Backend = new LocalBackend(settingsOf(), { scheduleWrite });
  const kinds = ["hash", "gather", "usage", "end-usage", "release-pages", "roll-back", "end-rewrite", "trim"];
  const ended = vi.fn();
  for (const kind of kinds) body.run({ kind, spans: [] } as BackendJob, ended, ended);
  void body.close();
  expect([ended.mock.calls.length, scheduleWrite.mock.calls.length]).toEqual([7, 1]);
  const barrier = aroundCheckpoints(() => Promise.resolve());
  const order = "flush trim flush flush replace flush flush checkpoint".split(" ");
  expect(order.map((kind) => Number(barrier({ kind } as BackendJob) !== undefined)).join("")).toBe("01101101");
});

it.each([0, 1, 2])(
  "a simulated copy that is cancelled after %i slices ends without waiting for the next",
  async (slices) => {
    const [scheduleSlice, write, abort] = [vi.fn(), vi.fn(), new AbortController()];
    const runtime = localRuntime(settingsOf(), buildPorts({ scheduleSlice }));
    const outcome = follow(runtime.runProgram({ thread: new URL("file:///"), write }, { from: "", to: "" }, abort));
    for (let slice = 0; slice < slices; slice++) {
      scheduleSlice.mock.lastCall?.[0]();
      await outcome();
    }
    abort.abort("cancelled");
    expect([runtime.kind, await outcome(), write.mock.calls.length]).toEqual([
      "simulated",
      slices < 2 ? "cancelled" : undefined,
      Math.min(slices, 1),
    ]);
  },
);

describe("a file that is opened", () => {
  it.each<[object, string]>([
    [{ code: "mvcc/corrupt", reason: "the format is given as 0" }, "PRAGMA user_version = 0"],
    [{ code: "mvcc/corrupt", reason: 'the definition of "leased" is altered' }, "DROP INDEX leased"],
    [
      { code: "mvcc/foreign-file", reason: "an SQLite database of another program" },
      "PRAGMA application_id = 0; PRAGMA user_version = 0",
    ],
    [
      { code: "mvcc/corrupt", reason: "the store's counters do not match their checksum" },
      "UPDATE meta SET value = 9 WHERE name = 'revision'",
    ],
  ])("is refused with %j", async (fault, sql) => {
    const path = await writeFile();
    new Database(path).exec(sql).close();
    expect(() => inspectDatabase(path)).toThrow(expect.objectContaining({ fault: { ...fault, path } }));
  });

  it.each([
    ["", "an empty database"],
    ["PRAGMA application_id = 1", "an SQLite database of another program"],
    ["PRAGMA user_version = 1", "an SQLite database of another program"],
  ])("without tables after '%s' is %s", (sql, reason) => {
    const { path } = settingsOf();
    new Database(path).exec(sql).close();
    expect(() => findCorruption(path)).toThrow(
      expect.objectContaining({ fault: { code: "mvcc/foreign-file", path, reason } }),
    );
  });

  it("is corrupt if a part of its last page is missing", async () => {
    const path = await writeFile();
    const { size } = statSync(path);
    truncateSync(path, size - 1);
    const fault = { code: "mvcc/corrupt", path, reason: `${size - 1} bytes, ${size} expected` };
    for (const open of [() => inspectDatabase(path), () => openForWriting(settingsOf(path))])
      expect(open).toThrow(expect.objectContaining({ fault }));
  });

  it.each([
    ["SQLITE_NOTADB", "mvcc/foreign-file", "not an SQLite database"],
    ["SQLITE_IOERR_CORRUPTFS", "mvcc/corrupt", "SQLITE_IOERR_CORRUPTFS"],
    ["SQLITE_IOERR_SHMSIZE", "mvcc/cannot-open", "no space left on device"],
  ])("and fails with %s is reported as %s", (thrown, code, reason) => {
    const cause = errorWith(thrown);
    const open = () => {
      throw cause;
    };
    expect(() => withOpenErrors("/db", open)).toThrow(
      expect.objectContaining({ fault: { code, path: "/db", reason }, cause }),
    );
  });

  it("gets its settings, or is refused", () => {
    const settings = settingsOf();
    const [writer, reader] = [openForWriting(settings), openForReading({ ...settings, cacheBytes: 1025 })];
    const names = ["busy_timeout", "cache_size", "fullfsync", "wal_autocheckpoint", "temp_store", "journal_size_limit"];
    expect(names.map((name) => writer.pragma(name, { simple: true }))).toEqual([5000, -1024, 1, 0, 2, 128 << 20]);
    expect([reader.readonly, reader.pragma("cache_size", { simple: true }), readUnusedPages(writer)]).toEqual([
      true,
      -2,
      undefined,
    ]);
    expect([0, -1, undefined].map((pages) => writeUnusedPages(writer, pages) ?? readUnusedPages(writer))).toEqual([
      0,
      undefined,
      undefined,
    ]);
    for (const db of [reader, writer]) db.close();
    const cause = expect.objectContaining({
      code: "mvcc/setting-refused",
      message: "SQLite keeps page_size at 4096, asked for 5",
    });
    expect(() => openForWriting({ ...settingsOf(), pageBytes: 5 })).toThrow(expect.objectContaining({ cause }));
  });
});

describe("a check of a file", () => {
  it.each([
    ["the counts of keys are incomplete", "DELETE FROM fences"],
    ["there are 2 keys in a range, and 3 are counted", "UPDATE fences SET count = 3"],
    ["there are 4 changes, and 5 are counted", "UPDATE meta SET value = 5 WHERE name = 'history_rows'"],
    [
      "the history has lost or gained changes",
      "DELETE FROM history WHERE seq = 2; UPDATE meta SET value = 3 WHERE name = 'history_rows'",
    ],
    ["the index of old versions has lost or gained entries", "DELETE FROM versions"],
    ["the index of keys differs from the history", "UPDATE latest SET seq = 3 WHERE seq = 2"],
    ["the rows of the history are out of order", "UPDATE history SET seq = 1 << 60 WHERE seq = 4"],
  ])("finds that %s", async (reason, sql) => {
    const db = new Database(await writeFile(1));
    onTestFinished(() => void db.close());
    crossCheck(db, { rowsPerStatement: 3 });
    expect(() => crossCheck(db.exec(sql))).toThrow(
      expect.objectContaining({ fault: { code: "mvcc/corrupt", path: db.name, reason, kind: "inconsistent" } }),
    );
  });

  it.each([
    ['a key has lost its value (key "b")', "UPDATE latest SET seq = 9 WHERE seq = 2"],
    ['an index entry does not match its checksum (key "b")', "UPDATE latest SET checksum = NULL WHERE seq = 2"],
    ['the index of old versions differs from the history (key "c")', "UPDATE versions SET seq = 9"],
    ['the index of old versions differs from the history (key "c")', "UPDATE versions SET main = 4"],
    ['the index of old versions differs from the history (key "b")', "UPDATE versions SET key = x'62'"],
    ["a count of keys does not match its checksum", "UPDATE fences SET count = 3"],
    ['a row of the side table "lease" does not match its checksum', "UPDATE bucket SET value = x''"],
    ["the side tables have lost or gained rows", "DELETE FROM bucket"],
  ])("without its records finds that %s (%#)", async (reason, sql) => {
    const path = await writeFile();
    changeBuckets(path, [{ bucket: "lease", key: "k", value: bytes("v") }]);
    expect([findCorruption(path), text(inspectDatabase(path).bucket("lease").get("k"))]).toEqual([[], "v"]);
    new Database(path).exec(sql).close();
    expect(() => checkDatabase(path, { skipsRecords: true })).toThrow(`is corrupt: ${reason}`);
    expect(findCorruption(path)).toHaveLength(1);
  });

  it("names at most 512 bytes of a key, and no empty one", () => {
    const faults = [513, 0].map((length) => corruption("/db", "why", Buffer.alloc(length, "k")).fault);
    expect(faults).toEqual([
      expect.objectContaining({ keys: ["k".repeat(512)] }),
      { code: "mvcc/corrupt", path: "/db", reason: "why" },
    ]);
    expect([inconsistency("", ""), corruption("", ""), undefined].map(isInconsistent)).toEqual([true, false, false]);
  });
});

it.each([1, 2] as const)(
  "a reader of format %i gives the lengths of the records, and notices a lost one",
  async (format) => {
    const path = await writeFile(format);
    const reader = DatabaseReader.open(path, { isFrozen: true });
    const lengths = [...reader.records()].map(({ record, isDeletion }) => ({ isDeletion, bytes: record.length }));
    expect([
      [...reader.recordLengths()],
      lengths.map(({ isDeletion }) => isDeletion),
      reader.finishedCompaction,
    ]).toEqual([lengths, [false, false, false, true], undefined]);
    expect(reader.usage({ prefix: bytes(""), depth: 1, limit: 1, largestKeys: 0 })).toMatchObject({
      total: { keys: 2 },
      more: true,
    });
    reader.close();
    new Database(path).exec("DELETE FROM history WHERE seq = 3").close();
    expect(() => DatabaseReader.open(path, { isFrozen: true })).toThrow("there are 3 changes, and 4 are counted");
    const unchecked = DatabaseReader.open(path);
    expect(() => [...unchecked.records()]).toThrow("there are 3 changes, and 4 are counted");
    unchecked.close();
  },
);

it("SQLite's lock has one holder at a time", () => {
  const { path } = settingsOf();
  const release = lockFileWithSqlite(path);
  expect(lockFileWithSqlite(path)).toBeUndefined();
  release?.();
  expect(lockFileWithSqlite(path)?.() ?? statSync(path).mode & 0o777).toBe(0o600);
});

it("a record counts as extreme beyond a ratio of 64", () => {
  expect(addSavings(addSavings(noSavings, 640, 10), 641, 10)).toEqual({ savedBytes: 1261, extremeSavedBytes: 631 });
});

it.each([
  [{}, 0, 100],
  [{ recordBytes: 1000 + 50 * 24_576 }, 0, 50],
  [{ recordBytes: 1000 + 51 * 24_576 }, 0, undefined],
  [{ recordBytes: 1000 - 51 * 24_576 }, 0, undefined],
  [{ historyRows: 42_000, keys: 2007, bucketRows: 2009, lastRowId: 40_005 }, 0, 98],
  ...[{ historyRows: 37_999 }, { keys: 2008 }, { bucketRows: 2010 }, { lastRowId: 40_006 }].map(
    (changes): [object, number, undefined] => [changes, 0, undefined],
  ),
  [{}, 50, 100],
  [{}, -51, undefined],
])("the estimate of the slack after %j and %i surplus pages is %s", (changes, surplus, unusedPages) => {
  const size = { pages: 1200, freePages: 100, unusedPages: 100, pageBytes: 24_576 } as BackendSize;
  const content = { recordBytes: 1000, historyRows: 40_000, keys: 7, bucketRows: 9, lastRowId: 5 };
  const estimate = new SizeEstimate(size, content, { pages: 2, bytes: 10, lastRowId: 5 });
  estimate.add({ pages: 100 + surplus, bytes: 500, lastRowId: 6 });
  const now = { ...content, ...changes };
  expect([
    estimate.unusedPages(size, now),
    estimate.unusedPages({ ...size, pages: 782 }, now),
    estimate.measuredRowId,
  ]).toEqual([unusedPages, undefined, 6]);
});

describe("the reader of the file", () => {
  const all = { start: "", end: undefined };
  async function open(sql = ""): Promise<BackendReader> {
    const path = await writeFile();
    new Database(path).exec(sql).close();
    const reader = new BackendReader(openForReading(settingsOf(path)));
    onTestFinished(() => reader.close());
    return reader;
  }

  it("counts its lookups, rows and bytes", async () => {
    const reader = await open();
    const [a, c] = [bytes("a"), bytes("c")];
    const calls = [
      () => reader.meta(a),
      () => reader.row(1),
      () => reader.latestOf(a),
      () => reader.sparseIndexEntryAfter(c, 0),
      () => reader.nextInSparseIndex(all, { revision: 0, rowId: 1 }),
      () => reader.record(1),
    ];
    expect(calls.map((call) => call() && reader.lookups)).toEqual([1, 2, 3, 4, 7, 8]);
    expect(reader.recordBytesRead).toBe(reader.record(1).length);
    expect([reader.latest(all, 9).length, [...reader.keys(all, 9)].length, reader.scannedRows]).toEqual([2, 2, 4]);
    expect([reader.bounds(), reader.row(5), reader.history(5, 1)]).toEqual([{ lastRowId: 4 }, undefined, []]);
  });

  it("names what is wrong with a record that an index leads to", async () => {
    const reader = await open("DELETE FROM history WHERE seq = 2; UPDATE versions SET main = main + 1");
    const record = reader.record(1);
    const cases: [() => unknown, string][] = [
      [() => reader.record(2), "an index names a record that is missing"],
      [() => reader.recordOf(bytes("c"), 1), "an index names another key's record"],
      [() => reader.verifyLocated(record, { key: "b", modRevision: 2 }), "an index names another record"],
      [() => reader.verifyLocated(record, { key: "a", modRevision: 3 }), "an index names another record"],
      [
        () => reader.verifyInSpan(record, { start: "b", end: undefined }),
        "an index entry differs from its record's key",
      ],
      [() => reader.latestOf(bytes("b")), "a key has lost its value"],
      [() => reader.historyAt([1, 2, 3]), "the history lacks the change after number 1"],
      [() => reader.verifySparseIndexEntryAfter(bytes("c"), 0), "differs from the history"],
    ];
    for (const [call, reason] of cases) expect(call).toThrow(reason);
  });
});
