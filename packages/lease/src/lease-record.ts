import type { LeaseId, LogIndex } from "@quorate/common";

/**
 * The replicated and persisted part of a lease: the fields of etcd's `leasepb.Lease`, and `grantedAt`. It has no
 * deadline.
 */
export type LeaseRecord = Readonly<{
  id: LeaseId;
  /** The TTL granted, in whole seconds. */
  ttlSeconds: number;
  /** The last checkpoint, in whole seconds; `undefined` (0 on the wire) when there is none and the whole TTL counts. */
  remainingTtlSeconds: number | undefined;
  /** The index of the granting entry, which distinguishes the lease from an earlier one with the same ID. */
  grantedAt: LogIndex;
}>;

/** A lease's remaining TTL, as proposed by the leader. A new leader counts from it instead of from the full TTL. */
export type LeaseCheckpoint = Readonly<{ id: LeaseId; remainingTtlSeconds: number }>;
