import { changeHeaderBytes, writeChangeHeader } from "../record/flush-batch.js";

type Header = Parameters<typeof writeChangeHeader>[3];

/** Collects records for `DatabaseBuilder` as a flush batch. Its memory is reused for the next one. */
export class RecordBatch {
  /** The length of the flush batch so far. */
  bytes = 0;
  #memory: Uint8Array<ArrayBuffer>;
  #view: DataView;

  /** @param capacity grows for a record that does not fit. */
  constructor(capacity: number) {
    this.#memory = allocate(capacity);
    this.#view = new DataView(this.#memory.buffer);
  }

  /** An empty batch takes a record of any size. */
  fits(record: Uint8Array): boolean {
    return this.bytes === 0 || this.bytes + changeHeaderBytes + record.length <= this.#memory.length;
  }

  /** Copies a record that fits. */
  add(record: Uint8Array, header: Header): void {
    const start = this.bytes;
    this.bytes += changeHeaderBytes + record.length;
    if (this.bytes > this.#memory.length) {
      this.#memory = allocate(this.bytes);
      this.#view = new DataView(this.#memory.buffer);
    }
    writeChangeHeader(this.#view, start, record.length, header);
    this.#memory.set(record, start + changeHeaderBytes);
  }

  /** Empties the batch. @returns the flush batch, which is valid until the next `add`. */
  take(): Uint8Array {
    const batch = this.#memory.subarray(0, this.bytes);
    this.bytes = 0;
    return batch;
  }
}

function allocate(bytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer as ArrayBuffer);
}
