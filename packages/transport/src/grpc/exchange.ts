import type { Span } from "@opentelemetry/api";
import { assert, checkInteger, checkType } from "@quorate/common";
import { copyBytes } from "@quorate/common/internal";
import type { PeerInfo } from "../http2/engine.js";
import { ErrorCode } from "../http2/protocol.js";
import type { RequestHead } from "../http2/request-head.js";
import { type Stream, type StreamConsumer, throttledWindowBytes } from "../http2/stream.js";
import type { WheelEntry } from "../timing-wheel.js";
import type { CallKind, ServerStreamHandler, StreamCall, StreamHandler, UnaryCall, UnaryHandler } from "./call.js";
import { isPromise } from "./handler-failure.js";
import { MessageReader, type MessageSink } from "./message-reader.js";
import { checkParts, lengthOf, writeResponse, writeMessage, writePrefix } from "./message-writer.js";
import type { Metadata } from "./metadata.js";
import type { RouteWithHandler } from "./registry.js";
import { Code, type Status } from "./status.js";
import { UnreadBody } from "./unread-body.js";
import {
  truncatedMessage,
  deadlineExceeded,
  noRequest,
  severalRequests,
  stalledRequest,
  tooMuchUnfinished,
  tooMuchUnread,
} from "./violations.js";
import { responseHeaderBlock, isPlainOk, trailerFields, trailersOnlyBlock } from "./trailers.js";

/** What the exchanges of a listener share. */
export interface ExchangeHost {
  /** Converts a handler's exception to a status. Rethrows assertion failures, which must end the process. */
  failureOf(error: unknown, route: RouteWithHandler): Status;
  /** Called when the single request of a call with a span is complete. */
  onTracedRequest(span: Span): void;
  /** Called when a call ends. Undefined unless tracing or an `onHandled` listener is configured. */
  readonly onEnded: ((exchange: Exchange, code: number, response?: readonly Uint8Array[]) => void) | undefined;
}

const emptyBuffer = Buffer.alloc(0);
// Arguments of `Stream.endMessage`. A call's single request occupies memory until the call ends. A message of a request
// stream stops counting as soon as it is delivered.
const keepMemoryGrant = { isHandled: true };
const dropMemoryGrant = { isHandled: false };
/** Cancelling a call that has been open this long does not count towards a rapid reset attack (CVE-2023-44487). */
const establishedMs = 100;
/** The same holds for a call with a timeout up to this: a busy server may read its request and its reset together. */
const shortTimeoutMs = 1000;

/**
 * The server side of one gRPC call of any kind, which handlers see as `UnaryCall` or `StreamCall`. It is a single
 * class, so that a unary call allocates one object beside its stream and no closures.
 *
 * Memory is bounded by admission control (`Admission`): a request message that is larger than its stream's
 * flow-control window gets more window only once the listener has granted memory for all of it.
 */
export class Exchange implements StreamConsumer, MessageSink, WheelEntry, UnaryCall, StreamCall {
  readonly route: RouteWithHandler;
  readonly stream: Stream;
  readonly deadlineMs: number | undefined;
  /** The monotonic time at which the request headers arrived. */
  readonly startedMs: number;
  context: unknown = undefined;
  span: Span | undefined = undefined;
  // The fields of `WheelEntry`, which make this object its own deadline timer.
  expiresMs = 0;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  wheelSlot = -1;
  private readonly host: ExchangeHost;
  private readonly head: RequestHead;
  /** True once the call was ended by its handler or failed by the transport. */
  private isEnded = false;
  private isCancelled = false;
  /** True while the call is cancelled but its handler may still run, so that it counts against the stream limit. */
  private isCountedAsCancelledWork = false;
  /** The request message of a unary or server-streaming call, held until the client half-closes. */
  private message: Uint8Array | undefined = undefined;
  /** True once the handler has been called. */
  private isDispatched = false;
  /**
   * The size of this call's request if it is large. Until the call ends, it counts in the listener's total
   * of the memory that running handlers occupy.
   */
  private handledBytes = 0;
  private reader: MessageReader | undefined = undefined;
  private responseMetadata: Metadata | undefined = undefined;
  private cancelCallback: (() => void) | undefined = undefined;
  private drainCallback: (() => void) | undefined = undefined;
  private messageCallback: ((message: Uint8Array) => void) | undefined = undefined;
  private halfCloseCallback: (() => void) | undefined = undefined;
  /** The bytes that remain to be sent of a message that is sent in chunks. */
  private restBytes = 0;
  private isPaused = false;
  /** True while `feed` delivers messages. A callback that resumes reading meanwhile must not reenter it. */
  private isFeeding = false;
  private isInputEnded = false;
  /** Request bytes that arrived while the handler was not reading. */
  private unread: UnreadBody | undefined = undefined;

