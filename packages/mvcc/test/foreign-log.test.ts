import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { silentLogger } from "@quorate/common";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { hasForeignLog } from "../src/backend/file/foreign-log.js";
import type { DataFormat, Mvcc } from "../src/index.js";
import { buildPorts, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { compactFully, put } from "./support/write.js";

afterEach(removeScratch);

type Image = Readonly<{ db: Buffer; log: Buffer }>;

const imageOf = ({ replicaLocation: { path } }: Mvcc): Image => ({
  db: readFileSync(path),
  log: existsSync(`${path}-wal`) ? readFileSync(`${path}-wal`) : Buffer.alloc(0),
});

function place({ db, log }: Image): string {
  const path = `${scratchDirectory()}/db`;
  writeFileSync(path, db);
  writeFileSync(`${path}-wal`, log);
  return path;
}

function fill(store: Mvcc, round: string): Promise<void> {
  for (let i = 0; i < 60; i++) put(store, `k${i}`, `${round} ${i} `.repeat(40));
  return store.flush();
}

/** A store with changes in both files. */
async function running(format: DataFormat, isRewritten = false, round = "a"): Promise<Mvcc> {
  const store = mustOpen({ format, compactionSleepMs: 0 });
  await fill(store, round);
  if (isRewritten) await store.defragment();
  await store.checkpoint();
  await fill(store, round);
  return store;
}

describe.each([
  [1, false],
  [2, false],
  [2, true],
] as const)("SQLite's log beside a file of format %i (rewritten: %s)", (format, isRewritten) => {
  const changes: Record<string, (store: Mvcc) => Promise<void>> = {
    writes: (store) => fill(store, "b"),
    "a compaction": (store) => compactFully(store, store.revision),
    "a defragmentation without writes": (store) => store.defragment(),
  };

  it.each(Object.entries(changes))("is set aside if it was copied before %s", async (_, change) => {
    const store = await running(format, isRewritten);
    const { log } = imageOf(store);
    await change(store);
    const hash = await store.hash();
    await store.close();
    const [path, warn] = [place({ ...imageOf(store), log }), vi.fn()];
    const moved = mustOpen({ path }, buildPorts({ logger: { ...silentLogger, warn } }));
    await moved.scrub();
    expect([await moved.hash(), warn.mock.calls.length]).toEqual([hash, 1]);
    expect(readFileSync(`${path}-wal.foreign`).equals(log)).toBe(true);
    await moved.close();
  });

  it("is foreign to an older file, to another store's, and to a backup", async () => {
    const [store, other] = [await running(format, isRewritten), await running(format, isRewritten, "b")];
    const older = imageOf(store);
    expect(hasForeignLog(place({ ...older, db: imageOf(other).db }))).toBe(true);
    const backup = await store.backup();
    expect(hasForeignLog(place({ ...older, db: readFileSync(backup.path as string) }))).toBe(true);
    backup.close();
    await store.checkpoint();
    await fill(store, "c");
    expect(hasForeignLog(place({ ...imageOf(store), db: older.db }))).toBe(true);
    await Promise.all([store.close(), other.close()]);
  });

  it("stays after a crash, wherever the log ends or a checkpoint has torn the file", async () => {
    const store = await running(format, isRewritten);
    await compactFully(store, store.revision);
    const before = imageOf(store);
    await store.close();
    const after = imageOf(store).db;
    const metaAt = Math.floor(after.indexOf("applied_index") / 4096) * 4096;
    const images: Image[] = [];
    for (let end = before.log.length; end > 0; end -= 9000)
      images.push({ ...before, log: before.log.subarray(0, end) });
    for (let at = metaAt; at <= metaAt + 4096; at += 512) {
      images.push({ ...before, db: Buffer.concat([after.subarray(0, at), before.db.subarray(at)]) });
      images.push({ ...before, db: Buffer.concat([before.db.subarray(0, at), after.subarray(at)]) });
    }
    expect(images.map(place).filter(hasForeignLog)).toEqual([]);
  });
});

it.each([
  ["applied_index", 1],
  ["history_rows", -1],
  ["finished_plus_one", 1],
])("judges a log without new stamps, as 0.3.0 writes it, by %s", async (name, step) => {
  const store = await running(1);
  await compactFully(store, store.revision);
  await store.close();
  const db = new Database(store.replicaLocation.path);
  const apply = db.prepare("UPDATE meta SET value = value + ? WHERE name = ?").bind(step, name);
  apply.run();
  const early = imageOf(store);
  apply.run();
  const late = imageOf(store);
  db.close();
  expect(hasForeignLog(place({ ...late, db: imageOf(store).db }))).toBe(false);
  expect([early, { ...early, db: imageOf(store).db }].map(place).map(hasForeignLog)).toEqual([false, true]);
});

it("recognizes a foreign log at a revision that SQLite stores in eight bytes", async () => {
  const store = await running(1);
  await store.close();
  const db = new Database(store.replicaLocation.path);
  db.exec(`UPDATE meta SET value = ${2 ** 52} WHERE name = 'revision'`);
  const early = imageOf(store);
  db.exec("UPDATE meta SET value = value + 1 WHERE name = 'applied_index'");
  db.close();
  expect([early, { ...early, db: imageOf(store).db }].map(place).map(hasForeignLog)).toEqual([false, true]);
});

it("removes and logs its own temporary files at a start, and keeps an operator's", async () => {
  const store = await running(2);
  const { path } = store.replicaLocation;
  const own = (await store.backup()).path as string;
  await store.close();
  const kept = ["2031-03-09", "20310309", "1", "defrag.old"].map((name) => `${path}.backup-${name}`);
  for (const copy of kept) copyFileSync(path, copy);
  mkdirSync(`${path}.backup-2`);
  const info = vi.fn();
  await mustOpen({ path }, buildPorts({ logger: { ...silentLogger, info } })).close();
  expect([...kept, own].filter(existsSync)).toEqual(kept);
  expect(info).toHaveBeenCalledWith(expect.stringContaining("removed"), { path: own });
});
