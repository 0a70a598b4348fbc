import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DatabaseFile, openDatabaseFile } from "@quorate/datadir";
import { readablePath } from "@quorate/datadir/internal";

/**
 * Reads a database or a snapshot, even from a read-only directory.
 * @param read also gets the path at which the file was opened, which may be in a temporary directory.
 */
export function readDatabase<T>(path: string, read: (database: DatabaseFile, openedPath: string) => T): T {
  let scratch: string | undefined;
  let database: DatabaseFile | undefined;
  try {
    const openedPath = readablePath(path, () => {
      scratch = mkdtempSync(join(tmpdir(), "quorateutl-"));
      return scratch;
    });
    database = openDatabaseFile(openedPath);
    return read(database, openedPath);
  } finally {
    database?.close();
    if (scratch !== undefined) rmSync(scratch, { recursive: true, force: true });
  }
}
