import { freeBuffer } from "../free-buffer.js";

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const empty = Buffer.alloc(0);

/** Reads a stream of chunks in pieces of a chosen size. */
export class ChunkReader {
  readonly #chunks: AsyncIterator<Uint8Array> | Iterator<Uint8Array>;
  #rest: Buffer = empty;
  /** The buffer that `borrow` reuses for its results. */
  #borrowBuffer = empty;

  constructor(chunks: Chunks) {
    this.#chunks = Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]();
  }

  /** Returns fewer bytes only at the end of the stream. */
  async read(bytes: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (let missing = bytes; missing > 0;) {
      const part = await this.readSome(missing);
      if (part.length === 0) break;
      parts.push(part);
      missing -= part.length;
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  /** Like `read`, but it leaves no garbage. The result is valid until the next `borrow` or `close`. */
  async borrow(bytes: number): Promise<Buffer> {
    let part = await this.readSome(bytes);
    if (part.length === bytes || part.length === 0) return part;
    if (this.#borrowBuffer.length < bytes) {
      freeBuffer(this.#borrowBuffer);
      this.#borrowBuffer = Buffer.allocUnsafeSlow(bytes);
    }
    let filled = part.copy(this.#borrowBuffer);
    while (filled < bytes && part.length > 0) {
      part = await this.readSome(bytes - filled);
      filled += part.copy(this.#borrowBuffer, filled);
    }
    return this.#borrowBuffer.subarray(0, filled);
  }

  /** Returns a view of one chunk, which is empty only at the end of the stream. */
  async readSome(bytesMax: number): Promise<Buffer> {
    while (this.#rest.length === 0) {
      const { done, value } = await this.#chunks.next();
      if (done === true) return empty;
      this.#rest = Buffer.from(value.buffer, value.byteOffset, value.length);
    }
    const part = this.#rest.subarray(0, bytesMax);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }

  async close(): Promise<void> {
    freeBuffer(this.#borrowBuffer);
    this.#borrowBuffer = empty;
    await this.#chunks.return?.();
  }
}
