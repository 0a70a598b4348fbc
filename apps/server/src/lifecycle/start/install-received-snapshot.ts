import { existsSync } from "node:fs";
import type { Logger } from "@quorate/common";
import { beforeInstall } from "@quorate/core/origin";
import { purgeReceived, receivedPath } from "@quorate/core/snapshot";
import type { LogMark, MemberFiles } from "@quorate/datadir";
import { inspectDatabase, MvccError, replaceDatabase } from "@quorate/mvcc";
import { directoryOf, writeMarkers } from "../../member/load-origin.js";

/**
 * Completes a snapshot installation that a crash has interrupted, before the database is opened. In that state the WAL
 * has the snapshot's record, but the received file has not replaced the database yet.
 *
 * Installing the file at exactly that index is always safe: the WAL has all later entries, so nothing is lost. Any
 * other received file is older or was never recorded in the WAL, and is deleted.
 */
export async function installReceivedSnapshot(
  snapshotRecord: LogMark | undefined,
  ports: { files: MemberFiles; logger: Logger },
): Promise<void> {
  const databasePath = ports.files.places.database;
  if (snapshotRecord !== undefined) {
    const path = receivedPath(databasePath, snapshotRecord.index);
    if (existsSync(path) && matchesSnapshot(path, snapshotRecord, ports)) {
      ports.logger.info("found snapshot database in data directory, installing it", {
        path,
        "snapshot-index": snapshotRecord.index,
      });
      // etcd logs this line too, and tools wait for it.
      ports.logger.info("Recovering from snapshot backend", { "snapshot-index": snapshotRecord.index });
      // The old database's corruption marker is removed, and the record of where the data came from is preserved.
      await ports.files.ensure("suspect", undefined);
      await writeMarkers(beforeInstall(directoryOf(ports.files)), ports);
      replaceDatabase({ path: databasePath, by: path });
    }
  }
  purgeReceived(databasePath, ports.logger);
}

/**
 * Whether the file really is at the index and term of the WAL's record. If not, opening the database decides whether it
 * is needed.
 */
function matchesSnapshot(path: string, snapshotRecord: LogMark, { logger }: { logger: Logger }): boolean {
  try {
    const { applied } = inspectDatabase(path);
    if (applied.index === snapshotRecord.index && applied.term === snapshotRecord.term) return true;
    logger.warn("ignored snapshot database of another entry", { path, "snapshot-index": applied.index });
  } catch (error) {
    if (!(error instanceof MvccError)) throw error;
    logger.warn("ignored snapshot database that cannot be used", { path, error: error.message });
  }
  return false;
}
