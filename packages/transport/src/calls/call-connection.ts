import type { Duplex } from "node:stream";
import { assert, type Clock, type Timer } from "@quorate/common";
import { DirectWriter } from "../direct-socket-io.js";
import { Code } from "../grpc/status.js";
import { HpackDecoder, HpackError } from "../hpack/hpack-decoder.js";
import { checkFrame, checkSetting } from "../http2/frame-rules.js";
import {
  clientPreface,
  ConnectionError,
  defaultFrameBytes,
  defaultWindow,
  ErrorCode,
  Flag,
  FrameType,
  frameHeaderBytes,
  Setting,
  streamIdMax,
  windowMax,
} from "../http2/protocol.js";
import type { CallOutcome, CallRequest, StreamRequest } from "./call-outcome.js";
import { FrameParser } from "./frame-parser.js";
import type { LostConnection } from "./lost-connection.js";
import type { OpenCall } from "./open-call.js";
import type { RequestHeaderEncoder } from "./request-header-encoder.js";
import { UnaryClientCall } from "./unary-client-call.js";
import type { StreamingClientCall } from "./streaming-client-call.js";

/** The default flow-control window of a stream: the bytes that a server may send before it needs a WINDOW_UPDATE. */
export const responseWindowDefault: number = 64 * 1024 * 1024;
const headerTableBytes = 4_096;
const headerListBytesMax = 1024 * 1024;
/** Output up to this size is copied into one buffer for the write. Larger output is written without copying. */
const joinedBytesMax = 32 * 1024;
const emptyBuffer = Buffer.alloc(0);
const resolvedPromise = Promise.resolve(undefined);

/** Keep-alive pings. They are sent only while calls are open, unless `withoutCalls` is set. */
export type CallPings = Readonly<{ everyMs: number; timeoutMs: number; withoutCalls?: boolean }>;

/** What a connection needs beside its socket. */
export type CallConnectionOptions = Readonly<{
  headerEncoder: RequestHeaderEncoder;
  responseBytesMax: number;
  responseWindow: number;
  pings: CallPings | undefined;
  describe: (lost: LostConnection) => string;
  clock: Clock;
  /** Called on the server's first SETTINGS frame. Some servers accept TCP connections long before they serve. */
  onReady: () => void;
  /** Called once, when the connection permanently stops accepting new calls. */
  onDraining: (reason: string) => void;
}>;

/**
 * The client side of one HTTP/2 connection, with only the features that gRPC needs. The frames of all unary calls
 * in one event loop iteration are sent in one write. Messages of streaming calls are sent immediately.
 * @see RFC 9113; gRPC over HTTP2.
 */
export class CallConnection {
  readonly #socket: Duplex;
  readonly #directWriter: DirectWriter;
  readonly #options: CallConnectionOptions;
  readonly #calls = new Map<number, OpenCall>();
  readonly #decoder = new HpackDecoder({ tableBytesMax: headerTableBytes, listBytesMax: headerListBytesMax });
  readonly #frameParser = new FrameParser((type, flags, id, payload) => this.#receive(type, flags, id, payload));
  #output: Buffer[] = [];
  /** Callbacks that run once `#output` has been written to the socket. */
  #writeCallbacks: (() => void)[] = [];
  #nextId = 1;
  #isReady = false;
  /** Set once the connection permanently stops accepting new calls, to the reason. */
  #drainReason: string | undefined;
  #isClosed = false;
  #isFlushScheduled = false;
  /** True while a streaming call sends. That call flushes afterwards, so no flush needs to be scheduled. */
  #isPushing = false;
  #sendWindow = defaultWindow;
  /** The send window with which a stream starts: the server's SETTINGS_INITIAL_WINDOW_SIZE. */
  #initialSendWindow = defaultWindow;
  #maxFrameBytes = defaultFrameBytes;
  #callsMax = Number.POSITIVE_INFINITY;
  /** The server has asked for a smaller HPACK table, so the next header block must begin with a size update (to 0). */
  #needsTableSizeUpdate = false;
  /** DATA bytes received since the connection's last WINDOW_UPDATE. */
  #unacknowledgedBytes = 0;
  /** The header block being received, until a frame with END_HEADERS completes it. */
  #headerBlock: { id: number; flags: number; parts: Buffer[]; length: number } | undefined;
  #pingTimer: Timer | undefined;
  #lastReceivedMs: number;

