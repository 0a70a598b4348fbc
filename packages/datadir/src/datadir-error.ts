import { CodedError } from "@quorate/common";
import { systemCodeOf } from "@quorate/common/internal";

/** Why a file or a directory cannot be read, made or translated. */
export type DatadirFault =
  /** The file is in neither etcd's nor Quorate's format. */
  | { code: "datadir/not-a-database"; path: string; reason: string }
  | { code: "datadir/corrupt"; path: string; reason: string }
  | { code: "datadir/missing"; path: string }
  /** A program has it open. `process` is not positive when the system does not say which. */
  | { code: "datadir/in-use"; path: string; process: number }
  | { code: "datadir/digest-missing"; path: string }
  | { code: "datadir/digest-mismatch"; path: string; expected: Uint8Array; found: Uint8Array }
  /** The directory for a new member is not empty. */
  | { code: "datadir/not-empty"; path: string }
  | { code: "datadir/exists"; path: string }
  /** Another restore or import is working there. */
  | { code: "datadir/busy"; path: string }
  /** The source of an import was written to while it was read. */
  | { code: "datadir/changed"; path: string }
  /** The source of an import holds data of etcd's v2 API. `examples` are the first few keys. */
  | { code: "datadir/v2-keys"; path: string; count: number; examples: readonly string[] }
  /** It was made by a later version than those that are known. */
  | { code: "datadir/newer"; path: string; version: string }
  /** The log and the database of a member do not fit together. */
  | { code: "datadir/log-mismatch"; path: string; reason: string }
  /** A log entry has no counterpart in the other log, etcd's or Quorate's. */
  | { code: "datadir/untranslatable"; reason: string }
  | { code: "datadir/no-space"; path: string; neededBytes: number; freeBytes: number }
  /** The converted database, of `bytes`, would leave too little of the quota. */
  | { code: "datadir/over-quota"; path: string; bytes: number; quotaBytes: number }
  /** `bumpMax` is the most by which a restore can raise the snapshot's revision. */
  | { code: "datadir/bump-too-large"; path: string; revision: number; bumpMax: number }
  | { code: "datadir/io"; path: string; reason: string };

/** The one error class of this package. `fault.code` tells the cases apart. */
export class DatadirError extends CodedError<DatadirFault> {
  constructor(fault: DatadirFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

/** The detail of a file error from another package. */
type ForeignFault = Readonly<{ code: string; reason?: string }> & Readonly<Record<string, unknown>>;

/** Converts an error of the system, bbolt, the store or the WAL to a `DatadirError` that names the path. */
export function asDatadirError(error: unknown, path: string): Error {
  if (!(error instanceof Error) || error instanceof DatadirError) return error as Error;
  const fault =
    "fault" in error ? translateFault(error.fault as ForeignFault, error.message, path) : systemFault(error, path);
  return fault === undefined ? error : new DatadirError(fault, { cause: error });
}

function translateFault(fault: ForeignFault, message: string, path: string): DatadirFault | undefined {
  const reason = fault.reason ?? message;
  const corruption = (what: string): DatadirFault => ({ code: "datadir/corrupt", path, reason: what });
  switch (fault.code) {
    case "bolt/not-a-database":
    case "mvcc/foreign-file":
      return { code: "datadir/not-a-database", path, reason };
    case "bolt/newer-version":
    case "mvcc/newer-format":
      return { code: "datadir/newer", path, version: `format ${fault.version ?? fault.format}` };
    case "bolt/truncated":
      return corruption(`it is cut short: ${fault.foundBytes} of ${fault.expectedBytes} bytes are there`);
    case "bolt/corrupt":
      return corruption(`page ${fault.page}: ${reason}`);
    case "mvcc/bad-record":
      return corruption(`change ${fault.change} of revision ${fault.revision}: ${reason}`);
    case "bolt/bad-entry":
    case "mvcc/corrupt":
      return corruption(reason);
    case "mvcc/cannot-open":
    case "mvcc/io":
    case "mvcc/locked":
    case "mvcc/no-space":
    case "wal/io":
      return { code: "datadir/io", path, reason };
    case "wal/no-space":
      return { code: "datadir/io", path, reason: "no space left on device" };
    default:
      return undefined;
  }
}

function systemFault(error: Error, path: string): DatadirFault | undefined {
  const code = systemCodeOf(error);
  if (code === undefined) return undefined;
  return code === "ENOENT" ? { code: "datadir/missing", path } : { code: "datadir/io", path, reason: error.message };
}

function describe(fault: DatadirFault): string {
  switch (fault.code) {
    case "datadir/not-a-database":
      return `${fault.path} is not a database of etcd or Quorate: ${fault.reason}`;
    case "datadir/corrupt":
      return `${fault.path} is corrupt: ${fault.reason}`;
    case "datadir/missing":
      return `${fault.path} does not exist`;
    case "datadir/in-use":
      return `${fault.path} is in use by ${fault.process > 0 ? `process ${fault.process}` : "another process"}`;
    case "datadir/digest-missing":
      return `the snapshot ${fault.path} has no digest`;
    case "datadir/digest-mismatch":
      return `the snapshot ${fault.path} does not match its digest`;
    case "datadir/not-empty":
      return `the directory ${fault.path} is not empty`;
    case "datadir/exists":
      return `${fault.path} already exists`;
    case "datadir/busy":
      return `another restore or import is working in ${fault.path}`;
    case "datadir/changed":
      return `${fault.path} was changed while it was read`;
    case "datadir/v2-keys":
      return `${fault.path} has ${fault.count} keys of etcd's v2 API, such as ${fault.examples.join(", ")}`;
    case "datadir/newer":
      return `${fault.path} was written by a newer release: ${fault.version}`;
    case "datadir/log-mismatch":
      return `the log and the database in ${fault.path} do not match: ${fault.reason}`;
    case "datadir/untranslatable":
      return `a log entry cannot be translated: ${fault.reason}`;
    case "datadir/no-space":
      return `${fault.path} needs ${fault.neededBytes} bytes, and ${fault.freeBytes} are free`;
    case "datadir/over-quota":
      return `${fault.path} would take ${fault.bytes} bytes, which leaves too little of the quota of ${fault.quotaBytes}`;
    case "datadir/bump-too-large":
      return `the revision ${fault.revision} of ${fault.path} can be raised by at most ${fault.bumpMax}`;
    case "datadir/io":
      return `an operation on ${fault.path} has failed: ${fault.reason}`;
  }
}
