import type { SecureContextOptions } from "node:tls";
import { checkType, clientContext, type Clock, parseServerAddress, RealClock, type Tracer } from "@quorate/common";
import { authorityOf, checkNumber, checkOptionNames, serverNameOf, withCode } from "@quorate/common/internal";
import { createCallChannel } from "../calls/call-channel.js";
import { openSocket } from "../calls/open-socket.js";
import type { CallKind } from "../grpc/call.js";
import { Code } from "../grpc/status.js";
import { CallSpans } from "./call-spans.js";
import { checkSecureContext } from "./check-options.js";
import { type ClientParts, type GrpcCallOptions, startCall } from "./client-call.js";
import { GrpcError } from "./grpc-error.js";
import { type CalledMethod, checkMethod } from "./method.js";
import type { Messages } from "./send-all.js";

/** Options of `createGrpcClient`. */
export type GrpcClientOptions = Readonly<{
  /** Turns TLS on, as `https://` does. The server's certificate is always verified, for `serverName` or else the address. */
  tls?: SecureContextOptions & Readonly<{ serverName?: string }>;
  /** Default 20,000. */
  connectTimeoutMs?: number;
  /** The largest response message. Default 4 MiB. */
  maxReceiveBytes?: number;
}>;

/** Calls one gRPC server. A failed call throws a `GrpcError`, and is never retried. */
export interface GrpcClient extends Disposable {
  unary<Request, Response>(
    method: CalledMethod<Request, Response>,
    request: NoInfer<Request>,
    options?: GrpcCallOptions,
  ): Promise<Response>;
  /** Leaving the loop over the responses cancels the call. */
  serverStream<Request, Response>(
    method: CalledMethod<Request, Response>,
    request: NoInfer<Request>,
    options?: GrpcCallOptions,
  ): AsyncIterableIterator<Response>;
  /** If `requests` throws, the call is cancelled and fails with that error. */
  clientStream<Request, Response>(
    method: CalledMethod<Request, Response>,
    requests: Messages<NoInfer<Request>>,
    options?: GrpcCallOptions,
  ): Promise<Response>;
  bidi<Request, Response>(
    method: CalledMethod<Request, Response>,
    requests: Messages<NoInfer<Request>>,
    options?: GrpcCallOptions,
  ): AsyncIterableIterator<Response>;
  /** Closes the connection. Running and later calls fail with UNAVAILABLE. */
  close(): void;
}

/**
 * Creates a client, which connects on demand. It traces its calls with the OpenTelemetry SDK that the application has
 * registered, if any.
 * @param address such as `host:port`, `https://host:port` or `unix:path`.
 */
export function createGrpcClient(
  address: string,
  options: GrpcClientOptions = {},
  ports: Readonly<{ clock?: Clock; tracer?: Tracer }> = {},
): GrpcClient {
  const { clock = new RealClock(), tracer } = ports;
  const parts = { ...openChannel(address, options, clock), clock, spans: new CallSpans(tracer) };
  const close = (): void => parts.channel.close();
  return {
    unary: async (method, request, given) =>
      onlyResponse(startCall(parts, checked(method, "unary"), { request }, given)),
    serverStream: (method, request, given) => startCall(parts, checked(method, "server-stream"), { request }, given),
    clientStream: async (method, requests, given) =>
      onlyResponse(startCall(parts, checked(method, "client-stream"), { requests }, given)),
    bidi: (method, requests, given) => startCall(parts, checked(method, "bidi"), { requests }, given),
    close,
    [Symbol.dispose]: close,
  };
}

function openChannel(
  address: string,
  options: GrpcClientOptions,
  clock: Clock,
): Pick<ClientParts, "channel" | "socketAddress"> {
  checkType(address, "address", "string");
  checkOptionNames(options, ["tls", "connectTimeoutMs", "maxReceiveBytes"]);
  const { connectTimeoutMs = 20_000, maxReceiveBytes = 4 << 20 } = options;
  checkNumber(maxReceiveBytes, "options.maxReceiveBytes");
  const parsed = parseServerAddress(address, /^http:/i.test(address) ? 80 : 443);
  if (typeof parsed === "string") throw withCode("argument/invalid", new TypeError(`address is invalid: ${parsed}`));
  const { place: socketAddress, isTls = options.tls !== undefined } = parsed;
  if (!isTls && options.tls !== undefined)
    throw withCode("argument/invalid", new TypeError("options.tls contradicts the address's http://"));
  if (options.tls !== undefined) checkSecureContext(options.tls, "options.tls");
  const { serverName = serverNameOf(socketAddress), ...secure } = options.tls ?? {};
  const tls = isTls ? { ...clientContext(secure), verifiesServer: true, serverName } : undefined;
  const channel = createCallChannel(
    {
      scheme: isTls ? "https" : "http",
      authority: authorityOf(socketAddress),
      connect: (signal) => openSocket(socketAddress, tls, signal),
      connectTimeoutMs,
      answerBytesMax: maxReceiveBytes,
      answerWindow: 1 << 20,
    },
    { clock },
  );
  return { channel, socketAddress };
}

function checked<Request, Response>(method: CalledMethod<Request, Response>, kind: CallKind): typeof method {
  checkMethod(method, kind, ["requestSerialize", "responseDeserialize"]);
  return method;
}

async function onlyResponse<Response>(responses: AsyncIterable<Response>): Promise<Response> {
  const received: Response[] = [];
  for await (const response of responses) if (received.push(response) > 1) break;
  if (received.length !== 1) throw new GrpcError(Code.Internal, "the server did not send exactly one response");
  return received[0] as Response;
}
