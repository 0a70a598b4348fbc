import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Directories } from "@quorate/datadir";
import { lockFile, readablePath } from "@quorate/datadir/internal";

/** Calls `read` with a path at which SQLite sees the database as a start would, and leaves the directory as it was. */
export async function withReadableDatabase(
  { member, database }: Directories,
  read: (path: string) => Promise<void>,
): Promise<void> {
  const wasClosed = !existsSync(`${database}-wal`) && !existsSync(`${database}-shm`);
  let scratch: string | undefined;
  const makeScratch = (): string => {
    scratch = mkdtempSync(join(tmpdir(), "quorate-validate-"));
    return scratch;
  };
  try {
    await read(existsSync(database) ? readablePath(database, makeScratch) : database);
  } finally {
    if (scratch !== undefined) rmSync(scratch, { recursive: true, force: true });
    if (wasClosed) removeEmptyLog(database, join(member, "lock"));
  }
}

/** SQLite creates an empty log and its index even to read. The lock shows that no member has begun to use them. */
function removeEmptyLog(database: string, lock: string): void {
  const isEmpty = (): boolean => statSync(`${database}-wal`, { throwIfNoEntry: false })?.size === 0;
  const unlock = isEmpty() && existsSync(lock) ? lockFile(lock) : undefined;
  if (unlock === undefined) return;
  try {
    if (isEmpty()) for (const suffix of ["-wal", "-shm"]) rmSync(database + suffix, { force: true });
  } finally {
    unlock();
  }
}
