import type { LeaseId } from "@quorate/common";

/** Reports what a `Lessor` did, for tests, logs, metrics and spans. No behaviour depends on these events. */
export type LeaseEvent =
  | { kind: "granted"; id: LeaseId; ttlSeconds: number }
  | { kind: "renewed"; id: LeaseId; ttlSeconds: number }
  /** `wasProposed` is true if this member, as the primary (the leader), had reported the lease as expired. */
  | { kind: "revoked"; id: LeaseId; keyCount: number; wasProposed: boolean }
  /** `ids` were returned for revocation. `again` counts those that had been returned before. */
  | { kind: "expired"; ids: readonly LeaseId[]; again: number }
  | { kind: "checkpoint-due"; ids: readonly LeaseId[] }
  | { kind: "checkpointed"; id: LeaseId; remainingTtlSeconds: number | undefined }
  /** `delayed` counts the leases whose deadlines were postponed, so that they do not all expire in the same second. */
  | { kind: "promoted"; leaseCount: number; delayed: number }
  | { kind: "demoted" };
