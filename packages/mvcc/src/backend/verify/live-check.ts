import { crossCheck } from "./cross-check.js";
import { checksumsOf } from "../file/files.js";
import { isConverted } from "../format/backend-state.js";
import { arePagesValid } from "./page-walk.js";
import { checkInOnePass } from "./single-pass.js";
import { closeOnError, type Connection, openForReading, withCheckedDatabase } from "../format/schema.js";
import type { JobHost, Slices } from "../jobs.js";
import { verifyRows, verifyStructure } from "./verify.js";

/** `checked` is the path of a database whose log is empty, and `descriptor` that of its `DatabaseFile`. */
type LiveCheckRequest = Readonly<{ checked: string; descriptor: number; sizeBytes: number }>;

const cacheBytes = 2 * 1024 * 1024;

/** Opens a read transaction. If SQLite's log is empty, no checkpoint changes the file until the connection is closed. */
export function openReadSnapshot(path: string): Connection {
  const db = openForReading({ path, cacheBytes });
  return closeOnError(db, () => {
    db.exec("BEGIN");
    db.prepare("SELECT 1 FROM meta").get();
    return db;
  });
}

/**
 * Verifies the database file for a live backup, which sends that file itself instead of a copy. It calls `report` once,
 * when it holds its snapshot and writes may resume.
 * @returns the checksum of each chunk. @throws as `verifyRows`.
 */
export function* checkLiveFile(request: LiveCheckRequest, host: JobHost): Slices<readonly number[]> {
  const db = openReadSnapshot(request.checked);
  try {
    host.report(0);
    yield;
    withCheckedDatabase(request.checked, () => {}); // The receiver makes this check of the header.
    const pause = (): void => host.pause?.();
    const checked = isConverted(db) ? checkInOnePass(db, request, pause) : undefined;
    const checksums = checked ?? (yield* checksumsOf(request.descriptor, request.sizeBytes));
    yield* verifyRows(db, { decodes: false, skipsRecords: checked !== undefined });
    // If the page walk fails, SQLite's own check decides whether the file is corrupt, and names the cause.
    if (checked !== undefined || arePagesValid(db, request, pause)) crossCheck(db);
    else verifyStructure(db);
    return checksums;
  } finally {
    db.close();
  }
}
