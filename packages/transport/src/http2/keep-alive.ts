import type { Limits } from "../limits.js";

/**
 * What a connection must do next. "dead": a ping got no response in time. "drained": the wait for the PING after a
 * graceful GOAWAY is over, so the final GOAWAY is due.
 */
export type KeepAliveAction = "nothing" | "ping" | "dead" | "drained";

type KeepAliveLimits = Pick<Limits, keyof Limits & `keepAlive${string}`>;

/** Sends no pings and accepts any. A flood of them still hits the listener's rate limit `idleFrameBurst`. */
export const noKeepAlive: KeepAliveLimits = {
  keepAliveIntervalMs: 0,
  keepAliveTimeoutMs: 0,
  keepAliveMinPingMs: 0,
  keepAliveWithoutStreams: true,
};

const drainWaitMs = 5000;
const strikesMax = 2;
/** The minimum interval between a client's pings while it has no stream, unless `keepAliveWithoutStreams` is set. */
const idlePingIntervalMsMin = 2 * 60 * 60 * 1000;
const drainPingByte = 0xd7;
const keepAlivePingByte = 0xa1;

/**
 * Keep-alive in both directions. The server pings after a period without input and waits for the acknowledgement.
 * Client pings are policed as in grpc-go: a ping that comes too soon is a strike, sending HEADERS or DATA clears the
 * strikes, and the third strike closes the connection.
 */
export class KeepAlive {
  /** No stream is open. */
  isIdle = true;
  private readonly limits: KeepAliveLimits;
  private lastReceivedMs: number;
  private pingSentMs: number | undefined;
  /** When the PING after the first GOAWAY of a graceful shutdown was sent. */
  private drainSentMs: number | undefined;
  private isDrainConfirmed = false;
  private strikes = 0;
  private lastPingMs = Number.NEGATIVE_INFINITY;

  constructor(limits: KeepAliveLimits, nowMs: number) {
    this.limits = limits;
    this.lastReceivedMs = nowMs;
  }

  /** Bytes came in. */
  onBytesReceived(nowMs: number): void {
    this.lastReceivedMs = nowMs;
    this.pingSentMs = undefined;
  }

  /** HEADERS or DATA went out. */
  onResponseFrameWritten(): void {
    this.strikes = 0;
    this.lastPingMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether we have sent HEADERS or DATA since the client's last ping. gRPC clients ping then, to measure the bandwidth. */
  get hasSentSinceLastPing(): boolean {
    return this.lastPingMs === Number.NEGATIVE_INFINITY;
  }

  /** The client has pinged. @returns true when that was too often. */
  isPingTooMany(nowMs: number): boolean {
    const isUnwanted = this.isIdle && !this.limits.keepAliveWithoutStreams;
    const minIntervalMs = isUnwanted ? idlePingIntervalMsMin : this.limits.keepAliveMinPingMs;
    if (nowMs - this.lastPingMs < minIntervalMs) this.strikes++;
    this.lastPingMs = nowMs;
    return this.strikes > strikesMax;
  }

  /** Our PING came back. @returns true when it was the one sent with the first GOAWAY. */
  onPingAck(payloadByte: number): boolean {
    if (payloadByte !== drainPingByte || this.drainSentMs === undefined || this.isDrainConfirmed) return false;
    this.isDrainConfirmed = true;
    return true;
  }

  /** Payload of a keep-alive PING that goes out now. */
  nextPing(nowMs: number): Buffer {
    this.pingSentMs = nowMs;
    return Buffer.alloc(8, keepAlivePingByte);
  }

  /** Payload of the PING that follows the first GOAWAY. */
  drainPing(nowMs: number): Buffer {
    this.drainSentMs = nowMs;
    return Buffer.alloc(8, drainPingByte);
  }

  check(nowMs: number): KeepAliveAction {
    const { keepAliveIntervalMs, keepAliveTimeoutMs } = this.limits;
    if (this.drainSentMs !== undefined && !this.isDrainConfirmed && nowMs - this.drainSentMs >= drainWaitMs) {
      this.isDrainConfirmed = true;
      return "drained";
    }
    if (this.pingSentMs !== undefined) {
      return keepAliveTimeoutMs > 0 && nowMs - this.pingSentMs >= keepAliveTimeoutMs ? "dead" : "nothing";
    }
    return keepAliveIntervalMs > 0 && nowMs - this.lastReceivedMs >= keepAliveIntervalMs ? "ping" : "nothing";
  }

  /** The earliest time at which `check` may return an action. */
  nextCheckMs(): number {
    const { keepAliveIntervalMs, keepAliveTimeoutMs } = this.limits;
    let at = Number.POSITIVE_INFINITY;
    if (this.drainSentMs !== undefined && !this.isDrainConfirmed) at = this.drainSentMs + drainWaitMs;
    if (this.pingSentMs !== undefined)
      return keepAliveTimeoutMs > 0 ? Math.min(at, this.pingSentMs + keepAliveTimeoutMs) : at;
    return keepAliveIntervalMs > 0 ? Math.min(at, this.lastReceivedMs + keepAliveIntervalMs) : at;
  }
}
