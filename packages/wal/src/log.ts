import type { WalOptions } from "./wal.js";

/** Options of `openLog`. Here `thread` is true by default, so that a sync does not block the event loop. */
export type LogOptions = Pick<
  WalOptions,
  "segmentBytesMax" | "segmentsKept" | "pendingBytesMax" | "thread" | "unsafeNoSync"
>;

/** An entry or a snapshot record. `data.toString()` returns the string that was written. */
export type LogRecord = Readonly<{ index: number; data: Buffer }>;

/**
 * An append-only log that numbers its entries from 1. Strings are stored as UTF-8.
 *
 * A write's promise resolves once it is on disk, and concurrent writes share one sync. On a full disk
 * writes wait for space. After a storage failure the waiting writes reject, and may or may not be
 * found on the next open; all later calls fail with the same error.
 */
export interface Log extends AsyncDisposable {
  /** The index of the last entry that is on disk; 0 in a new log. */
  readonly lastIndex: number;
  /** The last snapshot record that is on disk. */
  readonly snapshot: LogRecord | undefined;
  /**
   * Appends one entry, or several atomically.
   * @returns the index of the last of them.
   * @throws WalError "wal/too-much-pending" when `pendingBytesMax` bytes already wait; nothing is appended then.
   */
  append(data: string | Uint8Array | readonly (string | Uint8Array)[]): Promise<number>;
  /**
   * Reads entries synchronously from the disk, a few megabytes at a time, up to `lastIndex` at the time of the call.
   * @param from the first index; by default the one after the snapshot, which is also the lowest allowed.
   */
  entries(from?: number): IterableIterator<LogRecord>;
  /**
   * Records that the entries up to `index` are no longer needed, so that their segments can be deleted.
   * @param data is returned in `snapshot`: a small state, or the name of the file that holds it. It is copied into each new segment.
   */
  saveSnapshot(index: number, data?: string | Uint8Array): Promise<void>;
  /** Finishes the pending writes and releases the directory. Writes that wait for disk space reject with "wal/closed". */
  close(): Promise<void>;
}
