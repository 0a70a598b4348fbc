// Chooses where `log`, `diff` and `restore` read the history: in the running cluster, an archive or a snapshot.
import { ClientError, rpcs } from "@quorate/client";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { CommandFailure } from "../../command-failure.js";
import { toCommandFailure } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { checkOutputFormat, type OutputFormat } from "../../output/forms.js";
import { archiveReadFlags } from "../archive-flags.js";
import { badArguments } from "../message-forms.js";
import type { KeyHistory } from "./key-history.js";
import type { KeySelection } from "./key-selection.js";

/** The value of --archive without a URL. */
const ownArchive = "cluster";

export const sourceFlags = {
  archive: {
    kind: "string",
    optional: { value: ownArchive, takes: /^$|^[a-z0-9]+:\//i },
    help: "read the history from a backup archive: the cluster's own, s3://bucket/prefix or file:///path",
  },
  snapshot: { kind: "string", help: "read the history from a snapshot file" },
  ...archiveReadFlags,
  "temp-dir": { kind: "string", help: "where to unpack the archive or snapshot (default: TMPDIR or /tmp)" },
} as const satisfies FlagTable;

export type SourceContext = CommandContext<typeof sourceFlags>;

/** Runs `work` on the history in the archive or snapshot that the flags name, and removes all temporary files. */
export type BackupReader = <T>(
  context: SourceContext,
  wanted: { readonly selection: KeySelection; readonly archiveUrl: string | undefined },
  work: (history: KeyHistory) => Promise<T>,
) => Promise<T>;

// This port is declared here, because its type depends on the commands, which depend on `ProcessIo`.
declare module "../../process-io.js" {
  interface ProcessIo {
    /**
     * Loads the code that reads archives and snapshots. It may do so by running the command line anew in another
     * bundle, and then never settles. @returns undefined if that code is not installed.
     */
    loadBackupReader?(): Promise<BackupReader | undefined>;
  }
}

export type Source = {
  /** Returns the same session each time, so that a password is asked for once. */
  connect(): Promise<Session>;
  /** Set if the flags name an archive or a snapshot. */
  readonly readBackup: (<T>(work: (history: KeyHistory) => Promise<T>) => Promise<T>) | undefined;
};

/**
 * Call it before any input is read or a password is asked for, because loading the reader of backups can start the
 * command anew.
 * @throws CommandFailure
 */
export async function openSource(context: SourceContext, selection: KeySelection): Promise<Source> {
  const reader = await findBackupReader(context);
  let session: Promise<Session> | undefined;
  const connect = () => (session ??= context.connect());
  if (reader === undefined) return { connect, readBackup: undefined };
  const { archive } = context.flags;
  const archiveUrl = archive === ownArchive ? await ownArchiveUrl(await connect(), context) : archive || undefined;
  return { connect, readBackup: (work) => reader(context, { selection, archiveUrl }, work) };
}

/** Asks the members for their --backup-url. */
async function ownArchiveUrl(session: Session, { timeoutMs }: SourceContext): Promise<string> {
  const failure = (reason: string, exitCode: number = ExitCode.Error) =>
    new CommandFailure(exitCode, `cannot find the cluster's archive, so pass --archive=URL: ${reason}`);
  const { members } = await session.call(rpcs.backupStatus, {}, { timeoutMs }).catch((error: unknown) => {
    if (!(error instanceof ClientError)) throw error;
    if (error.code === "etcd/unimplemented") throw failure("this server has no continuous backup");
    const { message, exitCode } = toCommandFailure(error);
    throw failure(message, exitCode);
  });
  const [url, ...others] = new Set(members.flatMap(({ backup }) => backup?.url ?? []));
  if (url !== undefined && others.length === 0) return url;
  throw failure('the members do not agree on it; see "backup status"');
}

async function findBackupReader(context: SourceContext): Promise<BackupReader | undefined> {
  const [source, second] = (["archive", "snapshot"] as const).filter((name) => context.isGiven(name));
  if (second !== undefined) throw badArguments("only one of --archive and --snapshot can be given");
  const archiveFlag = Object.keys(archiveReadFlags).find((name) => context.isGiven(name));
  if (archiveFlag !== undefined && source !== "archive") throw badArguments(`--${archiveFlag} needs --archive`);
  if (source === undefined) {
    if (context.isGiven("temp-dir")) throw badArguments("--temp-dir needs --archive or --snapshot");
    return undefined;
  }
  // An unset shell variable must not select the running cluster instead.
  if (context.flags[source] === "") throw badArguments(`--${source} is empty`);
  const { io } = context;
  const reader = await io.loadBackupReader?.();
  if (reader !== undefined) return reader;
  const reason = `this build of ${io.programName} cannot read archives and snapshots`;
  throw new CommandFailure(ExitCode.Error, `${reason}: run "quorateutl history" with the same arguments`);
}

/** Rejects an output format before the work whose result could not be printed. @throws CommandFailure */
export function requireOutputFormat(context: SourceContext, supported: readonly OutputFormat[]): void {
  const format = checkOutputFormat(context.globals["write-out"]);
  if (supported.includes(format)) return;
  throw new CommandFailure(ExitCode.BadFeature, `${format} not supported as output format`);
}
