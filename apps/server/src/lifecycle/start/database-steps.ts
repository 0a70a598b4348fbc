// The steps of a start that concern the database alone.
import { statSync } from "node:fs";
import { CodedError } from "@quorate/common";
import { productVersion } from "@quorate/common/internal";
import { decodeSnapshotRecord } from "@quorate/datadir/internal";
import {
  describeCorruption,
  IntegrityFile,
  outvotedReasonPrefix,
  readCorruptionMarker,
} from "@quorate/features/integrity";
import { checkDatabase, isProbableBug } from "@quorate/mvcc";
import { isCorruptionError, spaceForCopy } from "@quorate/mvcc/internal";
import type { MemberSettings } from "../../member/member-options.js";
import { openLog } from "../../member/open-log.js";
import { installReceivedSnapshot } from "./install-received-snapshot.js";
import { hasCorruptHeader, type InspectPorts } from "./inspect.js";
import type { Outcome } from "./plan.js";
import type { StartPorts } from "./start-ports.js";

/** A step that has failed. */
export type Failure = Readonly<{ outcome: Outcome; error: unknown }>;

/** Maps a step's error to the outcome that the start plan reacts to. Undefined means that the error ends the start. */
export function classify(error: unknown): Failure | undefined {
  const code = error instanceof CodedError ? error.fault.code : undefined;
  if (code === "wal/corrupt" || code === "wal/missing-segment" || code === "recover/log-behind-database") {
    return { outcome: "log-lost", error };
  }
  if (code === "recover/database-behind-log") return { outcome: "database-behind", error };
  // `isProbableBug`: a record matches its checksum but does not decode. A bug would have written the same bytes on
  // every member, so a repair cannot help.
  if (isProbableBug(error)) return undefined;
  if (isCorruptionError(error) || code === "mvcc/foreign-file") return { outcome: "database-corrupt", error };
  return undefined;
}

/** Installs the received snapshot that the WAL refers to. Opening the WAL first makes its snapshot record durable. */
export async function installReceived(settings: MemberSettings, ports: StartPorts): Promise<void> {
  const { wal, recovered } = await openLog(settings, ports, { isWhole: false });
  await wal.close();
  await installReceivedSnapshot(recovered.snapshot && decodeSnapshotRecord(recovered.snapshot), ports);
}

/**
 * Checks the whole database, after the last run has found corruption in it.
 * @returns the failure if only records are corrupt. @throws MvccError for anything worse.
 */
export function checkSuspectDatabase({ databasePath: path }: MemberSettings, ports: InspectPorts): Failure | undefined {
  ports.logger.warn("checking the database, in which damage was met", {
    path,
    reason: readCorruptionMarker(ports.files)?.reason,
  });
  try {
    checkDatabase(path);
  } catch (error) {
    if (!isCorruptionError(error)) throw error;
    // A record that matches its checksum but does not decode is reported last, so all else is intact.
    if (!isProbableBug(error)) {
      checkDatabase(path, { skipsRecords: true });
      return { outcome: "records-corrupt", error };
    }
  }
  ports.logger.info("the database is sound", { path });
  return undefined;
}

/** Sets a corrupt database aside, so that the log rebuilds it. It is deleted if both would not fit. */
export async function discardDatabase(settings: MemberSettings, reason: string, ports: StartPorts): Promise<void> {
  const { files, logger } = ports;
  const path = settings.databasePath;
  ports.tracer?.startSpan("core.repair", { root: true, attributes: { "repair.requested": false } }).end();
  const sizeBytes = statSync(path).size;
  const setAsidePath = files.setDatabaseAside() as string;
  const fields = { path, "set-aside": setAsidePath, error: reason };
  logger.warn("the database is damaged and was set aside; the log has everything that was in it", fields);
  if (((await ports.measureFreeBytes?.()) ?? Infinity) < spaceForCopy(sizeBytes)) {
    files.removeDatabase(setAsidePath);
    logger.warn("deleted a damaged database to make room for its replacement", { path: setAsidePath });
  }
  await new IntegrityFile(files, ports).addRepair({ reason });
}

/**
 * Removes the corruption marker (`db.suspect`), the file in which the last run has recorded corruption, before the
 * member opens. A marker that says that the other members have different data (this one was outvoted) stays with the
 * database, because no local check can disprove it.
 */
export async function removeCorruptionMarker(
  { countsAsRepair, keepsDatabase }: Readonly<{ countsAsRepair: boolean; keepsDatabase: boolean }>,
  ports: StartPorts,
): Promise<void> {
  const marker = readCorruptionMarker(ports.files);
  if (marker === undefined) return;
  const { reason, isRequested, version } = marker;
  if (keepsDatabase && reason.startsWith(outvotedReasonPrefix) && version === productVersion) return;
  // Repairs are recorded because the number of automatic ones is limited.
  if (countsAsRepair) await new IntegrityFile(ports.files, ports).addRepair({ reason, isRequested });
  await ports.files.write("suspect", undefined);
}

/** Why the database needs a repair: the error of this start, or else the reason in the last run's marker. */
export function causeOf(failure: Failure | undefined, { files }: InspectPorts): string {
  const isCorrupt = failure?.outcome === "database-corrupt" || failure?.outcome === "records-corrupt";
  if (isCorrupt) return describeCorruption(failure.error as Error);
  if (hasCorruptHeader(files.places.database)) return "the header of the file is corrupt";
  return readCorruptionMarker(files)?.reason ?? "the database is missing or outdated";
}
