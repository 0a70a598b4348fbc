import { dirname } from "node:path";
import type { Mvcc } from "./mvcc.js";
import { MvccError } from "./mvcc-error.js";
import { lockFileWithSqlite } from "./sqlite-lock.js";

/** Opens a store as the only owner of its database. The lock on `PATH.lock` is held until the store is closed. */
export function openLocked(path: string, open: () => Mvcc): Mvcc {
  const release = lock(path);
  try {
    const store = open();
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

function lock(path: string): () => void {
  let release: (() => void) | undefined;
  try {
    release = lockFileWithSqlite(`${path}.lock`);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const reason = code === "ENOENT" ? `the directory ${dirname(path)} does not exist` : message;
    throw new MvccError({ code: "mvcc/cannot-open", path, reason }, { cause });
  }
  if (release !== undefined) return release;
  throw new MvccError({ code: "mvcc/locked", path, reason: "the store is already open, in this process or another" });
}
