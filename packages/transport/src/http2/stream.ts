import { free } from "@quorate/common";
import { encodeHeaders } from "../hpack/hpack-encoder.js";
import type { AdmissionCandidate, Sender } from "./admission.js";
import type { Engine, PeerInfo } from "./engine.js";
import type { Output, ResponseHeaderBlocks } from "./output.js";
import { ErrorCode, Flag, FrameType } from "./protocol.js";
import { unpinned } from "./queued-memory.js";

/** Chunks that are written together mostly share their buffers, so those of a longer write are not worth copying. */
const copiedBytesMax = 16_384;

/**
 * The initial window while the listener is short of memory and throttles a connection. Requests that fit are never
 * delayed.
 */
export const throttledWindowBytes = 1024;

/** Receives the input of one stream. The methods are called while a read is parsed, and must not throw. */
export interface StreamConsumer {
  /**
   * Receives `bytes[start, end)` of the body, which are valid only during the call. The consumer replenishes the window
   * with `stream.consumed`.
   */
  onData(bytes: Buffer, start: number, end: number): void;
  /** The client has half-closed the stream. */
  onEnd(): void;
  /** The stream ended before its response was complete, because either side reset it or the connection closed. */
  onAbort(): void;
  /** Unsent bytes are below half the high-water mark again, after `push` had returned false. */
  onWritable(): void;
  /** The client has stalled in the middle of a large message, and others need the memory that was granted for it. */
  onEvict?(): void;
  /** Whether a reset at this time is normal client behaviour and not abuse, although no response has been sent. */
  isCancelOrdinary?(nowMs: number): boolean;
}

/** What a stream needs of its connection. */
export interface StreamHost extends Sender {
  /** The limits, timers and memory accounting that all connections of the listener share. */
  readonly engine: Engine;
  readonly peer: PeerInfo;
  readonly output: Output;
  readonly responseBlocks: ResponseHeaderBlocks;
  /** Monotonic moment of the read that is being parsed. */
  readonly nowMs: number;
  sendWindow: number;
  readonly peerFrameBytes: number;
  /** The number of cancelled calls whose handlers are still running. */
  cancelledWork: number;
  /** The receive window of a new stream, as the server's last SETTINGS have announced it. */
  readonly initialWindow: number;
  readonly isThrottled: boolean;
  /** Whether unsent responses exceed the limit of the connection or of the listener. */
  readonly isOverQueueBound: boolean;
  /** Streams wait for the socket or for the connection's window. */
  readonly isBlocked: boolean;
  /** Runs after each attempt to send the data of blocked streams. */
  onPumped: (() => void) | undefined;
  writeHeaders(id: number, block: Uint8Array, isLast: boolean): void;
  writeReset(id: number, code: number): void;
  writeWindowUpdate(id: number, increment: number): void;
  /** Sends as much of a stream's queue as windows and socket take. */
  pump(stream: Stream): void;
  /** Adjusts the counts of unsent response bytes. `bytes` is negative when they are sent or dropped. */
  addQueued(bytes: number): void;
  /** Frees memory when `isOverQueueBound`, by resetting this stream or dropping a stalled connection. */
  shedQueuedOutput(stream: Stream): void;
  /** Counts buffered request bytes, or releases them if negative. @returns false if that exceeds a limit. */
  reserveBytes(bytes: number): boolean;
  /** Shrinks the initial window of streams if requests occupy too much of the listener's memory. */
  throttleIfBusy(): void;
  scheduleFlush(): void;
  removeStream(stream: Stream): void;
  /** Reports a complete response, which earns the client one more stream reset. */
  completed(): void;
  /** HEADERS or DATA have been written into the output. */
  onResponseFrameWritten(): void;
  /** Rate-limits the peer's frames. `expectFollowUp` exempts its reactions to a frame that the server has sent. */
  readonly guard: { countReset(nowMs: number): void; expectFollowUp(): void };
}

/** Fields to send in a trailer block, or undefined for none: the last DATA frame then ends the stream. */
export type TrailerFields = readonly (readonly [string, string])[];

