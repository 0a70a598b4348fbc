import { type Clock, type Logger, type MemberId, PeerError, type Timer } from "@quorate/common";
import { formatId, withCode } from "@quorate/common/internal";
import type { PeerLimits } from "./peer-limits.js";
import type { PeerMetrics } from "./peer-metrics.js";

/** The measurements of a successful probe. */
export type ProbeResult = Readonly<{ roundTripMs: number; clockDifferenceMs: number }>;

const roundTripperField = { "round-tripper-name": "ROUND_TRIPPER_RAFT_MESSAGE" };

/** Encodes the response to a probe: the wall clock time in milliseconds since the Unix epoch. */
export function probeResponse(clock: Pick<Clock, "wallMs">): Buffer {
  const response = Buffer.alloc(8);
  response.writeDoubleBE(clock.wallMs());
  return response;
}

/** Periodically measures the round-trip time and clock difference to a peer, and warns of failures and clock drift. */
export class Prober {
  /** The result of the latest probe. Undefined before the first, and after a failure. */
  last: ProbeResult | undefined;
  private readonly member: MemberId;
  private readonly limits: PeerLimits;
  private readonly ports: Readonly<{ clock: Clock; logger: Logger; metrics: PeerMetrics }>;
  private readonly sendProbe: (timeoutMs: number) => Promise<Uint8Array>;
  private timer: Timer | undefined;
  private isStopped = false;
  private isProbing = false;

  constructor(
    options: Readonly<{ member: MemberId; limits: PeerLimits; sendProbe: (timeoutMs: number) => Promise<Uint8Array> }>,
    ports: Readonly<{ clock: Clock; logger: Logger; metrics: PeerMetrics }>,
  ) {
    this.member = options.member;
    this.limits = options.limits;
    this.sendProbe = options.sendProbe;
    this.ports = ports;
    this.scheduleNext();
  }

  /** Probes immediately, in addition to the schedule. Never rejects. */
  async probe(): Promise<void> {
    if (this.isProbing || this.isStopped) return;
    this.isProbing = true;
    const { clock } = this.ports;
    const startMs = clock.monotonicMs();
    try {
      const response = await this.sendProbe(this.limits.probeIntervalMs);
      if (response.length !== 8) throw withCode("transport/malformed", new Error("malformed answer to a probe"));
      const roundTripMs = clock.monotonicMs() - startMs;
      this.recordResult({
        roundTripMs,
        clockDifferenceMs:
          new DataView(response.buffer, response.byteOffset).getFloat64(0) + roundTripMs / 2 - clock.wallMs(),
      });
    } catch (error) {
      if (!this.isStopped) this.failed(error as Error); // A failure is only logged. The next probe retries.
    } finally {
      this.isProbing = false;
    }
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private scheduleNext(): void {
    this.timer = this.ports.clock.after(this.limits.probeIntervalMs, () => {
      void this.probe();
      this.scheduleNext();
    });
  }

  private recordResult(result: ProbeResult): void {
    if (this.isStopped) return;
    this.last = result;
    const { metrics, logger } = this.ports;
    metrics.roundTrip.record(result.roundTripMs / 1000, { To: formatId(this.member) });
    if (!(Math.abs(result.clockDifferenceMs) > this.limits.clockDifferenceMsMax)) return;
    logger.warn("prober found high clock drift", {
      ...roundTripperField,
      "remote-peer-id": formatId(this.member),
      "clock-drift": `${Math.abs(result.clockDifferenceMs) / 1000}s`,
      rtt: `${result.roundTripMs / 1000}s`,
    });
  }

  private failed(error: Error): void {
    this.last = undefined;
    const detail = error instanceof PeerError ? error.fault : undefined;
    this.ports.logger.warn("prober detected unhealthy status", {
      ...roundTripperField,
      "remote-peer-id": formatId(this.member),
      rtt: "0s",
      error: detail !== undefined && "reason" in detail ? detail.reason : error.message,
    });
  }
}
