import type { Lease } from "./lease.js";
import type { LessorOptions } from "./lessor-options.js";

/** A lease that nobody renews gets this many checkpoints during its TTL. */
const checkpointsPerTtl = 20;
/** All leases together get about this many checkpoints per second. */
const checkpointsPerSecond = 200;

/**
 * How much a lease may age after its last renewal or checkpoint before it gets a checkpoint, a log entry that records
 * its remaining TTL. A renewal after a checkpoint costs another entry, so the first checkpoint is delayed by the
 * longest gap between renewals so far.
 */
export function checkpointIntervalMs(lease: Lease, leaseCount: number, options: LessorOptions): number {
  const { checkpointIntervalSeconds: maxSeconds, checkpointIntervalMinSeconds: minSeconds = maxSeconds } = options;
  const seconds = Math.max(minSeconds, lease.ttlSeconds / checkpointsPerTtl, leaseCount / checkpointsPerSecond);
  const usualRenewalGapMs = lease.remainingTtlSeconds === undefined ? lease.longestRenewalGapMs : 0;
  return Math.min(maxSeconds * 1000, seconds * 1000 + usualRenewalGapMs);
}