  constructor(socket: Duplex, options: CallConnectionOptions) {
    this.#socket = socket;
    this.#directWriter = new DirectWriter(socket);
    this.#options = options;
    this.#lastReceivedMs = options.clock.monotonicMs();
    const settings = Buffer.alloc(12);
    settings.writeUInt16BE(Setting.ENABLE_PUSH, 0);
    settings.writeUInt16BE(Setting.INITIAL_WINDOW_SIZE, 6);
    settings.writeUInt32BE(options.responseWindow, 8);
    this.#write(clientPreface, frame(FrameType.SETTINGS, 0, 0, settings), windowUpdate(0, windowMax - defaultWindow));
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    socket.on("error", (error) => this.#onConnectionLost({ kind: "failed", error, hasBegun: this.#isReady }));
    socket.on("close", () => this.#onConnectionLost({ kind: "closed", hasBegun: this.#isReady }));
    this.#scheduleKeepAlive();
  }

  /** Whether another call may begin here now. */
  get hasCapacity(): boolean {
    return this.#isReady && this.#drainReason === undefined && this.#calls.size < this.#callsMax;
  }

  /** The error message for an idle connection that accepts no calls. */
  get unavailableReason(): string {
    return this.#drainReason ?? "the server takes no calls";
  }

  get isIdle(): boolean {
    return this.#calls.size === 0;
  }

  call(request: CallRequest): Promise<CallOutcome> {
    return new Promise((resolve) => {
      const { message, signal, timeoutMs } = request;
      const { responseBytesMax } = this.#options;
      const done = (outcome: CallOutcome): void => {
        timer?.cancel();
        signal?.removeEventListener("abort", abort);
        this.#removeCall(id);
        resolve(outcome);
      };
      const call = new UnaryClientCall({ message, sendWindow: this.#initialSendWindow, responseBytesMax, done });
      const id = this.#begin(call, request);
      const abort = (): void => this.#cancel(id, Code.Canceled, "the call was cancelled");
      const onTimeout = (): void => this.#cancel(id, Code.DeadlineExceeded, "context deadline exceeded");
      const timer = timeoutMs === undefined ? undefined : this.#options.clock.after(timeoutMs, onTimeout);
      this.#sendData(id, call);
      if (signal?.aborted === true) abort();
      else signal?.addEventListener("abort", abort, { once: true });
    });
  }

  /** Opens an HTTP/2 stream for a streaming call, and sends the messages that it has queued. */
  open(stream: StreamingClientCall, request: StreamRequest): void {
    const id = this.#begin(stream, request);
    const transport = {
      push: () => {
        this.#isPushing = true;
        this.#sendData(id, stream);
        this.#isPushing = false;
        this.#flush();
      },
      replenishWindow: () => this.#replenishWindow(id, stream),
      drop: (isClosedByServer: boolean) => {
        if (!isClosedByServer) this.#reset(id, ErrorCode.CANCEL);
        this.#removeCall(id);
      },
    };
    stream.attach(transport, this.#initialSendWindow);
    transport.push();
  }

  #begin(call: OpenCall, { path, metadata, timeoutMs }: StreamRequest): number {
    const id = this.#nextId;
    this.#nextId += 2;
    this.#calls.set(id, call);
    if (timeoutMs !== undefined) call.deadlineMs = this.#options.clock.monotonicMs() + timeoutMs;
    // The call must be registered first, because `#startDraining` closes a connection that has no calls.
    if (this.#nextId > streamIdMax) this.#startDraining("the connection has no numbers left");
    this.#writeHeaders(id, this.#options.headerEncoder.encode(path, metadata, timeoutMs));
    return id;
  }

  #removeCall(id: number): void {
    this.#calls.delete(id);
    if (this.#drainReason !== undefined && this.#calls.size === 0) this.#socket.end();
  }

  /** Ends all calls, and the connection. */
  fail(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pingTimer?.cancel();
    this.#startDraining(reason);
    this.#socket.destroy();
    for (const call of [...this.#calls.values()]) {
      call.fail({ status: Code.Unavailable, message: `error reading from server: ${reason}`, wasSent: true });
    }
  }

  #onConnectionLost(lost: LostConnection): void {
    if (!this.#isClosed) this.fail(this.#options.describe(lost));
  }

  #startDraining(reason: string): void {
    if (this.#drainReason !== undefined) return;
    this.#drainReason = reason;
    this.#options.onDraining(reason);
    if (this.#calls.size === 0) this.#socket.end();
  }

  #cancel(id: number, status: number, message: string): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    this.#reset(id, ErrorCode.CANCEL);
    call.fail({ status, message, wasSent: true });
  }

  #reset(id: number, code: number): void {
    const payload = Buffer.alloc(4);
    payload.writeUInt32BE(code);
    this.#write(frame(FrameType.RST_STREAM, 0, id, payload));
  }

  #writeHeaders(id: number, head: Buffer): void {
    const block = this.#needsTableSizeUpdate ? Buffer.concat([Buffer.of(0x20), head]) : head;
    this.#needsTableSizeUpdate = false;
    for (let at = 0; at === 0 || at < block.length; at += this.#maxFrameBytes) {
      const part = block.subarray(at, at + this.#maxFrameBytes);
      const flags = at + this.#maxFrameBytes >= block.length ? Flag.END_HEADERS : 0;
      this.#write(frame(at === 0 ? FrameType.HEADERS : FrameType.CONTINUATION, flags, id, part));
    }
  }

  /** Sends as much of a call's queued data as the flow-control windows allow. */
  #sendData(id: number, call: OpenCall): void {
    const { unsent } = call;
    while (unsent.hasPending) {
      const size = Math.min(unsent.length, call.sendWindow, this.#sendWindow, this.#maxFrameBytes);
      if (size <= 0 && unsent.length > 0) break;
      const isLast = unsent.isLast && size === unsent.length;
      if (isLast) unsent.hasEnded = true;
      this.#write(frameHeader(FrameType.DATA, isLast ? Flag.END_STREAM : 0, id, size));
      unsent.take(size, this.#output);
      call.sendWindow -= size;
      this.#sendWindow -= size;
    }
    call.collectWriteCallbacks(this.#writeCallbacks);
  }

  #sendAllData(): void {
    for (const [id, call] of this.#calls) {
      if (this.#sendWindow <= 0) return;
      this.#sendData(id, call);
    }
  }

  #write(...chunks: Buffer[]): void {
    for (const chunk of chunks) this.#output.push(chunk);
    if (this.#isPushing || this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    setImmediate(() => {
      this.#isFlushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    const chunks = this.#output;
    const waiting = this.#writeCallbacks;
    if (chunks.length === 0) return;
    this.#output = [];
    this.#writeCallbacks = [];
    const socket = this.#socket;
    if (this.#isClosed || !socket.writable) return;
    const written = (error?: Error | null): void => {
      if (error == null) for (const run of waiting) run();
    };
    let length = 0;
    for (const chunk of chunks) length += chunk.length;
    if (length <= joinedBytesMax) {
      const bytes = joined(chunks, length);
      // `taken` is the number of bytes that the direct write has sent. The rest goes through the socket's stream.
      // Only streaming calls write directly: a failed direct write swallows the socket's first error, which unary calls
      // report.
      const taken = waiting.length > 0 ? this.#directWriter.write(bytes, length) : 0;
      if (taken === length) void resolvedPromise.then(written);
      else socket.write(taken === 0 ? bytes : bytes.subarray(taken), written);
      return;
    }
    const last = chunks.pop() as Buffer;
    socket.cork();
    for (const chunk of chunks) socket.write(chunk);
    socket.write(last, written);
    socket.uncork();
  }

  #read(chunk: Buffer): void {
    this.#lastReceivedMs = this.#options.clock.monotonicMs();
    try {
      this.#frameParser.push(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError || error instanceof HpackError)) throw error;
      this.#onConnectionLost({ kind: "failed", error });
    }
  }

  /** @throws ConnectionError, HpackError if the server violates the protocol. */
  #receive(type: number, flags: number, id: number, payload: Buffer): void {
    checkFrame(type, flags, id, payload.length, this.#headerBlock?.id);
    switch (type) {
      case FrameType.DATA:
        return this.#onData(id, flags, payload);
      case FrameType.HEADERS:
        this.#headerBlock = { id, flags, parts: [], length: 0 };
        return this.#addToBlock(flags, unpadded(flags, payload, (flags & Flag.PRIORITY) === 0 ? 0 : 5));
      case FrameType.CONTINUATION:
        return this.#addToBlock(flags, payload);
      case FrameType.RST_STREAM:
        return this.#onReset(id, payload);
      case FrameType.SETTINGS:
        return (flags & Flag.ACK) === 0 ? this.#onSettings(payload) : undefined;
      case FrameType.PING:
        return (flags & Flag.ACK) === 0 ? this.#write(frame(FrameType.PING, Flag.ACK, 0, payload)) : undefined;
      case FrameType.GOAWAY:
        return this.#onGoaway(payload);
      case FrameType.WINDOW_UPDATE:
        return this.#onWindow(id, payload.readUInt32BE(0) & 0x7fffffff);
      case FrameType.PUSH_PROMISE:
        throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "push promise, although push is disabled");
    }
  }

  #onData(id: number, flags: number, payload: Buffer): void {
    this.#unacknowledgedBytes += payload.length;
    if (this.#unacknowledgedBytes > windowMax / 2) {
      this.#write(windowUpdate(0, this.#unacknowledgedBytes));
      this.#unacknowledgedBytes = 0;
    }
    const call = this.#calls.get(id);
    if (call === undefined) return; // The call was cancelled while this frame was in flight.
    if (!call.receive(unpadded(flags, payload, 0))) return this.#reset(id, ErrorCode.CANCEL);
    call.unacknowledgedBytes += payload.length;
    this.#replenishWindow(id, call);
    if ((flags & Flag.END_STREAM) !== 0) call.onTrailers([]);
  }

  /** Sends a WINDOW_UPDATE once more than half of the stream's window is used, unless the call is paused. */
  #replenishWindow(id: number, call: OpenCall): void {
    if (call.isPaused || call.unacknowledgedBytes <= this.#options.responseWindow / 2) return;
    this.#write(windowUpdate(id, call.unacknowledgedBytes));
    call.unacknowledgedBytes = 0;
  }

  #addToBlock(flags: number, part: Buffer): void {
    assert(this.#headerBlock !== undefined, "a continuation follows its headers");
    this.#headerBlock.parts.push(part);
    this.#headerBlock.length += frameHeaderBytes + part.length;
    if (this.#headerBlock.length > headerListBytesMax) {
      throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, "header block too large");
    }
    if ((flags & Flag.END_HEADERS) !== 0) this.#endBlock(this.#headerBlock);
  }

  /** Decodes a complete header block. `first` holds the flags of its HEADERS frame. */
  #endBlock({ id, flags: first, parts }: { id: number; flags: number; parts: readonly Buffer[] }): void {
    this.#headerBlock = undefined;
    const bytes = parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
    // Decode the block even if the call is gone, to keep the HPACK table in sync with the server's.
    const { fields } = this.#decoder.decode(bytes, 0, bytes.length);
    const call = this.#calls.get(id);
    if ((first & Flag.END_STREAM) === 0) return call?.onHeaders(fields);
    if (call?.unsent.hasEnded === false) this.#reset(id, ErrorCode.NO_ERROR); // Abandon the rest of the request.
    call?.onTrailers(fields);
  }

  #onReset(id: number, payload: Buffer): void {
    const code = payload.readUInt32BE(0);
    const call = this.#calls.get(id);
    if (call === undefined) return;
    // A server resets a call at its deadline, and a busy client may read that before its own timer runs.
    if (code === ErrorCode.CANCEL && this.#options.clock.monotonicMs() >= call.deadlineMs)
      return call.fail({ status: Code.DeadlineExceeded, message: "context deadline exceeded", wasSent: true });
    const status = statusOfReset[code] ?? Code.Internal;
    const message = `stream terminated by RST_STREAM with error code: ${code}`;
    call.fail({ status, message, wasSent: code !== ErrorCode.REFUSED_STREAM });
  }

  #onSettings(payload: Buffer): void {
    for (let at = 0; at + 6 <= payload.length; at += 6) {
      const value = payload.readUInt32BE(at + 2);
      const name = payload.readUInt16BE(at);
      checkSetting(name, value);
      if (name === Setting.MAX_FRAME_SIZE) this.#maxFrameBytes = value;
      else if (name === Setting.MAX_CONCURRENT_STREAMS) this.#callsMax = value;
      else if (name === Setting.HEADER_TABLE_SIZE) this.#needsTableSizeUpdate = value < headerTableBytes;
      else if (name === Setting.INITIAL_WINDOW_SIZE) {
        for (const call of this.#calls.values()) call.sendWindow += value - this.#initialSendWindow;
        this.#initialSendWindow = value;
      }
    }
    this.#write(frame(FrameType.SETTINGS, Flag.ACK, 0, emptyBuffer));
    if (!this.#isReady) this.#options.onReady();
    this.#isReady = true;
    this.#sendAllData();
  }

  #onWindow(id: number, increment: number): void {
    if (id === 0) {
      if (increment === 0) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "window update of zero");
      this.#sendWindow += increment;
      return this.#sendAllData();
    }
    const call = this.#calls.get(id);
    if (call === undefined) return;
    call.sendWindow += increment;
    this.#sendData(id, call);
  }

  /** The server accepts no new calls, and has not processed streams above the last stream ID in the frame. */
  #onGoaway(payload: Buffer): void {
    const last = payload.readUInt32BE(0) & 0x7fffffff;
    // The debug data of a graceful shutdown is of no interest.
    const reason = payload.readUInt32BE(4) === ErrorCode.NO_ERROR ? "" : payload.toString("latin1", 8);
    const message = reason === "" ? "the server ends the connection" : `the server ends the connection: ${reason}`;
    this.#startDraining(message);
    for (const [id, call] of [...this.#calls]) {
      if (id > last) call.fail({ status: Code.Unavailable, message, wasSent: false });
    }
  }

  /** Sends a PING after `everyMs` without input, and fails the connection if no input follows within `timeoutMs`. */
  #scheduleKeepAlive(): void {
    const { pings, clock } = this.#options;
    if (pings === undefined) return;
    this.#pingTimer = clock.after(pings.everyMs, () => {
      const isNeeded = this.#calls.size > 0 || pings.withoutCalls === true;
      const pingSentMs = clock.monotonicMs();
      if (!isNeeded || pingSentMs - this.#lastReceivedMs < pings.everyMs) return this.#scheduleKeepAlive();
      this.#write(frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
      this.#pingTimer = clock.after(pings.timeoutMs, () => {
        if (this.#lastReceivedMs < pingSentMs) this.#onConnectionLost({ kind: "silent", afterMs: pings.timeoutMs });
        else this.#scheduleKeepAlive();
      });
    });
  }
}

