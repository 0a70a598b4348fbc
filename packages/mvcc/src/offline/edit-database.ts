import { silentLogger } from "@quorate/common";
import { setForeignLogAside } from "../body/file/foreign-log.js";
import type { BucketChange } from "../mvcc.js";
import { readState } from "../body/format/body-state.js";
import { openForWriting, openWhole } from "../body/format/schema.js";
import { BodyWriter } from "../body/write/writer.js";
import { MvccError } from "../mvcc-error.js";
import { checkDatabase } from "./inspect-database.js";

/**
 * Changes side tables of a database that nobody has open.
 * @throws MvccError as `openMvcc`; SQLite's error.
 */
export function changeBuckets(path: string, changes: readonly BucketChange[]): void {
  setForeignLogAside(path, silentLogger);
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
 * Verifies a whole database that no process has open: every checksum, SQLite's own check, and the consistency
 * between the tables.
 * @returns descriptions of the corruption, or an empty list if there is none.
 * @throws MvccError when it cannot even be opened.
 */
export function findDamage(path: string): readonly string[] {
  openWhole(path, () => {});
  try {
    checkDatabase(path);
    return [];
  } catch (error) {
    if (error instanceof MvccError && error.fault.code === "mvcc/corrupt") return [error.fault.reason];
    throw error;
  }
}
