import type { MemberBackup } from "@quorate/features/backup";
import type { BackupCondition } from "@quorate/proto/internal";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family, GaugeCell } from "@quorate/telemetry/internal";

/** Reads a metric's value from the member's backup status (condition) or from its counters. */
type Read = (condition: BackupCondition, totals: MemberBackup["totals"]) => number | bigint | boolean;

const families: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  quorate_backup_uploader: ["Whether this member uploads the backup (1) or not (0).", (current) => current.uploader],
  quorate_backup_failing: [
    "Whether this member's last attempt to use the backup target failed (1) or not (0).",
    (current) => current.error !== "",
  ],
  quorate_backup_lag_seconds: [
    "Age of the oldest applied change that cannot be restored from the archive yet. 0 except on the uploader.",
    (current) => Number(current.lagUs) / 1e6,
  ],
  quorate_backup_max_lag_seconds: ["The value of --backup-max-lag.", (current) => Number(current.maxLagUs) / 1e6],
  quorate_backup_archived_revision: [
    "Last revision in the archive. 0 except on the uploader.",
    (current) => current.archivedRevision,
  ],
  quorate_backup_base_timestamp_seconds: [
    "Time of the newest base snapshot. 0 except on the uploader.",
    (current) => Number(current.baseTimeUs) / 1e6,
  ],
  quorate_backup_verified_timestamp_seconds: [
    "Time of the last verification of the archive, whatever its result. 0 if there has been none, and except on the uploader.",
    (current) => Number(current.verifiedTimeUs) / 1e6,
  ],
  quorate_backup_verification_failed: [
    "Whether the last verification of the archive failed (1) or not (0). 0 except on the uploader.",
    (current) => current.verificationFailure !== "",
  ],
  quorate_backup_uploaded_bytes_total: ["Bytes uploaded to the backup target.", (_, totals) => totals.bytes],
  quorate_backup_segments_total: ["Log segments uploaded.", (_, totals) => totals.segments],
  quorate_backup_bases_total: ["Base snapshots uploaded.", (_, totals) => totals.bases],
  quorate_backup_failures_total: ["Failed attempts to use the backup target.", (_, totals) => totals.failures],
  quorate_backup_gaps_total: ["Gaps that this member has recorded in the archive.", (_, totals) => totals.gaps],
};

/**
 * The metrics of continuous backup, in which one member (the uploader) writes log segments and copies of the database
 * (bases) to an archive. A member without it has none of them. `metrics.own` registers a metric that etcd lacks.
 */
export function collectBackup(metrics: Metrics, backup: MemberBackup): void {
  const cells = Object.entries(families).map(([name, [help, read]]) => {
    const type = name.endsWith("_total") ? "counter" : "gauge";
    return { cell: (metrics.own(name, { type, help, labels: [] }) as Family<GaugeCell | CounterCell>).with(), read };
  });
  metrics.onCollect(() => {
    const condition = backup.condition();
    for (const { cell, read } of cells) {
      const value = Number(read(condition, backup.totals));
      if ("set" in cell) cell.set(value);
      else cell.add(value - cell.value);
    }
  });
}