/** gRPC's mapping of RST_STREAM error codes to statuses. All others map to INTERNAL. */
const statusOfReset: Readonly<Record<number, number>> = {
  [ErrorCode.REFUSED_STREAM]: Code.Unavailable,
  [ErrorCode.CANCEL]: Code.Canceled,
  [ErrorCode.ENHANCE_YOUR_CALM]: Code.ResourceExhausted,
  [ErrorCode.INADEQUATE_SECURITY]: Code.PermissionDenied,
};

/** Replaces `Buffer.concat`, whose native call for each chunk costs more than copying a short chunk. */
function joined(chunks: readonly Buffer[], length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}

function frame(type: number, flags: number, id: number, payload: Buffer): Buffer {
  return Buffer.concat([frameHeader(type, flags, id, payload.length), payload]);
}

function frameHeader(type: number, flags: number, id: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeaderBytes);
  bytes.writeUIntBE(length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  bytes.writeUInt32BE(id, 5);
  return bytes;
}

function windowUpdate(id: number, increment: number): Buffer {
  const payload = Buffer.allocUnsafe(4);
  payload.writeUInt32BE(increment);
  return frame(FrameType.WINDOW_UPDATE, 0, id, payload);
}

/** A frame's payload without its padding and without the `before` bytes of fields that precede the content. */
function unpadded(flags: number, payload: Buffer, before: number): Buffer {
  const isPadded = (flags & Flag.PADDED) !== 0;
  if (!isPadded && before === 0) return payload;
  const start = before + (isPadded ? 1 : 0);
  const end = payload.length - (isPadded ? (payload[0] ?? 0) : 0);
  if (end < start) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "padding longer than the frame");
  return payload.subarray(start, end);
}
