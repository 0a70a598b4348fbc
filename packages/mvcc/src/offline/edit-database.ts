import { silentLogger } from "@quorate/common";
import { setForeignLogAside } from "../backend/file/foreign-log.js";
import type { BucketChange } from "../mvcc.js";
import { readState } from "../backend/format/backend-state.js";
import { openForWriting, withCheckedDatabase } from "../backend/format/schema.js";
import { BackendWriter } from "../backend/write/writer.js";
import { MvccError } from "../mvcc-error.js";
import { checkDatabase } from "./inspect-database.js";

/**
 * Changes side tables (etcd's buckets for members, leases and the like) of a database that nobody has open.
 * @throws MvccError as `openMvcc`; SQLite's error.
 */
export function changeBuckets(path: string, changes: readonly BucketChange[]): void {
  // SQLite would replay even a log that belongs to another state of the file.
  setForeignLogAside(path, silentLogger);
  const db = openForWriting({ path, pageBytes: 4096, cacheBytes: 1024 * 1024 });
  try {
    const { lastRowId, revision } = readState(db);
    new BackendWriter(db).flush({ batches: [], bucketChanges: changes, state: { lastRowId, revision } });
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
export function findCorruption(path: string): readonly string[] {
  withCheckedDatabase(path, () => {});
  try {
    checkDatabase(path);
    return [];
  } catch (error) {
    if (error instanceof MvccError && error.fault.code === "mvcc/corrupt") return [error.fault.reason];
    throw error;
  }
}
