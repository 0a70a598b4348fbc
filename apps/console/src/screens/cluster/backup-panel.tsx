import { plainCommand } from "../../commands/command.js";
import { translate, formatBytes, formatDateTime } from "../../language/translate.js";
import type { BackupState, MemberCondition } from "../../member/diagnostics.js";
import { CommandLine } from "../../components/command-line.js";

/**
 * Shows the continuous backup's restorable range, lag and errors. One member, the uploader, writes the Raft log and
 * base snapshots (full copies of the database) to an archive.
 */
export function BackupPanel({ members }: { members: readonly MemberCondition[] }) {
  if (members.every(({ backup }) => backup === undefined)) return undefined;
  const uploaders = members.filter(({ backup }) => backup?.uploader === true);
  const uploader = uploaders.find(({ leader }) => leader) ?? uploaders[0];
  const errors = members.flatMap(errorsOf);
  if (uploader === undefined)
    errors.push(translate("No member uploads: there is no leader, or it has no --backup-url."));
  const failure = uploader?.backup?.verification_failure;
  if (failure !== undefined)
    errors.push(
      translate("The last verification has failed, so not every point may be restorable: {failure}", { failure }),
    );
  return (
    <section class="backup" aria-label={translate("Backup")}>
      <h2>{translate("Backup")}</h2>
      {errors.map((error) => (
        <p key={error} class="problem">
          {error}
        </p>
      ))}
      {uploader?.backup === undefined ? undefined : (
        <BackupDetails name={uploader.member_name ?? ""} backup={uploader.backup} />
      )}
      <CommandLine command={plainCommand("backup", "status")} />
    </section>
  );
}

/** The backup problems of one member. A `silent` member did not respond, so nothing is known about it. */
function errorsOf({ member_name: name = "", silent, backup }: MemberCondition): string[] {
  if (backup?.error !== undefined)
    return [translate("The backup fails at {name}: {error}", { name, error: backup.error })];
  if (backup !== undefined || silent === true) return [];
  return [translate("{name} has no --backup-url, so nothing is backed up while it leads.", { name })];
}

function BackupDetails({ name, backup }: { name: string; backup: BackupState }) {
  const [lag, limit] = [Number(backup.lag_us ?? 0) / 1e6, Number(backup.max_lag_us ?? 0) / 1e6];
  const { gap_after_revision: after, gap_before_revision: before } = backup;
  const newest = pointOf(backup.archived_revision, backup.archived_time_us);
  // The oldest point has the time of its base snapshot, which is later than the time at which its revision was written.
  const oldest = pointOf(backup.oldest_revision, backup.oldest_time_us);
  return (
    <dl>
      <dt>{translate("Restorable from")}</dt>
      <dd>{backup.oldest_revision === backup.archived_revision ? newest : oldest}</dd>
      <dt>{translate("Restorable to")}</dt>
      <dd>{newest}</dd>
      {after === undefined ? undefined : (
        <>
          <dt>{translate("Gap")}</dt>
          <dd class="failed">
            {before === undefined
              ? translate("Revisions after {after} cannot be restored until the next base snapshot.", { after })
              : translate("Not all revisions between {after} and {before} can be restored.", { after, before })}
          </dd>
        </>
      )}
      <dt>{translate("Lag")}</dt>
      <dd class={lag > limit ? "failed" : ""}>
        {lag > limit
          ? translate("{lag} s, above the limit of {limit} s", { lag: lag.toFixed(1), limit })
          : translate("{lag} s (limit {limit} s)", { lag: lag.toFixed(1), limit })}
      </dd>
      <dt>{translate("Base snapshot")}</dt>
      <dd>
        {pointOf(backup.base_revision, backup.base_time_us)}
        {backup.base_bytes === undefined ? "" : ` · ${formatBytes(Number(backup.base_bytes))}`}
        {backup.base_pending === true ? ` · ${translate("a new one is pending")}` : ""}
      </dd>
      <dt>{translate("Verified")}</dt>
      <dd class={backup.verification_failure === undefined ? "" : "failed"}>{verificationOf(backup)}</dd>
      <dt>{translate("Archive")}</dt>
      <dd>
        {backup.url} · {backup.encrypted === true ? translate("encrypted") : translate("not encrypted")}
      </dd>
      <dt>{translate("Uploader")}</dt>
      <dd>{name}</dd>
    </dl>
  );
}

function verificationOf({ verified_time_us: timeUs, verification_failure: failure }: BackupState): string {
  if (timeUs === undefined) return translate("never");
  return `${formatDateTime(Number(timeUs) / 1000)} · ${failure === undefined ? translate("passed") : translate("failed")}`;
}

/** Formats a point in the backup's history, which is a revision with its time. */
function pointOf(revision: string | undefined, timeUs: string | undefined): string {
  if (revision === undefined) return "–";
  const text = translate("Revision {revision}", { revision });
  return timeUs === undefined ? text : `${text} · ${formatDateTime(Number(timeUs) / 1000)}`;
}
