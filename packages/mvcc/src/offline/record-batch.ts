import { KeyList } from "../backend/write/sorted-keys.js";
import { changeHeaderBytes, writeChangeHeader, writePreviousRowId } from "../record/flush-batch.js";
import { keyEndOf, keyStartOf } from "../record/record.js";

/** `version` is 0 for a deletion, and `previousRowId` is given only for a record without a key. */
type Header = Parameters<typeof writeChangeHeader>[3];

/** Collects records for `DatabaseBuilder` as a flush batch. Its memory is reused for the next one. */
export class RecordBatch {
  /** The length of the flush batch so far. */
  bytes = 0;
  #memory: Uint8Array<ArrayBuffer>;
  #view: DataView;
  /** For each change, the offset of its header and its version. */
  #starts: number[] = [];
  #versions: number[] = [];
  /** False as long as every record is the first version of its key, and so supersedes nothing. */
  #hasLaterVersions = false;

  /** @param capacity grows for a record that does not fit. */
  constructor(capacity: number) {
    this.#memory = allocate(capacity);
    this.#view = new DataView(this.#memory.buffer);
  }

  get count(): number {
    return this.#starts.length;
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
    this.#starts.push(start);
    this.#versions.push(header.version);
    this.#hasLaterVersions ||= header.version !== 1;
  }

  /**
   * Links each change to the one that it supersedes, and empties the batch.
   * @param latestRowIdOf the row of a key before this batch, or 0. It is called in key order.
   * @returns the flush batch, which is valid until the next `add`.
   */
  take(firstRowId: number, latestRowIdOf: (key: Uint8Array) => number): Uint8Array {
    if (this.#hasLaterVersions) this.#link(firstRowId, latestRowIdOf);
    const batch = this.#memory.subarray(0, this.bytes);
    this.bytes = 0;
    this.#starts = [];
    this.#versions = [];
    this.#hasLaterVersions = false;
    return batch;
  }

  #link(firstRowId: number, latestRowIdOf: (key: Uint8Array) => number): void {
    const memory = this.#memory;
    const list = new KeyList();
    for (const start of this.#starts) {
      list.add(memory, keyStartOf(memory, start + changeHeaderBytes), keyEndOf(memory, start + changeHeaderBytes));
    }
    const keys = list.sorted();
    for (let first = 0, next = 0; first < this.count; first = next) {
      next = keys.nextKey(first);
      const keyStart = keys.starts[first] as number;
      const keyEnd = keys.starts[first + 1] as number;
      if (keyStart === keyEnd) continue;
      const isNew = this.#versions[keys.originalIndexes[first] as number] === 1;
      let rowId = isNew ? 0 : latestRowIdOf(keys.bytes.subarray(keyStart, keyEnd));
      for (let i = first; i < next; i++) {
        const index = keys.originalIndexes[i] as number;
        writePreviousRowId(this.#view, this.#starts[index] as number, rowId);
        rowId = this.#versions[index] === 0 ? 0 : firstRowId + index;
      }
    }
  }
}

function allocate(bytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer as ArrayBuffer);
}
