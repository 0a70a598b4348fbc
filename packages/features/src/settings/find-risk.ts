// Decides whether a change of settings needs --force, because it stops writes or deletes history at once.
import { formatGoBytes, formatGoDuration } from "@quorate/common/internal";
import type { AutoCompactionOptions, BackupRetention } from "@quorate/core/contract";
import type { MemberCondition } from "@quorate/proto/internal";
import type { ResolvedSettings } from "./catalog.js";

/** A member with its effective settings before and after the change. */
export type MemberOutlook = Readonly<{ member: MemberCondition; before: ResolvedSettings; after: ResolvedSettings }>;

/** `revisions` is the number that are not compacted, and `archiveAgeMs` the age of the backup's oldest point. */
export type History = Readonly<{ revisions: number; archiveAgeMs: number }>;

/** Periodic compaction first runs one retention after a change. An operator cannot undo a mistake in less than this. */
const reactionMs = 300_000;
const dayMs = 86_400_000;
/** A quota that leaves less room than this counts as reached. */
const roomBytesMin = 4096;

export function fitsQuota({ member, after }: MemberOutlook): boolean {
  return Number(member.databaseBytes) + roomBytesMin < (after.quotaBytes ?? Infinity);
}

export function describeQuotaUse({ member, after }: MemberOutlook): string {
  return `member ${member.memberName} uses ${formatGoBytes(member.databaseBytes)} of a quota of ${formatGoBytes(after.quotaBytes ?? 0)}`;
}

/** @returns what the change would do at this member, if that is harmful. */
export function findRisk(outlook: MemberOutlook, { revisions, archiveAgeMs }: History): string | undefined {
  const { member, before, after } = outlook;
  if ((after.quotaBytes ?? Infinity) < (before.quotaBytes ?? Infinity) && !fitsQuota(outlook)) {
    return `writes would stop, because ${describeQuotaUse(outlook)}`;
  }
  return (
    findCompactionRisk(before.autoCompaction, after.autoCompaction, revisions) ??
    (member.backup && findBackupRisk(before.backupRetention, after.backupRetention, archiveAgeMs))
  );
}

function findCompactionRisk(before: AutoCompactionOptions, after: AutoCompactionOptions, revisions: number) {
  if (after.mode === "revision") {
    const isStricter = before.mode !== "revision" || after.retention < before.retention;
    if (!isStricter || revisions <= after.retention) return undefined;
    return `all history but the last ${after.retention} of ${revisions} revisions would be deleted`;
  }
  if (after.mode === "off" || after.retentionMs >= reactionMs || revisions === 0) return undefined;
  if (before.mode === "periodic" && before.retentionMs <= after.retentionMs) return undefined;
  return `all present history would be deleted in ${formatGoDuration(after.retentionMs)}`;
}

function findBackupRisk(before: BackupRetention, after: BackupRetention, archiveAgeMs: number) {
  /** A limit that is not given yields to a longer one that the archive remembers, which may be of any length. */
  const limitOf = (retention: BackupRetention, name: "ageMs" | "days"): number =>
    retention.defaulted?.includes(name) === true ? Infinity : (retention[name] ?? 0);
  const ageMs = limitOf(after, "ageMs") || Infinity;
  const days = limitOf(after, "days");
  if (after.count > 0 && after.count < (before.count || Infinity)) {
    return `the backup would delete all but the last ${after.count} base snapshots`;
  }
  if (ageMs < (limitOf(before, "ageMs") || Infinity) && archiveAgeMs > ageMs) {
    return `the backup would delete what is older than ${formatGoDuration(ageMs)}`;
  }
  const hasDailyBases = after.count > 0 || archiveAgeMs > (after.ageMs || Infinity);
  if (hasDailyBases && days < limitOf(before, "days") && archiveAgeMs > (days - 1) * dayMs) {
    return `the backup would delete its daily base snapshots beyond ${days} days`;
  }
  return undefined;
}
