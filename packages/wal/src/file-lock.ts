import { FileLocks } from "@quorate/common/internal";

/**
 * Tries to lock a file against all other owners, and creates it if necessary. The operating system
 * must release the lock when the process ends.
 * @returns the function that releases the lock, or undefined if another owner holds it.
 */
export type LockFile = (path: string) => (() => void) | undefined;

/** Takes the operating system's file locks. */
export const fileLocks = /* @__PURE__ */ new FileLocks(import.meta.url);

export const lockFileNatively: LockFile = (path) => fileLocks.lockOwn(path);
