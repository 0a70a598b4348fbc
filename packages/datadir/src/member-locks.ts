// File locks that keep offline tools from working on the files of a running Quorate or etcd member, and vice versa.
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { ifAvailable, type Unlock } from "@quorate/common/internal";
import { lockFileWithSqlite } from "@quorate/mvcc/internal";
import type { LockFile } from "@quorate/wal";
import { fileLocks } from "@quorate/wal/internal";
import { endsWithDigest, isQuorateDatabase } from "./database-file.js";
import { DatadirError } from "./datadir-error.js";
import { processUsing } from "./process-using.js";

/** Without `log`, the usual directory is assumed. `isExclusive` also keeps out programs that only read. */
type Files = Readonly<{ database: string; log?: string | undefined; isExclusive?: boolean | undefined }>;

/** Locks one of Quorate's own lock files. `lockDirectory` takes this function as a dependency. */
export const lockFile: LockFile = (path) => fileLocks.lockOwn(path, lockFileWithSqlite);

/** Also false if it cannot be determined. That is safe, as SQLite protects readers, and the directory lock writers. */
export function isOpenInSqlite(database: string): boolean {
  return ifAvailable(() => fileLocks.isOpenInSqlite(database)) === true;
}

/**
 * Takes the locks of a database of either kind, so that no etcd starts on it.
 * @returns undefined while it is in use. @throws DatadirError where that cannot be told.
 */
export function tryLockDatabase(files: Files): Unlock | undefined {
  const { database } = files;
  // No member runs on a snapshot file. A missing file is reported by whatever opens it.
  if (!existsSync(database) || endsWithDigest(database)) return () => {};
  if (isQuorateDatabase(database)) return isOpenInSqlite(database) ? undefined : () => {};
  return tryLockEtcd(files);
}

/** Takes etcd's own locks. @throws DatadirError, "datadir/in-use" while it runs. */
export function lockEtcd(files: Files): Unlock {
  const unlock = tryLockEtcd(files);
  if (unlock !== undefined) return unlock;
  const path = files.database;
  throw new DatadirError({ code: "datadir/in-use", path, process: processUsing([path]) ?? 0 });
}

function tryLockEtcd({ database, log = defaultWalDirectory(database), isExclusive }: Files): Unlock | undefined {
  /** The result of each attempt to lock. Undefined means that another process holds that lock. */
  const held: (Unlock | undefined)[] = [];
  const unlock = (): void => {
    for (const release of held) release?.();
  };
  try {
    if (existsSync(database)) held.push(fileLocks.lockBoltFile(database, isExclusive ? "exclusive" : "shared"));
    // etcd releases its database while it replaces it, but never its newest segment.
    const segment = log === undefined || held.includes(undefined) ? undefined : newestSegment(log);
    if (segment !== undefined) held.push(fileLocks.lockEtcdSegment(segment));
  } catch (cause) {
    unlock();
    const reason = `cannot tell whether etcd is running, because its files cannot be locked: ${(cause as Error).message}`;
    throw new DatadirError({ code: "datadir/io", path: database, reason }, { cause });
  }
  if (!held.includes(undefined)) return unlock;
  unlock();
  return undefined;
}

function defaultWalDirectory(database: string): string | undefined {
  return resolve(database).endsWith("/snap/db") ? resolve(database, "../../wal") : undefined;
}

function newestSegment(log: string): string | undefined {
  const entries = existsSync(log) ? readdirSync(log, { withFileTypes: true }) : [];
  const segments = entries.filter((entry) => !entry.isDirectory() && entry.name.endsWith(".wal"));
  return segments
    .map(({ name }) => join(log, name))
    .sort()
    .at(-1);
}
