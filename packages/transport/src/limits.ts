import { checkType } from "@quorate/common";
import { checkNumber } from "@quorate/common/internal";

/** The limits of a listener. A name ending in `Bytes` or `Ms` gives the unit. The others are counts. */
export interface Limits {
  /**
   * The open streams of one HTTP/2 connection, including cancelled calls whose handlers still run. Further streams get
   * REFUSED_STREAM.
   */
  readonly maxConcurrentStreams: number;
  /** The size of one gRPC message after decompression. A larger one fails with RESOURCE_EXHAUSTED. */
  readonly maxReceiveBytes: number;
  /** The decoded size of a request's headers. Above it, an HTTP/2 stream is reset and an HTTP/1.1 request gets 431. */
  readonly maxHeaderListBytes: number;
  /** The encoded size of a header block across its frames. Exceeding it causes GOAWAY ENHANCE_YOUR_CALM. */
  readonly maxHeaderBlockBytes: number;
  /** The CONTINUATION frames of one header block. Exceeding it causes GOAWAY ENHANCE_YOUR_CALM. */
  readonly maxContinuations: number;
  /** The server's SETTINGS_HEADER_TABLE_SIZE. */
  readonly headerTableBytes: number;
  /**
   * The receive window of a new stream. A gRPC message that does not fit into its stream's window waits for admission:
   * it gets window for all its bytes once they fit into `admittedBytes`.
   */
  readonly initialWindowBytes: number;
  /**
   * The receive window of a stream that has used half of its initial one. It also bounds the bytes buffered for a
   * handler that does not read.
   */
  readonly streamWindowBytes: number;
  /**
   * The total size of large requests that are arriving or being handled. Above it, further ones get no window, and new
   * streams get a smaller one.
   */
  readonly admittedBytes: number;
  /**
   * How long a client may stall within an admitted message while others wait for memory. The call then fails with
   * RESOURCE_EXHAUSTED.
   */
  readonly stalledRequestMs: number;
  /** Receive window of a connection. */
  readonly connectionWindowBytes: number;
  /**
   * The request bytes buffered for incomplete or unread messages, per connection and in total. Flow control normally
   * keeps clients below them. A stream that exceeds one fails with RESOURCE_EXHAUSTED.
   */
  readonly heldBytesPerConnection: number;
  readonly heldBytesTotal: number;
  /** `send` returns false when a stream has more unsent bytes than this. */
  readonly streamHighWaterBytes: number;
  /**
   * Unsent response bytes. Exceeding the limit per connection resets the stream. Exceeding the total drops the
   * connection that has been stalled longest. Memory that streams share counts once.
   */
  readonly queuedBytesPerConnection: number;
  readonly queuedBytesTotal: number;
  /** No more DATA frames are produced while a socket's write backlog is above this. */
  readonly socketHighWaterBytes: number;
  /** A socket is not read while its write backlog, including control frames, is above this. */
  readonly socketStopReadingBytes: number;
  /**
   * The burst and rate of the leaky bucket for stream resets by either side. A completed call refunds one reset.
   * Cancelling an established call does not count.
   */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /**
   * The burst and rate of the leaky bucket for PING, SETTINGS, PRIORITY, empty DATA and unknown frames. A non-empty
   * DATA frame refunds one. Reactions to the server's output do not count.
   */
  readonly idleFrameBurst: number;
  readonly idleFramesPerSecond: number;
  /** How long a cancelled call counts against `maxConcurrentStreams` if its handler never ends it. */
  readonly cancelledWorkMs: number;
  /** The timeout for the TLS handshake, for protocol detection, and for the HTTP/2 preface with the first SETTINGS. */
  readonly handshakeMs: number;
  /** The timeout for receiving a request's headers. */
  readonly headersMs: number;
  /** The idle timeout of an HTTP/1.1 connection. 0 disables it. */
  readonly idleMs: number;
  /** Silence after which the server sends a PING; 0: never. */
  readonly keepAliveIntervalMs: number;
  /** How long the server waits for the PING's acknowledgement before it closes the connection. */
  readonly keepAliveTimeoutMs: number;
  /** The minimum interval between a client's pings. The third violation causes GOAWAY `too_many_pings`. */
  readonly keepAliveMinPingMs: number;
  /** Whether a client may ping (at that rate) while it has no stream. */
  readonly keepAliveWithoutStreams: boolean;
  /**
   * The connections of a listener that does not share a `ConnectionRoom`. At the limit, the longest idle connection is
   * closed. If none is idle, the new one gets UNAVAILABLE or 503 and is closed.
   */
  readonly maxConnections: number;
}

/** The default limits. The keep-alive values are etcd's, and the handshake timeout is grpc-go's. */
export const defaultLimits: Limits = {
  maxConcurrentStreams: 100_000,
  maxReceiveBytes: 4 * 1024 * 1024,
  maxHeaderListBytes: 1024 * 1024,
  maxHeaderBlockBytes: 1024 * 1024,
  maxContinuations: 128,
  headerTableBytes: 4096,
  initialWindowBytes: 64 * 1024,
  streamWindowBytes: 1024 * 1024,
  admittedBytes: 16 * 1024 * 1024,
  stalledRequestMs: 5000,
  connectionWindowBytes: 4 * 1024 * 1024,
  heldBytesPerConnection: 128 * 1024 * 1024,
  heldBytesTotal: 512 * 1024 * 1024,
  streamHighWaterBytes: 64 * 1024,
  queuedBytesPerConnection: 64 * 1024 * 1024,
  queuedBytesTotal: 512 * 1024 * 1024,
  socketHighWaterBytes: 256 * 1024,
  socketStopReadingBytes: 1024 * 1024,
  resetBurst: 20_000,
  resetsPerSecond: 2000,
  idleFrameBurst: 10_000,
  idleFramesPerSecond: 1000,
  cancelledWorkMs: 30_000,
  handshakeMs: 120_000,
  headersMs: 60_000,
  idleMs: 120_000,
  keepAliveIntervalMs: 2 * 60 * 60 * 1000,
  keepAliveTimeoutMs: 20_000,
  keepAliveMinPingMs: 5000,
  keepAliveWithoutStreams: false,
  maxConnections: 100_000,
};

/**
 * Fills in the defaults. Those for buffered request bytes grow with `maxReceiveBytes`, so that a message of that size
 * is never refused for memory.
 */
export function resolveLimits(given: Partial<Limits> = {}): Limits {
  checkLimits(given, defaultLimits);
  const { maxReceiveBytes, streamWindowBytes, initialWindowBytes } = { ...defaultLimits, ...given };
  return {
    ...defaultLimits,
    heldBytesPerConnection: Math.max(defaultLimits.heldBytesPerConnection, 2 * maxReceiveBytes),
    heldBytesTotal: Math.max(defaultLimits.heldBytesTotal, 2 * maxReceiveBytes),
    ...given,
    initialWindowBytes: Math.min(initialWindowBytes, streamWindowBytes),
  };
}

/** Requires a number for each given limit whose default is one. */
export function checkLimits(given: object, defaults: object): void {
  checkType(given, "limits", "object");
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined || typeof Reflect.get(defaults, name) !== "number") continue;
    checkNumber(value, `limits.${name}`, Number.NEGATIVE_INFINITY);
  }
}