const okTrailers: TrailerFields = [
  ["grpc-status", "0"],
  ["grpc-message", ""],
];

/** One HTTP/2 stream of the server: its flow-control windows, its queue of unsent data and its half-close states. */
export class Stream implements AdmissionCandidate {
  readonly id: number;
  readonly connection: StreamHost;
  consumer: StreamConsumer | undefined = undefined;
  sendWindow: number;
  /**
   * The enforced window. It may exceed the announced one, because a reduction applies only once the peer has seen it.
   */
  receiveWindow: number;
  /** Window that was granted in addition to the connection's initial one. */
  private extraWindow = 0;
  /** Size of the message that is arriving, 0 between messages. Its bytes count as consumed when it is complete. */
  private messageBytes = 0;
  /**
   * The current message's stage in admission control (`Admission`). A message that is larger than the window waits
   * until the listener grants memory for all of it, and may keep that grant after it has been received.
   */
  admission: "none" | "waiting" | "admitted" | "received" = "none";
  /** Bytes that were received and consumed, but not yet returned to the peer with a WINDOW_UPDATE. */
  private unacknowledged = 0;
  isRemoteClosed = false;
  isLocalClosed = false;
  areHeadersSent = false;
  /** In the connection's list of streams that wait for its window or for the socket. */
  isWaiting = false;
  /** Unsent bytes of the body. */
  queuedBytes = 0;
  private queue: (Uint8Array | undefined)[] | undefined = undefined;
  private queueHead = 0;
  /** The chunks that were written since the last `push`, and their size. */
  private newChunks = 0;
  private newBytes = 0;
  /** Bytes of `queue[queueHead]` that have been sent. */
  private offset = 0;
  /** True once `end` has been called. The stream then closes when its queue is empty. */
  private isEnding = false;
  private trailers: TrailerFields | undefined = undefined;
  private isAboveHighWater = false;
  /** Body bytes received, to compare with content-length. */
  receivedBytes = 0;
  /** The request's `content-length`, or -1 if it has none. */
  contentLength = -1;

  constructor(id: number, connection: StreamHost, sendWindow: number, receiveWindow: number) {
    this.id = id;
    this.connection = connection;
    this.sendWindow = sendWindow;
    this.receiveWindow = receiveWindow;
  }

  /** True when nothing more can be sent. */
  get isOver(): boolean {
    return this.isLocalClosed;
  }

  /** Sends response headers. `block` is complete. Ends the stream when `isLast`. */
  sendHeaders(block: Uint8Array, isLast: boolean): void {
    if (this.isLocalClosed) return;
    this.areHeadersSent = true;
    this.connection.writeHeaders(this.id, block, isLast);
    if (isLast) this.closeLocal();
  }

  /** Sends a 1xx head; the real one follows. */
  sendInterim(block: Uint8Array): void {
    if (!this.isLocalClosed) this.connection.writeHeaders(this.id, block, false);
  }

  /** Sends the headers of a successful gRPC response, unless headers were already sent. */
  sendGrpcHeaders(): void {
    if (this.areHeadersSent || this.isLocalClosed) return;
    this.areHeadersSent = true;
    const { responseBlocks } = this.connection;
    this.connection.writeHeaders(this.id, responseBlocks.head, false);
    responseBlocks.headWritten();
  }

  /** Queues body bytes; `push` sends them. They must not change until they are sent. */
  write(bytes: Uint8Array): void {
    if (this.isLocalClosed || this.isEnding || bytes.length === 0) return;
    this.queue ??= [];
    this.queue.push(bytes);
    this.newChunks++;
    this.newBytes += bytes.length;
    this.queuedBytes += bytes.length;
    this.connection.addQueued(bytes.length);
    this.connection.engine.queued.add(bytes);
  }

  /** Sends what `write` has queued, as far as it goes now. @returns false when more than the high-water mark still waits. */
  push(): boolean {
    this.connection.pump(this);
    if (this.queue !== undefined && this.newBytes <= copiedBytesMax) this.unpinNewChunks(this.queue);
    this.newChunks = 0;
    this.newBytes = 0;
    const { limits } = this.connection.engine;
    if (this.queuedBytes > limits.streamHighWaterBytes) this.isAboveHighWater = true;
    if (this.connection.isOverQueueBound && this.queuedBytes > 0) this.connection.shedQueuedOutput(this);
    return !this.isAboveHighWater;
  }

