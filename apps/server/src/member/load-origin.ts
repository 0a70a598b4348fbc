import { existsSync } from "node:fs";
import type { Logger } from "@quorate/common";
import {
  DatadirError,
  type DataOrigin,
  decodeOrigin,
  encodeOrigin,
  type Fingerprint,
  fingerprintOf,
  type LogMark,
  type MemberFiles,
  OwnDatabase,
  readMeta,
} from "@quorate/datadir";
import type { Recovered } from "@quorate/wal";
import type { OriginRecord } from "../features/maintenance/origin-check.js";
import { RecoverError } from "./recover-error.js";

/**
 * Finds out where the data of a member comes from. Call it before the database is opened, which
 * resumes an unfinished compaction.
 *
 * The fingerprint of a restored database is taken here, at the first start, and not by the restore,
 * so that it is the same for every tool and release that restores a snapshot.
 */
export async function loadOrigin(
  { log, mark }: Readonly<{ log: Recovered; mark: LogMark | undefined }>,
  { files, logger, fatal }: Readonly<{ files: MemberFiles; logger: Logger; fatal(error: Error): void }>,
): Promise<OriginRecord> {
  const { database } = files.places;
  // A member runs without the copy beside the log, so a failure must not end its start.
  const warn = (error: unknown): void =>
    logger.warn("failed to record the origin of the data", { error: String(error) });
  const save: OriginRecord["save"] = async (origin, { isBlocking }) => {
    const text = encodeOrigin(origin);
    if (isBlocking) files.writeNow("origin", text);
    else await files.write("origin", text);
    await files.write("logOrigin", text).catch(warn);
  };
  const settle = async (found: DataOrigin | undefined): Promise<OriginRecord> => {
    await files.ensure("origin", encodeOrigin(found));
    await files.ensure("logOrigin", encodeOrigin(found)).catch(warn);
    return { found, save, abandon: (code, reason) => fatal(new RecoverError({ code, reason })) };
  };
  // A new log belongs to no generation yet.
  if (log.entries.length === 0 && (mark?.term ?? 0) <= 1) {
    await files.ensure("generation", undefined);
    await files.ensure("recovered", undefined);
  }
  const hasDatabase = existsSync(database);
  // A record without log and database is left over from deleted data.
  if (log.state === undefined && mark === undefined && !hasDatabase) return settle(undefined);
  const found = findOrigin(files);
  // Every restore leaves the log like this. No leader is elected in the first term.
  const isUntouched = mark?.term === 1 && log.entries.length === 0 && hasDatabase;
  const isRecorded = found?.snapshot !== undefined && found.unverified === undefined;
  const snapshot = isUntouched && !isRecorded ? restoredFingerprint(database, mark) : undefined;
  // An empty snapshot has no fingerprint.
  if (isUntouched && (snapshot ?? found) === undefined) await files.ensure("recovered", "").catch(warn);
  const origin = snapshot === undefined ? found : { snapshot, restoredIndex: mark?.index };
  return settle(origin?.snapshot !== undefined && files.has("migration") ? afterMigration(origin) : origin);
}

/**
 * A member that started during a migration states no origin until it restarts, and one that joined then has none.
 * Entries that came from etcd need not have the same bytes on all members, so they identify no generation.
 */
const afterMigration = (origin: DataOrigin): DataOrigin => ({ ...origin, isMixed: true, restoredIndex: undefined });

/** The log may outlive the database's directory. Peers provide a copy of the database only if the origins match. */
export function findOrigin(files: MemberFiles): DataOrigin | undefined {
  return decodeOrigin(
    files.read("origin") ?? (existsSync(files.places.database) ? undefined : files.read("logOrigin")),
  );
}

export function restoredFingerprint(path: string, mark: LogMark): Fingerprint | undefined {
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
