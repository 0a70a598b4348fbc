import type { Span } from "@opentelemetry/api";
import type { Clock, Logger, Timer, Tracer } from "@quorate/common";
import { copyBytes } from "@quorate/common/internal";
import type { PeerInfo } from "../http2/engine.js";
import type {
  HandledListener,
  CallKind,
  ServerStreamHandler,
  StreamCall,
  StreamHandler,
  UnaryCall,
  UnaryHandler,
} from "./call.js";
import { handlerFailure, isPromise } from "./handler-failure.js";
import { checkParts, lengthOf } from "./message-writer.js";
import type { Metadata } from "./metadata.js";
import type { GrpcServices, RouteWithHandler } from "./registry.js";
import { Code, type Status } from "./status.js";
import { CallTracing } from "./tracing.js";
import { deadlineExceeded, messageTooLarge, noRequest, severalRequests } from "./violations.js";

/** The caller's identity, metadata and timeout. */
export type LocalOrigin = Readonly<{
  metadata: Metadata;
  peer: PeerInfo;
  /** Milliseconds after which the call is cancelled with DEADLINE_EXCEEDED; undefined: never. */
  timeoutMs: number | undefined;
  /** The span of an enclosing call. A `LocalCaller` without a tracer passes it to the handler and does not end it. */
  span?: Span | undefined;
}>;

/** Receives the responses of a local call. */
export interface LocalReplies {
  /** Receives one message in immutable parts. @returns false to pause the handler until `LocalCall.resume`. */
  message(parts: readonly Uint8Array[]): boolean;
  /** Receives a chunk from `ServerCall.sendPiece`. If absent, the chunks are collected and passed to `message`. */
  piece?(parts: readonly Uint8Array[], restBytes: number): boolean;
  /** The call is over; nothing comes after this. Not called after `cancel`. */
  end(status: Status): void;
}

/** The caller's side of a call. */
export interface LocalCall {
  /**
   * Sends one message; it may change afterwards.
   * @returns false when the handler wants no more until `onReading` runs.
   */
  request(message: Uint8Array): boolean;
  /** Registers a callback for when the handler resumes reading after `request` returned false. */
  onReading(run: () => void): void;
  /** Ends the stream of requests. */
  halfClose(): void;
  /** Signals that the caller can accept responses again. */
  resume(): void;
  /** Cancels the call. The handler sees the same as when a client disconnects. */
  cancel(): void;
}

/** The methods and limits of local calls. */
export type LocalCallerOptions = Readonly<{
  services: GrpcServices;
  /** The maximum size of a request message. A larger one fails the call with RESOURCE_EXHAUSTED. */
  maxReceiveBytes: number;
  /** If true, a call without a `traceparent` may start a new trace, as the tracer's sampler decides. */
  tracesRoots?: boolean;
  /** Called at the end of each call. */
  onHandled?: HandledListener;
}>;

/** The injected dependencies of local calls. */
export type LocalCallerPorts = Readonly<{ clock: Clock; logger: Logger; tracer?: Tracer }>;

/**
 * Calls methods from inside the process, for callers that do not speak gRPC. Interceptors, counts,
 * traces, limits and deadlines are those of a call over the network: a method cannot tell the
 * difference.
 */
export class LocalCaller {
  readonly options: LocalCallerOptions;
  readonly ports: LocalCallerPorts;
  readonly tracing: CallTracing | undefined;

  constructor(options: LocalCallerOptions, ports: LocalCallerPorts) {
    this.options = options;
    this.ports = ports;
    this.tracing =
      ports.tracer === undefined
        ? undefined
        : new CallTracing({ tracesRoots: options.tracesRoots === true }, { tracer: ports.tracer, clock: ports.clock });
  }

  /**
   * Begins a call. It may be over before this returns. A path that no service has ends it with
   * UNIMPLEMENTED.
   */
  call(path: string, origin: LocalOrigin, replies: LocalReplies): LocalCall {
    const found = this.options.services.find(path);
    if ("code" in found) {
      replies.end(found);
      return endedCall;
    }
    const call = new LocalExchange(found, origin, replies, this);
    call.begin();
    return call;
  }
}

const endedCall: LocalCall = {
  request: () => true,
  onReading: () => {},
  halfClose: () => {},
  resume: () => {},
  cancel: () => {},
};

