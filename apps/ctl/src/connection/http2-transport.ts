import {
  type CallSettings,
  type DuplexStream,
  type Endpoint,
  parseEndpoint,
  socketAddressOf,
  type ReadStream,
  StatusCode,
  type StreamHandlers,
  type Transport,
  type UnaryOutcome,
} from "@quorate/client/internal";
import { authorityOf, formatGoDuration, productVersion } from "@quorate/common/internal";
import { type CallChannel, createCallChannel } from "@quorate/transport";
import { openSocket } from "@quorate/transport/internal";
import { responseTooLargeMessage } from "../cli/shared-container.js";
import { earlyCloseMessage, explainFailure, type SocketOptions } from "./connection-messages.js";
import { connectionClock } from "./system-clock.js";
import { MemberCall } from "./member-call.js";
import { memberTarget } from "./member-target.js";
import type { TransportOptions } from "./transport-options.js";

/** The HTTP/2 flow-control window: the response bytes that a member may send ahead of a slow command. */
const responseWindow = 4 * 1024 * 1024;

/**
 * Creates a gRPC transport for one endpoint, which connects on the first call. It uses our own small HTTP/2 client,
 * because loading `node:http2` takes longer than the rest of a command (contributing/decisions/0015-command-line.md).
 */
export function openHttp2Transport(endpoint: Endpoint, options: TransportOptions): Transport {
  return new Http2Transport(endpoint, options);
}

class Http2Transport implements Transport {
  readonly #options: TransportOptions;
  readonly #channel: CallChannel;
  readonly #activeCalls = new Set<MemberCall>();

  constructor(endpoint: Endpoint, options: TransportOptions) {
    this.#options = options;
    this.#channel = openChannel(endpoint, options, (bytes) => {
      // In a member's container, the guard fails all calls before their responses could get the member OOM-killed.
      if (options.guard?.received(bytes) === false) for (const call of [...this.#activeCalls]) call.failTooLarge();
    });
  }

  unary(path: string, message: Uint8Array, settings: CallSettings): Promise<UnaryOutcome> {
    return new Promise((resolve) => {
      let response: Uint8Array | undefined;
      this.serverStream(path, message, settings, {
        onMessage(bytes) {
          response = bytes;
        },
        onEnd(failure) {
          if (failure !== undefined) resolve({ kind: "failed", failure });
          else if (response !== undefined) resolve({ kind: "answer", message: response });
          else {
            const reason = "the response has no message";
            resolve({ kind: "failed", failure: { status: StatusCode.Internal, message: reason, wasSent: true } });
          }
        },
      });
    });
  }

  serverStream(path: string, message: Uint8Array, settings: CallSettings, handlers: StreamHandlers): ReadStream {
    const call = this.bidi(path, settings, handlers);
    call.send(message);
    call.endSending();
    return call;
  }

  bidi(path: string, settings: CallSettings, handlers: StreamHandlers): DuplexStream {
    const { requestBytesMax, guard, isLimitedByMemory } = this.#options;
    // These handlers reject a response that does not fit into memory, and explain why.
    const guarded: StreamHandlers = {
      onMessage: (message) =>
        guard?.fits(path, message) === false ? call.failTooLarge() : handlers.onMessage(message),
      onEnd(failure) {
        const isTooLarge =
          isLimitedByMemory === true && failure?.message.includes("received message larger than max (");
        handlers.onEnd(
          failure && isTooLarge ? { ...failure, message: responseTooLargeMessage(failure.message) } : failure,
        );
      },
    };
    const call: MemberCall = new MemberCall(this.#channel, { path, settings, requestBytesMax }, guarded, () => {
      this.#activeCalls.delete(call);
    });
    this.#activeCalls.add(call);
    return call;
  }

  close(): void {
    for (const call of [...this.#activeCalls]) call.cancel();
    this.#channel.close();
  }
}

function openChannel({ url }: Endpoint, options: TransportOptions, onRead: (bytes: number) => void): CallChannel {
  // The client library parsed the endpoint without the TLS flags, so it is parsed again here.
  const endpoint = parseEndpoint(url, options.tls !== undefined);
  const { isTls } = endpoint;
  let socketOptions: SocketOptions = { isTls, tls: options.tls };
  return createCallChannel(
    {
      scheme: isTls ? "https" : "http",
      authority: authorityOf(socketAddressOf(endpoint)),
      userAgent: `quoratectl/${productVersion}`,
      connect: async (signal) => {
        socketOptions = { isTls, tls: options.currentTls?.() ?? options.tls };
        const { socketAddress: address, tls, route } = memberTarget(endpoint, socketOptions.tls);
        const socket = await openSocket(address, tls, signal, route);
        // Unlike `on`, this does not start reading before the channel listens.
        return socket.prependListener("data", (chunk: Buffer) => onRead(chunk.length));
      },
      connectTimeoutMs: options.connectTimeoutMs,
      answerBytesMax: options.responseBytesMax,
      answerWindow: responseWindow,
      pings: options.pings,
      // Describes the loss of a connection. `hasBegun` is set if the member had already spoken HTTP/2 on it.
      describe(lost) {
        switch (lost.kind) {
          case "failed":
            // The TLS settings are right if the member has spoken HTTP/2.
            return lost.hasBegun === true ? lost.error.message : explainFailure(lost.error, socketOptions);
          case "closed":
            return lost.hasBegun ? "the member closed the connection" : earlyCloseMessage(socketOptions);
          case "late":
            return `no connection within ${formatGoDuration(lost.afterMs)}`;
          case "silent":
            return `no keepalive response within ${formatGoDuration(lost.afterMs)}`;
        }
      },
    },
    { clock: connectionClock },
  );
}
