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
  if (error instanceof DatadirError) return faultText(error.fault);
  if (error instanceof Error && "syscall" in error && error.syscall === "uv_cwd") {
    return "the working directory has been deleted: change to another one, or give absolute paths";
  }
  return messageOf(error);
}

/** Uses the message of etcd's tools where they have one for the same error. */
function faultText(fault: DatadirFault): string {
  switch (fault.code) {
    case "datadir/missing":
      return `open ${fault.path}: no such file or directory`;
    case "datadir/not-a-database":
      return `${fault.path} is neither a database nor a snapshot of etcd or Quorate`;
    case "datadir/corrupt":
      return `${fault.path} is corrupt: ${fault.reason}`;
    case "datadir/in-use":
      return `${fault.path} is in use by ${fault.process > 0 ? `process ${fault.process}` : "another process"}: stop that member first`;
    case "datadir/untranslatable":
      return fault.reason;
    case "datadir/busy":
      return `another restore or import is writing to ${fault.path}: wait until it has ended`;
    case "datadir/changed":
      return `${fault.path} changed while it was read: stop that member and import again`;
    case "datadir/v2-keys":
      return (
        `${fault.path} holds ${fault.count} key(s) of the v2 API (${fault.examples.join(", ")}), which Quorate does not serve: ` +
        "copy them to the v3 API first, or pass --skip-v2-keys to import without them"
      );
    case "datadir/no-space":
      return `${fault.path} has ${fault.freeBytes} bytes of free space, and ${fault.neededBytes} are needed`;
    case "datadir/over-quota":
      return `${fault.path} would take ${fault.bytes} bytes of a quota of ${fault.quotaBytes}`;
    case "datadir/bump-too-large":
      return `${fault.path} is at revision ${fault.revision}, and revisions must stay below 2^53: --bump-revision must not exceed ${fault.bumpMax}`;
    case "datadir/digest-missing":
      return "snapshot missing hash but --skip-hash-check=false";
    case "datadir/digest-mismatch":
      return `expected sha256 ${decimals(fault.expected)}, got ${decimals(fault.found)}`;
    case "datadir/not-empty":
      return `data-dir ${JSON.stringify(fault.path)} not empty or could not be read`;
    case "datadir/exists":
      return `wal-dir ${JSON.stringify(fault.path)} exists`;
    case "datadir/newer":
      return `${fault.path} was written by a later version (${fault.version}) than what this program knows`;
    case "datadir/log-mismatch":
      return `log and database are inconsistent (${fault.path}): ${fault.reason}`;
    case "datadir/io":
      return `${fault.path}: ${fault.reason}`;
  }
}

const decimals = (bytes: Uint8Array): string => `[${bytes.join(" ")}]`;
