import Database from "better-sqlite3";
import { createPrivateFile } from "../backend/file/files.js";

/**
 * Locks a file against other threads and processes, and creates it if necessary. The lock is an
 * exclusive SQLite transaction, which the operating system releases when the process ends.
 * Nothing else in this process may open the file, because closing it would release the lock.
 * @returns the function that releases the lock, or undefined if another owner holds it.
 */
export function lockFileWithSqlite(path: string): (() => void) | undefined {
  createPrivateFile(path);
  const database = new Database(path, { timeout: 0 });
  try {
    // The transaction writes nothing, so its journal can be in memory.
    database.pragma("journal_mode = MEMORY");
    database.exec("BEGIN EXCLUSIVE");
  } catch (error) {
    database.close();
    if (String((error as { code?: unknown }).code).startsWith("SQLITE_BUSY")) return undefined;
    throw error;
  }
  return () => void database.close();
}
