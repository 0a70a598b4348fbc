import type { Entry } from "@quorate/raft";
import type { Departure, RecordedHash } from "../format/content.js";

/** The state machine that a restore runs on a base, which is a copy of the database from the archive. */
export interface Replica {
  readonly revision: number;
  /** The index of the last entry applied. */
  readonly index: number;
  /** True when `settle` must be awaited before more entries are applied. */
  readonly isFull: boolean;
  /**
   * An entry that makes several revisions stops at `revisionMax`. `departures` says where the cluster deviated from the
   * usual rules for this entry, to match older etcd members.
   */
  apply(entry: Entry, revisionMax: number | undefined, departures?: readonly Departure[]): void;
  /** Writes out what is buffered, and completes compactions. */
  settle(): Promise<void>;
  /** HashKV; undefined when the revision is compacted. */
  hashKv(revision: number): Promise<RecordedHash | undefined>;
  /** A digest of users, roles, leases and alarms. */
  tablesDigest(): string;
  /** The file is a complete database afterwards. */
  close(): Promise<void>;
}

/** Opens the database file of a base. `freeBytes` is the free space beside it. */
export type OpenReplica = (
  path: string,
  settings: Readonly<{ minLeaseTtlSeconds: number; freeBytes?: number | undefined }>,
) => Replica;
