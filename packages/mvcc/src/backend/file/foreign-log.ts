// SQLite replays any log that lies beside a database, even a "foreign" one that belongs to another state of the file,
// as after an operator has replaced only the database. That would corrupt it. These functions detect such a log before
// SQLite opens it, by the stamps that each commit writes to the table `meta` (see `BackendState.stamp`).
// They drop SQLite's locks, so this process must not have the database open.
import { closeSync, openSync, readSync, renameSync } from "node:fs";
import type { Logger } from "@quorate/common";
import { metaChecksumName, stateOf } from "../format/backend-state.js";
import { metaChecksum } from "../format/row-checksums.js";
import type { BackendState } from "../jobs.js";
import { frameHeaderBytes, logHeaderBytes } from "../rewrite/rewrite-log.js";
import { fileBytes, realPathOf } from "./files.js";

/** The table `meta` is one of these root pages. A rewrite changes their order, so it is found by its content. */
const rootPages = [3, 4, 5, 6, 7, 8, 9, 10];
const littleEndianLog = 0x377f0682;
const indexLeaf = 10;
/** Two bytes of SQLite's header: 2 for a file with a log, and 1 for one that is complete by itself. */
export const journalModeAt = 18;

/** Renames a log that does not belong to the database. No other process may be writing to it. */
export function setForeignLogAside(path: string, logger: Logger): void {
  if (!hasForeignLog(path)) return;
  const log = `${realPathOf(path)}-wal`;
  renameSync(log, `${log}.foreign`);
  const fields = { path: log, "renamed-to": `${log}.foreign` };
  logger.warn("ignored a SQLite log that belongs to another state of the database", fields);
}

/**
 * A log belongs to a file whose state is the one before or after one of the log's commits. In doubt, the log is not
 * foreign.
 */
export function hasForeignLog(path: string): boolean {
  const files: number[] = [];
  try {
    const logPath = `${realPathOf(path)}-wal`;
    if (fileBytes(logPath) <= logHeaderBytes) return false;
    for (const name of [path, logPath]) files.push(openSync(name, "r"));
    const [database, log] = files as [number, number];
    const header = readAt(database, 0, 100);
    const pageBytes = header.readUInt16BE(16);
    // The state that the database file records by itself, without its log.
    const own = rootPages.map((page) => stateIn(readAt(database, (page - 1) * pageBytes, pageBytes))).find(Boolean);
    if (own === undefined) return false; // The log completes a new file, or repairs a torn page.
    if (header.readUInt16BE(journalModeAt) === 0x0101) return true;
    let isForeign = false;
    for (const state of committedStates(log)) {
      if ([state.stamp, state.previousStamp].includes(own.stamp) && hasReached(state, own)) return false;
      isForeign = true;
    }
    return isForeign;
  } catch {
    return false; // SQLite reports a file that cannot be read.
  } finally {
    for (const file of files) closeSync(file);
  }
}

/**
 * Whether a state in the log is at least as recent as the file's. The stamps alone do not show that, because releases
 * up to 0.3.0 do not update them. At the same applied index, only a compaction changes these numbers.
 */
function hasReached(log: BackendState, file: BackendState): boolean {
  if (log.appliedIndex !== file.appliedIndex) return log.appliedIndex > file.appliedIndex;
  return (
    log.finishedPlusOne >= file.finishedPlusOne && log.lastRowId - log.historyRows >= file.lastRowId - file.historyRows
  );
}

/** @see https://sqlite.org/fileformat2.html#walformat */
function* committedStates(log: number): Generator<BackendState> {
  const header = readAt(log, 0, logHeaderBytes);
  const frameBytes = frameHeaderBytes + header.readUInt32BE(8);
  if (header.readUInt32BE(0) !== littleEndianLog || frameBytes > frameHeaderBytes + 65_536) return;
  // The two halves of the log's running checksum. The first frame that fails it ends the log.
  let [first, second] = [header.readInt32BE(24), header.readInt32BE(28)];
  let state: BackendState | undefined;
  for (let position = logHeaderBytes; ; position += frameBytes) {
    const frame = readAt(log, position, frameBytes);
    if (frame.length < frameBytes) return;
    for (let at = 0; at < frameBytes; at = Math.max(at + 8, frameHeaderBytes)) {
      first = (first + frame.readInt32LE(at) + second) | 0;
      second = (second + frame.readInt32LE(at + 4) + first) | 0;
    }
    if (first !== frame.readInt32BE(16) || second !== frame.readInt32BE(20)) return;
    if (rootPages.includes(frame.readUInt32BE(0))) state = stateIn(frame.subarray(frameHeaderBytes)) ?? state;
    if (frame.readUInt32BE(4) > 0 && state !== undefined) yield state;
  }
}

/** @returns undefined unless this is an intact page of `meta`. */
function stateIn(page: Buffer): BackendState | undefined {
  const rows = new Map<string, number>();
  for (let cell = 0, last = ""; page[0] === indexLeaf && cell < page.readUInt16BE(3); cell++) {
    // A cell has its length, that of its header, the types of the name and the number, and then those two.
    const at = page.readUInt16BE(8 + 2 * cell);
    const [length = 0, headerLength, nameType = 0, numberType = 0] = page.subarray(at, at + 4);
    if (headerLength !== 3 || nameType < 13 || nameType % 2 === 0) return undefined;
    const [end, nameEnd] = [at + 1 + length, at + 4 + (nameType - 13) / 2];
    const name = page.toString("latin1", at + 4, nameEnd);
    if (!/^[a-z_]+$/.test(name) || name <= last) return undefined;
    rows.set(name, end === nameEnd ? numberType - 8 : integerIn(page.subarray(nameEnd, end)));
    last = name;
  }
  const checksum = rows.get(metaChecksumName);
  const isIntact = rows.delete(metaChecksumName) ? checksum === metaChecksum(rows) : rows.size > 0;
  return isIntact ? stateOf(rows) : undefined;
}

/** SQLite stores a number from 2^47 on in eight bytes, and `readIntBE` reads at most six. */
function integerIn(bytes: Buffer): number {
  return bytes.length === 8 ? Number(bytes.readBigInt64BE()) : bytes.readIntBE(0, bytes.length);
}

function readAt(file: number, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, readSync(file, bytes, 0, length, position));
}
