import { identifyFile } from "./files.js";

/** The device and inode numbers of the database and its SQLite log when they were opened. */
export type FileIdentities = readonly Readonly<{ path: string; identity: string }>[];

const removedCode = "FILE_REMOVED";

/** Whether an error is that of `checkIdentities`, also after it has crossed threads. */
export function isRemoval(error: unknown): boolean {
  return (error as { code?: unknown } | undefined)?.code === removedCode;
}

/** To be called while a connection has the database open, which keeps the inode numbers from being reused. */
export function identifyDatabase(path: string): FileIdentities {
  return [path, `${path}-wal`].flatMap((file) => {
    const identity = identifyFile(file);
    return identity === undefined ? [] : [{ path: file, identity }];
  });
}

/**
 * Detects that a file was unlinked or replaced. Writes to it would still succeed, but be lost at the next start.
 * @throws if a path no longer leads to its file.
 */
export function checkIdentities(files: FileIdentities): void {
  for (const { path, identity } of files) {
    if (!isGone(path, identity)) continue;
    const message =
      `${path} or its directory was removed, renamed, replaced or unmounted while it was in use; ` +
      "put it back before the next start, or else replace the member or restore a snapshot";
    throw Object.assign(new Error(message), { code: removedCode });
  }
}

function isGone(path: string, identity: string): boolean {
  try {
    return identifyFile(path) !== identity;
  } catch {
    return false; // A lookup that is denied or fails does not show that the file is gone.
  }
}
