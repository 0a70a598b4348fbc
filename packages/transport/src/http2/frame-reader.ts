import { HpackError } from "../hpack/hpack-decoder.js";
import type { Connection } from "./connection.js";
import { onFrame } from "./frames.js";
import {
  ConnectionError,
  clientPreface,
  defaultFrameBytes,
  ErrorCode,
  frameHeaderBytes,
  LimitError,
} from "./protocol.js";

const emptyBuffer = Buffer.alloc(0);

/**
 * Splits a client's byte stream into frames. A frame that is contained in one read is handled without a copy. The
 * result does not depend on how reads divide the input, and the class uses no socket, so tests can feed it any chunks.
 */
export class FrameReader {
  private readonly connection: Connection;
  /** How many bytes of the client's connection preface have arrived. */
  private prefaceBytes = 0;
  /** The beginning of a frame that continues in the next read. */
  private partial: Buffer = emptyBuffer;
  private partialLength = 0;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  /** Parses the next bytes from the peer. The caller may reuse `chunk` afterwards. */
  receive(chunk: Buffer): void {
    const { connection } = this;
    if (connection.isEnding) return;
    connection.beginRead(chunk.length);
    try {
      this.parse(chunk);
    } catch (error) {
      if (error instanceof LimitError) connection.failForLimit(error.limit, error.code, error.message);
      else if (error instanceof ConnectionError) connection.fail(error.code, error.message);
      else if (error instanceof HpackError) connection.fail(ErrorCode.COMPRESSION_ERROR, error.message);
      else throw error;
    } finally {
      connection.isReading = false;
    }
    if (connection.isEnding) this.partial = emptyBuffer;
    connection.flush();
  }

  private parse(chunk: Buffer): void {
    let at = this.prefaceBytes < clientPreface.length ? this.readPreface(chunk) : 0;
    if (this.partialLength > 0) at = this.completePartial(chunk, at);
    const end = chunk.length;
    while (end - at >= frameHeaderBytes) {
      const length = this.frameLength(chunk, at);
      const next = at + frameHeaderBytes + length;
      if (next > end) break;
      onFrame(this.connection, chunk, at, length);
      at = next;
      if (this.connection.isEnding) return;
    }
    if (at < end) this.keepPartial(chunk, at, end);
    // Release the buffer only here, because each read of a long message ends inside a frame and needs it again.
    if (this.partialLength === 0) this.partial = emptyBuffer;
  }

  private frameLength(bytes: Buffer, at: number): number {
    const length = ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number);
    if (length > defaultFrameBytes) throw new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, "frame too large");
    return length;
  }

  private readPreface(chunk: Buffer): number {
    const size = Math.min(clientPreface.length - this.prefaceBytes, chunk.length);
    if (clientPreface.compare(chunk, 0, size, this.prefaceBytes, this.prefaceBytes + size) !== 0) {
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "bad preface");
    }
    this.prefaceBytes += size;
    return size;
  }

  /** Completes the partial frame from `chunk`, and handles it. @returns the offset of the first unused byte. */
  private completePartial(chunk: Buffer, from: number): number {
    let at = from;
    for (const isHeaderKnown of [false, true]) {
      const need = isHeaderKnown ? frameHeaderBytes + this.frameLength(this.partial, 0) : frameHeaderBytes;
      const size = Math.min(Math.max(need - this.partialLength, 0), chunk.length - at);
      this.keepPartial(chunk, at, at + size);
      at += size;
      if (this.partialLength < need) return at;
    }
    const length = this.partialLength - frameHeaderBytes;
    this.partialLength = 0;
    onFrame(this.connection, this.partial, 0, length);
    return at;
  }

  private keepPartial(chunk: Buffer, start: number, end: number): void {
    const length = this.partialLength + end - start;
    if (length > this.partial.length) {
      const grown = Buffer.allocUnsafe(
        Math.min(Math.max(length, 2 * this.partial.length, 256), frameHeaderBytes + defaultFrameBytes),
      );
      this.partial.copy(grown, 0, 0, this.partialLength);
      this.partial = grown;
    }
    chunk.copy(this.partial, this.partialLength, start, end);
    this.partialLength = length;
  }

  /** The memory of the partial frame, the incomplete header block and the HPACK table, in bytes. */
  get heldBytes(): number {
    return this.partial.length + (this.connection.block?.bytes.length ?? 0) + this.connection.decoder.heldBytes;
  }
}
