// Commands for the continuous backup. One member, the uploader, writes base snapshots (full copies of the database) and
// the Raft log to an archive. A timeline is one continuous history of the cluster in that archive.
import { setTimeout as delay } from "node:timers/promises";
import { rpcs } from "@quorate/client";
import { formatGoDuration } from "@quorate/common/internal";
import { BackupResponse } from "@quorate/proto";
import type { BackupCondition, MemberCondition } from "@quorate/proto/internal";
import { defineCommand } from "../cli/command.js";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";

const pollMs = 200;

const status = defineCommand({
  name: "status",
  short: "Shows the state of continuous backup",
  long: `Shows the uploading member, the last archived revision, the lag, the newest base snapshot, the last verification and any error.
It fails if no member uploads, if a member reports an error, if the archive has no base snapshot yet, or if the lag exceeds --backup-max-lag.`,
  async run(context) {
    requireNoArguments(context.args);
    const session = await context.connect();
    const response = await session.call(rpcs.backupStatus, {}, { timeoutMs: context.timeoutMs });
    const problem = problemOf(response);
    if (problem === undefined) return formsOf(response);
    context.print(formsOf(response));
    throw new CommandFailure(ExitCode.Error, problem);
  },
});

const now = defineCommand({
  name: "now",
  short: "Uploads a base snapshot and waits until it is in the archive",
  async run(context) {
    requireNoArguments(context.args);
    const options = { timeoutMs: context.timeoutMs };
    const session = await context.connect();
    let response = await session.call(rpcs.backupNow, {}, options);
    const first = uploaderOf(response);
    for (;;) {
      const uploader = uploaderOf(response);
      if (
        uploader?.backup === undefined ||
        uploader.memberId !== first?.memberId ||
        uploader.raftTerm !== first.raftTerm
      ) {
        throw new CommandFailure(
          ExitCode.Error,
          "the uploading member has changed before the base snapshot was complete; try again",
        );
      }
      // `uploadsDespiteError` means that the error is about the archive, and does not prevent uploads.
      const { basePending, error, uploadsDespiteError } = uploader.backup;
      if (!basePending) return formsOf(response);
      if (error !== "" && !uploadsDespiteError)
        throw new CommandFailure(ExitCode.Error, `the backup fails: ${sanitizeForTerminal(error)}`);
      await delay(pollMs);
      response = await session.call(rpcs.backupStatus, {}, options);
    }
  },
});

export const backup = defineCommand({
  name: "backup",
  short: "Continuous backup related commands",
  group: "Cluster maintenance commands",
  commands: [status, now],
});

function requireNoArguments(args: readonly string[]): void {
  if (args.length > 0) throw new CommandFailure(ExitCode.BadArguments, "the command takes no arguments");
}

function uploaderOf({ members }: BackupResponse): MemberCondition | undefined {
  const uploaders = members.filter(({ backup }) => backup?.uploader === true);
  return uploaders.find(({ leader }) => leader) ?? uploaders[0];
}

/** Why `backup status` fails, if it does. A `silent` member is one that did not respond. */
function problemOf(response: BackupResponse): string | undefined {
  const failing = response.members.find(({ backup }) => (backup?.error ?? "") !== "");
  if (failing !== undefined) return `the backup fails at member ${sanitizeForTerminal(failing.memberName)}`;
  const backup = uploaderOf(response)?.backup;
  if (backup === undefined) return "no member uploads: there is no leader, or it has no --backup-url";
  const unconfigured = response.members.find((member) => !member.silent && member.backup === undefined);
  if (unconfigured !== undefined)
    return `member ${sanitizeForTerminal(unconfigured.memberName)} has no --backup-url, so nothing is backed up while it leads`;
  if (backup.baseRevision === 0n) return "no base snapshot is confirmed yet, so nothing is known to be restorable";
  return backup.lagUs > backup.maxLagUs ? "the backup lags by more than --backup-max-lag" : undefined;
}

const timeOf = (us: bigint): string => new Date(Number(us / 1000n)).toISOString();
const durationOf = (us: bigint): string => formatGoDuration(Number(us / 1000n));

function statusRowsOf(name: string, backup: BackupCondition): [string, string][] {
  const { archivedRevision, baseRevision, gapAfterRevision, gapBeforeRevision } = backup;
  const base = `revision ${baseRevision} at ${timeOf(backup.baseTimeUs)}, ${backup.baseBytes} bytes`;
  const statusRows: [string, string][] = [
    ["URL", backup.url],
    ["Encrypted", backup.encrypted ? "yes" : "no"],
    ["Uploader", name],
    ["Timeline", backup.timeline || "none"],
    [
      "Archived",
      archivedRevision === 0n ? "unknown" : `revision ${archivedRevision} at ${timeOf(backup.archivedTimeUs)}`,
    ],
    ["Lag", `${durationOf(backup.lagUs)} (limit ${durationOf(backup.maxLagUs)})`],
    ["Base", `${baseRevision === 0n ? "none" : base}${backup.basePending ? "; a new one is pending" : ""}`],
  ];
  if (backup.oldestRevision !== 0n) {
    statusRows.push(["Oldest", `revision ${backup.oldestRevision} at ${timeOf(backup.oldestTimeUs)}`]);
  }
  // A gap is a span of revisions that the archive lacks.
  const end = gapBeforeRevision === 0n ? "the next base" : `revision ${gapBeforeRevision}`;
  if (gapAfterRevision !== 0n) statusRows.push(["Gap", `between revision ${gapAfterRevision} and ${end}`]);
  const result = backup.verificationFailure === "" ? "passed" : `failed: ${backup.verificationFailure}`;
  statusRows.push(["Verified", backup.verifiedTimeUs === 0n ? "never" : `${timeOf(backup.verifiedTimeUs)}, ${result}`]);
  return statusRows;
}

function stateOf({ silent, backup }: MemberCondition): string {
  if (silent) return "unreachable";
  if (backup === undefined) return "no --backup-url";
  return `${backup.uploader ? "uploading" : "standby"}${backup.error === "" ? "" : `, failing: ${backup.error}`}`;
}

/** Returns a printer of the response for each --write-out format. */
function formsOf(response: BackupResponse): Forms {
  const uploader = uploaderOf(response);
  const rows = [
    ...(uploader?.backup === undefined ? [] : statusRowsOf(uploader.memberName, uploader.backup)),
    ...response.members.map((member) => [`Member ${member.memberName}`, stateOf(member)]),
  ].map((row) => row.map(sanitizeForTerminal));
  return {
    simple: (page) => {
      for (const [name, value] of rows) page.line(`${`${name}:`.padEnd(11)} ${value}`);
    },
    json: () => messageJson(BackupResponse.name, response),
    protobuf: () => BackupResponse.encode(response),
    table: () => ({ header: ["name", "value"], rows }),
  };
}
