import type { LogIndex } from "@quorate/common";
import { getUint32, getUint53, RecordType, recordHeaderBytes } from "./format.js";

/**
 * The records of a segment whose checksums have been verified. Only their positions are stored, not an object for each,
 * because a segment has hundreds of thousands and a snapshot usually covers most of them.
 */
export class VerifiedRecords {
  /** Where the batch of each record begins in its segment. */
  readonly #batchOffsets: number[] = [];
  /** For each record, the chunk of the file that contains it, and its offset in that chunk. */
  readonly #chunks: Uint8Array[] = [];
  readonly #starts: number[] = [];

  get length(): number {
    return this.#starts.length;
  }

  add(batchOffset: number, chunk: Uint8Array, start: number): void {
    this.#batchOffsets.push(batchOffset);
    this.#chunks.push(chunk);
    this.#starts.push(start);
  }

  /** Forgets all but the first `length` records. */
  truncate(length: number): void {
    this.#batchOffsets.length = length;
    this.#chunks.length = length;
    this.#starts.length = length;
  }

  batchOffsetAt(record: number): number {
    return this.#batchOffsets[record] as number;
  }

  typeAt(record: number): number {
    return (this.#chunks[record] as Uint8Array)[this.#startAt(record) + 8] as number;
  }

  indexAt(record: number): LogIndex {
    return getUint53(this.#chunks[record] as Uint8Array, this.#startAt(record) + 12) as LogIndex;
  }

  /** A view of what the record holds. */
  dataAt(record: number): Uint8Array {
    const chunk = this.#chunks[record] as Uint8Array;
    const start = this.#startAt(record);
    const from = start + recordHeaderBytes;
    return chunk.subarray(from, from + getUint32(chunk, start + 4));
  }

  /** The index that the last snapshot covers; 0 when there is none. */
  lastSnapshotIndex(): LogIndex {
    for (let record = this.length - 1; record >= 0; record--) {
      const type = this.typeAt(record);
      if (type === RecordType.snapshot || type === RecordType.reset) return this.indexAt(record);
    }
    return 0 as LogIndex;
  }

  #startAt(record: number): number {
    return this.#starts[record] as number;
  }
}
