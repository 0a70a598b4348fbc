import type { Limits } from "../limits.js";

/** The limits and timeouts of the peer network. A name ending in `Bytes` or `Ms` gives the unit. */
export interface PeerLimits {
  /** One message. Longer ones are dropped and logged. The listener's `maxReceiveBytes` must be above it. */
  readonly messageBytesMax: number;
  /**
   * The size of the send queue of each of a peer's two channels, the connections for ordered and for urgent messages.
   * `send` returns false when it is full.
   */
  readonly queueBytesMax: number;
  readonly queueMessagesMax: number;
  /** Messages are batched up to this size. A longer message is sent alone. */
  readonly batchBytesMax: number;
  /** The bytes and batches that may be in a connection's write backlog. Further messages are queued and batched. */
  readonly unsentBytesMax: number;
  readonly unsentBatchesMax: number;
  /** The timeout from the start of a connection attempt until the peer has accepted the handshake. */
  readonly connectMs: number;
  /** The bounds of the exponential reconnect backoff. Jitter shortens each delay by up to half. */
  readonly reconnectMinMs: number;
  readonly reconnectMaxMs: number;
  /** The reconnect delay after a rejected handshake, such as for a wrong cluster, wrong member or removed member. */
  readonly refusedMs: number;
  /** The interval of keep-alive pings, and the time without a response after which the connection is closed. */
  readonly keepAliveIntervalMs: number;
  readonly keepAliveTimeoutMs: number;
  /** How often the round-trip time and the clock difference to each peer are measured. */
  readonly probeIntervalMs: number;
  /** Clocks further apart than this are logged. */
  readonly clockDifferenceMsMax: number;
  /** The pending requests to one peer, and likewise from one peer. Further ones fail immediately. */
  readonly questionsMax: number;
  /** The size of one checksummed snapshot chunk, and the unacknowledged snapshot bytes that may be in flight. */
  readonly snapshotChunkBytes: number;
  readonly snapshotWindowBytes: number;
  /** Limits the transfer rate, to leave CPU time for other work. A megabyte costs the sender about 4 ms. */
  readonly snapshotBytesPerSecondMax: number;
  /** An attempt fails if the snapshot's receiver is silent for this long. */
  readonly snapshotStallMs: number;
  /** A snapshot transfer fails after this many consecutive attempts without progress. */
  readonly snapshotAttemptsMax: number;
}

/** The default limits. */
export const defaultPeerLimits: PeerLimits = {
  messageBytesMax: 64 * 1024 * 1024,
  queueBytesMax: 64 * 1024 * 1024,
  queueMessagesMax: 8192,
  batchBytesMax: 256 * 1024,
  unsentBytesMax: 1024 * 1024,
  unsentBatchesMax: 4,
  connectMs: 3000,
  reconnectMinMs: 100,
  reconnectMaxMs: 2000,
  refusedMs: 5000,
  keepAliveIntervalMs: 2000,
  keepAliveTimeoutMs: 5000,
  probeIntervalMs: 4000,
  clockDifferenceMsMax: 1000,
  questionsMax: 1024,
  // Chunks are large enough for `free` to release their memory explicitly. Left to the garbage collector, these buffers
  // cause constant full collections.
  snapshotChunkBytes: 128 * 1024,
  snapshotWindowBytes: 2 * 1024 * 1024,
  snapshotBytesPerSecondMax: Number.POSITIVE_INFINITY,
  snapshotStallMs: 60_000,
  snapshotAttemptsMax: 10,
};

/** The listener limits for the peer port: large messages, and keep-alive within seconds. */
export const peerListenerLimits: Partial<Limits> = {
  maxReceiveBytes: defaultPeerLimits.messageBytesMax + defaultPeerLimits.batchBytesMax,
  heldBytesPerConnection: 2 * defaultPeerLimits.messageBytesMax,
  initialWindowBytes: 4 * 1024 * 1024,
  streamWindowBytes: 4 * 1024 * 1024,
  connectionWindowBytes: 16 * 1024 * 1024,
  admittedBytes: Number.POSITIVE_INFINITY, // Raft has its own flow control
  keepAliveIntervalMs: 5000,
  keepAliveTimeoutMs: 5000,
  keepAliveMinPingMs: 500,
  keepAliveWithoutStreams: true,
};

/** The limits that the peer network and its listener need to carry log entries of up to `entryBytesMax`. */
export function peerLimitsFor(
  entryBytesMax: number,
): Readonly<{ network: Partial<PeerLimits>; listener: Partial<Limits> }> {
  const messageBytesMax = Math.max(defaultPeerLimits.messageBytesMax, 2 * entryBytesMax);
  const maxReceiveBytes = messageBytesMax + defaultPeerLimits.batchBytesMax;
  return {
    network: { messageBytesMax, queueBytesMax: Math.max(defaultPeerLimits.queueBytesMax, messageBytesMax) },
    listener: { ...peerListenerLimits, maxReceiveBytes, heldBytesPerConnection: 2 * messageBytesMax },
  };
}
