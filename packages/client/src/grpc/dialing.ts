import type { Socket } from "node:net";
import {
  type CallCredentials,
  ChannelCredentials,
  type ChannelOptions,
  credentials,
  experimental,
} from "@grpc/grpc-js";
import { type ClientTls, connectTls, type HttpProxy, type SocketPlace } from "@quorate/common";
import { type HostPort, joinHostPort, openTunnel, tcpKeepAliveMs } from "@quorate/common/internal";
import { HostResolver } from "./host-resolver.js";
import type { SocketSignals } from "./socket-signals.js";

// grpc-js opens its sockets itself. This file adds what Go's dialer has and grpc-js lacks: TCP keepalives, Go's rules
// for proxies, IPv6 zones, abstract sockets and Go's verification of certificates. It uses grpc-js's experimental
// interfaces, so the dependency's version is pinned.

/** A proxy that has not opened a tunnel in this time is asked again; gRPC's usual limit for a connection. */
const tunnelTimeoutMs = 20_000;
/** The URI scheme of `AbortableResolver`, with which closing a channel also destroys its sockets. */
const abortableResolverScheme = "quorate";
/** The channel option with the channel's `SocketSignals`. */
export const socketSignalsOption = "quorate.closed";

/** The grpc-js target for an address. */
export function dialTarget(socketAddress: SocketPlace): string {
  experimental.registerResolver(abortableResolverScheme, AbortableResolver);
  return `${abortableResolverScheme}:${innerTarget(socketAddress)}`;
}

function innerTarget(socketAddress: SocketPlace): string {
  if ("path" in socketAddress) return `unix:${socketAddress.path.replace(/^@/, "\0")}`;
  return `dns:${joinHostPort(socketAddress.host, socketAddress.port)}`;
}

/** Credentials that prepare each socket, open a tunnel on it where it leads to a proxy, and make the TLS handshake. */
export class DialingCredentials extends ChannelCredentials {
  /** The server's address and the current TLS settings. Undefined without TLS. */
  readonly #secure: { socketAddress: SocketPlace; tls: () => ClientTls } | undefined;
  readonly #tunnel: { proxy: HttpProxy; server: HostPort } | undefined;

  constructor(
    secure: { socketAddress: SocketPlace; tls: () => ClientTls } | undefined,
    tunnel: { proxy: HttpProxy; server: HostPort } | undefined,
  ) {
    super();
    this.#secure = secure;
    this.#tunnel = tunnel;
  }

  override _isSecure(): boolean {
    return this.#secure !== undefined;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    target: experimental.GrpcUri,
    options: ChannelOptions,
    callCredentials?: CallCredentials,
  ): experimental.SecureConnector {
    const inner = credentials.createInsecure()._createSecureConnector(target, options, callCredentials);
    const closed = new AbortController();
    return {
      connect: async (socket) => {
        const plain = await this.#prepare(socket, closed.signal);
        if (this.#secure === undefined) return inner.connect(plain);
        const { socketAddress, tls } = this.#secure;
        return { socket: await connectTls(plain, { place: socketAddress, tls: tls() }, closed.signal), secure: true };
      },
      // A subchannel that was destroyed during its backoff still makes its next attempt.
      waitForReady: async () => closed.signal.throwIfAborted(),
      getCallCredentials: () => inner.getCallCredentials(),
      destroy() {
        closed.abort();
        inner.destroy();
      },
    };
  }

  async #prepare(socket: Socket, closed: AbortSignal): Promise<Socket> {
    // The signal destroys a socket with an error, possibly after grpc-js has stopped listening.
    socket.on("error", () => {});
    socket.setKeepAlive(true, tcpKeepAliveMs);
    if (this.#tunnel === undefined) return socket;
    const timeoutAbort = new AbortController();
    const timer = setTimeout(() => timeoutAbort.abort(), tunnelTimeoutMs);
    try {
      return await openTunnel(socket, this.#tunnel, AbortSignal.any([closed, timeoutAbort.signal]));
    } finally {
      clearTimeout(timer);
    }
  }
}

/**
 * Adds a signal to each resolved address, which grpc-js passes to `net.connect`. Closing
 * a channel would otherwise leave the sockets that are still connecting, or whose server is silent.
 */
class AbortableResolver implements experimental.Resolver {
  readonly #inner: experimental.Resolver;

  constructor(target: experimental.GrpcUri, listener: experimental.ResolverListener, options: ChannelOptions) {
    /** Creates an abort signal for each socket. All of them are aborted when the channel closes. */
    const sockets: SocketSignals = options[socketSignalsOption];
    const withSignal = ({ addresses }: experimental.Endpoint) => ({
      addresses: addresses.map((one) => ({
        ...one,
        get signal() {
          return sockets.create();
        },
      })),
    });
    const colon = target.path.indexOf(":");
    const inner = { scheme: target.path.slice(0, colon), path: target.path.slice(colon + 1) };
    // The resolvers of grpc-js can report after the channel was closed, which would make it connect again.
    const report: experimental.ResolverListener = (found, ...rest) =>
      sockets.isAborted ||
      listener(found.ok ? experimental.statusOrFromValue(found.value.map(withSignal)) : found, ...rest);
    this.#inner =
      inner.scheme === "dns" ? new HostResolver(inner, report) : experimental.createResolver(inner, report, options);
  }

  /** Never sent: each channel has the option `grpc.default_authority`. */
  static getDefaultAuthority(): string {
    return "localhost";
  }

  updateResolution(): void {
    this.#inner.updateResolution();
  }

  destroy(): void {
    this.#inner.destroy();
  }
}
