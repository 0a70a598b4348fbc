import { createHash } from "node:crypto";
import { appendFileSync, chmodSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { ClusterId, LeaseId, LogIndex, MemberId, Term } from "@quorate/common";
import { checkDatabase, type DataFormat, type Mvcc, openMvcc } from "@quorate/mvcc";
import { changeBuckets } from "@quorate/mvcc/internal";
import { afterEach, describe, expect, it } from "vitest";
import { fileStampOf } from "../src/data-origin.js";
import { fingerprintOf, openDatabaseFile, readOrigin, restoreSnapshot, statusOf } from "../src/index.js";
import { memberPaths } from "../src/member-directory.js";
import { ports, removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

const begin = (store: Mvcc) => store.begin({ index: (store.applied.index + 1) as LogIndex, term: 3 as Term });

const noiseOf = (i: number): string =>
  createHash("shake128", { outputLength: i % 100 === 0 ? 2000 : 100 })
    .update(String(i))
    .digest("hex");

/** A closed store with versions, deletions, leases and compressed values, and enough records to report progress. */
async function buildStore(options: { format?: DataFormat; isCompacted?: boolean } = {}): Promise<string> {
  const path = `${scratchDirectory()}/snapshot.db`;
  const store = openMvcc({ path, storeThread: false, cacheBytes: 4_000_000, format: options.format ?? 2 });
  for (let i = 0; i < 2000; i++) {
    const transaction = begin(store);
    const key = Buffer.from(`key-${i % 3 === 0 ? i % 30 : i}`);
    const lease = i % 7 === 0 ? (5n as LeaseId) : undefined;
    if (i % 51 === 0) transaction.deleteRange({ kind: "key", key }, { wantPrevious: false });
    else transaction.put({ key, value: Buffer.from(noiseOf(i)), lease });
    transaction.commit();
  }
  if (options.isCompacted === true) {
    const transaction = begin(store);
    transaction.compact(store.revision);
    transaction.commit();
    await store.whenCompacted();
  }
  await store.close();
  return path;
}

function withDigest(path: string, sql = ""): string {
  const db = new DatabaseSync(path);
  db.exec(sql);
  db.close();
  appendFileSync(path, createHash("sha256").update(readFileSync(path)).digest());
  return path;
}

/** Only a rebuild reports its progress. */
async function restore(snapshot: string, options: { skipsDigest?: boolean; bumpRevision?: number } = {}) {
  const [dataDir, member] = [scratchDirectory(), 7n as MemberId];
  let isRebuilt = false;
  const onProgress = (): void => {
    isRebuilt = true;
  };
  const members = [{ id: member, name: "new", peerURLs: ["http://new:2380"], clientURLs: [], isLearner: false }];
  const target = { dataDir, walDir: undefined, member, cluster: 8n as ClusterId, members, onProgress };
  await restoreSnapshot({ ...target, snapshot, skipsDigest: false, bumpRevision: undefined, ...options }, ports);
  const path = memberPaths(dataDir).database;
  expect(readdirSync(dirname(path))).toEqual(["db", "db.origin"]);
  checkDatabase(path);
  const file = openDatabaseFile(path);
  const status = statusOf(file);
  expect(readOrigin(path)).toEqual({ snapshot: fingerprintOf(file), restoredIndex: 1, fileStamp: fileStampOf(path) });
  file.close();
  return { path, isRebuilt, status };
}

/** A file without a digest is always rebuilt. */
const rebuild = (snapshot: string, bumpRevision?: number) =>
  restore(snapshot, { skipsDigest: true, ...(bumpRevision && { bumpRevision }) });

function select(path: string, sql: string): unknown[] {
  using db = new DatabaseSync(path, { readOnly: true });
  return db.prepare(sql).all();
}

describe("a restore from Quorate's format", () => {
  it("copies a sound file into a private one, with the result of a rebuild", async () => {
    const snapshot = await buildStore();
    const rebuilt = await rebuild(snapshot);
    chmodSync(withDigest(snapshot), 0o444);
    const copied = await restore(snapshot);
    expect([rebuilt.isRebuilt, copied.isRebuilt]).toEqual([true, false]);
    expect(copied.status).toEqual(rebuilt.status);
    expect(statSync(copied.path).mode & 0o777).toBe(0o600);
    for (const table of ["history", "latest", "versions", "bucket"]) {
      expect(select(copied.path, `SELECT * FROM ${table}`)).toEqual(select(rebuilt.path, `SELECT * FROM ${table}`));
    }
  });

  it("replaces the members and raises the revision of a file that was restored in that way before", async () => {
    const { path } = await rebuild(await buildStore(), 1000);
    const rebuilt = await rebuild(path, 500);
    const copied = await restore(withDigest(path), { bumpRevision: 500 });
    expect([copied.isRebuilt, copied.status]).toEqual([false, rebuilt.status]);
    const blanks = "SELECT seq, main, previous FROM history ORDER BY seq DESC LIMIT 2";
    expect(select(copied.path, blanks)).toEqual(select(rebuilt.path, blanks));
  });

  it("leaves out the compacted values and removed rows that the file still holds, and its unused space", async () => {
    const snapshot = await buildStore({ isCompacted: true });
    const rows = Array.from({ length: 20 }, (_, i) => [
      { bucket: "authUsers", key: `user-${i}`, value: Buffer.from("a deleted user") },
      { bucket: "witness", key: `row-${i}`, value: Buffer.from("an omitted row") },
    ]).flat();
    changeBuckets(snapshot, rows);
    changeBuckets(
      snapshot,
      rows.flatMap((row) => (row.bucket === "witness" ? [] : [{ ...row, value: undefined }])),
    );
    const traces = (path: string) =>
      [noiseOf(3), "a deleted user", "an omitted row"].map((text) => readFileSync(path).includes(text));
    const rebuilt = await rebuild(snapshot);
    const copied = await restore(withDigest(snapshot, "UPDATE slack SET pages = 50"));
    expect([traces(snapshot), traces(copied.path)]).toEqual([
      [true, true, true],
      [false, false, false],
    ]);
    expect([copied.isRebuilt, copied.status.hash]).toEqual([false, rebuilt.status.hash]);
    expect(statSync(copied.path).size).toBeLessThan(1.05 * statSync(rebuilt.path).size);
    expect(select(copied.path, "SELECT pages FROM slack")).toEqual([]);
  });

  it.each([
    [
      "UPDATE history SET record = (SELECT record FROM history WHERE seq = 901) WHERE seq = 900",
      /its own revision or version is another/,
    ],
    // The row keeps its checksum, which is a weighted sum.
    ["UPDATE history SET main = main - 7, sub = sub + 3 WHERE seq = 900", /it comes after revision/],
  ])("refuses a record with valid checksums after %s", async (sql, reason) => {
    await expect(restore(withDigest(await buildStore(), sql))).rejects.toThrow(reason);
  });

  it.each<[string, Parameters<typeof buildStore>[0], string]>([
    ["a trigger", {}, "CREATE TRIGGER thief AFTER INSERT ON history BEGIN DELETE FROM latest; END"],
    ["a wrong index entry", {}, "UPDATE latest SET version = 9 WHERE key = CAST('key-1' AS BLOB)"],
    ["a lost index entry", {}, "DELETE FROM latest WHERE key = CAST('key-1' AS BLOB)"],
    ["format 1", { format: 1 }, ""],
  ])("rebuilds a file with %s", async (_, options, sql) => {
    const snapshot = await buildStore(options);
    const { status } = await rebuild(snapshot);
    const restored = await restore(withDigest(snapshot, sql));
    expect(restored).toMatchObject({ isRebuilt: true, status });
    expect(select(restored.path, "SELECT name FROM sqlite_schema WHERE type = 'trigger'")).toEqual([]);
  });

  it.each([
    ["UPDATE history SET record = CAST(replace(record, 'key-', 'kez-') AS BLOB) WHERE seq = 900", /checksum/],
    ["DELETE FROM history WHERE seq = 900", /changes, and \d+ are counted/],
  ])("refuses a file with a valid digest after %s", async (sql, reason) => {
    const fault = { code: "datadir/corrupt", reason: expect.stringMatching(reason) };
    await expect(restore(withDigest(await buildStore(), sql))).rejects.toMatchObject({ fault });
  });
});
