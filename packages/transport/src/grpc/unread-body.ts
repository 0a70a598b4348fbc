import type { StreamHost } from "../http2/stream.js";

const initialCapacity = 1024;

/**
 * Buffers request bytes that arrive while the handler is not reading. The buffer is contiguous, so that many small
 * frames cost no more memory than their content. The bytes count against the limits on buffered request bytes
 * (`heldBytesPerConnection` and `heldBytesTotal`).
 */
export class UnreadBody {
  bytes: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;
  private readonly host: StreamHost;

  constructor(host: StreamHost) {
    this.host = host;
  }

  /** @returns false, and stores nothing, if the bytes would exceed a `heldBytes` limit. */
  append(bytes: Buffer, start: number, end: number): boolean {
    const size = end - start;
    if (!this.host.reserveBytes(size)) {
      this.host.reserveBytes(-size);
      return false;
    }
    if (this.end + size > this.bytes.length) this.grow(size);
    bytes.copy(this.bytes, this.end, start, end);
    this.end += size;
    return true;
  }

  /** The first `size` bytes have been read. */
  advance(size: number): void {
    this.start += size;
    this.host.reserveBytes(-size);
  }

  /** Discards the remaining bytes and releases their memory reservation. */
  drop(): void {
    this.host.reserveBytes(this.start - this.end);
    this.start = this.end;
    this.bytes = Buffer.alloc(0);
  }

  private grow(size: number): void {
    const length = this.end - this.start;
    const grown = Buffer.allocUnsafeSlow(Math.max(initialCapacity, 2 * (length + size)));
    this.bytes.copy(grown, 0, this.start, this.end);
    this.bytes = grown;
    this.start = 0;
    this.end = length;
  }
}
