import type { Logger } from "@quorate/common";
import { GrpcApplication } from "../grpc/grpc-application.js";
import type { Metadata } from "../grpc/metadata.js";
import type { GrpcServices } from "../grpc/registry.js";
import type { Status } from "../grpc/status.js";
import { trailersOnlyBlock } from "../grpc/trailers.js";
import type { Application } from "../http2/application.js";
import { ErrorCode } from "../http2/protocol.js";

export type ProbeServices = GrpcServices & {
  /** The status with which to fail a call that is not a probe, for a client that would not retry a refused stream. */
  readonly statusOfOtherCall?: (metadata: Metadata, path?: string) => Status | undefined;
};

/** Once this many addresses are known as ordinary clients, no further connection is accepted. */
const addressesMax = 4096;

/**
 * Serves health probes on a port that other gRPC clients should consider down. A connection's purpose is unknown
 * until its first call, so an address is accepted until it makes a call that is not a probe. That call is refused
 * unprocessed, and gRPC retries it once. Further connections from the address are closed, so the retry cannot be
 * spent on this port again.
 */
export class ProbeConnections implements Application {
  readonly #services: ProbeServices;
  readonly #probes: GrpcApplication;
  readonly #drain: (address: string) => void;
  /** The addresses that have made a call other than a probe. */
  readonly #clientAddresses = new Set<string>();

  /** @param ports `drain` sends GOAWAY on all connections of an address. */
  constructor(services: ProbeServices, { logger, drain }: Readonly<{ logger: Logger; drain(address: string): void }>) {
    this.#services = services;
    this.#drain = drain;
    // Probes are neither traced nor reported to `onHandled`.
    const unobserved = { tracing: undefined, onHandled: undefined };
    this.#probes = new GrpcApplication({ services, http: undefined, isHttpOnly: false, logger, ...unobserved });
  }

  admits(address: string): boolean {
    return !this.#clientAddresses.has(address) && this.#clientAddresses.size < addressesMax;
  }

  readonly open: Application["open"] = (stream, head, isEnded) => {
    if (!("code" in this.#services.find(head.path))) return this.#probes.open(stream, head, isEnded);
    const address = stream.connection.peer.remoteAddress;
    if (this.admits(address)) this.#clientAddresses.add(address);
    // GOAWAY comes first, so that the client does not repeat the call on a connection that is still open.
    this.#drain(address);
    const status = this.#services.statusOfOtherCall?.(head.metadata, head.path);
    if (status === undefined) stream.reset(ErrorCode.REFUSED_STREAM);
    else stream.sendHeaders(trailersOnlyBlock("200", status, undefined), true);
    return undefined;
  };
}
