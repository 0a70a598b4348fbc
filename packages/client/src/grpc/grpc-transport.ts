import process from "node:process";
import {
  Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  connectivityState,
  Metadata,
  type ServiceError,
  status as grpcStatus,
} from "@grpc/grpc-js";
import { proxyFor } from "@quorate/common";
import { reloading, whyClientCertificateFails } from "@quorate/common/internal";
import { systemClock } from "../clock.js";
import { type Endpoint, socketAddressOf } from "../endpoint.js";
import type {
  CallFailure,
  CallSettings,
  DuplexStream,
  ReadStream,
  StreamHandlers,
  Transport,
  UnaryOutcome,
} from "../transport.js";
import {
  channelOptions,
  type ChannelTls,
  channelTls,
  type KeepAlivePings,
  type TlsOptions,
} from "./channel-options.js";
import { socketSignalsOption, DialingCredentials, dialTarget } from "./dialing.js";
import { SocketSignals } from "./socket-signals.js";

const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const closedFailure: CallFailure = {
  status: grpcStatus.UNAVAILABLE,
  message: "the connection was closed by this client",
  wasSent: false,
};
const identity = (bytes: Buffer): Uint8Array => bytes;

/** The transport of Node: gRPC over HTTP/2 by `@grpc/grpc-js`, one connection to one endpoint, opened by the first call. */
export function createGrpcTransport(
  endpoint: Endpoint,
  options: {
    readonly tls?: TlsOptions | undefined;
    /** Replaces `tls` for each new connection. */
    readonly currentTls?: (() => TlsOptions) | undefined;
    readonly pings?: KeepAlivePings | undefined;
    /** How long a call waits for a connection before it fails as unsent. */
    readonly connectTimeoutMs: number;
  },
): Transport {
  const socketAddress = socketAddressOf(endpoint);
  const proxy = proxyFor(socketAddress, "https", process.env);
  const tunnel = proxy === undefined || "path" in socketAddress ? undefined : { proxy, server: socketAddress };
  const tls = reloading(() => channelTls(endpoint, options.currentTls?.() ?? options.tls), systemClock.nowMs);
  let certificate = tls()?.cert;
  const forHandshake = (): ChannelTls => {
    const current = tls() as ChannelTls;
    certificate = current.cert;
    return current;
  };
  const secure = endpoint.isTls ? { socketAddress, tls: forHandshake } : undefined;
  /** Lets `close` destroy the channel's sockets, including those that are still connecting. */
  const sockets = new SocketSignals();
  const client = new Client(dialTarget(proxy ?? socketAddress), new DialingCredentials(secure, tunnel), {
    ...channelOptions(endpoint, options.tls, options.pings),
    [socketSignalsOption]: sockets,
  });
  return new GrpcTransport(client, sockets, options.connectTimeoutMs, () => certificate);
}

class GrpcTransport implements Transport {
  readonly #client: Client;
  readonly #sockets: SocketSignals;
  readonly #target: string;
  readonly #connectTimeoutMs: number;
  /** Returns the client certificate of the latest handshake, to explain a failed connection. */
  readonly #certificate: () => string | undefined;
  /** The open calls and streams. `close` cancels them, because closing the channel would leave them running. */
  readonly #openCalls = new Set<{ cancel(): void }>();
  #isClosed = false;

  constructor(client: Client, sockets: SocketSignals, connectTimeoutMs: number, certificate: () => string | undefined) {
    this.#certificate = certificate;
    this.#client = client;
    this.#sockets = sockets;
    this.#connectTimeoutMs = connectTimeoutMs;
    this.#target = client.getChannel().getTarget();
  }

  async unary(path: string, message: Uint8Array, settings: CallSettings): Promise<UnaryOutcome> {
    if (this.#isClosed) return { kind: "failed", failure: closedFailure };
    const startMs = Date.now();
    if (this.#client.getChannel().getConnectivityState(true) !== connectivityState.READY) {
      const failure = await this.#connect(settings);
      if (failure !== undefined) return { kind: "failed", failure };
      if (this.#isClosed) return { kind: "failed", failure: closedFailure };
    }
    const remainingMs = settings.timeoutMs === undefined ? undefined : settings.timeoutMs - (Date.now() - startMs);
    return this.#unary(path, message, { ...settings, timeoutMs: remainingMs });
  }

  serverStream(path: string, message: Uint8Array, settings: CallSettings, handlers: StreamHandlers): ReadStream {
    if (this.#isClosed) return closedStream(handlers);
    const deadline = toDeadline(settings);
    const call = this.#client.makeServerStreamRequest(path, toBuffer, identity, message, toMetadata(settings), {
      deadline,
    });
    return this.#read(call, { signal: settings.signal, deadline }, handlers);
  }

  bidi(path: string, settings: CallSettings, handlers: StreamHandlers): DuplexStream {
    if (this.#isClosed) return closedStream(handlers);
    const deadline = toDeadline(settings);
    const call: ClientDuplexStream<Uint8Array, Uint8Array> = this.#client.makeBidiStreamRequest(
      path,
      toBuffer,
      identity,
      toMetadata(settings),
      { deadline },
    );
    const reading = this.#read(call, { signal: settings.signal, deadline }, handlers);
    return {
      ...reading,
      send(message) {
        if (!call.writableEnded && !call.destroyed) call.write(message);
      },
      endSending: () => call.end(),
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#openCalls) call.cancel();
    this.#client.close();
    this.#sockets.abort();
  }

  #unary(path: string, message: Uint8Array, settings: CallSettings): Promise<UnaryOutcome> {
    return new Promise((resolve) => {
      const { signal } = settings;
      const abort = () => call.cancel();
      const deadline = toDeadline(settings);
      const call = this.#client.makeUnaryRequest(
        path,
        toBuffer,
        identity,
        message,
        toMetadata(settings),
        { deadline },
        (error, response) => {
          this.#openCalls.delete(call);
          signal?.removeEventListener("abort", abort);
          if (response !== undefined && error === null) resolve({ kind: "answer", message: response });
          else
            resolve({
              kind: "failed",
              failure: this.#withCertificateHint(toFailure(error, call.getPeer(), this.#target, deadline)),
            });
        },
      );
      this.#openCalls.add(call);
      if (signal?.aborted === true) abort();
      else signal?.addEventListener("abort", abort);
    });
  }

