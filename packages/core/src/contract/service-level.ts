/**
 * A member that cannot serve well rejects requests and ends streams, so that their clients move to another member
 * (fault masking). The level says how far it goes. Each level includes those below it.
 */
export const ServiceLevel = {
  serving: 0,
  /** The member works, but another is clearly better. It rejects clients that are known to retry. */
  degraded: 1,
  /** The member cannot serve, and is not ready. Reads that are already waiting are rejected too. */
  unavailable: 2,
  /** The member also ends lease keep-alive streams, and at the next level watch streams. */
  movingKeepAlives: 3,
  movingWatches: 4,
  /** The outage has outlasted the request timeout. Only the metric shows this level: it rejects no further client. */
  refusingAll: 5,
} as const;
export type ServiceLevel = (typeof ServiceLevel)[keyof typeof ServiceLevel];

/** Why a member sends its clients elsewhere. The names appear in logs, metrics and traces. */
export const serviceCauses = [
  "none",
  "no-quorum",
  "no-leader",
  "slow-link",
  "disk-stalled",
  "disk-full",
  "catching-up",
  // No member has this cause. Its series stay at zero, because dashboards may select them.
  "cpu-starved",
] as const;
export type ServiceCause = (typeof serviceCauses)[number];

export type ServiceStatus = Readonly<{
  level: ServiceLevel;
  cause: ServiceCause;
  /** Streams that require a leader end with etcd's error. */
  endsLeaderStreams: boolean;
}>;

export const fullService: ServiceStatus = { level: ServiceLevel.serving, cause: "none", endsLeaderStreams: false };

export function isSameService(one: ServiceStatus, other: ServiceStatus): boolean {
  return one.level === other.level && one.cause === other.cause && one.endsLeaderStreams === other.endsLeaderStreams;
}
