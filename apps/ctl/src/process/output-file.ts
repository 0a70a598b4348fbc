import { closeSync, fsync, fsyncSync, openSync, renameSync, rmSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import type { OutputFile } from "../world.js";

/** A large file is synced in the background while it is written, so that the last sync has little to wait for. */
const syncEveryBytes = 8 * 1024 * 1024;

/** Creates a file that only its owner can read, replacing any existing one. @throws Error as node:fs does. */
export function createFile(path: string): OutputFile {
  // Remove it first, because an existing file would keep its mode, and a symbolic link would be followed.
  rmSync(path, { force: true });
  const file = openSync(path, "wx", 0o600);
  let [syncing, isSyncing, unsyncedBytes] = [Promise.resolve(), false, 0];
  // The system reports a failed write to one sync only, so a failure also fails all later ones.
  const sync = (): Promise<void> => {
    [isSyncing, unsyncedBytes] = [true, 0];
    syncing = syncing.then(async () => {
      await promisify(fsync)(file);
      isSyncing = false;
    });
    return syncing;
  };
  return {
    write(bytes) {
      for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at);
      unsyncedBytes += bytes.length;
      if (unsyncedBytes >= syncEveryBytes && !isSyncing) sync().catch(() => {});
    },
    sync,
    close: () => closeSync(file),
  };
}

/** Renames a file and syncs its directory. @throws Error as node:fs does. */
export function renameFile(from: string, to: string): void {
  renameSync(from, to);
  let directory: number | undefined;
  try {
    directory = openSync(dirname(to), "r");
    fsyncSync(directory);
  } catch (error) {
    // A directory may be write-only, and some network file systems cannot sync one.
    if (!["EACCES", "EINVAL", "ENOTSUP"].includes(String((error as { code?: unknown }).code))) throw error;
  } finally {
    if (directory !== undefined) closeSync(directory);
  }
}
