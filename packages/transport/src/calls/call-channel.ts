import type { Duplex } from "node:stream";
import { checkBytes, checkType, type Clock } from "@quorate/common";
import { checkNumber, invalidArgument, messageOf, withCode } from "@quorate/common/internal";
import { Code } from "../grpc/status.js";
import { responseWindowDefault, CallConnection, type CallPings } from "./call-connection.js";
import type { CallOutcome, CallRequest, StreamRequest } from "./call-outcome.js";
import { describeLoss, type LostConnection } from "./lost-connection.js";
import { RequestHeaderEncoder } from "./request-header-encoder.js";
import { type CallStream, type CallStreamEvents, StreamingClientCall } from "./streaming-client-call.js";

/** The address of a server and the settings for calls to it. */
export type CallChannelOptions = Readonly<{
  scheme: "http" | "https";
  /** Host and port, sent as `:authority`. */
  authority: string;
  /** Sent as `user-agent`. */
  userAgent?: string;
  /** Opens a socket, including the TLS handshake, and resolves when it is writable. `signal` aborts the attempt. */
  connect: (signal: AbortSignal) => Promise<Duplex>;
  /** A call that waits for a connection fails after this time. */
  connectTimeoutMs: number;
  /** The maximum size of a response message. A larger one fails its call with RESOURCE_EXHAUSTED. */
  answerBytesMax: number;
  /** The initial flow-control window of each stream, in bytes. The default is 64 MiB. */
  answerWindow?: number;
  pings?: CallPings | undefined;
  /** Formats the reason for a lost connection. The text becomes part of the failed calls' status message. */
  describe?: (lost: LostConnection) => string;
}>;

/** A minimal gRPC client for one server. It sends and receives bytes, and costs much less than a general client. */
export interface CallChannel {
  /** Makes a unary call. A failure resolves as an outcome. The promise rejects only for a wrongly typed argument. */
  call(request: CallRequest): Promise<CallOutcome>;
  /** Opens a bidirectional stream. Messages that are written before there is a connection are queued. */
  stream(request: StreamRequest, events: CallStreamEvents): CallStream;
  close(): void;
}

/** Makes a channel. It connects with the first call, and again when a connection has ended. */
export function createCallChannel(options: CallChannelOptions, ports: { clock: Clock }): CallChannel {
  checkType(options?.connect, "options.connect", "function");
  checkType(options.authority, "options.authority", "string");
  checkNumber(options.connectTimeoutMs, "options.connectTimeoutMs", Number.NEGATIVE_INFINITY);
  checkNumber(options.answerBytesMax, "options.answerBytesMax");
  checkType(ports?.clock, "ports.clock", "object");
  return new Channel(options, ports.clock);
}

function checkRequest(request: StreamRequest): void {
  checkType(request?.path, "request.path", "string");
  if (typeof request.metadata?.get !== "function") invalidArgument("request.metadata", "a Map", request.metadata);
}

class Channel implements CallChannel {
  readonly #options: CallChannelOptions;
  readonly #clock: Clock;
  readonly #headerEncoder: RequestHeaderEncoder;
  readonly #connections = new Set<CallConnection>();
  #connecting: Promise<CallConnection> | undefined;
  #abortConnect: ((reason: string) => void) | undefined;
  #isClosed = false;

  constructor(options: CallChannelOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#headerEncoder = new RequestHeaderEncoder(options);
  }

