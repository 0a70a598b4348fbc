import type { LeaseId, LogIndex } from "@quorate/common";
import type { AttachedKeys } from "./attached-keys.js";
import type { LeaseRecord } from "./lease-record.js";
import type { DeadlineItem } from "./deadline-heap.js";

type LeaseDeadlineItem = DeadlineItem & { readonly lease: Lease };

/**
 * One lease in the table. The fields after `keys` are used only on the primary (the leader), and are not replicated.
 */
export class Lease {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  readonly grantedAt: LogIndex;
  remainingTtlSeconds: number | undefined;
  keys: AttachedKeys = undefined;
  /** Infinite on a member that is not primary. */
  deadlineMs = Number.POSITIVE_INFINITY;
  /** True once the lease has been returned as expired, for the caller to propose its revocation. */
  isRevokeProposed = false;
  /** Checkpoints that were proposed and are not applied yet. A lost one stays counted until `settleCheckpoints`. */
  checkpointsInFlight = 0;
  /** The least remaining time in those checkpoints. */
  leastInFlightSeconds = 0;
  /** The longest time between two renewals on this primary. */
  longestRenewalGapMs = 0;
  /** The lease's items in the lessor's two heaps: when it expires, and when its next checkpoint is due. */
  readonly expiry: LeaseDeadlineItem = { lease: this, dueMs: 0, heapIndex: undefined };
  readonly checkpoint: LeaseDeadlineItem = { lease: this, dueMs: 0, heapIndex: undefined };

  constructor(record: LeaseRecord) {
    this.id = record.id;
    this.ttlSeconds = record.ttlSeconds;
    this.grantedAt = record.grantedAt;
    this.remainingTtlSeconds = record.remainingTtlSeconds;
  }
}

/** The part that is kept on disk. */
export function recordOf({ id, ttlSeconds, remainingTtlSeconds, grantedAt }: Lease): LeaseRecord {
  return { id, ttlSeconds, remainingTtlSeconds, grantedAt };
}

/** The TTL that a new leader would give the lease: that of its checkpoint, or else the full TTL. */
export function secondsLeft(lease: LeaseRecord): number {
  return lease.remainingTtlSeconds ?? lease.ttlSeconds;
}

/** Like `secondsLeft`, but assuming that the checkpoints in flight are applied too. */
export function durableSeconds(lease: Lease): number {
  return Math.min(secondsLeft(lease), lease.checkpointsInFlight > 0 ? lease.leastInFlightSeconds : lease.ttlSeconds);
}

/** When the lease ends if it counts from `fromMs`. */
export function deadlineOf(lease: LeaseRecord, fromMs: number): number {
  return fromMs + secondsLeft(lease) * 1000;
}

/** Orders by id, as signed numbers. */
export function byId(a: { readonly id: LeaseId }, b: { readonly id: LeaseId }): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
