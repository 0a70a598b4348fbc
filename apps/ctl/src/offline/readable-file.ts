import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DatabaseFile, openDatabaseFile } from "@quorate/datadir";
import { readablePath } from "@quorate/datadir/internal";

/**
 * Reads a database or a snapshot, even from a read-only directory.
 * @param read also gets the path at which the file was opened, which may be in a temporary directory.
 */
export function readDatabase<T>(path: string, read: (database: DatabaseFile, openedPath: string) => T): T {
  using cleanup = new DisposableStack();
  const openedPath = readablePath(path, () => cleanup.use(mkdtempDisposableSync(join(tmpdir(), "quorateutl-"))).path);
  const database = openDatabaseFile(openedPath);
  cleanup.defer(() => database.close());
  return read(database, openedPath);
}
