import { crc32c } from "@node-rs/crc32";
import { crossCheck } from "./cross-check.js";
import { readPiece } from "../file/database-file.js";
import { checkedPieceBytes } from "../file/files.js";
import { arePagesSound } from "./page-walk.js";
import { type Connection, openForReading, openWhole } from "../format/schema.js";
import { ThreadPace } from "../threads/thread-pace.js";
import { verifyRows, verifyStructure } from "./verify.js";

/** `checked` is the path of a database whose log is empty, and `descriptor` that of its `DatabaseFile`. */
export type LiveCheckRequest = Readonly<{
  checked: string;
  descriptor: number;
  sizeBytes: number;
  pacing: SharedArrayBuffer | undefined;
}>;

const cacheBytes = 2 * 1024 * 1024;

/** Opens a read transaction. If SQLite's log is empty, no checkpoint changes the file until the connection is closed. */
export function holdState(path: string): Connection {
  const db = openForReading({ path, cacheBytes });
  try {
    db.exec("BEGIN");
    db.prepare("SELECT 1 FROM meta").get();
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}

/**
 * Verifies the database file as it is now.
 * @param begun is called when the store may be written again.
 * @returns the checksum of each piece. @throws as `verifyRows`.
 */
export function checkLiveFile(request: LiveCheckRequest, begun: () => void): readonly number[] {
  const { descriptor, sizeBytes } = request;
  const db = holdState(request.checked);
  try {
    begun();
    const pace = new ThreadPace(request.pacing);
    const memory = Buffer.allocUnsafeSlow(checkedPieceBytes);
    // These come first, so that they cover no bytes that have changed since the verification.
    const checksums: number[] = [];
    for (let at = 0; at < sizeBytes; at += memory.length) {
      const piece = memory.subarray(0, sizeBytes - at);
      checksums.push(crc32c(piece.subarray(0, readPiece(descriptor, piece, at))));
      pace.rest();
    }
    openWhole(request.checked, () => {}); // The receiver makes this check of the header.
    for (const _ of verifyRows(db, { decodes: false })) pace.rest();
    // Only SQLite declares pages corrupt, and it names the cause.
    if (arePagesSound(db, request, () => pace.rest())) crossCheck(db);
    else verifyStructure(db);
    return checksums;
  } finally {
    db.close();
  }
}
