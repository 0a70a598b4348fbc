import { encodeHeaders } from "../hpack/hpack-encoder.js";
import { defaultFrameBytes, frameHeaderBytes } from "./protocol.js";
import { pinsMemory } from "./queued-memory.js";

/** The socket as an HTTP/2 connection sees it. Tests substitute an in-memory one. */
export interface Wire {
  /** Owns `bytes` until it calls `written` (once per write, in order) or `backlog` is zero. */
  write(bytes: Buffer, written: () => void): void;
  /** Writes as many of the first `length` bytes as possible synchronously. @returns how many were written. */
  writeAtOnce?(bytes: Buffer, length: number): number;
  /** Bytes passed to `write` that the operating system has not yet accepted. */
  readonly backlog: number;
  /** Pauses reading. Data that was already read may still be delivered. */
  pause(): void;
  resume(): void;
  /** Closes after what has been written. */
  end(): void;
  /** Closes now. */
  destroy(): void;
}

/** Four DATA frames of the usual size. */
const chunkBytes = 4 * (frameHeaderBytes + defaultFrameBytes);
/** The size range of the small buffers that are allocated when the pool is empty. */
const fittedBytesMin = 256;
const fittedBytesMax = 16_384;

/** Output buffers of all connections of a listener: a connection holds one only while it has something to write. */
export class BufferPool {
  private readonly free: Buffer[] = [];
  private readonly pooledMax: number;
  private allocatedCount = 0;

  constructor(pooledMax = 32) {
    this.pooledMax = pooledMax;
  }

  /**
   * When the pool is exhausted, short output gets a small buffer, because one event may go to thousands of connections
   * in one event loop iteration.
   */
  take(bytes: number = chunkBytes): Buffer {
    if (bytes > chunkBytes) return Buffer.allocUnsafeSlow(bytes);
    const kept = this.free.pop();
    if (kept !== undefined) return kept;
    const isFitted = this.allocatedCount++ >= this.pooledMax && 2 * bytes <= fittedBytesMax;
    return isFitted ? Buffer.allocUnsafe(Math.max(2 * bytes, fittedBytesMin)) : Buffer.allocUnsafeSlow(chunkBytes);
  }

  release(buffer: Buffer): void {
    if (buffer.length === chunkBytes && this.free.length < this.pooledMax) this.free.push(buffer);
  }
}

const emptyBuffer = Buffer.alloc(0);

/**
 * Coalesces the frames of one event loop iteration into one buffer and one write. Callers reserve space in the buffer
 * and write their bytes in place.
 */
export class Output {
  /** Where reserved bytes go. Changes with `reserve`. */
  buffer: Buffer = emptyBuffer;
  /** Bytes of `buffer` in use. */
  used = 0;
  /** All bytes ever written. */
  total = 0;
  private readonly wire: Wire;
  private readonly pool: BufferPool;
  /** One buffer for each write whose callback is outstanding, or `emptyBuffer` if it has already been released. */
  private readonly inFlight: Buffer[] = [];
  private readonly onWritten: () => void;

  /** `onWritten` runs each time a write to the wire completes. */
  constructor(wire: Wire, pool: BufferPool, onWritten: () => void) {
    this.wire = wire;
    this.pool = pool;
    this.onWritten = onWritten;
  }

  /** Bytes that the system has not taken yet. */
  get backlog(): number {
    return this.used + this.wire.backlog;
  }

  /** Reserves `bytes` contiguous bytes. @returns their offset in `buffer`. */
  reserve(bytes: number): number {
    if (this.used + bytes > this.buffer.length) {
      if (this.used + bytes > chunkBytes) this.flush();
      const larger = this.pool.take(this.used + bytes);
      if (this.used > 0) this.buffer.copy(larger, 0, 0, this.used);
      this.buffer = larger;
    }
    const at = this.used;
    this.used = at + bytes;
    return at;
  }

  /** Writes the buffered frames to the wire. */
  flush(): void {
    if (this.used > 0) this.writeToWire(0);
  }

  /**
   * Like `flush`, but tries a synchronous write first. `onWritten` does not run if that takes all bytes, so this is
   * only for when no stream is blocked.
   */
  flushWithoutCallback(): void {
    if (this.used > 0) this.writeToWire(this.wire.writeAtOnce?.(this.buffer, this.used) ?? 0);
  }

  /** @param taken the bytes that were already written synchronously. */
  private writeToWire(taken: number): void {
    const { buffer, used } = this;
    this.total += used;
    this.buffer = emptyBuffer;
    this.used = 0;
    if (taken === used) return this.pool.release(buffer);
    let bytes = used - taken === buffer.length ? buffer : buffer.subarray(taken, used);
    // Behind a full socket, each short write would otherwise keep a whole buffer alive.
    const isCopied = this.wire.backlog > 0 && pinsMemory(bytes.length, buffer.buffer);
    if (isCopied) {
      bytes = Buffer.from(new Uint8Array(bytes).buffer);
      this.pool.release(buffer);
    }
    this.inFlight.push(isCopied ? bytes : buffer);
    this.wire.write(bytes, this.written);
    if (this.wire.backlog === 0) this.releaseInFlight();
  }

  /**
   * Returns the buffers to the pool as soon as the wire's backlog is empty. If they waited for the asynchronous
   * `written` callback, a large response would keep allocating new ones.
   */
  private releaseInFlight(): void {
    for (let i = this.inFlight.length - 1; i >= 0 && this.inFlight[i] !== emptyBuffer; i--) {
      this.pool.release(this.inFlight[i] as Buffer);
      this.inFlight[i] = emptyBuffer;
    }
  }

