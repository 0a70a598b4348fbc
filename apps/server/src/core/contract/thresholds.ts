/**
 * Every threshold of fault masking. Unless a comment names another unit, a time is in periods. A period is the election
 * timeout, but at least `periodMsMin`.
 * @see docs/reference/thresholds.md
 */
export const thresholds = {
  /** Shorter delays come from TCP and the scheduler on any healthy host. */
  periodMsMin: 1000,

  service: {
    /** Opening a stream again costs more than repeating a request, so streams outlast a change of the leader. */
    outage: 1.5,
    /** Watches move later than keep-alive streams, because no lease depends on them. */
    moveWatches: 2.5,
  },
} as const;
