import { readFileSync } from "node:fs";
import { openObjectStore, parseKey } from "@quorate/backup";
import { parseS3Endpoint } from "@quorate/backup/internal";
import { type BackupSettings, ContinuousBackup, type CreateBackup, readDataLocation } from "@quorate/features/backup";
import { RealDisk } from "@quorate/wal/internal";
import type { MemoryBudget } from "../../config/memory-budget.js";
import { reasonOf } from "../../failure/system-error.js";

/**
 * Checks the backup settings and reads the encryption key, without contacting the backup target.
 * @returns the reason if a setting is wrong.
 */
export function openBackup(
  settings: BackupSettings,
  { backupBytes: retainedBytesMax }: MemoryBudget,
  peerUrls: readonly string[],
): CreateBackup | string {
  const { url, keyFile, s3 } = settings;
  // The flag that is being checked, which an error message names.
  let flag = "--backup-s3-endpoint";
  try {
    if (s3.endpoint !== undefined) parseS3Endpoint(s3.endpoint);
    flag = "--backup-url";
    const store = openObjectStore(url, s3);
    flag = `--backup-key-file ${keyFile}`;
    const key = keyFile === undefined ? undefined : parseKey(readFileSync(keyFile));
    return (source, member, { clock, logger }) => {
      const location = readDataLocation(member.files, peerUrls, logger);
      // A timeline is one cluster's history in the archive. Copied data needs its own, since the original may still
      // run.
      const startsTimeline = member.startsTimeline || location.hasChanged;
      return new ContinuousBackup(
        source,
        {
          ...settings,
          ...member,
          key,
          retainedBytesMax,
          startsTimeline,
          isEstablished: location.isRecorded,
          onOwnTimeline: location.confirm,
        },
        { clock, logger, store, disk: new RealDisk() },
      );
    };
  } catch (error) {
    return `${flag}: ${"errno" in (error as Error) ? reasonOf(error) : (error as Error).message}`;
  }
}
