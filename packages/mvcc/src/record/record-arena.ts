import { changeHeaderBytes } from "./flush-batch.js";

const chunkBytes = 131_072;
/** A longer record gets memory of its own: it would waste what is left of the chunk. */
const sharedBytesMax = chunkBytes / 8;

/**
 * An arena for the records of the write buffer. Each record is preceded by space for its change header, which is the
 * layout of a flush batch, the buffer that carries changes to the store thread. Encoding a batch therefore takes only a
 * few large copies.
 */
export class RecordArena {
  /** The buffer of the last reservation. */
  bytes = new Uint8Array(0);
  view = new DataView(this.bytes.buffer);
  #chunk = this.bytes;
  #chunkView = this.view;
  /** The bytes taken in the shared `#chunk`. It starts out full, so that the first reservation allocates one. */
  #used = chunkBytes;

  /**
   * Reserves space for a header of `changeHeaderBytes` and a record. The caller fills both. @returns the record's offset in
   * `bytes`.
   */
  reserve(length: number): number {
    const needed = changeHeaderBytes + length;
    if (needed > sharedBytesMax) {
      this.bytes = newChunk(needed);
      this.view = new DataView(this.bytes.buffer);
      return changeHeaderBytes;
    }
    if (this.#used + needed > chunkBytes) {
      this.#chunk = newChunk(chunkBytes);
      this.#chunkView = new DataView(this.#chunk.buffer);
      this.#used = 0;
    }
    this.bytes = this.#chunk;
    this.view = this.#chunkView;
    this.#used += needed;
    return this.#used - length;
  }
}

function newChunk(length: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer as ArrayBuffer);
}
