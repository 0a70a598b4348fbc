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
import type { GrpcServices, HandledRoute } from "./registry.js";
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
  /** Receives a chunk from `CallEnd.sendPiece`. If absent, the chunks are collected and passed to `message`. */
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
  /** As in `ListenerOptions`. */
  tracesRoots?: boolean;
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
        : new CallTracing({ tracesRoots: options.tracesRoots === true }, { tracer: ports.tracer });
  }

  /**
   * Begins a call. It may be over before this returns. A path that no service has ends it with
   * UNIMPLEMENTED.
   */
  call(path: string, origin: LocalOrigin, replies: LocalReplies): LocalCall {
    const found = this.options.services.find(path);
    if ("code" in found) {
      replies.end(found);
      return overCall;
    }
    const call = new LocalExchange(found, origin, replies, this);
    call.begin();
    return call;
  }
}

const overCall: LocalCall = {
  request: () => true,
  onReading: () => {},
  halfClose: () => {},
  resume: () => {},
  cancel: () => {},
};

/** Both sides of one local call. */
class LocalExchange implements UnaryCall, StreamCall, LocalCall {
  readonly route: HandledRoute;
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
  #waiting: Uint8Array[] = [];
  #pieces: Uint8Array[] = [];
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  #onCancel: (() => void) | undefined;
  #onDrain: (() => void) | undefined;
  #onReading: (() => void) | undefined;

  constructor(route: HandledRoute, origin: LocalOrigin, replies: LocalReplies, caller: LocalCaller) {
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
    this.#guarded(() => {
      const refusal = options.services.refusalOf(this);
      if (refusal !== undefined) this.fail(refusal);
    });
    if (this.#isOver) return;
    const { timeoutMs } = this.#origin;
    if (timeoutMs !== undefined) {
      if (timeoutMs <= 0) return this.#expire();
      this.#timer = ports.clock.after(timeoutMs, () => this.#expire());
    }
    if (this.#hasOneRequest) return;
    this.#isDispatched = true;
    this.#guarded(() => (this.route.handler as StreamHandler)(this));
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
    else if (this.#onMessage === undefined || this.#isPaused) this.#waiting.push(copyBytes(message));
    else this.#hand(this.#forHandler(message));
    return !this.#isPaused && this.#waiting.length === 0;
  }

  #forHandler(message: Uint8Array): Uint8Array {
    return this.route.borrowsMessages ? message : copyBytes(message);
  }

  #dispatch(message: Uint8Array): void {
    if (this.#isDispatched) return this.fail(severalRequests);
    this.#isDispatched = true;
    this.#guarded(() => (this.route.handler as UnaryHandler & ServerStreamHandler)(this, message));
  }

  #hand(message: Uint8Array): void {
    this.#guarded(() => this.#onMessage?.(message));
  }

  #guarded(run: () => unknown): void {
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
    else this.#feed();
  }

  resume(): void {
    if (!this.#isOver) this.#guarded(() => this.#onDrain?.());
  }

  cancel(): void {
    if (!this.#isOver) this.#drop(Code.Canceled);
  }

  #expire(): void {
    if (this.#isOver) return;
    this.#drop(Code.DeadlineExceeded);
    this.#replies.end(deadlineExceeded);
  }

  /** Ends the call on cancellation or timeout, and notifies the handler. Its further responses are dropped. */
  #drop(code: number): void {
    this.#finish(code);
    this.#guarded(() => this.#onCancel?.());
  }

  /** Delivers the buffered requests, and then the half-close if there was one. */
  #feed(): void {
    if (this.#onMessage !== undefined) {
      while (this.#waiting.length > 0 && !this.#isPaused && !this.#isOver)
        this.#hand(this.#waiting.shift() as Uint8Array);
    }
    if (this.#isOver || this.#isPaused || this.#waiting.length > 0) return;
    if (!this.#isHalfClosed) return this.#onReading?.();
    const run = this.#onHalfClose;
    this.#onHalfClose = undefined;
    if (run !== undefined) this.#guarded(run);
  }

  onMessage(run: (message: Uint8Array) => void): void {
    this.#onMessage = run;
    if (this.#waiting.length > 0) this.#feed();
  }

  onHalfClose(run: () => void): void {
    this.#onHalfClose = run;
    if (this.#isHalfClosed) this.#feed();
  }

  pauseReading(): void {
    this.#isPaused = true;
  }

  resumeReading(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#feed();
  }

  onCancel(run: () => void): void {
    this.#onCancel = run;
  }

  onDrain(run: () => void): void {
    this.#onDrain = run;
  }

  setHead(): void {} // metadata ahead of the answer has no place in what local callers speak

  sendHead(): void {}

  reply(message: Uint8Array): void {
    this.replyParts([message]);
  }

  replyParts(parts: readonly Uint8Array[]): void {
    checkParts(parts);
    if (this.#isOver) return;
    this.#count(parts);
    this.#replies.message(parts);
    this.#end({ code: Code.OK, message: "" }, parts);
  }

  send(message: Uint8Array): boolean {
    return this.sendParts([message]);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    checkParts(parts);
    if (this.#isOver) return true;
    this.#count(parts);
    return this.#replies.message(parts);
  }

  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean {
    checkParts(parts);
    if (this.#isOver) return true;
    if (restBytes === 0) this.route.sent++;
    this.route.sentBytes += lengthOf(parts);
    if (this.#replies.piece !== undefined) return this.#replies.piece(parts, restBytes);
    for (const part of parts) this.#pieces.push(part);
    return restBytes > 0 || this.#replies.message(this.#pieces.splice(0));
  }

  #count(parts: readonly Uint8Array[]): void {
    this.route.sent++;
    this.route.sentBytes += lengthOf(parts);
  }

  end(): void {
    this.#end({ code: Code.OK, message: "" });
  }

  fail(status: Status): void {
    this.#end(status);
  }

  #end(status: Status, answer?: readonly Uint8Array[]): void {
    if (this.#isOver) return;
    this.#finish(status.code, answer);
    this.#replies.end(status);
  }

  #finish(code: number, answer?: readonly Uint8Array[]): void {
    this.#isOver = true;
    if (!this.#isHalfClosed && !this.#hasOneRequest) this.route.requestsEnded++;
    this.#timer?.cancel();
    this.#waiting = [];
    const { handled } = this.route;
    const slot = code < handled.length ? code : Code.Unknown;
    handled[slot] = (handled[slot] as number) + 1;
    if (this.span !== undefined) this.#caller.tracing?.end(this, code);
    this.#caller.options.onHandled?.(this, code, this.#startedMs, answer);
  }
}