  constructor(stream: Stream, head: RequestHead, route: RouteWithHandler, host: ExchangeHost) {
    this.stream = stream;
    this.head = head;
    this.route = route;
    this.host = host;
    this.startedMs = stream.connection.nowMs;
    this.deadlineMs = head.timeoutMs === undefined ? undefined : this.startedMs + head.timeoutMs;
    route.started++;
  }

  get path(): string {
    return this.route.path;
  }

  get kind(): CallKind {
    return this.route.kind;
  }

  get metadata(): Metadata {
    return this.head.metadata;
  }

  get peer(): PeerInfo {
    return this.stream.connection.peer;
  }

  get isOver(): boolean {
    return this.isEnded || this.isCancelled;
  }

  /** The spare bytes on each side of the request in its buffer, which let a handler wrap it without a copy. */
  get roomAroundMessage(): number {
    return this.reader === undefined ? 0 : this.reader.padding;
  }

  get queuedBytes(): number {
    return this.stream.queuedBytes;
  }

  /** Starts the deadline timer. For a call with a request stream it also starts the handler. */
  begin(): void {
    if (this.deadlineMs !== undefined && this.deadlineMs <= this.startedMs) return this.onExpire();
    this.watchDeadline();
    const { kind } = this.route;
    if (kind === "bidi" || kind === "client-stream") this.run(emptyBuffer);
  }

  onData(bytes: Buffer, start: number, end: number): void {
    if (this.isOver) return;
    const size = end - start - 5;
    const { stream } = this;
    if (
      stream.isRemoteClosed &&
      this.reader === undefined &&
      this.route.kind === "unary" &&
      size >= 0 &&
      bytes[start] === 0
    ) {
      const isComplete =
        bytes.readUInt32BE(start + 1) === size && size <= stream.connection.engine.limits.maxReceiveBytes;
      // Fast path: this frame holds the whole request.
      if (isComplete) return this.dispatch(this.forHandler(bytes.subarray(start + 5, end)));
    }
    if (this.unread !== undefined || !this.isReading) return this.bufferUnread(bytes, start, end);
    const at = this.feed(bytes, start, end);
    if (at < end && !this.isOver) this.bufferUnread(bytes, at, end);
  }

  private get isReading(): boolean {
    if (this.route.kind === "unary" || this.route.kind === "server-stream") return true;
    return this.messageCallback !== undefined && !this.isPaused;
  }

  /** Parses and delivers messages. @returns the offset of the first byte that was not consumed. */
  private feed(bytes: Buffer, start: number, end: number): number {
    const { stream } = this;
    this.reader ??= new MessageReader(stream.connection, this.head.encoding);
    const { reader } = this;
    const { partialBytes } = reader;
    // While memory is scarce, the buffer of a message without a memory grant grows in small steps.
    reader.growsSlowly = stream.connection.isThrottled && stream.admission !== "admitted";
    this.isFeeding = true;
    const at = reader.read(bytes, start, end, this);
    this.isFeeding = false;
    const { failure } = reader;
    if (failure === undefined && !this.isOver) {
      stream.expectMessage(reader.expectedBytes);
      stream.consumed(partialBytes + at - start - reader.partialBytes);
    }
    if (failure !== undefined) this.fail(failure);
    return at;
  }

