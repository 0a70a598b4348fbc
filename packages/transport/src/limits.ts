import { checkNumber, checkType } from "@quorate/common";

/** Every bound of a listener. Bytes, counts and milliseconds as the names say. */
export interface Limits {
  /** Open streams of one HTTP/2 connection, work of cancelled calls that has not ended included. Beyond: REFUSED_STREAM. */
  readonly maxConcurrentStreams: number;
  /** One gRPC message, after inflation. Beyond: RESOURCE_EXHAUSTED. */
  readonly maxReceiveBytes: number;
  /** Decoded header list of a request, also header bytes of an HTTP/1.1 request. Beyond: the stream is reset; 431. */
  readonly maxHeaderListBytes: number;
  /** Encoded header block over all its frames. Beyond: GOAWAY ENHANCE_YOUR_CALM. */
  readonly maxHeaderBlockBytes: number;
  /** CONTINUATION frames of one header block. Beyond: GOAWAY ENHANCE_YOUR_CALM. */
  readonly maxContinuations: number;
  /** What our SETTINGS_HEADER_TABLE_SIZE says. */
  readonly headerTableBytes: number;
  /** Receive window of a new stream. A gRPC message that does not fit into its stream's window waits for admission. */
  readonly initialWindowBytes: number;
  /** Receive window of a stream that has used half of its initial one; also the request bytes a handler that does not read makes us hold. */
  readonly streamWindowBytes: number;
  /** Large requests that may be arriving or being handled at once. Beyond: the next ones get no window, and new streams a smaller one. */
  readonly admittedBytes: number;
  /** How long a client may send nothing of an admitted message while others wait for memory. Beyond: RESOURCE_EXHAUSTED. */
  readonly stalledRequestMs: number;
  /** Receive window of a connection. */
  readonly connectionWindowBytes: number;
  /** Request bytes held for unfinished or unread messages, per connection and in all. Flow control keeps clients below them. Beyond: RESOURCE_EXHAUSTED for the stream. */
  readonly heldBytesPerConnection: number;
  readonly heldBytesTotal: number;
  /** `send` says "full" above this many unsent bytes of a stream. */
  readonly streamHighWaterBytes: number;
  /** Unsent reply bytes, per connection (beyond: the stream is reset) and in all (beyond: the longest stalled connection is dropped). Memory that streams share counts once. */
  readonly queuedBytesPerConnection: number;
  readonly queuedBytesTotal: number;
  /** Bytes handed to the socket and not yet taken by the system, above which no more DATA is framed. */
  readonly socketHighWaterBytes: number;
  /** The same, control replies included, above which nothing more is read from the peer. */
  readonly socketStopReadingBytes: number;
  /** Resets (by either side) that may come at once, and how many are forgiven a second. A call that ends well forgives one. Cancelling an established call does not count. */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /** PING, SETTINGS, PRIORITY, empty DATA, unknown frames: how many may come at once, and are forgiven a second. DATA with content forgives one. Reactions to our output do not count. */
  readonly idleFrameBurst: number;
  readonly idleFramesPerSecond: number;
  /** How long the work of a cancelled call counts as open when its handler never ends it. */
  readonly cancelledWorkMs: number;
  /** TLS handshake and the bytes that say which protocol it is; also the HTTP/2 preface and first SETTINGS. */
  readonly handshakeMs: number;
  /** An HTTP/2 header block, an HTTP/1.1 request head. */
  readonly headersMs: number;
  /** An HTTP/1.1 connection without a request; 0: no limit. */
  readonly idleMs: number;
  /** Silence after which the server sends a PING; 0: never. */
  readonly keepAliveIntervalMs: number;
  /** How long it waits for the answer, then it closes. */
  readonly keepAliveTimeoutMs: number;
  /** Pings of a client closer together than this are too many: after the third one GOAWAY `too_many_pings`. */
  readonly keepAliveMinPingMs: number;
  /** Whether a client may ping (at that rate) while it has no stream. */
  readonly keepAliveWithoutStreams: boolean;
  /** Connections of one listener, unless it shares a `ConnectionRoom`. Beyond: the longest idle one is closed. If none is idle, the new one is refused with the limit (UNAVAILABLE, 503), and closed. */
  readonly maxConnections: number;
}

/** What a listener uses where nothing else is said. The keep-alive values are etcd's, the handshake time is grpc-go's. */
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

/** Fills in the defaults. Those for held bytes grow with `maxReceiveBytes`, so that a message of that size is never refused for memory. */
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
