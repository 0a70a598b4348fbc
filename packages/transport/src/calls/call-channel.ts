import type { Duplex } from "node:stream";
import { checkBytes, checkType, type Clock } from "@quorate/common";
import { checkNumber, invalidArgument, messageOf, withCode } from "@quorate/common/internal";
import { Code } from "../grpc/status.js";
import { answerWindowDefault, CallConnection, type CallPings } from "./call-connection.js";
import type { CallOutcome, CallRequest, StreamRequest } from "./call-outcome.js";
import { describeLoss, type LostConnection } from "./lost-connection.js";
import { RequestHeads } from "./request-head.js";
import { type CallStream, type CallStreamEvents, RunningStream } from "./running-stream.js";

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
  readonly #heads: RequestHeads;
  readonly #connections = new Set<CallConnection>();
  #connecting: Promise<CallConnection> | undefined;
  #giveUp: ((reason: string) => void) | undefined;
  #isClosed = false;

  constructor(options: CallChannelOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#heads = new RequestHeads(options);
  }

  async call(request: CallRequest): Promise<CallOutcome> {
    checkRequest(request);
    checkBytes(request.message, "request.message");
    const unsent = (status: number, message: string): CallOutcome => {
      return { kind: "failed", failure: { status, message, wasSent: false } };
    };
    if (this.#isClosed) return unsent(Code.Unavailable, closedHere);
    const open = this.#open();
    if (open !== undefined) return open.call(request);
    const startMs = this.#clock.monotonicMs();
    const { signal, timeoutMs } = request;
    for (;;) {
      let fresh: CallConnection;
      try {
        fresh = await this.#connect();
      } catch (error) {
        return unsent(Code.Unavailable, messageOf(error));
      }
      if (signal?.aborted === true) return unsent(Code.Canceled, "cancelled before there was a connection");
      const leftMs = timeoutMs === undefined ? undefined : timeoutMs - (this.#clock.monotonicMs() - startMs);
      if (leftMs !== undefined && leftMs <= 0) {
        return unsent(Code.DeadlineExceeded, "no connection before the deadline");
      }
      const connection = this.#open();
      if (connection !== undefined) return connection.call({ ...request, timeoutMs: leftMs });
      // Earlier calls may have used up the new connection's stream limit, in which case we connect again. If it has no
      // calls, another connection would not help.
      if (fresh.isIdle) return unsent(Code.Unavailable, fresh.refusal);
    }
  }

  stream(request: StreamRequest, events: CallStreamEvents): CallStream {
    checkRequest(request);
    const stream = new RunningStream(events, { messageBytesMax: this.#options.answerBytesMax });
    const open = this.#open();
    if (open === undefined) void this.#begin(stream, request);
    else open.open(stream, request);
    return stream;
  }

  close(): void {
    this.#isClosed = true;
    this.#giveUp?.(closedHere);
    for (const connection of [...this.#connections]) connection.fail(closedHere);
  }

  async #begin(stream: RunningStream, request: StreamRequest): Promise<void> {
    try {
      const fresh = await this.#connect();
      if (stream.isOver) return;
      const connection = this.#open();
      if (connection !== undefined) return connection.open(stream, request);
      if (!fresh.isIdle) return await this.#begin(stream, request); // Other calls have used up its stream limit.
      throw withCode("transport/refused", new Error(fresh.refusal));
    } catch (error) {
      const message = messageOf(error);
      stream.fail({ status: Code.Unavailable, message, wasSent: false });
    }
  }

  #open(): CallConnection | undefined {
    for (const connection of this.#connections) if (connection.hasRoom) return connection;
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
    const { connect, connectTimeoutMs, answerBytesMax, pings } = this.#options;
    const { describe = describeLoss, answerWindow = answerWindowDefault } = this.#options;
    if (this.#isClosed) return Promise.reject(withCode("transport/closed", new Error(closedHere)));
    return new Promise((resolve, reject) => {
      const over = new AbortController();
      let connection: CallConnection | undefined;
      const end = (reason: string): void => {
        timer.cancel();
        this.#giveUp = undefined;
        reject(withCode("transport/unreachable", new Error(reason)));
        over.abort();
        connection?.fail(reason);
      };
      this.#giveUp = end;
      const late = (): void => end(describe({ kind: "late", afterMs: connectTimeoutMs }));
      const timer = this.#clock.after(connectTimeoutMs, late);
      const begin = (socket: Duplex): void => {
        if (over.signal.aborted) return void socket.destroy();
        const opened = new CallConnection(socket, {
          ...{ heads: this.#heads, answerBytesMax, answerWindow, pings, describe, clock: this.#clock },
          onReady: () => {
            timer.cancel();
            this.#giveUp = undefined;
            resolve(opened);
          },
          onFull: (reason) => {
            timer.cancel();
            reject(withCode("transport/unreachable", new Error(reason)));
          },
        });
        connection = opened;
        this.#connections.add(opened);
        // After a GOAWAY it takes no new calls, but `close` must still reach those that run.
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
      connect(over.signal).then(begin, failed);
    });
  }
}

const closedHere = "the connection was closed by this client";
