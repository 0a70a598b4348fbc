// What `log`, `diff` and `restore` read, whether it comes from the running cluster, an archive or a snapshot.
import type { KeyValue } from "@quorate/proto";
import type { HistoryPoint } from "./history-point.js";
import type { KeySelection } from "./key-selection.js";
import type { Row } from "./log-rows.js";

/** The history of the selected keys. Its methods throw CommandFailure or ClientError. */
export interface KeyHistory {
  /** The keys at a point, or at the latest revision. Fails if that point is compacted or does not exist yet. */
  stateAt(point: HistoryPoint | undefined): Promise<KeyState>;
  /** Resolves a bound of the log. A period that is longer than the history may be shortened to it. */
  revisionOf(point: HistoryPoint, bound: "first" | "last"): Promise<bigint>;
  readLog(query: LogQuery): Promise<Log>;
}

/** The selected keys at one revision. */
export interface KeyState {
  readonly revision: bigint;
  /** Whether the running cluster serves this state. */
  readonly isLive: boolean;
  /**
   * Yields the keys in order, without values. Some servers also omit the leases.
   * @param selection replaces the command's selection. A backup has only keys of that one.
   */
  keys(selection?: KeySelection): AsyncGenerator<KeyValue, undefined>;
  /** Yields the complete pair for each key, in order. The keys must exist. */
  read(keys: readonly Uint8Array[]): AsyncGenerator<KeyValue, undefined>;
}

export type LogQuery = {
  /** If it is given, the log fails instead of ending at a compaction. */
  readonly first: bigint | undefined;
  /** Whether `first` follows from a time. There may be no revision after a time, which is not an error. */
  readonly isFirstFromTime: boolean;
  readonly last: bigint | undefined;
  readonly limit: number;
};

export type Log = {
  /** Newest first. */
  readonly rows: readonly Row[];
  /** The compaction revision if a compaction cut the history short, or else 0n. */
  readonly compacted: bigint;
  /** A sentence that says where to find changes from before the compaction. */
  readonly advice?: string | undefined;
};
