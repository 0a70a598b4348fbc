import process from "node:process";
import type { KeepAlivePings } from "@quorate/client";
import {
  type CallSettings,
  createGrpcTransport,
  type DuplexStream,
  type Endpoint,
  socketAddressOf,
  type ReadStream,
  type StreamHandlers,
  type Transport,
  type UnaryOutcome,
} from "@quorate/client/internal";
import { clientContext, type Clock, proxyFor } from "@quorate/common";
import { authorityOf, reloading, serverNameOf, systemCaCertificates } from "@quorate/common/internal";
import { type CallChannel, type CallChannelOptions, createCallChannel } from "@quorate/transport";
import { type ClientTls, openSocket } from "@quorate/transport/internal";

/** TLS settings for connections to the members. Certificates and keys are PEM. */
export type MemberTls = Readonly<{
  ca?: string;
  cert?: string;
  key?: string;
  insecureSkipVerify?: boolean;
  /** The name to verify in the members' certificates, instead of the host. */
  serverName?: string;
  /** Reads the current contents of the files. */
  reload?: () => MemberTls;
}>;

/** The settings for a new connection. */
export function currentTls(tls: MemberTls | undefined): MemberTls {
  return { ...tls, ...tls?.reload?.() };
}

/** How one member is reached. */
export type MemberTransportOptions = Readonly<{
  tls: MemberTls | undefined;
  pings: KeepAlivePings | undefined;
  connectTimeoutMs: number;
  receiveBytesMax: number;
}>;

/**
 * The connections to one member. Unary calls use a specialized channel, which is much cheaper than the general gRPC
 * client. That client carries only the streams, which are few.
 */
export class MemberTransport implements Transport {
  readonly #channel: CallChannel;
  readonly #streams: Transport;

  constructor(endpoint: Endpoint, options: MemberTransportOptions, ports: { clock: Clock; onConnected?(): void }) {
    const { pings, connectTimeoutMs, receiveBytesMax: responseBytesMax } = options;
    this.#streams = createGrpcTransport(endpoint, { ...options, currentTls: () => currentTls(options.tls) });
    const { isTls } = endpoint;
    const socketAddress = socketAddressOf(endpoint);
    const authority = authorityOf(socketAddress);
    // `tls` returns the settings for a new connection, and picks up renewed certificate files.
    const tls = reloading(
      () => (isTls ? createClientTls(serverNameOf(socketAddress), currentTls(options.tls)) : undefined),
      () => ports.clock.monotonicMs(),
    );
    const route = { proxy: proxyFor(socketAddress, "https", process.env) };
    const connect: CallChannelOptions["connect"] = async (signal) => {
      const socket = await openSocket(socketAddress, tls(), signal, route);
      ports.onConnected?.();
      return socket;
    };
    const scheme = isTls ? "https" : "http";
    this.#channel = createCallChannel(
      { scheme, authority, connect, connectTimeoutMs, answerBytesMax: responseBytesMax, pings },
      { clock: ports.clock },
    );
  }

  unary(path: string, message: Uint8Array, settings: CallSettings): Promise<UnaryOutcome> {
    return this.#channel.call({ path, message, ...settings });
  }

  serverStream(path: string, message: Uint8Array, settings: CallSettings, handlers: StreamHandlers): ReadStream {
    return this.#streams.serverStream(path, message, settings, handlers);
  }

  bidi(path: string, settings: CallSettings, handlers: StreamHandlers): DuplexStream {
    return this.#streams.bidi(path, settings, handlers);
  }

  close(): void {
    this.#channel.close();
    this.#streams.close();
  }
}

function createClientTls(
  host: string,
  { ca, cert, key, serverName = host, insecureSkipVerify }: MemberTls = {},
): ClientTls {
  const clientCertificate = cert === undefined || key === undefined ? {} : { cert, key };
  const trust = clientContext({
    ca: ca ?? systemCaCertificates().join("\n"),
    ...clientCertificate,
    allowPartialTrustChain: true,
  });
  return { ...trust, verifiesServer: insecureSkipVerify !== true, serverName };
}