  takeMessage(message: Uint8Array, isOwned: boolean): boolean {
    this.countReceived(message);
    this.stream.endMessage(this.messageCallback === undefined ? keepMemoryGrant : dropMemoryGrant);
    if (this.messageCallback !== undefined) {
      this.invokeCallback(this.messageCallback, isOwned ? message : this.forHandler(message));
      return this.isReading && !this.isOver;
    }
    if (this.message !== undefined) {
      this.fail(severalRequests);
    } else if (this.stream.connection.reserveBytes(message.length)) {
      // Hold the message until the client half-closes, which may happen in a later read.
      this.message = isOwned ? message : copyBytes(message);
    } else {
      this.stream.connection.reserveBytes(-message.length);
      this.fail(tooMuchUnfinished);
    }
    return !this.isOver;
  }

  /**
   * Copies a message, unless the handler has agreed to use it only during its call (`borrowsMessages`).
   * @param view part of a buffer that the next read overwrites.
   */
  private forHandler(view: Uint8Array): Uint8Array {
    return this.route.borrowsMessages ? view : copyBytes(view);
  }

  private countReceived(message: Uint8Array): void {
    this.route.received++;
    this.route.receivedBytes += message.length;
  }

  private bufferUnread(bytes: Buffer, start: number, end: number): void {
    this.unread ??= new UnreadBody(this.stream.connection);
    if (!this.unread.append(bytes, start, end)) this.fail(tooMuchUnread);
  }

  private feedUnread(): void {
    const { unread } = this;
    if (this.isFeeding) return;
    if (unread !== undefined && this.isReading && !this.isOver) {
      const at = this.feed(unread.bytes, unread.start, unread.end);
      if (!this.isOver) unread.advance(at - unread.start);
      if (unread.start === unread.end) this.unread = undefined;
    }
    if (this.isInputEnded && this.unread === undefined) this.endInput();
  }

  onEnd(): void {
    this.isInputEnded = true;
    if (hasRequestStream(this.route.kind)) this.route.requestsEnded++;
    if (this.unread === undefined && !this.isFeeding) this.endInput();
  }

  private endInput(): void {
    if (this.isOver) return;
    if (this.reader?.isInsideMessage) return this.fail(truncatedMessage);
    const { kind } = this.route;
    if (kind === "unary" || kind === "server-stream") {
      const { message } = this;
      if (this.isDispatched) return;
      if (message !== undefined) return this.dispatch(message);
      return this.fail(noRequest);
    }
    const { halfCloseCallback } = this;
    if (halfCloseCallback === undefined || (this.messageCallback !== undefined && this.isPaused)) return;
    this.halfCloseCallback = undefined;
    this.invokeCallback(halfCloseCallback, emptyBuffer);
  }

  /** Runs the handler of a call with one request message. */
  private dispatch(message: Uint8Array): void {
    this.isDispatched = true;
    if (this.span !== undefined) this.host.onTracedRequest(this.span);
    if (this.reader === undefined) this.countReceived(message);
    this.dropMessage();
    if (message.length > throttledWindowBytes) {
      const { connection } = this.stream;
      this.handledBytes = message.length;
      connection.engine.counts.handledBytes += message.length;
      connection.throttleIfBusy();
    }
    this.run(message);
  }

  private run(message: Uint8Array): void {
    const { handler } = this.route;
    try {
      if (this.route.kind === "unary" || this.route.kind === "server-stream") {
        this.catchRejection((handler as UnaryHandler & ServerStreamHandler)(this, message));
      } else {
        this.isDispatched = true;
        this.catchRejection((handler as StreamHandler)(this));
      }
    } catch (error) {
      this.fail(this.host.failureOf(error, this.route));
    }
  }

  private invokeCallback(run: (message: Uint8Array) => void, message: Uint8Array): void {
    try {
      this.catchRejection(run(message));
    } catch (error) {
      this.fail(this.host.failureOf(error, this.route));
    }
  }