/** Both sides of one local call. */
class LocalExchange implements UnaryCall, StreamCall, LocalCall {
  readonly route: RouteWithHandler;
  readonly deadlineMs: number | undefined;
  context: unknown = undefined;
  span: Span | undefined = undefined;
  readonly #origin: LocalOrigin;
  readonly #replies: LocalReplies;
  readonly #caller: LocalCaller;
  readonly #startedMs: number;
  #timer: Timer | undefined;
  #isOver = false;
  #isDispatched = false;
  #isHalfClosed = false;
  #isPaused = false;
  /** Requests that arrived while the handler was not reading. At most one, unless the caller ignores backpressure. */
  #unreadMessages: Uint8Array[] = [];
  /** The chunks of an unfinished response, collected for a caller that has no `piece` callback. */
  #chunks: Uint8Array[] = [];
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  #onCancel: (() => void) | undefined;
  #onDrain: (() => void) | undefined;
  #onReading: (() => void) | undefined;

  constructor(route: RouteWithHandler, origin: LocalOrigin, replies: LocalReplies, caller: LocalCaller) {
    this.route = route;
    this.#origin = origin;
    if (caller.tracing === undefined) this.span = origin.span;
    this.#replies = replies;
    this.#caller = caller;
    this.#startedMs = caller.ports.clock.monotonicMs();
    this.deadlineMs = origin.timeoutMs === undefined ? undefined : this.#startedMs + origin.timeoutMs;
    route.started++;
  }

  get path(): string {
    return this.route.path;
  }

  get kind(): CallKind {
    return this.route.kind;
  }

  get metadata(): Metadata {
    return this.#origin.metadata;
  }

  get peer(): PeerInfo {
    return this.#origin.peer;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get queuedBytes(): number {
    return 0; // Responses are passed to the caller at once and never queue here.
  }

