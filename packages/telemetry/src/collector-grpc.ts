import process from "node:process";
import { CallCredentials, ChannelCredentials, credentials, type experimental } from "@grpc/grpc-js";
import { type ClientTls, connectTls, type SocketPlace } from "@quorate/common";
import { collectorTls, type Signal } from "./collector-settings.js";
import { type Collector, prepareCollectorUrl } from "./collector-url.js";

/** The options that connect one of OpenTelemetry's gRPC exporters to a collector. */
export function grpcConnection(
  signal: Signal,
  { place, isTls }: Collector,
): { url: string; credentials: ChannelCredentials } {
  return {
    url: prepareCollectorUrl(place, process.env),
    credentials: isTls ? new TlsCredentials(place, collectorTls(signal)) : credentials.createInsecure(),
  };
}

/** Leaves the handshake to `connectTls`. This is an experimental interface of grpc-js, so its version is pinned. */
class TlsCredentials extends ChannelCredentials {
  readonly #place: SocketPlace;
  readonly #tlsFor: (place: SocketPlace) => ClientTls;

  constructor(place: SocketPlace, tlsFor: (place: SocketPlace) => ClientTls) {
    super();
    this.#place = place;
    this.#tlsFor = tlsFor;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    const closed = new AbortController();
    const place = this.#place;
    return {
      connect: async (socket) => {
        try {
          return { socket: await connectTls(socket, { place, tls: this.#tlsFor(place) }, closed.signal), secure: true };
        } catch (error) {
          socket.destroy();
          throw error;
        }
      },
      waitForReady: async () => {},
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => closed.abort(),
    };
  }
}
