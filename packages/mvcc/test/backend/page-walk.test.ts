import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { checksumsOf } from "../../src/backend/file/files.js";
import { crossCheck } from "../../src/backend/verify/cross-check.js";
import { checkLiveFile } from "../../src/backend/verify/live-check.js";
import { arePagesValid } from "../../src/backend/verify/page-walk.js";
import { checkInOnePass } from "../../src/backend/verify/single-pass.js";
import { verifyRows } from "../../src/backend/verify/verify.js";
import { entriesOf, fragment, putAll } from "../support/fragment.js";
import { mustOpen, removeScratch, scratchDirectory } from "../support/open.js";
import { compactFully } from "../support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** A file with free pages, free blocks, and overflow pages of tables and indexes. */
async function fragmented(pageBytes: number, largeBytes = 12_000) {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path, pageBytes, compactionSleepMs: 0 });
  const entries = entriesOf(300, (data, n) => ({
    key: data.bytes(n % 40 ? 20 : 1500),
    value:
      n % 70 === 1 ? data.value({ bytes: 9000, kind: "json" }) : data.bytes(data.int(0, n % 20 ? 200 : largeBytes)),
  }));
  await fragment(store, entries);
  await compactFully(store, store.revision);
  for (const _ of [1, 2]) putAll(store, entries.slice(1, 15));
  await store.close();
  const [bytes, descriptor] = [readFileSync(path), openSync(path, "r+")];
  const db = new Database(path, { readonly: true });
  onTestFinished(() => {
    db.close();
    closeSync(descriptor);
  });
  return { path, db, bytes, file: { descriptor, sizeBytes: bytes.length } };
}

it.each([512, 4096, 65_536])("checks a sound live file without integrity_check (pages of %i)", async (pageBytes) => {
  const { path, file } = await fragmented(pageBytes);
  const pragma = vi.spyOn(Database.prototype, "pragma");
  Array.from(checkLiveFile({ ...file, checked: path }, { report() {} }));
  expect(pragma.mock.calls.join()).toContain("page_size");
  expect(pragma.mock.calls.join()).not.toContain("integrity_check");
});

it("works in slices", async () => {
  const { db, file } = await fragmented(512);
  const rest = vi.fn();
  expect(arePagesValid(db, file, rest)).toBe(true);
  expect(rest).toHaveBeenCalled();
  for (const rowsPerStatement of [1, 7]) expect(() => crossCheck(db, { rowsPerStatement })).not.toThrow();
});

it("agrees with SQLite about the pages after a flipped bit", async () => {
  const { db, bytes, file } = await fragmented(512);
  const data = new DataGenerator(Number(process.env.SEED ?? 1));
  const schemaPages = db.prepare("SELECT pageno FROM dbstat WHERE name = 'sqlite_schema'").pluck().all();
  const verdicts = new Set<boolean>();
  for (let run = 0; run < Number(process.env.RUNS ?? 500); run++) {
    const page = data.int(2, bytes.length / 512);
    if (schemaPages.includes(page)) continue;
    const at = (page - 1) * 512 + data.int(0, data.pick([15, 511]));
    writeSync(file.descriptor, Buffer.of(bytes.readUInt8(at) ^ (1 << data.int(0, 7))), 0, 1, at);
    db.pragma("shrink_memory");
    const isSound = arePagesValid(db, file, () => {});
    const found = integrityOf(db);
    if (found === "ok" || found.startsWith("*** in database")) {
      expect(isSound, `byte ${at}: ${found}`).toBe(found === "ok");
      verdicts.add(isSound);
    } else if (isSound) {
      const checkRows = () => [...verifyRows(db, { decodes: false }), crossCheck(db)];
      expect(checkRows, `byte ${at}: ${found}`).toThrow();
    }
    writeSync(file.descriptor, bytes, at, 1, at);
  }
  expect(verdicts.size).toBe(2);
});

function resultOf<T>(slices: Generator<unknown, T>): T {
  for (;;) {
    const slice = slices.next();
    if (slice.done === true) return slice.value;
  }
}

it.each([512, 4096, 65_536])("finds the checksums of the pieces in one pass (pages of %i)", async (pageBytes) => {
  const { db, file } = await fragmented(pageBytes, 400_000);
  const expected = resultOf(checksumsOf(file.descriptor, file.sizeBytes));
  expect(expected.length).toBeGreaterThan(1);
  expect(checkInOnePass(db, file, () => {})).toEqual(expected);
});

it("accepts in one pass only what the separate checks accept, after a flipped bit", async () => {
  const { path, bytes, file } = await fragmented(512);
  const data = new DataGenerator(Number(process.env.SEED ?? 1));
  const counts = { accepted: 0, refused: 0 };
  const outcomeOf = (check: (db: Database.Database) => readonly number[] | undefined) => {
    const db = new Database(path, { readonly: true });
    try {
      const checksums = check(db);
      crossCheck(db);
      return checksums;
    } catch {
      return undefined;
    } finally {
      db.close();
    }
  };
  const runs = Number(process.env.RUNS ?? (process.env.QUORATE_TESTS === "quick" ? 60 : 300));
  for (let run = 0; run < runs; run++) {
    const at = data.int(512, bytes.length - 1);
    writeSync(file.descriptor, Buffer.of(bytes.readUInt8(at) ^ (1 << data.int(0, 7))), 0, 1, at);
    const separately = outcomeOf((db) => {
      resultOf(verifyRows(db, { decodes: false }));
      return arePagesValid(db, file, () => {}) ? resultOf(checksumsOf(file.descriptor, file.sizeBytes)) : undefined;
    });
    const inOnePass = outcomeOf((db) => {
      resultOf(verifyRows(db, { decodes: false, skipsRecords: true }));
      return checkInOnePass(db, file, () => {});
    });
    expect(inOnePass, `byte ${at}`).toEqual(separately);
    counts[inOnePass === undefined ? "refused" : "accepted"]++;
    writeSync(file.descriptor, bytes, at, 1, at);
  }
  expect(Math.min(counts.accepted, counts.refused)).toBeGreaterThan(runs / 10);
}, 120_000);

it.each(["main", "sub", "kind", "previous", "size", "checksum"])("refuses in one pass a changed %s", async (column) => {
  const { path, file } = await fragmented(4096);
  new Database(path)
    .exec(`UPDATE history SET ${column} = ifnull(${column}, 0) + 1 WHERE seq = 2; PRAGMA wal_checkpoint`)
    .close();
  const db = new Database(path, { readonly: true });
  expect([arePagesValid(db, file, () => {}), checkInOnePass(db, file, () => {})]).toEqual([true, undefined]);
  db.close();
});

function integrityOf(db: Database.Database): string {
  try {
    return String(db.pragma("integrity_check(1)", { simple: true }));
  } catch (error) {
    return String(error);
  }
}
