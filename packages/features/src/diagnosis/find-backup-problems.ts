import { type FindingKind, finding } from "@quorate/core/condition";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { formatDuration } from "./explain-request.js";

/** A backup that exceeds its allowed lag by this much is critical. */
const criticalLagUs = 300_000_000n;
const sameSettingsAdvice = "Start all members with the same --backup-url and --backup-key-file.";

/** What is wrong with continuous backup, if any member has it. */
export function findBackupProblems(members: readonly MemberCondition[]): Finding[] {
  const responding = members.filter(({ silent }) => !silent);
  if (responding.every(({ backup }) => backup === undefined)) return [];
  return responding.flatMap(checkMemberBackup);
}

function checkMemberBackup({ backup, memberId, memberName: member, leader, learner }: MemberCondition): Finding[] {
  const found = (severity: number, kind: FindingKind, sentence: string, advice: string): Finding[] => [
    finding({ severity, kind, sentence, advice, about: [memberId] }, { member }),
  ];
  if (backup === undefined) {
    if (learner) return [];
    const sentence = `Member ${member} has no --backup-url: nothing is backed up while it is the leader${leader ? ", which it is now" : ""}.`;
    return found(leader ? Severity.CRITICAL : Severity.WARNING, "backup-not-configured", sentence, sameSettingsAdvice);
  }
  const { error, lagUs, maxLagUs, gapAfterRevision, gapBeforeRevision } = backup;
  const advice = `Check the backup target: its endpoint, its credentials, its key file, and that no other cluster has used this --backup-url. Writes are not affected. For details, run: ${commandList("backup status")}.`;
  // Only one member uploads. The others test whether they could take over, and report a failure as `error`.
  if (!backup.uploader) {
    if (error === "") return [];
    return found(
      Severity.WARNING,
      "backup-standby",
      `Member ${member} could not take over the backup: ${error}.`,
      advice,
    );
  }
  const severity = lagUs > maxLagUs + criticalLagUs ? Severity.CRITICAL : Severity.WARNING;
  const behind = `is ${formatDuration(Number(lagUs) / 1000)} behind`;
  if (error !== "")
    return found(severity, "backup-failing", `The backup at member ${member} fails and ${behind}: ${error}.`, advice);
  if (lagUs > maxLagUs) {
    const cause = backup.basePending ? ", and a base snapshot is pending" : "";
    return found(severity, "backup-lag", `The backup at member ${member} ${behind}${cause}.`, advice);
  }
  // The timeline names this cluster's history in the archive, and is empty while a new leader still looks for it.
  // A base snapshot is the copy of the database from which a restore starts.
  if (backup.timeline !== "" && backup.baseRevision === 0n) {
    const sentence = `The backup at member ${member} has no base snapshot yet, so its timeline cannot be restored.`;
    return found(Severity.WARNING, "backup-lag", sentence, `Wait for its upload. ${advice}`);
  }
  if (gapAfterRevision === 0n) return [];
  const end = gapBeforeRevision === 0n ? "the next base snapshot" : `revision ${gapBeforeRevision}`;
  const sentence = `The backup has a gap between revision ${gapAfterRevision} and ${end}: the target was unavailable for longer than the WAL reaches back, or has lost objects.`;
  return found(
    Severity.NOTE,
    "backup-gap",
    sentence,
    "Raise --max-wals to bridge longer outages. To find lost objects, verify the archive, as docs/backup.md describes.",
  );
}
