import { rewriteFile } from "../file/files.js";
import type { Connection } from "../format/schema.js";

export const logHeaderBytes = 32;
export const frameHeaderBytes = 24;

/**
 * Rewrites, byte for byte, what an earlier process left in SQLite's log, so that the next checkpoint's sync covers it.
 *
 * After a failed sync, the kernel marks the pages as clean. Reads still find them in its cache, but later syncs succeed
 * without writing them, and a power failure loses them. SQLite relies on a synced log while it copies pages into the
 * database. Without that log, a power failure during a checkpoint would leave the database partly old.
 * @see contributing/decisions/0003-log-format.md for the same measure in the Raft WAL.
 */
export function rewriteLog(db: Connection, path: string): void {
  const [row] = db.pragma("wal_checkpoint(NOOP)") as { log: number }[];
  const frames = Math.max(0, row?.log ?? 0);
  if (frames === 0) return;
  const pageBytes = db.pragma("page_size", { simple: true }) as number;
  // The write lock keeps other connections from appending to the log or restarting it meanwhile.
  db.exec("BEGIN IMMEDIATE");
  try {
    rewriteFile(`${path}-wal`, logHeaderBytes + frames * (frameHeaderBytes + pageBytes));
  } finally {
    db.exec("ROLLBACK");
  }
}
