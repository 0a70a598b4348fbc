import type { Span } from "@opentelemetry/api";
import type { PeerInfo } from "../http2/engine.js";
import type { Metadata } from "./metadata.js";
import type { Status } from "./status.js";

/** The four shapes of a gRPC method. */
export type CallKind = "unary" | "client-stream" | "server-stream" | "bidi";

/** The read-only properties of a call, which are also visible to interceptors. */
export interface CallInfo {
  /** `/package.Service/Method`. */
  readonly path: string;
  readonly kind: CallKind;
  /** The request metadata, including `:authority`. */
  readonly metadata: Metadata;
  readonly peer: PeerInfo;
  /** Monotonic moment at which the call is cancelled with DEADLINE_EXCEEDED, or undefined. */
  readonly deadlineMs: number | undefined;
  /** The server span, when this call is traced. */
  readonly span: Span | undefined;
  /** Free for the handler's per-call state, which saves it a map from call to state. */
  context: unknown;
}

/** The server side of a call of any kind. Nothing is sent after the call has ended or was cancelled. */
export interface ServerCall extends CallInfo {
  /** True once the call has ended or was cancelled. */
  readonly isOver: boolean;
  /** Sets the metadata of the response headers. Must be called before the first message is sent. */
  setHead(metadata: Metadata): void;
  /** Ends the call with a status other than OK. */
  fail(status: Status, trailers?: Metadata): void;
  /**
   * Registers a callback that runs once if the client resets the call, the connection closes or the deadline passes. A
   * handler that registers one must stop its work then. Otherwise a cancelled call counts against the stream limit
   * until `reply` or `fail` is called, or for at most the listener's limit `cancelledWorkMs`.
   */
  onCancel(callback: () => void): void;
  /**
   * Sends the next chunk of a message that is too large to hold in memory. `restBytes` more bytes of the message
   * must follow before anything else is sent. A unary call then finishes with `end`.
   * @returns false if the unsent bytes exceed the high-water mark. The handler must then wait for `onDrain`.
   */
  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean;
  /** Registers a callback for when, after a send returned false, the unsent bytes fall to half the high-water mark. */
  onDrain(callback: () => void): void;
  /** Ends the call with OK after all that was sent. */
  end(trailers?: Metadata): void;
}

/** A call with one request message and one reply. */
export interface UnaryCall extends ServerCall {
  /**
   * The spare bytes before and after the request message in its buffer. Only long messages have any. If this is above
   * 0, the handler may retain the message and write into the spare bytes instead of copying it. Default 0.
   */
  readonly roomAroundMessage?: number;
  /**
   * Ends the call with one message, which must not change afterwards. The responses of one event loop iteration are
   * sent in one write.
   */
  reply(message: Uint8Array, trailers?: Metadata): void;
  /** The same with the message in several parts, which saves putting them together. */
  replyParts(parts: readonly Uint8Array[], trailers?: Metadata): void;
}

/** A call with a stream of messages on at least one side. */
export interface StreamCall extends ServerCall {
  /**
   * Sends one message, which must not change afterwards.
   * @returns false if the unsent bytes exceed the high-water mark. The handler must then wait for `onDrain`.
   */
  send(message: Uint8Array): boolean;
  /** The same with the message in several parts. */
  sendParts(parts: readonly Uint8Array[]): boolean;
  /** Sends the response headers now, before any message. */
  sendHead(): void;
  /**
   * Registers the message callback, which starts the reading. If the `GrpcServices` were created with
   * `borrowsMessages`, a message is a view of the read buffer and is valid only during the callback.
   */
  onMessage(callback: (message: Uint8Array) => void): void;
  /** Registers a callback for when the client has half-closed and all its messages have been delivered. */
  onHalfClose(callback: () => void): void;
  /** Stops delivering messages, so that flow control eventually blocks the client. */
  pauseReading(): void;
  resumeReading(): void;
  /** Bytes that wait for the client's window or the socket. */
  readonly queuedBytes: number;
}

/**
 * Called synchronously while the socket's input is parsed. With the option `borrowsMessages` of `GrpcServices`,
 * `message` is valid only during the callback.
 */
export type UnaryHandler = (call: UnaryCall, message: Uint8Array) => void;
/** One request message, many replies. */
export type ServerStreamHandler = (call: StreamCall, message: Uint8Array) => void;
/** Handles a client-streaming or bidirectional call. Called when the request headers have arrived. */
export type StreamHandler = (call: StreamCall) => void;
/** Runs before a call's handler, and rejects the call by returning a status. */
export type Interceptor = (call: CallInfo) => Status | undefined;
/** Called when a call ends. `response` holds the parts of the response message of a successful unary call. */
export type HandledListener = (
  call: CallInfo,
  code: number,
  startedMs: number,
  response: readonly Uint8Array[] | undefined,
) => void;