  /** Each event for a client that does not read would otherwise keep another slab of Node's buffer pool alive. */
  private unpinNewChunks(queue: (Uint8Array | undefined)[]): void {
    const { queued } = this.connection.engine;
    for (let at = Math.max(this.queueHead, queue.length - this.newChunks); at < queue.length; at++) {
      const chunk = queue[at] as Uint8Array;
      const own = unpinned(chunk);
      if (own === chunk) continue;
      queued.remove(chunk);
      queued.add(own);
      queue[at] = own;
    }
  }

  /** Ends our side after what is queued. Trailers undefined: END_STREAM on DATA. */
  end(trailers: TrailerFields | undefined): void {
    if (this.isLocalClosed || this.isEnding) return;
    this.isEnding = true;
    this.trailers = trailers;
    if (this.queuedBytes === 0) this.finish();
    else this.connection.pump(this);
  }

  /** Ends a gRPC call with status OK and no custom trailers. */
  endOk(): void {
    this.end(okTrailers);
  }

  /** Ends the stream at once with RST_STREAM. What is queued is dropped. */
  reset(code: number): void {
    if (this.isLocalClosed && this.isRemoteClosed) return;
    this.connection.writeReset(this.id, code);
    this.drop();
  }

  /** Lets the peer send `bytes` more. */
  consumed(bytes: number): void {
    this.unacknowledged += bytes;
    this.reviewWindow();
  }

  /** A message of `bytes`, prefix included, has begun and is not complete. */
  expectMessage(bytes: number): void {
    this.messageBytes = bytes;
  }

  /**
   * Marks the message as complete. With `isHandled`, it keeps its memory grant while its handler works, until
   * `releaseMemoryGrant`. Otherwise the grant is released now.
   */
  endMessage({ isHandled }: { isHandled: boolean }): void {
    if (this.admission === "admitted") this.unacknowledged -= this.messageBytes; // `admit` already granted this window.
    this.messageBytes = 0;
    if (this.admission === "none") return;
    if (!isHandled) return this.releaseMemoryGrant();
    this.admission = "received";
    this.connection.engine.admission.received(this);
  }

  /** Releases the message's memory grant, or ends its wait for one. */
  releaseMemoryGrant(): void {
    this.messageBytes = 0;
    if (this.admission === "none") return;
    this.admission = "none";
    this.connection.engine.admission.release(this);
  }

  /**
   * Sends a WINDOW_UPDATE for the consumed bytes if half the window is used up or the current message needs it.
   * Requests admission for a message that is larger than the window.
   */
  reviewWindow(): void {
    if (this.isRemoteClosed || this.isLocalClosed) return;
    const { engine, initialWindow } = this.connection;
    const window = initialWindow + this.extraWindow;
    if (this.unacknowledged * 2 >= window) {
      // The stream is being read and its client keeps sending: a small window would only slow it down.
      const extra = Math.max(0, engine.limits.streamWindowBytes - window);
      this.extraWindow += extra;
      this.openWindow(extra);
    } else if (this.unacknowledged > 0 && this.unacknowledged + this.messageBytes > window) this.openWindow(0);
    if (this.admission !== "none" || this.messageBytes <= initialWindow + this.extraWindow) return;
    this.admission = "waiting";
    engine.admission.request(this, this.messageBytes);
  }

  admit(): void {
    this.admission = "admitted";
    this.openWindow(this.messageBytes);
  }

  evict(): void {
    this.consumer?.onEvict?.();
  }

  /** Returns all consumed bytes to the peer, and `more`. */
  private openWindow(more: number): void {
    const increment = this.unacknowledged + more;
    this.unacknowledged = 0;
    this.receiveWindow += increment;
    this.connection.writeWindowUpdate(this.id, increment);
  }

