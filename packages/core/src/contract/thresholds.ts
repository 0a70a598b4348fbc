/**
 * The thresholds of fault masking, which hides a faulty member or link from clients by sending them to another member
 * and by moving the leadership. Unless a comment names another unit, a time is in periods. A period is the election
 * timeout, but at least `periodMsMin`.
 * @see docs/reference/thresholds.md
 */
export const thresholds = {
  /** Shorter delays come from TCP and the scheduler on any healthy host. */
  periodMsMin: 1000,

  time: {
    /** A tick or a response that is at most this late is on time, and a member may lose this much of each period. */
    jitter: 0.05,
    /** A disk wait, an apply lag, a backlog or a busy spell that ends within this time is normal. */
    brief: 0.5,
    /** One garbage collection under a CPU limit can pause a healthy member for this long. */
    pause: 2,
    /** How long evidence of a fault counts. */
    window: 5,
  },

  /** A link is the network path to one peer. It is measured by the round trips of small reports (probes). */
  link: {
    /** A round trip is late from this much beyond the shortest one. A retransmission by TCP takes at least 200 ms. */
    late: 0.15,
    /** A link is cut when a response is overdue for this long. */
    cut: 0.25,
    /** A link is slow from this many ticks with a late round trip within the window. */
    slowTicks: 5,
    /** A slow link is severely so if a response has been overdue for this share of the time. */
    severeShare: 0.2,
    /** A link loses packets if it has stalled this many times within as many windows. */
    lossyStalls: 3,
    /**
     * A delay that has lasted this long, or twice as long, is attributed to distance and becomes the link's baseline
     * round trip.
     */
    distance: 3600,
    /** Entries that were sent before a link report may delay it by their transfer time at this rate. */
    bytesPerMs: 1000,
    /** A link with a large backlog of entries still counts as usable if it transfers them at this rate. */
    usableBytesPerMs: 100,
    /** The time between two probes of a link between followers while nothing is wrong. */
    idleProbe: 2,
    /** Busy followers share about this many probes per tick. More probes would prolong their overload. */
    busyProbes: 9,
    /** This many small probes must pass a cut link to show that it drops large packets. One can pass as a cut ends. */
    smallProbes: 2,
  },

  leader: {
    /** An election among healthy members takes less than this. */
    election: 0.3,
    /** How long the evidence must last before a leadership transfer that is only an optimization. */
    optionalTransfer: 3,
    /** A member that has given up the leadership is not chosen as a successor for this long. */
    backoff: 10,
    /** That time, and the pause between failed transfers, double up to this factor. */
    backoffFactorMax: 60,
    /** In election timeouts: the silence after which a leader that has long acknowledged nothing is replaced. */
    unresponsiveSilence: 0.6,
    /**
     * In heartbeat intervals: the time between the campaigns of two members that do not wait for Raft's election
     * timeout.
     */
    campaignSlot: 0.2,
    /** In heartbeat intervals: the time that a vote gets before the next campaign. One of them is for disk syncs. */
    vote: 3,
  },

  disk: {
    /** In election timeouts: after a disk stall of this length, any healthy member may take over the leadership. */
    lastStage: 5,
    /** Before `lastStage`, a stall must be this many times the successor's longest recent wait. */
    stallFactor: 2,
    /** In election timeouts: the longest wait is remembered for this long, or twice as long. */
    memory: 30,
    /** The share of a wait that counts while the process is throttled, and its writer probably waits for the CPU. */
    throttledShare: 1 / 8,
    /** In milliseconds: how long a disk must be slower than another for `--move-leader-from-slow-disk`. */
    slowMs: 45_000,
  },

  cpu: {
    /** Work may take this many times its CPU time before the rest counts as lost. */
    workFactor: 2,
    /** A member is starved of CPU time if it has lost this share of `time.window`, not counting its longest pause. */
    starvedShare: 0.2,
  },

  service: {
    /**
     * An outage that lasts this long is more than a change of the leader. Keep-alive streams are then moved to another
     * member.
     */
    outage: 1.5,
    /** Watches move later than keep-alive streams, because no lease depends on them. */
    moveWatches: 2.5,
    /** In election timeouts, as in etcd: a member without a leader, or a stalled one, fails calls that require a leader. */
    noLeader: 3,
  },

  /** These times are in milliseconds, because they follow from the retries of etcd's Go client. */
  client: {
    /**
     * The client pauses 25 ms after each quorum of its endpoints. One that keeps retrying a request at this member for
     * this long has no other endpoint.
     */
    returnMs: 100,
    /** `returnMs` for a member that is only degraded: two pauses, for clients that are set to make few attempts. */
    degradedReturnMs: 40,
    /** The attempts of one request have the same deadline, apart from this jitter. */
    deadlineStepMs: 50,
    /** An attempt without a deadline continues the previous one within this time. */
    retryGapMs: 150,
    /** Rejections are remembered for at least this long. */
    memoryMs: 1000,
    /** Of this many requests in a row with the same content, one is accepted. The client makes 100 attempts. */
    consecutiveRejectionsMax: 40,
    /** This many new streams of a client are rejected in a row. */
    streamRejections: 8,
  },
} as const;
