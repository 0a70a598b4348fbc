import { runHeadBytes } from "./run.js";

const chunkBytes = 131_072;
/** A longer record gets memory of its own: it would waste what is left of the chunk. */
const sharedBytesMax = chunkBytes / 8;

/**
 * Memory into which records are written one after the other, each behind room for what a run says of it. So a run is made of them
 * with a few large copies.
 */
export class RecordMemory {
  /** Holds the place that was given last. */
  bytes = new Uint8Array(0);
  view = new DataView(this.bytes.buffer);
  #chunk = this.bytes;
  #chunkView = this.view;
  #used = chunkBytes;

  /** Gives a record its place. @returns where it begins in `bytes`; its `runHeadBytes` lie before it. The caller writes all of them. */
  reserve(length: number): number {
    const needed = runHeadBytes + length;
    if (needed > sharedBytesMax) {
      this.bytes = newChunk(needed);
      this.view = new DataView(this.bytes.buffer);
      return runHeadBytes;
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
