import { lstatSync, realpathSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { FileLocks } from "@quorate/common/internal";
import type { Mvcc } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { lockFileWithSqlite } from "./sqlite-lock.js";

/** Opens a store as the only owner of its database. The lock on `PATH.lock` is held until the store is closed. */
export function openLocked<Opened extends Mvcc>(given: string, open: (path: string) => Opened): Opened {
  const path = fixedPath(given);
  const release = lock(path);
  try {
    const store = open(path);
    const close = store.close.bind(store);
    let closing: Promise<void> | undefined;
    store.close = () => {
      closing ??= close().finally(release);
      return closing;
    };
    return store;
  } catch (error) {
    release();
    throw error;
  }
}

/** A path that survives `chdir`. SQLite keeps its files beside the target of a symbolic link, so the lock is there too. */
function fixedPath(path: string): string {
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ? realpathSync(path) : resolve(path);
  } catch (cause) {
    throw new MvccError({ code: "mvcc/cannot-open", path, reason: (cause as Error).message }, { cause });
  }
}

function lock(path: string): () => void {
  let release: (() => void) | undefined;
  try {
    release = new FileLocks(import.meta.url).lockOwn(`${path}.lock`, lockFileWithSqlite);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const reason = code === "ENOENT" ? `the directory ${dirname(path)} does not exist` : message;
    throw new MvccError({ code: "mvcc/cannot-open", path, reason }, { cause });
  }
  if (release !== undefined) return release;
  throw new MvccError({ code: "mvcc/locked", path, reason: "the store is already open, in this process or another" });
}
