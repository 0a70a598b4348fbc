import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import type { OutputFile } from "../process-io.js";

/** Creates a file that only its owner can read, replacing any existing one. @throws Error as node:fs does. */
export function createFile(path: string): OutputFile {
  // Remove it first, because an existing file would keep its mode, and a symbolic link would be followed.
  rmSync(path, { force: true });
  const file = openSync(path, "wx", 0o600);
  return {
    write(bytes) {
      for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at);
    },
    sync: () => fsyncSync(file),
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