  private catchRejection(result: unknown): void {
    if (isPromise(result)) result.then(undefined, (error) => this.fail(this.host.failureOf(error, this.route)));
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.messageCallback = callback;
    this.feedUnread();
  }

  onHalfClose(callback: () => void): void {
    this.halfCloseCallback = callback;
    this.feedUnread();
  }

  pauseReading(): void {
    this.isPaused = true;
  }

  resumeReading(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.feedUnread();
  }

  setHead(metadata: Metadata): void {
    this.responseMetadata = metadata;
  }

  sendHead(): void {
    if (this.isOver || this.stream.areHeadersSent) return;
    if (this.responseMetadata === undefined) this.stream.sendGrpcHeaders();
    else this.stream.sendHeaders(responseHeaderBlock(this.responseMetadata), false);
  }

  reply(message: Uint8Array, trailers?: Metadata): void {
    this.replyParts([message], trailers);
  }

  replyParts(parts: readonly Uint8Array[], trailers?: Metadata): void {
    checkParts(parts);
    if (this.isOver) return this.settle(Code.OK);
    this.settle(Code.OK, parts);
    this.countSent(parts);
    if (this.responseMetadata !== undefined) this.stream.sendHeaders(responseHeaderBlock(this.responseMetadata), false);
    if (isPlainOk(trailers)) return writeResponse(this.stream, parts);
    this.stream.sendGrpcHeaders();
    writeMessage(this.stream, parts);
    this.stream.end(trailerFields({ code: Code.OK, message: "" }, trailers));
  }

  send(message: Uint8Array): boolean {
    return this.sendParts([message]);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    checkParts(parts);
    if (this.isOver) return true;
    if (!this.stream.areHeadersSent) this.sendHead();
    this.countSent(parts);
    return writeMessage(this.stream, parts);
  }

  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean {
    checkParts(parts);
    if (this.isOver) return true;
    const { stream, route } = this;
    const length = lengthOf(parts);
    if (this.restBytes === 0) {
      this.sendHead();
      route.sent++;
      writePrefix(stream, length + restBytes);
    } else assert(length + restBytes === this.restBytes, "a message is as long as its first piece has said");
    this.restBytes = restBytes;
    route.sentBytes += length;
    for (const part of parts) stream.write(part);
    return stream.push();
  }

  private countSent(parts: readonly Uint8Array[]): void {
    this.route.sent++;
    this.route.sentBytes += lengthOf(parts);
  }

  onDrain(callback: () => void): void {
    this.drainCallback = callback;
  }

  end(trailers?: Metadata): void {
    if (this.isOver) return this.settle(Code.OK);
    if (!this.stream.areHeadersSent) this.sendHead();
    this.settle(Code.OK);
    if (isPlainOk(trailers)) this.stream.endOk();
    else this.stream.end(trailerFields({ code: Code.OK, message: "" }, trailers));
  }

  fail(status: Status, trailers?: Metadata): void {
    checkInteger(status?.code, "status.code", 0);
    checkType(status.message, "status.message", "string");
    if (this.isOver) return this.settle(status.code);
    this.settle(status.code);
    this.sendStatus(status, trailers);
  }

  private sendStatus(status: Status, trailers: Metadata | undefined): void {
    const { stream } = this;
    if (!stream.areHeadersSent && this.responseMetadata !== undefined)
      stream.sendHeaders(responseHeaderBlock(this.responseMetadata), false);
    if (stream.areHeadersSent) stream.end(trailerFields(status, trailers));
    else stream.sendHeaders(trailersOnlyBlock("200", status, trailers), true);
  }

  onCancel(callback: () => void): void {
    this.cancelCallback = callback;
  }

  /** Marks the call as ended, and releases its timer and its share of the limits. */
  private settle(code: number, response?: readonly Uint8Array[]): void {
    if (this.isEnded) return;
    this.isEnded = true;
    if (this.wheelSlot >= 0) this.stream.connection.engine.deadlines.remove(this);
    if (this.isCancelled) this.stopCounting();
    else this.recordEnd(code, response);
  }

