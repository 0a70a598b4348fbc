import { gunzipSync } from "node:zlib";
import type { StreamHost } from "../http2/stream.js";
import { Code, type Status } from "./status.js";
import { messageTooLarge } from "./violations.js";
import { tooMuchUnfinished } from "./violations.js";

/** Receives complete messages. */
export interface MessageSink {
  /**
   * @param isOwned true if the message has its own buffer, which the sink may retain. Otherwise it is a view that is
   *   valid only during the call.
   * @returns false to pause reading.
   */
  takeMessage(message: Uint8Array, isOwned: boolean): boolean;
}

const prefixBytes = 5;
/**
 * The spare bytes on each side of a message assembled from several chunks, so that a handler can wrap it without a
 * copy.
 */
const paddingBytes = 32;
const firstChunkBytes = 64 * 1024;
/**
 * The factor by which the buffer grows. A message of up to 1 MiB is moved at most once, yet a client must send a
 * fraction of the memory that it makes the server allocate.
 */
const growthMax = 16;

/**
 * Splits a request body into gRPC messages. A message that is contained in one input chunk is delivered without a copy.
 * Others are assembled in a buffer that grows with the bytes received, because the length prefix is not trusted.
 */
export class MessageReader {
  /** Why the body cannot be read any further, or undefined. */
  failure: Status | undefined;
  /** The spare bytes before and after the last delivered message in its buffer. */
  padding = 0;
  /**
   * Set by the owner while memory is scarce and the rest of the message may not come soon. The buffer then only
   * doubles, instead of growing by `growthMax`.
   */
  growsSlowly = false;
  private readonly host: StreamHost;
  private readonly encoding: string;
  private readonly prefix = Buffer.alloc(prefixBytes);
  private prefixFilled = 0;
  private payload: Buffer | undefined;
  private payloadLength = 0;
  private payloadFilled = 0;

  constructor(host: StreamHost, encoding: string) {
    this.host = host;
    this.encoding = encoding;
  }

  /** True while a message is partially received. */
  get isInsideMessage(): boolean {
    return this.prefixFilled > 0;
  }

  /** Bytes of the unfinished message that have come, its prefix included. */
  get partialBytes(): number {
    return this.prefixFilled < prefixBytes ? this.prefixFilled : prefixBytes + this.payloadFilled;
  }

  /** Size of the unfinished message with its prefix; 0 while that is not known. */
  get expectedBytes(): number {
    return this.prefixFilled < prefixBytes ? 0 : prefixBytes + this.payloadLength;
  }

  /**
   * Reads `bytes[start, end)` until they are used up, the sink pauses, or the body proves invalid (see `failure`).
   * @returns the offset of the first byte not used.
   */
  read(bytes: Buffer, start: number, end: number, sink: MessageSink): number {
    let at = start;
    while (at < end && this.failure === undefined) {
      if (this.prefixFilled < prefixBytes) {
        const size = Math.min(prefixBytes - this.prefixFilled, end - at);
        for (let i = 0; i < size; i++) this.prefix[this.prefixFilled + i] = bytes[at + i] as number;
        this.prefixFilled += size;
        at += size;
        if (this.prefixFilled < prefixBytes || !this.checkPrefix()) continue;
        if (this.payloadLength > end - at) continue;
        const message = bytes.subarray(at, at + this.payloadLength);
        at += this.payloadLength;
        if (!this.deliver(message, false, sink)) return at;
      } else {
        const size = Math.min(this.payloadLength - this.payloadFilled, end - at);
        if (!this.collect(bytes, at, at + size)) return end;
        at += size;
        if (this.payloadFilled === this.payloadLength && !this.deliver(this.takePayload(), true, sink)) return at;
      }
    }
    return at;
  }

  /** Discards a partial message and releases its memory reservation. */
  close(): void {
    if (this.payload !== undefined) this.host.reserveBytes(-this.payload.length);
    this.payload = undefined;
  }

  private checkPrefix(): boolean {
    const { maxReceiveBytes } = this.host.engine.limits;
    const flag = this.prefix[0] as number;
    this.payloadLength = this.prefix.readUInt32BE(1);
    this.payloadFilled = 0;
    if (this.payloadLength > maxReceiveBytes) {
      this.failure = messageTooLarge(this.payloadLength, maxReceiveBytes);
    } else if (flag > 1) {
      this.failure = { code: Code.Internal, message: `grpc: received unexpected payload format ${flag}` };
    } else if (flag === 1 && this.encoding === "identity") {
      this.failure = { code: Code.Internal, message: "grpc: compressed flag set with identity or empty encoding" };
    }
    return this.failure === undefined;
  }

  /** Appends to the unfinished message. @returns false if the connection's memory limit forbids that. */
  private collect(bytes: Buffer, start: number, end: number): boolean {
    const length = this.payloadFilled + end - start;
    const capacity = this.payload?.length ?? 0;
    if (length > capacity) {
      const wanted = this.growsSlowly ? 2 * capacity : Math.max(growthMax * capacity, firstChunkBytes);
      const grown = allocatePadded(Math.min(this.payloadLength, Math.max(wanted, length)));
      if (!this.host.reserveBytes(grown.length - capacity)) {
        this.host.reserveBytes(capacity - grown.length);
        this.failure = tooMuchUnfinished;
        return false;
      }
      this.payload?.copy(grown, 0, 0, this.payloadFilled);
      this.payload = grown;
    }
    bytes.copy(this.payload as Buffer, this.payloadFilled, start, end);
    this.payloadFilled = length;
    return true;
  }

  private takePayload(): Buffer {
    const payload = this.payload as Buffer;
    this.host.reserveBytes(-payload.length);
    this.payload = undefined;
    return payload;
  }

  private deliver(payload: Buffer, isOwned: boolean, sink: MessageSink): boolean {
    this.prefixFilled = 0;
    const isUncompressed = this.prefix[0] === 0;
    this.padding = isOwned && isUncompressed ? paddingBytes : 0;
    if (isUncompressed) return sink.takeMessage(payload, isOwned);
    const message = this.inflate(payload);
    return message !== undefined && sink.takeMessage(message, true);
  }

  private inflate(payload: Buffer): Buffer | undefined {
    const { maxReceiveBytes } = this.host.engine.limits;
    try {
      return gunzipSync(payload, { maxOutputLength: Math.max(1, maxReceiveBytes) }); // checked while it inflates
    } catch (error) {
      const isTooLarge = (error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE";
      this.failure = isTooLarge
        ? {
            code: Code.ResourceExhausted,
            message: `grpc: received message after decompression larger than max ${maxReceiveBytes}`,
          }
        : {
            code: Code.Internal,
            message: `grpc: failed to decompress the received message: ${(error as Error).message}`,
          };
      return undefined;
    }
  }
}

function allocatePadded(bytes: number): Buffer {
  return Buffer.allocUnsafeSlow(bytes + 2 * paddingBytes).subarray(paddingBytes, paddingBytes + bytes);
}
