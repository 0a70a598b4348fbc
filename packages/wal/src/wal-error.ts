import { CodedError, type LogIndex } from "@quorate/common";
import { isNoSpace, messageOf } from "@quorate/common/internal";

/** The details of every error of this package. `file` is a path, and `offset` a byte offset in that file. */
export type WalFault =
  /** Bytes that had been synced have changed. */
  | { code: "wal/corrupt"; file: string; offset: number; reason: string }
  /** A file has a segment's name but was not written by this package. */
  | { code: "wal/foreign"; file: string; reason?: string }
  /** Written by a newer release. */
  | { code: "wal/newer-version"; file: string; version: number; supported: number }
  /** The segment before or between the others is gone. */
  | { code: "wal/missing-segment"; file: string; sequence: number }
  /** The disk is full. Nothing of the batch was acknowledged. */
  | { code: "wal/no-space"; file: string; operation: string }
  /** The operating system failed an operation. Nothing of the batch was acknowledged. */
  | { code: "wal/io"; file: string; operation: string; reason: string }
  /** The segment that is being written is no longer found under its name. */
  | { code: "wal/removed"; file: string; reason: string }
  /** The WAL thread exited unexpectedly. */
  | { code: "wal/thread-ended"; reason: string }
  /** More bytes wait for the disk than the log may hold. */
  | { code: "wal/too-much-pending"; pendingBytes: number; pendingBytesMax: number }
  /** The log was closed, or has failed before. */
  | { code: "wal/closed" }
  /** Entries must follow the log without a gap. */
  | { code: "wal/gap"; expectedAtMost: LogIndex; index: LogIndex }
  /** Another owner has the directory. */
  | { code: "wal/locked"; path: string; reason: string }
  /** The wait for the directory's lock was given up. */
  | { code: "wal/lock-aborted"; path: string }
  /** The directory cannot be locked at all: not writable, or the lock file is something else. */
  | { code: "wal/lock-failed"; path: string; reason: string };

/** The one error class of this package. */
export class WalError extends CodedError<WalFault> {
  constructor(fault: WalFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

/** Wraps an operating system error in a `WalError`. */
export function ioError(operation: string, file: string, cause: unknown): WalError {
  if (cause instanceof WalError) return cause;
  if (isNoSpace(cause)) return new WalError({ code: "wal/no-space", file, operation }, { cause });
  const reason = messageOf(cause);
  return new WalError({ code: "wal/io", file, operation, reason }, { cause });
}

/** The error for a segment that was taken away while it was open. */
export function removedError(file: string): WalError {
  const reason =
    "the WAL file or its directory was removed, renamed, replaced or unmounted while it was in use; " +
    "put it back before the next start, or else replace the member or restore a snapshot";
  return new WalError({ code: "wal/removed", file, reason });
}

function describe(fault: WalFault): string {
  switch (fault.code) {
    case "wal/corrupt":
      return `the WAL file ${fault.file} is corrupt at offset ${fault.offset}: ${fault.reason}`;
    case "wal/foreign":
      return `${fault.file} was not written by this log${fault.reason === undefined ? "" : `: ${fault.reason}`}`;
    case "wal/newer-version":
      return `the WAL file ${fault.file} has version ${fault.version}, and this release reads versions up to ${fault.supported}`;
    case "wal/missing-segment":
      return `segment ${fault.sequence} of the WAL is missing next to ${fault.file}`;
    case "wal/no-space":
      return `the operation "${fault.operation}" on ${fault.file} has failed: the disk is full`;
    case "wal/io":
      return `the operation "${fault.operation}" on ${fault.file} has failed: ${fault.reason}`;
    case "wal/removed":
      return `${fault.file} is gone: ${fault.reason}`;
    case "wal/thread-ended":
      return `the WAL thread has ended: ${fault.reason}`;
    case "wal/too-much-pending":
      return `${fault.pendingBytes} bytes are waiting for the disk, and the limit is ${fault.pendingBytesMax}`;
    case "wal/closed":
      return "the log is closed, or has failed earlier";
    case "wal/gap":
      return `index ${fault.index} does not fit the log, whose next index is ${fault.expectedAtMost}`;
    case "wal/locked":
      return `${fault.path} is locked: ${fault.reason}`;
    case "wal/lock-aborted":
      return `the wait for the lock ${fault.path} was aborted`;
    case "wal/lock-failed":
      return `the lock ${fault.path} cannot be taken: ${fault.reason}`;
  }
}