  async call(request: CallRequest): Promise<CallOutcome> {
    checkRequest(request);
    checkBytes(request.message, "request.message");
    const unsentFailure = (status: number, message: string): CallOutcome => {
      return { kind: "failed", failure: { status, message, wasSent: false } };
    };
    if (this.#isClosed) return unsentFailure(Code.Unavailable, closedByClientMessage);
    const open = this.#availableConnection();
    if (open !== undefined) return open.call(request);
    const startMs = this.#clock.monotonicMs();
    const { signal, timeoutMs } = request;
    for (;;) {
      let newConnection: CallConnection;
      try {
        newConnection = await this.#connect();
      } catch (error) {
        return unsentFailure(Code.Unavailable, messageOf(error));
      }
      if (signal?.aborted === true) return unsentFailure(Code.Canceled, "cancelled before there was a connection");
      const remainingMs = timeoutMs === undefined ? undefined : timeoutMs - (this.#clock.monotonicMs() - startMs);
      if (remainingMs !== undefined && remainingMs <= 0) {
        return unsentFailure(Code.DeadlineExceeded, "no connection before the deadline");
      }
      const connection = this.#availableConnection();
      if (connection !== undefined) return connection.call({ ...request, timeoutMs: remainingMs });
      // Earlier calls may have used up the new connection's stream limit, in which case we connect again. If it has no
      // calls, another connection would not help.
      if (newConnection.isIdle) return unsentFailure(Code.Unavailable, newConnection.unavailableReason);
    }
  }

  stream(request: StreamRequest, events: CallStreamEvents): CallStream {
    checkRequest(request);
    const stream = new StreamingClientCall(events, { messageBytesMax: this.#options.answerBytesMax });
    const open = this.#availableConnection();
    if (open === undefined) void this.#openWhenConnected(stream, request);
    else open.open(stream, request);
    return stream;
  }

  close(): void {
    this.#isClosed = true;
    this.#abortConnect?.(closedByClientMessage);
    for (const connection of [...this.#connections]) connection.fail(closedByClientMessage);
  }

  async #openWhenConnected(stream: StreamingClientCall, request: StreamRequest): Promise<void> {
    try {
      const newConnection = await this.#connect();
      if (stream.isOver) return;
      const connection = this.#availableConnection();
      if (connection !== undefined) return connection.open(stream, request);
      if (!newConnection.isIdle) return await this.#openWhenConnected(stream, request); // Other calls have used up its stream limit.
      throw withCode("transport/refused", new Error(newConnection.unavailableReason));
    } catch (error) {
      const message = messageOf(error);
      stream.fail({ status: Code.Unavailable, message, wasSent: false });
    }
  }

  #availableConnection(): CallConnection | undefined {
    for (const connection of this.#connections) if (connection.hasCapacity) return connection;
    return undefined;
  }

  /** Concurrent callers share one connection attempt. */
  #connect(): Promise<CallConnection> {
    this.#connecting ??= this.#attempt().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  #attempt(): Promise<CallConnection> {
    const { connect, connectTimeoutMs, answerBytesMax: responseBytesMax, pings } = this.#options;
    const { describe = describeLoss, answerWindow: responseWindow = responseWindowDefault } = this.#options;
    if (this.#isClosed) return Promise.reject(withCode("transport/closed", new Error(closedByClientMessage)));
    return new Promise((resolve, reject) => {
      const connectAbort = new AbortController();
      let connection: CallConnection | undefined;
      // Abandons this connection attempt.
      const end = (reason: string): void => {
        timer.cancel();
        this.#abortConnect = undefined;
        reject(withCode("transport/unreachable", new Error(reason)));
        connectAbort.abort();
        connection?.fail(reason);
      };
      this.#abortConnect = end;
      const onTimeout = (): void => end(describe({ kind: "late", afterMs: connectTimeoutMs }));
      const timer = this.#clock.after(connectTimeoutMs, onTimeout);
      const onConnected = (socket: Duplex): void => {
        if (connectAbort.signal.aborted) return void socket.destroy();
        const opened = new CallConnection(socket, {
          ...{
            headerEncoder: this.#headerEncoder,
            responseBytesMax,
            responseWindow,
            pings,
            describe,
            clock: this.#clock,
          },
          onReady: () => {
            timer.cancel();
            this.#abortConnect = undefined;
            resolve(opened);
          },
          onDraining: (reason) => {
            timer.cancel();
            reject(withCode("transport/unreachable", new Error(reason)));
          },
        });
        connection = opened;
        this.#connections.add(opened);
        // After a GOAWAY the connection takes no new calls, but `close` must still reach its running ones.
        socket.once("close", () => this.#connections.delete(opened));
      };
      const failed = (error: unknown): void => {
        end(
          describe({
            kind: "failed",
            error: error instanceof Error ? error : withCode("transport/unreachable", new Error(String(error))),
          }),
        );
      };
      connect(connectAbort.signal).then(onConnected, failed);
    });
  }
}

const closedByClientMessage = "the connection was closed by this client";
