import type { BucketChange } from "../mvcc.js";
import { readState } from "../body/body-state.js";
import { openForWriting, openWhole } from "../body/schema.js";
import { BodyWriter } from "../body/writer.js";

/**
 * Changes side tables of a database that nobody has open.
 * @throws MvccError as `openMvcc`; SQLite's error.
 */
export function changeBuckets(path: string, changes: readonly BucketChange[]): void {
  const db = openForWriting({ path, pageBytes: 4096, cacheBytes: 1024 * 1024 });
  try {
    const { lastSeq, revision } = readState(db);
    new BodyWriter(db).flush({ runs: [], bucketChanges: changes, state: { lastSeq, revision } });
    db.pragma("wal_checkpoint(TRUNCATE)");
  } finally {
    db.close();
  }
}

/**
 * Reads a whole database that nobody has open and looks whether it is sound: SQLite's own check,
 * and whether the tables fit together.
 * @returns what is wrong, in words; nothing when all is well.
 * @throws MvccError when it cannot even be opened.
 */
export function findDamage(path: string): readonly string[] {
  return openWhole(path, (db) => {
    const found = (db.pragma("integrity_check(10)") as { integrity_check: string }[]).map((row) =>
      row.integrity_check.replace(/\s*\n\s*/g, ": "),
    );
    if (found.length !== 1 || found[0] !== "ok") return found;
    const count = (sql: string): number => db.prepare(sql).pluck().get() as number;
    const damage: string[] = [];
    const lost = count("SELECT count(*) FROM latest l LEFT JOIN history h ON h.seq = l.seq WHERE h.seq IS NULL");
    if (lost > 0) damage.push(`${lost} keys have lost their values`);
    const counted = count("SELECT coalesce(sum(count), 0) FROM fences");
    const keys = count("SELECT count(*) FROM latest");
    if (counted !== keys) damage.push(`there are ${keys} keys, and ${counted} are counted`);
    const { historyRows } = readState(db);
    const rows = count("SELECT count(*) FROM history");
    if (rows !== historyRows) damage.push(`there are ${rows} changes, and ${historyRows} are counted`);
    return damage;
  });
}
