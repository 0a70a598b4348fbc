// Chooses where `log`, `diff` and `restore` read the history: in the running cluster, an archive or a snapshot.
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { checkOutputFormat, type OutputFormat } from "../../output/forms.js";
import { archiveReadFlags } from "../archive-flags.js";
import { badArguments } from "../message-forms.js";
import type { KeyHistory } from "./key-history.js";
import type { KeySelection } from "./key-selection.js";

export const sourceFlags = {
  archive: { kind: "string", help: "read the history from a backup archive: s3://bucket/prefix or file:///path" },
  snapshot: { kind: "string", help: "read the history from a snapshot file" },
  ...archiveReadFlags,
  "temp-dir": { kind: "string", help: "where to unpack the archive or snapshot (default: TMPDIR or /tmp)" },
} as const satisfies FlagTable;

export type SourceContext = CommandContext<typeof sourceFlags>;

/** Runs `work` on the history in the archive or snapshot that the flags name, and removes all temporary files. */
export type BackupReader = <T>(
  context: SourceContext,
  selection: KeySelection,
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

/**
 * Returns the reader if the flags name an archive or a snapshot. Call it before any input is read or a password is
 * asked for, because loading the reader can start the command anew.
 * @throws CommandFailure
 */
export async function findBackupReader(context: SourceContext): Promise<BackupReader | undefined> {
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