  get #hasOneRequest(): boolean {
    return this.route.kind === "unary" || this.route.kind === "server-stream";
  }

  /**
   * Runs the interceptors and starts the deadline timer. For a call with a request stream it also starts the handler.
   */
  begin(): void {
    const { options, ports, tracing } = this.#caller;
    tracing?.begin(this);
    this.#invokeCallback(() => {
      const rejection = options.services.runInterceptors(this);
      if (rejection !== undefined) this.fail(rejection);
    });
    if (this.#isOver) return;
    const { timeoutMs } = this.#origin;
    if (timeoutMs !== undefined) {
      if (timeoutMs <= 0) return this.#expire();
      this.#timer = ports.clock.after(timeoutMs, () => this.#expire());
    }
    if (this.#hasOneRequest) return;
    this.#isDispatched = true;
    this.#invokeCallback(() => (this.route.handler as StreamHandler)(this));
  }

  request(message: Uint8Array): boolean {
    if (this.#isOver) return true;
    const { maxReceiveBytes } = this.#caller.options;
    if (message.length > maxReceiveBytes) {
      this.fail(messageTooLarge(message.length, maxReceiveBytes));
      return true;
    }
    this.route.received++;
    this.route.receivedBytes += message.length;
    if (this.#hasOneRequest) this.#dispatch(this.#forHandler(message));
    else if (this.#onMessage === undefined || this.#isPaused) this.#unreadMessages.push(copyBytes(message));
    else this.#deliver(this.#forHandler(message));
    return !this.#isPaused && this.#unreadMessages.length === 0;
  }

  /** Copies a message, unless the handler has agreed to use it only during its call (`borrowsMessages`). */
  #forHandler(message: Uint8Array): Uint8Array {
    return this.route.borrowsMessages ? message : copyBytes(message);
  }

  #dispatch(message: Uint8Array): void {
    if (this.#isDispatched) return this.fail(severalRequests);
    this.#isDispatched = true;
    this.#invokeCallback(() => (this.route.handler as UnaryHandler & ServerStreamHandler)(this, message));
  }

  #deliver(message: Uint8Array): void {
    this.#invokeCallback(() => this.#onMessage?.(message));
  }

  #invokeCallback(run: () => unknown): void {
    try {
      const result = run();
      if (isPromise(result)) result.then(undefined, (error) => this.#failWith(error));
    } catch (error) {
      this.#failWith(error);
    }
  }

  #failWith(error: unknown): void {
    this.fail(handlerFailure(error, this.path, this.#caller.ports.logger));
  }

  onReading(run: () => void): void {
    this.#onReading = run;
  }

  halfClose(): void {
    if (!this.#isHalfClosed && !this.#isOver && !this.#hasOneRequest) this.route.requestsEnded++;
    this.#isHalfClosed = true;
    if (this.#hasOneRequest && !this.#isDispatched) this.fail(noRequest);
    else this.#deliverUnread();
  }

  resume(): void {
    if (!this.#isOver) this.#invokeCallback(() => this.#onDrain?.());
  }

  cancel(): void {
    if (!this.#isOver) this.#abort(Code.Canceled);
  }

  #expire(): void {
    if (this.#isOver) return;
    this.#abort(Code.DeadlineExceeded);
    this.#replies.end(deadlineExceeded);
  }

  /** Ends the call on cancellation or timeout, and notifies the handler. Its further responses are dropped. */
  #abort(code: number): void {
    this.#finish(code);
    this.#invokeCallback(() => this.#onCancel?.());
  }

  /** Delivers the buffered requests, and then the half-close if there was one. */
  #deliverUnread(): void {
    if (this.#onMessage !== undefined) {
      while (this.#unreadMessages.length > 0 && !this.#isPaused && !this.#isOver)
        this.#deliver(this.#unreadMessages.shift() as Uint8Array);
    }
    if (this.#isOver || this.#isPaused || this.#unreadMessages.length > 0) return;
    if (!this.#isHalfClosed) return this.#onReading?.();
    const run = this.#onHalfClose;
    this.#onHalfClose = undefined;
    if (run !== undefined) this.#invokeCallback(run);
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#onMessage = callback;
    if (this.#unreadMessages.length > 0) this.#deliverUnread();
  }

  onHalfClose(callback: () => void): void {
    this.#onHalfClose = callback;
    if (this.#isHalfClosed) this.#deliverUnread();
  }

  pauseReading(): void {
    this.#isPaused = true;
  }

  resumeReading(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliverUnread();
  }

  onCancel(callback: () => void): void {
    this.#onCancel = callback;
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  setHead(): void {} // Local callers have no use for response headers.

  sendHead(): void {}

  reply(message: Uint8Array): void {
    this.replyParts([message]);
  }

  replyParts(parts: readonly Uint8Array[]): void {
    checkParts(parts);
    if (this.#isOver) return;
    this.#countSent(parts);
    this.#replies.message(parts);
    this.#end({ code: Code.OK, message: "" }, parts);
  }

  send(message: Uint8Array): boolean {
    return this.sendParts([message]);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    checkParts(parts);
    if (this.#isOver) return true;
    this.#countSent(parts);
    return this.#replies.message(parts);
  }

  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean {
    checkParts(parts);
    if (this.#isOver) return true;
    if (restBytes === 0) this.route.sent++;
    this.route.sentBytes += lengthOf(parts);
    if (this.#replies.piece !== undefined) return this.#replies.piece(parts, restBytes);
    for (const part of parts) this.#chunks.push(part);
    return restBytes > 0 || this.#replies.message(this.#chunks.splice(0));
  }

  #countSent(parts: readonly Uint8Array[]): void {
    this.route.sent++;
    this.route.sentBytes += lengthOf(parts);
  }

  end(): void {
    this.#end({ code: Code.OK, message: "" });
  }

  fail(status: Status): void {
    this.#end(status);
  }

  #end(status: Status, response?: readonly Uint8Array[]): void {
    if (this.#isOver) return;
    this.#finish(status.code, response);
    this.#replies.end(status);
  }

  #finish(code: number, response?: readonly Uint8Array[]): void {
    this.#isOver = true;
    if (!this.#isHalfClosed && !this.#hasOneRequest) this.route.requestsEnded++;
    this.#timer?.cancel();
    this.#unreadMessages = [];
    // The method's counts of ended calls, by status code.
    const { handled } = this.route;
    const slot = code < handled.length ? code : Code.Unknown;
    handled[slot] = (handled[slot] as number) + 1;
    if (this.span !== undefined) this.#caller.tracing?.end(this, code);
    this.#caller.options.onHandled?.(this, code, this.#startedMs, response);
  }
}
