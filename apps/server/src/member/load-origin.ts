import { existsSync } from "node:fs";
import {
  DatadirError,
  type DataOrigin,
  type Fingerprint,
  fingerprintOf,
  type LogMark,
  OwnDatabase,
  readMeta,
  readOrigin,
  writeOrigin,
} from "@quorate/datadir";
import type { Recovered } from "@quorate/wal";
import type { OriginRecord } from "../features/maintenance/origin-check.js";

/**
 * Finds out where the data of a member comes from. Call it before the database is opened, which
 * resumes an unfinished compaction.
 *
 * The fingerprint of a restored database is taken here, at the first start, and not by the restore,
 * so that it is the same for every tool and release that restores a snapshot.
 */
export function loadOrigin(databasePath: string, log: Recovered, mark: LogMark | undefined): OriginRecord {
  const save = (origin: DataOrigin | undefined): void => writeOrigin(databasePath, origin);
  if (log.state === undefined && mark === undefined && !existsSync(databasePath)) {
    save(undefined); // a record without log and database is left over from deleted data
    return { found: undefined, save };
  }
  const found = readOrigin(databasePath);
  // Every restore leaves the log like this. No leader is elected in the first term.
  const isUntouched = mark?.term === 1 && log.entries.length === 0 && existsSync(databasePath);
  const isRecorded = found?.snapshot !== undefined && found.unverified === undefined;
  const snapshot = isUntouched && !isRecorded ? restoredFingerprint(databasePath, mark) : undefined;
  if (snapshot === undefined) return { found, save };
  const restored = { snapshot, restoredIndex: mark?.index };
  save(restored);
  return { found: restored, save };
}

function restoredFingerprint(path: string, mark: LogMark): Fingerprint | undefined {
  let database: OwnDatabase | undefined;
  try {
    database = new OwnDatabase(path);
    return readMeta(database).appliedIndex === mark.index ? fingerprintOf(database) : undefined;
  } catch (error) {
    // The store's own error has the advice that fits: a file that cannot be opened is not damaged.
    throw error instanceof DatadirError ? (error.cause ?? error) : error;
  } finally {
    database?.close();
  }
}
