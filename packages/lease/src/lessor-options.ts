/** The settings of a `Lessor`, with etcd's numbers as defaults. */
export type LessorOptions = Readonly<{
  /** Shorter TTLs are raised to this. etcd: ceil(heartbeat x floor(3 x election ticks / 2)). Default 2. */
  minTtlSeconds: number;
  /** Longer TTLs are rejected. Default 9_000_000_000. */
  maxTtlSeconds: number;
  /**
   * A checkpoint (the remaining TTL, in the log) is proposed when a restart would otherwise extend a lease by this
   * much. Default 300.
   */
  checkpointIntervalSeconds: number;
  /**
   * Lowers that interval to a twentieth of the TTL, but not below this. It is raised again where many
   * leases would cause too many checkpoints. Default: the interval is fixed.
   */
  checkpointIntervalMinSeconds?: number | undefined;
  /** Checkpoints per scan, and so per entry. The others wait for the next scan. Default 1000. */
  checkpointsPerLookMax: number;
  /** The interval between scans for expired leases and due checkpoints. Default 500. */
  lookIntervalMs: number;
  /** Expired leases per scan. The others wait for the next scan. Default 500. */
  expiredPerLookMax: number;
  /** A proposal that has had no effect after this long is repeated. Default 7000: 5 s plus two election timeouts. */
  retryMs: number;
  /**
   * With this many leases or more, a new leader spreads their deadlines, so that they do not all expire at once.
   * Default 1000.
   */
  spreadFrom: number;
  /** Deadlines per second after spreading. Default 750. */
  spreadPerSecond: number;
  /** A longer gap between two calls that pass the time counts as a pause of the process: leases do not age during it. Default: no limit. */
  gapMaxMs?: number | undefined;
}>;

/** etcd's defaults. */
export const defaultLessorOptions: LessorOptions = {
  minTtlSeconds: 2,
  maxTtlSeconds: 9_000_000_000,
  checkpointIntervalSeconds: 300,
  checkpointsPerLookMax: 1000,
  lookIntervalMs: 500,
  expiredPerLookMax: 500,
  retryMs: 7000,
  spreadFrom: 1000,
  spreadPerSecond: 750,
};
