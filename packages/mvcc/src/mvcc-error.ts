import { CodedError, type Revision } from "@quorate/common";

/** Describes why the store rejected a call or could not be opened. */
export type MvccFault =
  | { code: "mvcc/compacted"; requested: Revision; compacted: Revision }
  | { code: "mvcc/future-revision"; requested: Revision; current: Revision }
  | { code: "mvcc/key-not-found" }
  /** A sorted result is above `ReadMemory.sortedBytesMax`. */
  | { code: "mvcc/sort-too-large" }
  | { code: "mvcc/closed" }
  /** A `KeyValueStore` has a full write buffer. Wait for earlier writes, and try again. */
  | { code: "mvcc/too-much-pending"; pendingBytes: number }
  /** `install` has replaced the file that the operation used. Try again. */
  | { code: "mvcc/replaced" }
  | { code: "mvcc/cannot-open"; path: string; reason: string }
  | { code: "mvcc/foreign-file"; path: string; reason: string }
  | { code: "mvcc/newer-format"; path: string; format: number; supported: number }
  /** `keys` are the affected ones as latin1 text, where they are known. For `kind`, see `isProbableBug` and `isInconsistent`. */
  | {
      code: "mvcc/corrupt";
      path: string;
      reason: string;
      keys?: readonly string[];
      kind?: "undecodable" | "inconsistent";
    }
  /** A record is invalid, or invalid at this position of the history. */
  | { code: "mvcc/bad-record"; revision: Revision; change: number; reason: string }
  /** `isIncomplete` is as for "mvcc/no-space". */
  | { code: "mvcc/io"; path: string; reason: string; isIncomplete?: boolean }
  /**
   * The disk lacks free space for the operation. The data is intact and readable. With `isIncomplete`, `reason` says
   * which part was done.
   */
  | { code: "mvcc/no-space"; path: string; reason: string; isIncomplete?: boolean }
  /** Another program has held a lock on the database for too long. */
  | { code: "mvcc/locked"; path: string; reason: string };

/** The one error class of this package. `fault.code` tells the cases apart. */
export class MvccError extends CodedError<MvccFault> {
  constructor(fault: MvccFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

const transientCodes: ReadonlySet<MvccFault["code"]> = new Set(["mvcc/replaced", "mvcc/no-space", "mvcc/locked"]);

/**
 * True if a write failed for a temporary reason. The store continues, and the unwritten changes are still in the
 * caller's log.
 */
export function isTransient(error: unknown): error is MvccError {
  return error instanceof MvccError && transientCodes.has(error.fault.code);
}

function describe(fault: MvccFault): string {
  switch (fault.code) {
    case "mvcc/compacted":
      return `revision ${fault.requested} is no longer available, since the history was compacted at ${fault.compacted}`;
    case "mvcc/future-revision":
      return `revision ${fault.requested} is above the current revision ${fault.current}`;
    case "mvcc/key-not-found":
      return "the key does not exist";
    case "mvcc/sort-too-large":
      return "the result is too large to be sorted in memory";
    case "mvcc/closed":
      return "the store is closed";
    case "mvcc/too-much-pending":
      return `${fault.pendingBytes} bytes are waiting for the disk; wait for earlier writes, and try again`;
    case "mvcc/replaced":
      return "the database file was replaced during the operation; try again";
    case "mvcc/cannot-open":
      return `the database ${fault.path} cannot be opened: ${fault.reason}`;
    case "mvcc/foreign-file":
      return `the file ${fault.path} is not a database of this store: ${fault.reason}`;
    case "mvcc/newer-format":
      return `the database ${fault.path} has format ${fault.format}, and this release reads formats up to ${fault.supported}`;
    case "mvcc/corrupt":
      return `the database ${fault.path} is corrupt: ${fault.reason}`;
    case "mvcc/bad-record":
      return `change ${fault.change} of revision ${fault.revision} is invalid: ${fault.reason}`;
    case "mvcc/io":
      return `an operation on ${fault.path} has failed: ${fault.reason}`;
    case "mvcc/no-space":
      return `the disk of ${fault.path} has too little free space: ${fault.reason}`;
    case "mvcc/locked":
      return `the database ${fault.path} is locked: ${fault.reason}`;
  }
}
