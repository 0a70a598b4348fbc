import { existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Logger } from "@quorate/common";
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
import type { MemberPorts, MemberSettings } from "./member-options.js";

/**
 * Finds out where the data of a member comes from. Call it before the database is opened, which
 * resumes an unfinished compaction.
 *
 * The fingerprint of a restored database is taken here, at the first start, and not by the restore,
 * so that it is the same for every tool and release that restores a snapshot.
 */
export function loadOrigin(
  { databasePath, walDirectory, hasLogThread }: MemberSettings,
  { log, mark }: Readonly<{ log: Recovered; mark: LogMark | undefined }>,
  { disk, logger }: Pick<MemberPorts, "disk" | "logger">,
): OriginRecord {
  // The log may outlive the database's directory. Peers provide a copy of the database only if the origins match.
  const besideLog = hasLogThread || disk === undefined ? join(walDirectory, "owner") : undefined;
  const save = (origin: DataOrigin | undefined): void => {
    writeOrigin(databasePath, origin);
    keepCopy(besideLog, origin, logger);
  };
  if (log.state === undefined && mark === undefined && !existsSync(databasePath)) {
    save(undefined); // a record without log and database is left over from deleted data
    return { found: undefined, save };
  }
  const own = readOrigin(databasePath);
  const found = own ?? (besideLog === undefined || existsSync(databasePath) ? undefined : readOrigin(besideLog));
  if (found === own) keepCopy(besideLog, found, logger);
  else save(found);
  // Every restore leaves the log like this. No leader is elected in the first term.
  const isUntouched = mark?.term === 1 && log.entries.length === 0 && existsSync(databasePath);
  const isRecorded = found?.snapshot !== undefined && found.unverified === undefined;
  const snapshot = isUntouched && !isRecorded ? restoredFingerprint(databasePath, mark) : undefined;
  if (snapshot === undefined) return { found, save };
  const restored = { snapshot, restoredIndex: mark?.index };
  save(restored);
  return { found: restored, save };
}

/** A member runs without the copy, so a failure must not end its start. */
function keepCopy(path: string | undefined, origin: DataOrigin | undefined, logger: Logger): void {
  try {
    if (path !== undefined && !isDeepStrictEqual(readOrigin(path), origin)) writeOrigin(path, origin);
  } catch (error) {
    logger.warn("failed to record the origin of the data", { error: String(error) });
  }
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
