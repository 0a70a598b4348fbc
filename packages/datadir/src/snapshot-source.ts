import { accessSync, constants, copyFileSync, existsSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { findCorruption, hasForeignLog } from "@quorate/mvcc/internal";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { checkDigest, endsWithDigest, isQuorateDatabase } from "./database-file.js";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import { isOpenInSqlite, lockEtcd } from "./member-locks.js";

export const mismatchedWalAdvice =
  "the database and its -wal file were copied at different times; if the member still exists, stop it and copy both again";

/**
 * Returns a path at which a database file can be opened. SQLite creates files beside a database even to read it, so a
 * Quorate database in a read-only directory is copied, with its `-wal` file. If the `-wal` file does not match the
 * database, only the database is copied.
 * @param scratch returns a directory for the copy, which the caller removes.
 * @throws DatadirError.
 */
export function readablePath(path: string, scratch: () => string): string {
  if (!isQuorateDatabase(path)) return path;
  // A foreign log is a `-wal` file that belongs to another state of the database.
  const isForeign = hasForeignLog(path);
  if ((!isForeign && isWritable(dirname(path))) || isOpenInSqlite(path)) return path;
  const copy = join(scratch(), "source.db");
  try {
    copyFileSync(path, copy);
    if (!isForeign && existsSync(`${path}-wal`)) copyFileSync(`${path}-wal`, `${copy}-wal`);
  } catch (error) {
    throw asDatadirError(error, path);
  }
  return copy;
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Checks the structure of a whole database file. A copy of a file that was being written to may be
 * readable and still mix two states.
 * @param readable where it is opened, see `readablePath`.
 * @throws DatadirError "datadir/corrupt", "datadir/in-use", and what opening it throws.
 */
export function checkStructure(path: string, readable: string): void {
  if (isQuorateDatabase(readable)) {
    const advice = hasForeignLog(path)
      ? `; ${mismatchedWalAdvice}`
      : lacksSqliteWal(path)
        ? `; if it is a copy of member/snap/db, copy db-wal to ${path}-wal as well`
        : "";
    const [corruption] = corruptionOf(path, readable);
    if (corruption !== undefined)
      throw new DatadirError({ code: "datadir/corrupt", path, reason: corruption + advice });
    return;
  }
  lockSource(path)();
  using database = new BoltFileDatabase(readable);
  database.check();
}

/** Keeps etcd away from a database that is read as a snapshot. @returns what releases it. @throws DatadirError. */
export function lockSource(path: string): () => void {
  return isQuorateDatabase(path) || endsWithDigest(path) ? () => {} : lockEtcd({ database: path });
}

function corruptionOf(path: string, readable: string): readonly string[] {
  try {
    return findCorruption(readable);
  } catch (error) {
    const { fault } = asDatadirError(error, path) as Partial<DatadirError>;
    if (fault?.code === "datadir/corrupt" || fault?.code === "datadir/not-a-database") return [fault.reason];
    throw asDatadirError(error, path);
  }
}

/** Checks a file against its digest, or its structure if it has none. @throws DatadirError. */
export function checkIntegrity(path: string, readable: string): void {
  if (endsWithDigest(path)) checkDigest(path);
  else checkStructure(path, readable);
}

/**
 * True for a member's own database that was copied without the file that holds its latest changes.
 * An empty one proves nothing: reading the database creates it.
 */
export function lacksSqliteWal(path: string): boolean {
  return isQuorateDatabase(path) && !endsWithDigest(path) && !hasSqliteWal(path);
}

/** True if some of a database's changes may be in its `-wal` file. SQLite keeps that beside the target of a link. */
function hasSqliteWal(path: string): boolean {
  return (statSync(`${realpathSync(path)}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0;
}
