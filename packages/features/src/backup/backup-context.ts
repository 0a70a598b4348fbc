import type { ArchiveKey, ObjectStore, WriterCheckpoint } from "@quorate/backup";
import type { Clock, Disk, Logger } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import type { BackupSettings } from "./backup-settings.js";
import type { BackupSource } from "./backup-port.js";
import type { AppliedLog } from "./applied-log.js";
import type { Journal } from "./journal.js";

export type BackupOptions = Pick<BackupSettings, "url" | "lagMaxMs" | "baseEveryMs" | "retention"> &
  Readonly<{
    key: ArchiveKey | undefined;
    files: Pick<MemberFiles, "read" | "write">;
    walDirectory: string;
    minLeaseTtlSeconds: number;
    /**
     * Set after `--force-new-cluster` or on copied data. The old cluster may still exist, so this one needs a new
     * timeline, which is the history of one cluster in the backup archive.
     */
    startsTimeline: boolean;
    /** This data directory has been part of a timeline before this start. */
    isEstablished?: boolean;
    /** Called once the cluster has its first timeline, or the one that `startsTimeline` asked for. */
    onOwnTimeline?(): void;
    /** The most bytes of entries that the uploading member retains in memory. Beyond this it reads the WAL. */
    retainedBytesMax: number;
  }>;

export type BackupPorts = Readonly<{ clock: Clock; logger: Logger; disk: Disk; store: ObjectStore }>;

/** What a member knows about the archive, from its own uploads or from the leader. */
export type ArchiveState = {
  /** The upload position: the timeline, its newest log segment (`tail`) and its newest database copy (`base`). */
  checkpoint: WriterCheckpoint | undefined;
  /** When the checkpoint was current, on the monotonic clock. */
  checkpointMs: number;
  /** The segment name that `ArchiveEndFile` has saved on disk, possibly before a restart. */
  recordedEnd: string | undefined;
  /** The last entry that can be restored; 0 if that is unknown. */
  restorableIndex: number;
  startsTimeline: boolean;
  isEstablished: boolean;
  /** Revisions that the archive cannot restore. `beforeRevision` is 0 until a new base has closed the gap. */
  gap: { afterRevision: number; beforeRevision: number } | undefined;
};

/** The state and dependencies that the classes of continuous backup share. */
export type BackupContext = Readonly<{
  source: BackupSource;
  options: BackupOptions;
  ports: BackupPorts;
  /** The revision and time after each batch of applied entries. */
  journal: Journal;
  log: AppliedLog;
  /** What this member knows about the archive. */
  archiveState: ArchiveState;
  /** Counters since the start of the process: uploaded bytes and objects, failed attempts, and gaps in the archive. */
  totals: { bytes: number; segments: number; bases: number; failures: number; gaps: number };
}>;

/** Records the position in the archive that the uploader, whichever member that is, had at `atMs`. */
export function recordCheckpoint(
  { archiveState, journal, options }: BackupContext,
  checkpoint: WriterCheckpoint,
  atMs: number,
): void {
  archiveState.checkpoint = checkpoint;
  archiveState.checkpointMs = atMs;
  if (archiveState.startsTimeline || !archiveState.isEstablished) options.onOwnTimeline?.();
  archiveState.isEstablished = true;
  archiveState.startsTimeline = false;
  if (checkpoint.needsBase) return;
  archiveState.restorableIndex = checkpoint.tail.at.index;
  journal.dropPointsBefore(archiveState.restorableIndex);
}

/** Counts the failures of a job, and logs each different one and the recovery. `step` names the job in the log. */
export function createJobReporter({ ports, options, totals }: BackupContext, step: string) {
  return (error: string | undefined, isRepeated: boolean): void => {
    if (error === undefined) return ports.logger.info("backup has recovered", { step, url: options.url });
    totals.failures++;
    if (!isRepeated) ports.logger.warn("backup failed; retrying", { step, url: options.url, error });
  };
}
