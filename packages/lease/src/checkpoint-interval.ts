import type { Lease } from "./lease.js";
import type { LessorOptions } from "./lessor-options.js";

/** A lease that nobody renews gets this many checkpoints during its TTL. */
const checkpointsPerTtl = 20;
/** All leases together get about this many checkpoints per second. */
const checkpointsPerSecond = 200;

/**
 * How much a lease may age after its last renewal or checkpoint before it gets a checkpoint. The
 * renewal after a checkpoint costs a log entry, so the first one waits until the holder is silent
 * for longer than it has been before.
 */
export function checkpointIntervalMs(lease: Lease, leaseCount: number, options: LessorOptions): number {
  const { checkpointIntervalSeconds: maxSeconds, checkpointIntervalMinSeconds: minSeconds = maxSeconds } = options;
  const seconds = Math.max(minSeconds, lease.ttlSeconds / checkpointsPerTtl, leaseCount / checkpointsPerSecond);
  const usualSilenceMs = lease.remainingTtlSeconds === undefined ? lease.longestSilenceMs : 0;
  return Math.min(maxSeconds * 1000, seconds * 1000 + usualSilenceMs);
}
