import { gunzipSync } from "node:zlib";
import type { StreamHost } from "../http2/stream.js";
import { Code, type Status } from "./status.js";
import { messageTooLarge } from "./violations.js";
import { tooMuchUnfinished } from "./violations.js";

/** Receives complete messages. */
export interface MessageSink {
  /**
   * @param isOwn true if the message has its own buffer, which the sink may retain. Otherwise it is a view that is
   *   valid only during the call.
   * @returns false to pause reading.
   */
  takeMessage(message: Uint8Array, isOwn: boolean): boolean;
}

const prefixBytes = 5;
/** Kept free on either side of a message that is put together, so that a handler can wrap it without copying it. */
const roomBytes = 32;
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
  roomAround = 0;
  /** Memory is scarce and the rest of the message may not come soon: the buffer only doubles. */
  growsSlowly = false;
  private readonly host: StreamHost;
  private readonly encoding: string;
  private readonly prefix = Buffer.alloc(prefixBytes);
  private prefixFilled = 0;
  private body: Buffer | undefined;
  private bodyLength = 0;
  private bodyFilled = 0;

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
    return this.prefixFilled < prefixBytes ? this.prefixFilled : prefixBytes + this.bodyFilled;
  }

  /** Size of the unfinished message with its prefix; 0 while that is not known. */
  get expectedBytes(): number {
    return this.prefixFilled < prefixBytes ? 0 : prefixBytes + this.bodyLength;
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
        if (this.bodyLength > end - at) continue;
        const message = bytes.subarray(at, at + this.bodyLength);
        at += this.bodyLength;
        if (!this.hand(message, false, sink)) return at;
      } else {
        const size = Math.min(this.bodyLength - this.bodyFilled, end - at);
        if (!this.collect(bytes, at, at + size)) return end;
        at += size;
        if (this.bodyFilled === this.bodyLength && !this.hand(this.takeBody(), true, sink)) return at;
      }
    }
    return at;
  }

  /** Discards a partial message and releases its memory reservation. */
  close(): void {
    if (this.body !== undefined) this.host.hold(-this.body.length);
    this.body = undefined;
  }

  private checkPrefix(): boolean {
    const { maxReceiveBytes } = this.host.engine.limits;
    const flag = this.prefix[0] as number;
    this.bodyLength = this.prefix.readUInt32BE(1);
    this.bodyFilled = 0;
    if (this.bodyLength > maxReceiveBytes) {
      this.failure = messageTooLarge(this.bodyLength, maxReceiveBytes);
    } else if (flag > 1) {
      this.failure = { code: Code.Internal, message: `grpc: received unexpected payload format ${flag}` };
    } else if (flag === 1 && this.encoding === "identity") {
      this.failure = { code: Code.Internal, message: "grpc: compressed flag set with identity or empty encoding" };
    }
    return this.failure === undefined;
  }

  private collect(bytes: Buffer, start: number, end: number): boolean {
    const length = this.bodyFilled + end - start;
    const room = this.body?.length ?? 0;
    if (length > room) {
      const wanted = this.growsSlowly ? 2 * room : Math.max(growthMax * room, firstChunkBytes);
      const grown = allocateWithRoom(Math.min(this.bodyLength, Math.max(wanted, length)));
      if (!this.host.hold(grown.length - room)) {
        this.host.hold(room - grown.length);
        this.failure = tooMuchUnfinished;
        return false;
      }
      this.body?.copy(grown, 0, 0, this.bodyFilled);
      this.body = grown;
    }
    bytes.copy(this.body as Buffer, this.bodyFilled, start, end);
    this.bodyFilled = length;
    return true;
  }

  private takeBody(): Buffer {
    const body = this.body as Buffer;
    this.host.hold(-body.length);
    this.body = undefined;
    return body;
  }

  private hand(body: Buffer, isOwn: boolean, sink: MessageSink): boolean {
    this.prefixFilled = 0;
    const isPlain = this.prefix[0] === 0;
    this.roomAround = isOwn && isPlain ? roomBytes : 0;
    if (isPlain) return sink.takeMessage(body, isOwn);
    const message = this.inflate(body);
    return message !== undefined && sink.takeMessage(message, true);
  }

  private inflate(body: Buffer): Buffer | undefined {
    const { maxReceiveBytes } = this.host.engine.limits;
    try {
      return gunzipSync(body, { maxOutputLength: Math.max(1, maxReceiveBytes) }); // checked while it inflates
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

function allocateWithRoom(bytes: number): Buffer {
  return Buffer.allocUnsafeSlow(bytes + 2 * roomBytes).subarray(roomBytes, roomBytes + bytes);
}
