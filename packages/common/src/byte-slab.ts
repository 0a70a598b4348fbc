/**
 * A slab allocator for small byte arrays. Allocating a separate buffer costs Node more than half a microsecond, and a
 * view of a shared chunk a tenth of that. A view keeps its whole chunk alive, so long-lived and short-lived data should
 * use different slabs.
 */
export class ByteSlab {
  readonly #chunkBytes: number;
  /** Above this a request gets a buffer of its own: it would waste what is left of the chunk. */
  readonly #sharedBytesMax: number;
  #chunk: ArrayBuffer | undefined;
  /** The bytes of the current chunk that have been handed out. */
  #used = 0;

  constructor(chunkBytes = 65_536) {
    this.#chunkBytes = chunkBytes;
    this.#sharedBytesMax = chunkBytes / 8;
  }

  /** Allocates uninitialized bytes. The caller must overwrite all of them. */
  take(length: number): Uint8Array {
    if (length > this.#sharedBytesMax) return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    if (this.#chunk === undefined || this.#used + length > this.#chunkBytes) {
      this.#chunk = Buffer.allocUnsafeSlow(this.#chunkBytes).buffer as ArrayBuffer;
      this.#used = 0;
    }
    const bytes = new Uint8Array(this.#chunk, this.#used, length);
    this.#used += length;
    return bytes;
  }
}
