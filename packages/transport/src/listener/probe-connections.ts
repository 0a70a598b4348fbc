import type { Clock, Logger } from "@quorate/common";
import { GrpcApplication } from "../grpc/grpc-application.js";
import type { Metadata } from "../grpc/metadata.js";
import type { GrpcServices } from "../grpc/registry.js";
import type { Status } from "../grpc/status.js";
import { trailersOnlyBlock } from "../grpc/trailers.js";
import type { Application } from "../http2/application.js";
import { ErrorCode } from "../http2/protocol.js";

/** The gRPC methods that a listener still serves while it is down for other gRPC clients. */
export interface ProbeOptions {
  /** Typically the health service, so that a liveness probe passes. */
  readonly services: GrpcServices;
  /** The status for any other call. Without one, its stream is refused, and gRPC repeats it on another connection. */
  readonly refusal?: (metadata: Metadata) => Status | undefined;
}

/** A probe makes its call as soon as it is connected. */
const firstCallMs = 500;
/** A gRPC client reconnects within this time of a GOAWAY. */
const reconnectMs = 250;
const addressesMax = 4096;

/**
 * Serves probes on a port that other gRPC clients are to regard as down. Only its first call shows what a connection is
 * for, so each is accepted. One that turns out not to be a probe gets GOAWAY, and the reconnection that follows is
 * closed before our settings. Its client then backs off or moves on, as after a connection that was refused.
 */
export class ProbeConnections {
  readonly #options: ProbeOptions;
  readonly #clock: Clock;
  readonly #probes: GrpcApplication;
  /** The reconnections that are expected from each address, oldest first. */
  readonly #expected = new Map<string, { count: number; untilMs: number }>();

  constructor(options: ProbeOptions, { clock, logger }: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#options = options;
    this.#clock = clock;
    const { services } = options;
    const unobserved = { tracing: undefined, onHandled: undefined };
    this.#probes = new GrpcApplication({ services, http: undefined, isHttpOnly: false, logger, ...unobserved });
  }

  /**
   * @param drain sends GOAWAY on the connection.
   * @returns what serves a new connection, and a function to call when it has closed. Undefined: close it at once.
   */
  admit(address: string, drain: () => void): Readonly<{ application: Application; closed(): void }> | undefined {
    if (this.#isReconnection(address)) return undefined;
    let isDrained = false;
    const turnAway = (): void => {
      if (isDrained) return;
      isDrained = true;
      this.#expect(address);
      drain();
    };
    const timer = this.#clock.after(firstCallMs, turnAway);
    const open: Application["open"] = (stream, head, isEnded) => {
      timer.cancel();
      if (!("code" in this.#options.services.find(head.path))) return this.#probes.open(stream, head, isEnded);
      // GOAWAY comes first, so that the client does not repeat the call on this connection.
      turnAway();
      const status = this.#options.refusal?.(head.metadata);
      if (status === undefined) stream.reset(ErrorCode.REFUSED_STREAM);
      else stream.sendHead(trailersOnlyBlock("200", status, undefined), true);
      return undefined;
    };
    return { application: { open }, closed: () => timer.cancel() };
  }

  #isReconnection(address: string): boolean {
    this.#forget();
    const expected = this.#expected.get(address);
    if (expected !== undefined && --expected.count === 0) this.#expected.delete(address);
    return expected !== undefined;
  }

  #expect(address: string): void {
    this.#forget();
    const count = (this.#expected.get(address)?.count ?? 0) + 1;
    this.#expected.delete(address);
    if (this.#expected.size < addressesMax)
      this.#expected.set(address, { count, untilMs: this.#clock.monotonicMs() + reconnectMs });
  }

  #forget(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [address, { untilMs }] of this.#expected) {
      if (untilMs > nowMs) return;
      this.#expected.delete(address);
    }
  }
}