  private recordEnd(code: number, response?: readonly Uint8Array[]): void {
    if (!this.isInputEnded && hasRequestStream(this.route.kind)) this.route.requestsEnded++;
    this.reader?.close();
    this.unread?.drop();
    this.dropMessage();
    this.stream.connection.engine.counts.handledBytes -= this.handledBytes;
    this.stream.releaseMemoryGrant();
    // The method's counts of ended calls, by status code.
    const counts = this.route.handled;
    const slot = code < counts.length ? code : Code.Unknown;
    counts[slot] = (counts[slot] as number) + 1;
    this.host.onEnded?.(this, code, response);
  }

  private dropMessage(): void {
    if (this.message !== undefined) this.stream.connection.reserveBytes(-this.message.length);
    this.message = undefined;
  }

  /** The client has reset the stream or is gone, or the deadline has passed. */
  private cancel(code: number): void {
    if (this.isOver) return;
    const { connection } = this.stream;
    this.isCancelled = true;
    connection.engine.deadlines.remove(this);
    this.recordEnd(code);
    const { cancelCallback } = this;
    if (cancelCallback !== undefined) this.invokeCallback(cancelCallback, emptyBuffer);
    else if (this.isDispatched && !this.isEnded) this.countAsCancelledWork();
  }

  private countAsCancelledWork(): void {
    const { connection } = this.stream;
    const { clock, counts, deadlines, limits } = connection.engine;
    this.isCountedAsCancelledWork = true;
    connection.cancelledWork++;
    counts.cancelledWork++;
    this.expiresMs = clock.monotonicMs() + limits.cancelledWorkMs;
    deadlines.add(this);
  }

  /** Stops counting a cancelled call against the stream limit. */
  private stopCounting(): void {
    if (!this.isCountedAsCancelledWork) return;
    this.isCountedAsCancelledWork = false;
    this.stream.connection.cancelledWork--;
    this.stream.connection.engine.counts.cancelledWork--;
  }

  private watchDeadline(): void {
    if (this.deadlineMs === undefined) return;
    this.expiresMs = this.deadlineMs;
    this.stream.connection.engine.deadlines.add(this);
  }

  onExpire(): void {
    if (this.isCancelled) return this.stopCounting();
    this.cancel(Code.DeadlineExceeded);
    // Go's client reports a status that follows a part of a message as "unexpected EOF", but a reset as its timeout.
    if (this.restBytes > 0) this.stream.reset(ErrorCode.CANCEL);
    else this.sendStatus(deadlineExceeded, undefined);
  }

  /** A client's timer starts before ours, so its reset arrives just ahead of our deadline. That counts as a timeout. */
  onAbort(): void {
    const { timeoutMs = Number.POSITIVE_INFINITY } = this.head;
    const waitedMs = this.stream.connection.engine.clock.monotonicMs() - this.startedMs;
    this.cancel(waitedMs >= 0.9 * timeoutMs ? Code.DeadlineExceeded : Code.Canceled);
  }

  /** Fails a call whose client has stalled in the middle of a large message while others wait for its memory. */
  onEvict(): void {
    const { engine, peer } = this.stream.connection;
    engine.limitLog.streamClosed("stalledRequestMs", peer, stalledRequest.message);
    this.fail(stalledRequest);
  }

  /** Whether a reset at this time is normal client behaviour, which does not count towards the limit on resets. */
  isCancelOrdinary(nowMs: number): boolean {
    const { timeoutMs } = this.head;
    return nowMs - this.startedMs >= establishedMs || (timeoutMs !== undefined && timeoutMs <= shortTimeoutMs);
  }

  onWritable(): void {
    if (this.drainCallback !== undefined) this.invokeCallback(this.drainCallback, emptyBuffer);
  }
}

function hasRequestStream(kind: CallKind): boolean {
  return kind === "bidi" || kind === "client-stream";
}
