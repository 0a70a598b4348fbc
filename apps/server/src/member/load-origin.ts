// A member's *origin* identifies the bootstrap, restore or import that its data descends from. This file reads the data
// directory for the state machine in `core/origin/machine.ts`, which decides the origin, and writes the marker files (small
// state files in the data directory) that it asks for.
import { existsSync } from "node:fs";
import type { Logger } from "@quorate/common";
import { type DataDirectoryView, openDirectory, staleMarkers, type MarkerWrite } from "@quorate/core/origin";
import { DatadirError, type Fingerprint, fingerprintOf, type LogMark, type MemberFiles } from "@quorate/datadir";
import { fileStampOf, QuorateDatabase, readMeta } from "@quorate/datadir/internal";
import type { OriginRecord } from "@quorate/features/origin";
import type { Recovered } from "@quorate/wal";
import { RecoverError } from "./recover-error.js";

type Ports = Readonly<{ files: MemberFiles; logger: Logger }>;

/** Call it before the database is opened, which resumes an unfinished compaction. */
export async function loadOrigin(
  { log, snapshotRecord }: Readonly<{ log: Recovered; snapshotRecord: LogMark | undefined }>,
  ports: Ports & Readonly<{ fatal(error: Error): void }>,
): Promise<OriginRecord> {
  // What the WAL contains, as far as the origin depends on it.
  const shape = { hasHardState: log.state !== undefined, snapshot: snapshotRecord, hasEntries: log.entries.length > 0 };
  await writeMarkers(staleMarkers(shape), ports);
  const { record, writes } = openDirectory(shape, directoryOf(ports.files, snapshotRecord));
  await writeMarkers(writes, ports);
  // `abandon` stops the member if it later turns out to have lost its log, since it must not vote then.
  return { found: record, abandon: (code, reason) => ports.fatal(new RecoverError({ code, reason })) };
}

/** @param snapshotRecord the snapshot record of the log, which only the fingerprint needs. */
export function directoryOf(files: MemberFiles, snapshotRecord?: LogMark): DataDirectoryView {
  const { database } = files.places;
  const hasDatabase = existsSync(database);
  return {
    markers: files,
    hasDatabase,
    fileStamp: hasDatabase ? fileStampOf(database) : undefined,
    fingerprint: () => snapshotRecord && fingerprintAt(database, snapshotRecord),
  };
}

export async function writeMarkers(writes: readonly MarkerWrite[], { files, logger }: Ports): Promise<void> {
  for (const { file, text, isOptional } of writes) {
    try {
      await files.ensure(file, text);
    } catch (error) {
      if (isOptional !== true) throw error;
      logger.warn("failed to record the origin of the data", { error: String(error) });
    }
  }
}

/**
 * The hash that identifies a restored database. Undefined unless the database is still at the WAL's snapshot record.
 */
function fingerprintAt(path: string, snapshotRecord: LogMark): Fingerprint | undefined {
  let database: QuorateDatabase | undefined;
  try {
    database = new QuorateDatabase(path);
    return readMeta(database).appliedIndex === snapshotRecord.index ? fingerprintOf(database) : undefined;
  } catch (error) {
    // Prefer the store's own error, whose advice fits: a file that cannot be opened is not corrupt.
    throw error instanceof DatadirError ? (error.cause ?? error) : error;
  } finally {
    database?.close();
  }
}
