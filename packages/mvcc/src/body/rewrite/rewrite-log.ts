import { rewriteFile } from "../file/files.js";
import type { Connection } from "../format/schema.js";

export const logHeaderBytes = 32;
export const frameHeaderBytes = 24;

/**
 * Writes what an earlier process has left in SQLite's log file once more, byte for byte, so that the next checkpoint's sync covers it.
 *
 * After a failed sync the system counts the pages as clean: they are read from its cache, further syncs report success and write nothing, and with the power they are gone. SQLite syncs
 * its log before it copies it into the database; without that log, a loss of power in the middle of the copying would leave a database of which a part is old.
 * @see docs/decisions/0003-log-format.md for the same in the member's own log.
 */
export function rewriteLog(db: Connection, path: string): void {
  const [row] = db.pragma("wal_checkpoint(NOOP)") as { log: number }[];
  const frames = Math.max(0, row?.log ?? 0);
  if (frames === 0) return;
  const pageBytes = db.pragma("page_size", { simple: true }) as number;
  // Nobody else may add to the log meanwhile, or begin it anew.
  db.exec("BEGIN IMMEDIATE");
  try {
    rewriteFile(`${path}-wal`, logHeaderBytes + frames * (frameHeaderBytes + pageBytes));
  } finally {
    db.exec("ROLLBACK");
  }
}