  /**
   * Waits for a connection before starting the call, so that a call that ends meanwhile is known to be unsent. grpc-js
   * does not report whether a cancelled call was sent. A refused connection also ends the wait, and the call then fails
   * with the reason.
   */
  #connect(settings: CallSettings): Promise<CallFailure | undefined> {
    const channel = this.#client.getChannel();
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = settings;
    const waitMs = Math.min(timeoutMs, this.#connectTimeoutMs);
    return new Promise((resolve) => {
      const unsent = (status: number, message: string) => finish({ status, message, wasSent: false });
      const abort = () => unsent(grpcStatus.CANCELLED, "cancelled before there was a connection");
      const timer = systemClock.after(waitMs, () => {
        if (waitMs === timeoutMs) unsent(grpcStatus.DEADLINE_EXCEEDED, "no connection before the deadline");
        else unsent(grpcStatus.UNAVAILABLE, `no connection within ${waitMs} ms`);
      });
      let isEnded = false;
      function finish(failure: CallFailure | undefined): void {
        if (isEnded) return;
        isEnded = true;
        timer.cancel();
        signal?.removeEventListener("abort", abort);
        resolve(failure);
      }
      function checkState(): void {
        if (isEnded) return;
        const state = channel.getConnectivityState(false);
        // Asking a closed channel to connect would revive it.
        if (state === connectivityState.IDLE) channel.getConnectivityState(true);
        if (state === connectivityState.IDLE || state === connectivityState.CONNECTING) {
          channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, checkState);
        } else finish(undefined);
      }
      if (signal?.aborted === true) return abort();
      signal?.addEventListener("abort", abort, { once: true });
      checkState();
    });
  }

  #read(
    call: ClientReadableStream<Uint8Array>,
    { signal, deadline }: Pick<CallSettings, "signal"> & { deadline: number },
    handlers: StreamHandlers,
  ): ReadStream {
    const abort = () => call.cancel();
    let isEnded = false;
    const end = (failure: CallFailure | undefined) => {
      if (isEnded) return;
      isEnded = true;
      this.#openCalls.delete(call);
      signal?.removeEventListener("abort", abort);
      handlers.onEnd(failure);
    };
    this.#openCalls.add(call);
    call.on("data", (message: Uint8Array) => {
      if (!isEnded) handlers.onMessage(message);
    });
    // Messages that are still buffered when an error arrives are dropped, as if the stream had broken a moment earlier.
    call.on("error", (error: ServiceError) =>
      end(this.#withCertificateHint(toFailure(error, call.getPeer(), this.#target, deadline))),
    );
    call.on("end", () => end(undefined));
    if (signal?.aborted === true) abort();
    else signal?.addEventListener("abort", abort, { once: true });
    return { pause: () => call.pause(), resume: () => call.resume(), cancel: abort };
  }

  /** A member that refuses the client's certificate may close the connection without a reason. */
  #withCertificateHint(failure: CallFailure): CallFailure {
    const isUnconnected = failure.status === grpcStatus.UNAVAILABLE && !failure.wasSent;
    const certificate = this.#certificate();
    const problem = isUnconnected && certificate && whyClientCertificateFails(certificate, Date.now());
    return problem ? { ...failure, message: `${failure.message} (${problem})` } : failure;
  }
}

function toMetadata(settings: CallSettings): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of settings.metadata) metadata.set(name, value);
  return metadata;
}

function toDeadline(settings: CallSettings): number {
  return settings.timeoutMs === undefined ? Number.POSITIVE_INFINITY : Date.now() + Math.max(0, settings.timeoutMs);
}

/**
 * Converts an error of grpc-js. `getPeer` returns the channel's target until a call has its HTTP/2 stream, and the
 * server's address afterwards. So a call whose peer is still the target has sent nothing.
 */
function toFailure(error: ServiceError | null, peer: string, target: string, deadline: number): CallFailure {
  const wasSent = peer !== target;
  if (error === null) return { status: grpcStatus.INTERNAL, message: "the response has no message", wasSent };
  // A server resets a call at its deadline, and a busy client may read that before its own timer runs.
  if (error.code === grpcStatus.CANCELLED && error.details === "Call cancelled" && Date.now() >= deadline)
    return { status: grpcStatus.DEADLINE_EXCEEDED, message: "context deadline exceeded", wasSent };
  // grpc-js appends the time to a failed connection's cause, so that no two would be equal.
  const message = (error.details ?? error.message).replace(/( \([\dT:.-]+Z\))?\. Resolution note: $/, "");
  // HTTP/2 guarantees that the server has not processed such a stream.
  const isRefused = error.code === grpcStatus.UNAVAILABLE && message === "Stream refused by server";
  return { status: error.code ?? grpcStatus.UNKNOWN, message, wasSent: wasSent && !isRefused };
}

/** A stream that fails because the channel is closed. grpc-js would throw instead. */
function closedStream(handlers: StreamHandlers): DuplexStream {
  queueMicrotask(() => handlers.onEnd(closedFailure));
  const noop = () => {};
  return { pause: noop, resume: noop, cancel: noop, send: noop, endSending: noop };
}