  /**
   * Moves `length` queued bytes into `target`, and releases the chunks that are used up. Only `Connection` calls it.
   */
  takeQueued(target: Buffer, at: number, length: number): void {
    const queue = this.queue as (Uint8Array | undefined)[];
    const end = at + length;
    for (let offset = at; offset < end;) {
      const first = queue[this.queueHead] as Uint8Array;
      const size = Math.min(end - offset, first.length - this.offset);
      target.set(size === first.length ? first : first.subarray(this.offset, this.offset + size), offset);
      offset += size;
      this.offset += size;
      if (this.offset < first.length) break;
      this.offset = 0;
      queue[this.queueHead++] = undefined;
      this.connection.engine.queued.remove(first);
      // If the chunk's producer has marked it as single-use, this releases its memory without waiting for the garbage
      // collector.
      free(first);
    }
    this.trimQueue(queue);
    this.queuedBytes -= length;
    this.connection.addQueued(-length);
  }

  private trimQueue(queue: (Uint8Array | undefined)[]): void {
    if (this.queueHead === queue.length) {
      this.queue = undefined;
      this.queueHead = 0;
    } else if (this.queueHead > 64 && this.queueHead * 2 > queue.length) {
      queue.splice(0, this.queueHead);
      this.queueHead = 0;
    }
  }

  /** Whether the last DATA frame must carry END_STREAM, because no trailers follow. */
  get endsWithData(): boolean {
    return this.isEnding && this.trailers === undefined;
  }

  /** Called when the queue has become empty. Ends the stream if that is pending, or lets the consumer write more. */
  onQueueDrained(): void {
    if (this.isEnding) this.finish();
    else this.checkLowWater();
  }

  /** Tells the consumer when the queue has gone below half the mark. */
  checkLowWater(): void {
    if (!this.isAboveHighWater || this.queuedBytes * 2 > this.connection.engine.limits.streamHighWaterBytes) return;
    this.isAboveHighWater = false;
    this.consumer?.onWritable();
  }

  private finish(): void {
    const { connection, trailers } = this;
    if (trailers === undefined) {
      connection.output.frameHeader(connection.output.reserve(9), 0, FrameType.DATA, Flag.END_STREAM, this.id);
      connection.scheduleFlush();
    } else if (trailers === okTrailers) {
      connection.writeHeaders(this.id, connection.responseBlocks.trailers, true);
      connection.responseBlocks.trailersWritten();
    } else {
      connection.writeHeaders(this.id, encodeHeaders(trailers), true);
    }
    this.closeLocal();
  }

  /** Closes the server's side. A client that is still sending is stopped with RST_STREAM(NO_ERROR). */
  closeLocal(): void {
    this.isLocalClosed = true;
    if (!this.isRemoteClosed) {
      this.connection.writeReset(this.id, ErrorCode.NO_ERROR);
      this.isRemoteClosed = true;
    }
    this.connection.removeStream(this);
    this.connection.completed();
  }

  /** Discards the stream and its queue, and notifies the consumer unless the response was complete. */
  drop(): void {
    const isAborted = !this.isLocalClosed;
    this.isLocalClosed = true;
    this.isRemoteClosed = true;
    if (this.queuedBytes > 0) this.connection.addQueued(-this.queuedBytes);
    for (const chunk of this.queue ?? []) if (chunk !== undefined) this.connection.engine.queued.remove(chunk);
    this.queue = undefined;
    this.queuedBytes = 0;
    this.connection.removeStream(this);
    if (isAborted) this.consumer?.onAbort();
  }
}

/** Tells the consumer that the body is over, unless the stream has ended meanwhile. */
export function endOfBody(stream: Stream): void {
  if (stream.isLocalClosed) stream.connection.removeStream(stream);
  else stream.consumer?.onEnd();
}

/**
 * Resets a stream for a client's error. That counts as a client reset (CVE-2025-8671).
 * @throws ConnectionError if the reset rate limit is exceeded.
 */
export function resetForPeerError(stream: Stream, code: number): void {
  stream.connection.guard.countReset(stream.connection.nowMs);
  stream.reset(code);
}
