import { messageOf } from "@quorate/common/internal";
import { DatadirError, type DatadirFault } from "@quorate/datadir";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";

/** Runs `work`, and converts any error into a `CommandFailure` with a one-line message. */
export async function withFileFailures<T>(work: () => Promise<T> | T): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    throw new CommandFailure(ExitCode.Error, failureText(error), { cause: error });
  }
}

/** The message for an error of the storage packages. */
export function failureText(error: unknown): string {
  if (error instanceof DatadirError) return datadirErrorText(error.fault);
  if (error instanceof Error && "syscall" in error && error.syscall === "uv_cwd") {
    return "the working directory has been deleted: change to another one, or give absolute paths";
  }
  return messageOf(error);
}

/** Uses the message of etcd's tools where they have one for the same error. */
function datadirErrorText(detail: DatadirFault): string {
  switch (detail.code) {
    case "datadir/missing":
      return `open ${detail.path}: no such file or directory`;
    case "datadir/not-a-database":
      return `${detail.path} is neither a database nor a snapshot of etcd or Quorate`;
    case "datadir/corrupt":
      return `${detail.path} is corrupt: ${detail.reason}`;
    case "datadir/in-use":
      return `${detail.path} is in use by ${detail.process > 0 ? `process ${detail.process}` : "another process"}: stop that member first`;
    case "datadir/untranslatable":
      return detail.reason;
    case "datadir/busy":
      return `another restore or import is writing to ${detail.path}: wait until it has ended`;
    case "datadir/changed":
      return `${detail.path} changed while it was read: stop that member and import again`;
    case "datadir/v2-keys":
      return (
        `${detail.path} holds ${detail.count} key(s) of the v2 API (${detail.examples.join(", ")}), which Quorate does not serve: ` +
        "copy them to the v3 API first, or pass --skip-v2-keys to import without them"
      );
    case "datadir/no-space":
      return `${detail.path} has ${detail.freeBytes} bytes of free space, and ${detail.neededBytes} are needed`;
    case "datadir/over-quota":
      return `${detail.path} would take ${detail.bytes} bytes of a quota of ${detail.quotaBytes}`;
    case "datadir/bump-too-large":
      return `${detail.path} is at revision ${detail.revision}, and revisions must stay below 2^53: --bump-revision must not exceed ${detail.bumpMax}`;
    case "datadir/digest-missing":
      return "snapshot missing hash but --skip-hash-check=false";
    case "datadir/digest-mismatch":
      return `expected sha256 ${decimals(detail.expected)}, got ${decimals(detail.found)}`;
    case "datadir/not-empty":
      return `data-dir ${JSON.stringify(detail.path)} not empty or could not be read`;
    case "datadir/exists":
      return `wal-dir ${JSON.stringify(detail.path)} exists`;
    case "datadir/newer":
      return `${detail.path} was written by a later version (${detail.version}) than what this program knows`;
    case "datadir/log-mismatch":
      return `log and database are inconsistent (${detail.path}): ${detail.reason}`;
    case "datadir/io":
      return `${detail.path}: ${detail.reason}`;
  }
}

const decimals = (bytes: Uint8Array): string => `[${bytes.join(" ")}]`;
