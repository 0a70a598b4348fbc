import { setImmediate } from "node:timers/promises";
import {
  type Archive,
  type Mark,
  openObjectStore,
  parseKey,
  readCatalog,
  type S3Options,
  type Timeline,
} from "@quorate/backup";
import { collectGarbage } from "@quorate/common";
import { CommandFailure } from "../../command-failure.js";
import { archiveReadFlags } from "../../commands/archive-flags.js";
import { badArguments } from "../../commands/message-forms.js";
import { ExitCode } from "../../exit-codes.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { checkOutputFormat } from "../../output/forms.js";
import type { ProcessIo } from "../../process-io.js";
import { withFileFailures } from "../file-failure.js";
import { offlineValues, requireArguments } from "../offline-flags.js";

/** The flags of the `backup` commands, some of which also write to the archive. */
export const archiveFlags = {
  ...archiveReadFlags,
  "s3-sse": { kind: "string", help: "server-side encryption of what the command writes: AES256 or aws:kms" },
  "s3-sse-kms-key-id": { kind: "string", help: "KMS key for --s3-sse=aws:kms (default: the account's key for S3)" },
} as const satisfies FlagTable;

export type OpenArchive = Readonly<{
  archive: Archive;
  /** The archive's timelines, each of which is one continuous history of a cluster. */
  catalog: readonly Timeline[];
  /** The value of --timeline, if it was given. */
  timelineId: string | undefined;
  /** Throws if a signal has arrived, also during synchronous work just before. */
  throwIfInterrupted(): Promise<void>;
}>;

/** Garbage is collected once in this many progress reports. The archive's listing makes one every 256 names. */
const collectEverySteps = 64;

/** Forces regular garbage collections. V8 would wait for 8 MiB of garbage, and gather as much again while it marks. */
function periodicGarbageCollector(): () => void {
  let steps = 0;
  return () => {
    if (++steps % collectEverySteps === 0) collectGarbage("all");
  };
}

const nonEmpty = (value: string): string | undefined => (value === "" ? undefined : value);

/** Opens the archive at a URL without reading it. The caller closes its store. @throws CommandFailure, ArchiveError */
export function archiveAt(
  url: string,
  context: Pick<CommandContext<typeof archiveReadFlags>, "flags" | "io" | "isGiven">,
  { signal, ...encryption }: { signal: AbortSignal } & Pick<S3Options, "serverSideEncryption" | "kmsKeyId">,
): Archive {
  const { flags, io } = context;
  const addressing = flags["s3-addressing"];
  if (!["auto", "path", "virtual"].includes(addressing))
    throw badArguments("--s3-addressing must be auto, path or virtual");
  io.tuneForArchive?.("listing");
  const key = context.isGiven("key-file") ? parseKey(io.readFile(flags["key-file"])) : undefined;
  const store = openObjectStore(url, {
    endpoint: nonEmpty(flags["s3-endpoint"]),
    region: nonEmpty(flags["s3-region"]),
    usesPathStyle: addressing === "auto" ? undefined : addressing === "path",
    ...encryption,
  });
  return { store, key, signal };
}

export const listArchive = (archive: Archive): Promise<Timeline[]> =>
  readCatalog({ ...archive, onProgress: periodicGarbageCollector() });

/** Runs work on the archive that the argument names. SIGINT and SIGTERM abort it. @throws CommandFailure */
export async function withArchive<T>(
  context: CommandContext<typeof archiveFlags>,
  work: (opened: OpenArchive) => Promise<T>,
): Promise<T> {
  requireArguments(context, 1);
  checkOutputFormat(offlineValues(context)["write-out"]);
  const { flags, io, args } = context;
  const [sse, kmsKeyId] = [nonEmpty(flags["s3-sse"]), nonEmpty(flags["s3-sse-kms-key-id"])];
  if (sse !== undefined && sse !== "AES256" && sse !== "aws:kms")
    throw badArguments("--s3-sse must be AES256 or aws:kms");
  if (kmsKeyId !== undefined && sse !== "aws:kms") throw badArguments("--s3-sse-kms-key-id requires --s3-sse=aws:kms");
  const interrupt = new AbortController();
  const { signal } = interrupt;
  const release = io.onInterrupt(() => interrupt.abort(new CommandFailure(ExitCode.Interrupted, "interrupted")));
  const throwIfInterrupted = async (): Promise<void> => {
    // Signal handlers run between event loop iterations, so let a whole iteration pass.
    await setImmediate();
    await setImmediate();
    signal.throwIfAborted();
  };
  try {
    return await withFileFailures(async () => {
      const archive = archiveAt(args[0] ?? "", context, { signal, serverSideEncryption: sse, kmsKeyId });
      try {
        return await work({
          archive,
          catalog: await listArchive(archive),
          timelineId: nonEmpty(flags.timeline),
          throwIfInterrupted,
        });
      } catch (error) {
        throw signal.aborted ? signal.reason : error;
      } finally {
        archive.store.close?.();
      }
    });
  } finally {
    release();
  }
}

/**
 * Loads the function that opens a database with the server's state machine, to replay the archived log into it. It is
 * loaded lazily, because few commands need it.
 */
export async function loadReplicaOpener(io: ProcessIo) {
  io.tuneForArchive?.("replaying");
  return (await import("@quorate/state-machine/replay")).openScratchDatabase;
}

export const timeText = ({ timeMs }: Pick<Mark, "timeMs">): string => new Date(timeMs).toISOString();
/** A mark is a position in a timeline: a log index with its revision and time. */
export const markJson = (mark: Mark) => ({ revision: mark.revision, time: timeText(mark), index: mark.index });
