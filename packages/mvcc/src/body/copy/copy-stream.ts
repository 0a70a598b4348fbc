import { parentPort } from "node:worker_threads";
import { crc32c } from "@node-rs/crc32";
import { assert } from "@quorate/common";
import type { CopyRequest } from "../../mvcc.js";
import { checkedPieceBytes } from "../file/files.js";
import { WrittenFile } from "../file/written-file.js";
import { ThreadPace } from "../threads/thread-pace.js";

/** The layout of the shared ring buffer for a streamed copy: a header of two 32-bit words, followed by the chunks. */
export const ring = {
  pieces: 3,
  pieceBytes: checkedPieceBytes,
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

const lookEveryMs = 200;
const syncEveryPieces = 4;

/** Where the thread of a `CopyProgram` writes a copy that is streamed. Its methods block while the reader is behind. */
export class CopyOutput {
  readonly #request: CopyRequest;
  readonly #header: Int32Array;
  readonly #pieces: Buffer;
  readonly #pace: ThreadPace;
  #restBytes: number;
  #sent = 0;
  #filledBytes = 0;
  #overflow: WrittenFile | undefined;
  /** The checksums of the chunks in the spill file. The last chunk is still growing. */
  readonly #checksums = [0];

  /** @param sizeBytes the exact number of bytes that will be written. */
  constructor(request: CopyRequest, sizeBytes: number) {
    assert(request.ring !== undefined, "the copy is one that is streamed");
    this.#request = request;
    this.#header = new Int32Array(request.ring, 0, 2);
    this.#pieces = Buffer.from(request.ring, ring.headerBytes);
    this.#pace = new ThreadPace(request.pacing);
    this.#restBytes = sizeBytes;
    tell({ kind: "size", bytes: sizeBytes });
  }

  write(bytes: Uint8Array): void {
    assert(bytes.length <= this.#restBytes, "a copy has as many bytes as it has announced");
    for (let rest = bytes; rest.length > 0; ) {
      if (this.#filledBytes === 0 && this.#overflow === undefined) this.#awaitRoom();
      const part = rest.subarray(0, ring.pieceBytes - this.#filledBytes);
      if (this.#overflow !== undefined) {
        this.#overflow.append(part);
        this.#checksums.push(crc32c(part, this.#checksums.pop()));
      } else copyBytes(part, this.#pieces, (this.#sent % ring.pieces) * ring.pieceBytes + this.#filledBytes);
      this.#filledBytes += part.length;
      this.#restBytes -= part.length;
      rest = rest.subarray(part.length);
      if (this.#filledBytes === ring.pieceBytes || this.#restBytes === 0) this.#endPiece();
    }
  }

  /** To be called at the end, and after a failure. */
  close(): void {
    this.#overflow?.close();
  }

  #endPiece(): void {
    if (this.#overflow === undefined) tell({ kind: "piece", bytes: this.#filledBytes });
    else if (this.#restBytes > 0) this.#checksums.push(0);
    else tell({ kind: "overflow", checksums: this.#checksums });
    if (++this.#sent % syncEveryPieces === 0) this.#overflow?.sync();
    this.#filledBytes = 0;
    this.#pace.rest();
  }

  #awaitRoom(): void {
    const full = this.#sent - ring.pieces;
    while (this.#overflow === undefined && Atomics.load(this.#header, ring.takenAt) === full) {
      if (Atomics.load(this.#header, ring.maySpillAt) === 1) this.#overflow = new WrittenFile(this.#request.to, "w");
      else this.#pace.idle(() => Atomics.wait(this.#header, ring.takenAt, full, lookEveryMs));
    }
  }
}

/** `set` and `Buffer.copy` copy shared memory word by word, whereas `fill` copies its pattern in one operation. */
export function copyBytes(source: Uint8Array, target: Buffer, at: number): void {
  target.fill(source, at, at + source.length);
}

function tell(message: StreamMessage): void {
  parentPort?.postMessage(message);
}