  /** Writes a frame header in place. @returns the offset after it. */
  frameHeader(at: number, length: number, type: number, flags: number, id: number): number {
    const { buffer } = this;
    buffer[at] = length >>> 16;
    buffer[at + 1] = length >>> 8;
    buffer[at + 2] = length;
    buffer[at + 3] = type;
    buffer[at + 4] = flags;
    buffer[at + 5] = id >>> 24;
    buffer[at + 6] = id >>> 16;
    buffer[at + 7] = id >>> 8;
    buffer[at + 8] = id;
    return at + 9;
  }

  /** A whole frame with a payload of one 32-bit number: RST_STREAM, WINDOW_UPDATE. */
  numberFrame(type: number, id: number, value: number): void {
    const at = this.frameHeader(this.reserve(13), 4, type, 0, id);
    this.buffer.writeUInt32BE(value, at);
  }

  /** A whole frame with the payload copied. */
  frame(type: number, flags: number, id: number, payload: Uint8Array): void {
    const start = this.reserve(9 + payload.length);
    this.buffer.set(payload, this.frameHeader(start, payload.length, type, flags, id));
  }

  private readonly written = (): void => {
    const buffer = this.inFlight.shift();
    if (buffer !== undefined) this.pool.release(buffer);
    this.onWritten();
  };
}

const contentTypeField = Buffer.concat([Buffer.from([0x5f, 0x10]), Buffer.from("application/grpc")]); // literal with indexing, name 31
const statusOkFields = Buffer.from("\x40\x0bgrpc-status\x010\x40\x0cgrpc-message\x00", "latin1"); // two literals with indexing
const plainHead = encodeHeaders([
  [":status", "200"],
  ["content-type", "application/grpc"],
]);
const plainTrailers = encodeHeaders([
  ["grpc-status", "0"],
  ["grpc-message", ""],
]);
// Connections share these. A small buffer of its own would keep a whole slab of Node's pool alive for each.
const firstHead = Buffer.concat([Buffer.from([0x88]), contentTypeField]);
// The response headers before and after the trailers' two fields were indexed, which moves `content-type` from index 62
// to 64.
const headBeforeStatus = Buffer.from([0x88, 0x80 | 62]);
const headAfterStatus = Buffer.from([0x88, 0x80 | 64]);
const indexedTrailers = Buffer.from([0x80 | 63, 0x80 | 62]);
/** The three entries by the count of RFC 7541 section 4.1: 12 + 16 + 32, 11 + 1 + 32 and 12 + 32. */
const entriesBytes = 148;

/**
 * The pre-encoded headers and OK trailers of a gRPC response on one connection. The first response adds their fields to
 * the HPACK dynamic table, and later ones refer to each field with one byte. The blocks must therefore be written in
 * the order in which they are taken.
 */
export class ResponseHeaderBlocks {
  /** The block to write as the next response's headers. `trailers` is the same for its trailers. */
  head: Uint8Array = firstHead;
  trailers: Uint8Array = plainTrailers;
  /** Whether the peer's dynamic table has `content-type`. `hasStatus` is the same for the trailers' fields. */
  private hasContentType = false;
  private hasStatus = false;
  private mayIndex = true;
  private tableBytesMax = 4096;
  /** The smallest table size that the peer has set since the last size update was sent. */
  private smallest = 4096;
  private sizeUpdate: Buffer | undefined;

  /** A table size update has to begin the next block. */
  get isResized(): boolean {
    return this.sizeUpdate !== undefined;
  }

  /** After `head` has been written. */
  headWritten(): void {
    if (!this.mayIndex || this.hasContentType) return;
    this.hasContentType = true;
    this.head = headBeforeStatus;
    this.trailers = statusOkFields;
  }

  /** After `trailers` has been written. */
  trailersWritten(): void {
    if (!this.mayIndex || !this.hasContentType || this.hasStatus) return;
    this.hasStatus = true;
    this.trailers = indexedTrailers;
    this.head = headAfterStatus;
  }

  /**
   * Applies the peer's SETTINGS_HEADER_TABLE_SIZE. After several changes, the smallest size must be signalled too (RFC
   * 7541 section 4.2).
   */
  resize(bytes: number): void {
    const next = Math.min(bytes, 4096);
    if (next === this.tableBytesMax) return;
    this.tableBytesMax = next;
    this.smallest = Math.min(this.smallest, next);
    this.sizeUpdate = Buffer.concat([...new Set([this.smallest, next])].map(sizeUpdateOf));
    if (next >= entriesBytes) return;
    this.mayIndex = false; // Permanently, since tracking evicted entries is not worth the effort.
    this.head = plainHead;
    this.trailers = plainTrailers;
  }

  /** A table size update that must begin the next block, once. */
  takeSizeUpdate(): Buffer | undefined {
    const update = this.sizeUpdate;
    if (update === undefined) return undefined;
    this.sizeUpdate = undefined;
    this.smallest = this.tableBytesMax;
    return update;
  }
}

function sizeUpdateOf(bytes: number): Buffer {
  if (bytes < 31) return Buffer.from([0x20 | bytes]);
  const rest = bytes - 31;
  return rest < 128 ? Buffer.from([0x3f, rest]) : Buffer.from([0x3f, (rest & 0x7f) | 0x80, rest >>> 7]);
}
