import Database from "better-sqlite3";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { LatestScan } from "../../src/backend/verify/latest-scan.js";
import { mustOpen, removeScratch } from "../support/open.js";
import { put } from "../support/write.js";

afterEach(removeScratch);

/** Every third key is too long to be read together with others, and every fourth has a lease. */
async function openKeys(): Promise<Database.Database> {
  const store = mustOpen();
  for (let i = 10; i < 70; i++) put(store, `${i}\0`.repeat(i % 3 === 0 ? 1000 : 2), "v", i % 4 === 0 ? -5n : undefined);
  await store.close();
  const db = new Database(store.replicaLocation.path);
  onTestFinished(() => void db.close());
  return db;
}

function scanAll(db: Database.Database, bytesMax: number): { counts: number[]; leasedKeys: number } {
  const scan = new LatestScan(db, { needsChecksums: true, checksLinks: true });
  const counts = [scan.advance(25, bytesMax)];
  while (counts.at(-1) !== 0) counts.push(scan.advance(25, bytesMax));
  return { counts, leasedKeys: scan.leasedKeys };
}

it("verifies each key once, in slices that are bounded by rows and by bytes", async () => {
  const db = await openKeys();
  expect(scanAll(db, 1e6)).toEqual({ counts: [25, 25, 10, 0], leasedKeys: 15 });
  expect(scanAll(db, 14_000)).toEqual({ counts: [15, 15, 15, 15, 0], leasedKeys: 15 });
});

it.each([3, 4])("finds a changed last byte in the key of row %i", async (rowId) => {
  const db = await openKeys();
  const key = db.prepare("SELECT key FROM latest WHERE seq = ?").pluck().get(rowId) as Buffer;
  db.prepare("UPDATE latest SET key = ? WHERE seq = ?").run(key.fill(1, key.length - 1), rowId);
  expect(() => scanAll(db, 1e6)).toThrow("an index entry does not match its checksum");
});
