import { plainCommand } from "../../commands/command.js";
import { say, sayBytes, sayTime } from "../../language/say.js";
import type { BackupState, MemberCondition } from "../../member/insight.js";
import { CommandLine } from "../../parts/command-line.js";

/** Shows the continuous backup's restorable range, lag and errors. A base snapshot is a full copy of the database. */
export function BackupPanel({ members }: { members: readonly MemberCondition[] }) {
  if (members.every(({ backup }) => backup === undefined)) return undefined;
  const uploaders = members.filter(({ backup }) => backup?.uploader === true);
  const uploader = uploaders.find(({ leader }) => leader) ?? uploaders[0];
  const errors = members.flatMap(errorsOf);
  if (uploader === undefined) errors.push(say("No member uploads: there is no leader, or it has no --backup-url."));
  const failure = uploader?.backup?.verification_failure;
  if (failure !== undefined)
    errors.push(say("The last verification has failed, so not every point may be restorable: {failure}", { failure }));
  return (
    <section class="backup" aria-label={say("Backup")}>
      <h2>{say("Backup")}</h2>
      {errors.map((error) => (
        <p key={error} class="problem">
          {error}
        </p>
      ))}
      {uploader?.backup === undefined ? undefined : (
        <Facts name={uploader.member_name ?? ""} backup={uploader.backup} />
      )}
      <CommandLine command={plainCommand("backup", "status")} />
    </section>
  );
}

function errorsOf({ member_name: name = "", silent, backup }: MemberCondition): string[] {
  if (backup?.error !== undefined) return [say("The backup fails at {name}: {error}", { name, error: backup.error })];
  if (backup !== undefined || silent === true) return [];
  return [say("{name} has no --backup-url, so nothing is backed up while it leads.", { name })];
}

function Facts({ name, backup }: { name: string; backup: BackupState }) {
  const [lag, limit] = [Number(backup.lag_us ?? 0) / 1e6, Number(backup.max_lag_us ?? 0) / 1e6];
  const { gap_after_revision: after, gap_before_revision: before } = backup;
  const newest = pointOf(backup.archived_revision, backup.archived_time_us);
  // The oldest point has the time of its base snapshot, which is later than the time at which its revision was written.
  const oldest = pointOf(backup.oldest_revision, backup.oldest_time_us);
  return (
    <dl>
      <dt>{say("Restorable from")}</dt>
      <dd>{backup.oldest_revision === backup.archived_revision ? newest : oldest}</dd>
      <dt>{say("Restorable to")}</dt>
      <dd>{newest}</dd>
      {after === undefined ? undefined : (
        <>
          <dt>{say("Gap")}</dt>
          <dd class="failed">
            {before === undefined
              ? say("Revisions after {after} cannot be restored until the next base snapshot.", { after })
              : say("Not all revisions between {after} and {before} can be restored.", { after, before })}
          </dd>
        </>
      )}
      <dt>{say("Lag")}</dt>
      <dd class={lag > limit ? "failed" : ""}>
        {lag > limit
          ? say("{lag} s, above the limit of {limit} s", { lag: lag.toFixed(1), limit })
          : say("{lag} s (limit {limit} s)", { lag: lag.toFixed(1), limit })}
      </dd>
      <dt>{say("Base snapshot")}</dt>
      <dd>
        {pointOf(backup.base_revision, backup.base_time_us)}
        {backup.base_bytes === undefined ? "" : ` · ${sayBytes(Number(backup.base_bytes))}`}
        {backup.base_pending === true ? ` · ${say("a new one is pending")}` : ""}
      </dd>
      <dt>{say("Verified")}</dt>
      <dd class={backup.verification_failure === undefined ? "" : "failed"}>{verificationOf(backup)}</dd>
      <dt>{say("Archive")}</dt>
      <dd>
        {backup.url} · {backup.encrypted === true ? say("encrypted") : say("not encrypted")}
      </dd>
      <dt>{say("Uploader")}</dt>
      <dd>{name}</dd>
    </dl>
  );
}

function verificationOf({ verified_time_us: timeUs, verification_failure: failure }: BackupState): string {
  if (timeUs === undefined) return say("never");
  return `${sayTime(Number(timeUs) / 1000)} · ${failure === undefined ? say("passed") : say("failed")}`;
}

function pointOf(revision: string | undefined, timeUs: string | undefined): string {
  if (revision === undefined) return "–";
  const text = say("Revision {revision}", { revision });
  return timeUs === undefined ? text : `${text} · ${sayTime(Number(timeUs) / 1000)}`;
}
