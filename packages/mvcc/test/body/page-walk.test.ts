import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { crossCheck } from "../../src/body/verify/cross-check.js";
import { checkLiveFile } from "../../src/body/verify/live-check.js";
import { arePagesSound } from "../../src/body/verify/page-walk.js";
import { verifyRows } from "../../src/body/verify/verify.js";
import { entriesOf, fragment, putAll } from "../support/fragment.js";
import { mustOpen, removeScratch, scratchDirectory } from "../support/open.js";
import { compactFully } from "../support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

/** A file with free pages, free blocks, and overflow pages of tables and indexes. */
async function fragmented(pageBytes: number) {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path, pageBytes, compactionSleepMs: 0 });
  const entries = entriesOf(300, (data, n) => ({
    key: data.bytes(n % 40 ? 20 : 1500),
    value: data.bytes(data.int(0, n % 20 ? 200 : 12_000)),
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
  expect(arePagesSound(db, file, rest)).toBe(true);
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
    const isSound = arePagesSound(db, file, () => {});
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

function integrityOf(db: Database.Database): string {
  try {
    return String(db.pragma("integrity_check(1)", { simple: true }));
  } catch (error) {
    return String(error);
  }
}
