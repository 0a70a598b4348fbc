import { withCode } from "@quorate/common/internal";

/** Each message of a stream follows its length, in 8 bytes, big endian. */
export const lengthBytes = 8;

/** Shows that a `message` stream is alive: a MsgHeartbeat without sender and receiver. */
export const messageStreamHeartbeat: Uint8Array = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 2, 8, 8);

/** The same for a `msgapp` stream. */
export const appendStreamHeartbeat: Uint8Array = Uint8Array.of(0);

export function lengthPrefix(length: number): Uint8Array {
  const prefix = Buffer.alloc(lengthBytes);
  prefix.writeUIntBE(length, 2, 6);
  return prefix;
}

/**
 * Splits a byte stream into length-prefixed messages. It allocates only for received bytes, never for a claimed length.
 */
export class MessageParser {
  private readonly messageBytesMax: number;
  private chunks: Uint8Array[] = [];
  private bytes = 0;
  /** The length of the next message, once its prefix has been read. */
  private length: number | undefined;

  constructor(messageBytesMax: number) {
    this.messageBytesMax = messageBytesMax;
  }

  push(chunk: Uint8Array): void {
    this.chunks.push(chunk);
    this.bytes += chunk.length;
  }

  /** @returns a copy of the next message, or undefined until it is complete. @throws RangeError when it is too long. */
  next(): Uint8Array | undefined {
    if (this.length === undefined) {
      const length = this.readUint64();
      if (length === undefined) return undefined;
      if (length > this.messageBytesMax) {
        throw withCode(
          "transport/too-large",
          new RangeError(`a message of ${length} bytes exceeds the limit of ${this.messageBytesMax}`),
        );
      }
      this.length = Number(length);
    }
    if (this.bytes < this.length) return undefined;
    const message = this.take(this.length);
    this.length = undefined;
    return message;
  }

  /** Takes that many bytes, once they have arrived. */
  readBytes(length: number): Uint8Array | undefined {
    return this.bytes < length ? undefined : this.take(length);
  }

  /** Reads a 64-bit big-endian integer, or returns undefined until it has arrived. */
  readUint64(): bigint | undefined {
    const bytes = this.readBytes(lengthBytes);
    return bytes && new DataView(bytes.buffer).getBigUint64(0);
  }

  /** Takes the bytes that follow the last message. */
  rest(): Uint8Array {
    return this.take(this.bytes);
  }

  private take(length: number): Uint8Array {
    const out = new Uint8Array(length);
    // The number of chunks that have been consumed completely.
    let used = 0;
    for (let at = 0; at < length;) {
      const chunk = this.chunks[used] as Uint8Array;
      const part = chunk.subarray(0, length - at);
      out.set(part, at);
      at += part.length;
      if (part.length === chunk.length) used++;
      else this.chunks[used] = chunk.subarray(part.length);
    }
    this.chunks.splice(0, used);
    this.bytes -= length;
    return out;
  }
}
