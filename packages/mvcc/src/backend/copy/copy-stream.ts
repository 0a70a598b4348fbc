// The writing side of a streamed copy of the database. A worker thread passes the bytes to the main thread through a
// ring buffer, from which a reader such as a snapshot download takes them. If that reader falls behind, the rest can
// spill to a temporary file.
import { parentPort } from "node:worker_threads";
import { assert } from "@quorate/common";
import { crc32c } from "@quorate/common/internal/crc32c";
import type { CopyRequest } from "../../mvcc.js";
import { checkedChunkBytes } from "../file/files.js";
import { WritableFile } from "../file/writable-file.js";
import { ThreadThrottle } from "../threads/thread-throttle.js";

/** The layout of the shared ring buffer for a streamed copy: a header of two 32-bit words, followed by the chunks. */
export const ring = {
  chunks: 3,
  chunkBytes: checkedChunkBytes,
  headerBytes: 8,
  /** The index of the header word that counts the chunks which the reader has consumed. */
  takenAt: 0,
  /** The index of the header word that becomes 1 once the rest may spill to a file. */
  maySpillAt: 1,
} as const;

/**
 * A message from the thread that writes a streamed copy. "overflow" means that all further bytes are in the file `to`.
 */
export type StreamMessage =
  | { kind: "size"; bytes: number }
  | { kind: "piece"; bytes: number }
  | { kind: "overflow"; checksums: readonly number[] };

const spillCheckIntervalMs = 200;
const syncEveryChunks = 4;

/** Where the thread of a `CopyProgram` writes a copy that is streamed. Its methods block while the reader is behind. */
export class CopyOutput {
  readonly #request: CopyRequest;
  readonly #header: Int32Array;
  readonly #chunks: Buffer;
  readonly #pace: ThreadThrottle;
  #restBytes: number;
  /** The number of completed chunks. `#filledBytes` is the length of the current one. */
  #sent = 0;
  #filledBytes = 0;
  #overflow: WritableFile | undefined;
  /** The checksums of the chunks in the spill file. The last chunk is still growing. */
  readonly #checksums = [0];

  /** @param sizeBytes the exact number of bytes that will be written. */
  constructor(request: CopyRequest, sizeBytes: number) {
    assert(request.ring !== undefined, "the copy is one that is streamed");
    this.#request = request;
    this.#header = new Int32Array(request.ring, 0, 2);
    this.#chunks = Buffer.from(request.ring, ring.headerBytes);
    this.#pace = new ThreadThrottle(request.pacing);
    this.#restBytes = sizeBytes;
    sendToParent({ kind: "size", bytes: sizeBytes });
  }

  write(bytes: Uint8Array): void {
    assert(bytes.length <= this.#restBytes, "a copy has as many bytes as it has announced");
    for (let rest = bytes; rest.length > 0;) {
      if (this.#filledBytes === 0 && this.#overflow === undefined) this.#awaitFreeSlot();
      const part = rest.subarray(0, ring.chunkBytes - this.#filledBytes);
      if (this.#overflow !== undefined) {
        this.#overflow.append(part);
        this.#checksums.push(crc32c(part, this.#checksums.pop()));
      } else copyBytes(part, this.#chunks, (this.#sent % ring.chunks) * ring.chunkBytes + this.#filledBytes);
      this.#filledBytes += part.length;
      this.#restBytes -= part.length;
      rest = rest.subarray(part.length);
      if (this.#filledBytes === ring.chunkBytes || this.#restBytes === 0) this.#endChunk();
    }
  }

  /** To be called at the end, and after a failure. */
  close(): void {
    this.#overflow?.close();
  }

  #endChunk(): void {
    if (this.#overflow === undefined) sendToParent({ kind: "piece", bytes: this.#filledBytes });
    else if (this.#restBytes > 0) this.#checksums.push(0);
    else sendToParent({ kind: "overflow", checksums: this.#checksums });
    if (++this.#sent % syncEveryChunks === 0) this.#overflow?.sync();
    this.#filledBytes = 0;
    this.#pace.pause();
  }

  #awaitFreeSlot(): void {
    // The ring is full as long as the reader has consumed only this many chunks.
    const full = this.#sent - ring.chunks;
    while (this.#overflow === undefined && Atomics.load(this.#header, ring.takenAt) === full) {
      if (Atomics.load(this.#header, ring.maySpillAt) === 1) this.#overflow = new WritableFile(this.#request.to, "w");
      else this.#pace.idle(() => Atomics.wait(this.#header, ring.takenAt, full, spillCheckIntervalMs));
    }
  }
}

/** `set` and `Buffer.copy` copy shared memory word by word, whereas `fill` copies its pattern in one operation. */
export function copyBytes(source: Uint8Array, target: Buffer, at: number): void {
  target.fill(source, at, at + source.length);
}

function sendToParent(message: StreamMessage): void {
  parentPort?.postMessage(message);
}
