import { assert } from "@quorate/common";
import type { LongRecord } from "./long-record.js";
import { parseRecord, type RecordMetadata } from "./record.js";

// A flush batch carries the changes of one memtable to the store thread. It is one buffer that is transferred, which
// avoids cloning an object for each change. Each change is a header, followed by its record:
//   u32 record length | u8 kind | u32 sub revision | f64 main revision | f64 row ID of the superseded version
// A change's own row ID is implicit, because row IDs are consecutive.
export const changeHeaderBytes = 25;

/** The fields from which a change header is built, apart from the record's length. */
type ChangeHeaderFields = Readonly<{
  revision: number;
  sub: number;
  /** 0: supersedes nothing. */
  previousRowId: number;
  /** 0: a deletion. */
  version: number;
}>;

/**
 * A change whose stored record lies in `memory` from `start` to `end`. If there is space before `start`, its header is
 * already there.
 */
export type BatchChange = ChangeHeaderFields &
  Readonly<{
    memory: Uint8Array;
    start: number;
    end: number;
    /** The record of a long value, for which no header has been written yet. */
    longRecord: LongRecord | undefined;
  }>;

/** Every eighth version of a key gets an entry in the sparse version index, the table `versions`. */
const sparseIndexInterval = 8;

/** True when the put gets a row in `versions`. */
export function hasSparseIndexEntry(version: number): boolean {
  return version % sparseIndexInterval === 0;
}

/** The `kind` of a change. @param version 0 for a deletion. */
export function kindOf(version: number): number {
  return version === 0 ? 1 : hasSparseIndexEntry(version) ? 2 : 0;
}

/** Smaller buffers are not worth pooling. */
const pooledBytesMin = 65_536;
const pooledBytesMax = 24 * 1024 * 1024;

/** A pool of buffers for flush batches. Allocating a buffer costs several times as much as filling it. */
export class FlushBatchPool {
  #free: ArrayBuffer[] = [];

  /** Returns uninitialized memory. */
  take(length: number): Uint8Array<ArrayBuffer> {
    const index = this.#free.findIndex((memory) => memory.byteLength >= length && memory.byteLength <= 4 * length);
    const [found] = index === -1 ? [] : this.#free.splice(index, 1);
    return new Uint8Array(found ?? newMemory(length), 0, length);
  }

  recycle(batches: readonly Uint8Array<ArrayBuffer>[]): void {
    for (const { buffer } of batches) if (buffer.byteLength >= pooledBytesMin) this.#free.unshift(buffer);
    let bytes = 0;
    this.#free = this.#free.filter((memory) => {
      bytes += memory.byteLength;
      return bytes <= pooledBytesMax;
    });
  }

  /** Frees all pooled buffers. */
  release(): void {
    // Frees it now, without waiting for the garbage collector.
    for (const memory of this.#free.splice(0)) memory.transfer(0);
  }
}

/** A large buffer gets some spare capacity, so that a slightly larger batch can reuse it. */
function newMemory(length: number): ArrayBuffer {
  const size = length < pooledBytesMin ? length : Math.ceil((length * 1.125) / pooledBytesMin) * pooledBytesMin;
  return Buffer.allocUnsafeSlow(size).buffer as ArrayBuffer;
}

/** Writes the header of a change at `at`. */
export function writeChangeHeader(view: DataView, at: number, recordBytes: number, change: ChangeHeaderFields): void {
  view.setUint32(at, recordBytes, true);
  view.setUint8(at + 4, kindOf(change.version));
  view.setUint32(at + 5, change.sub, true);
  view.setFloat64(at + 9, change.revision, true);
  view.setFloat64(at + 17, change.previousRowId, true);
}

/** Encodes a flush batch. Changes that are adjacent in memory, headers included, take a single copy. */
export function encodeFlushBatch(changes: readonly BatchChange[], memory: FlushBatchPool): Uint8Array<ArrayBuffer> {
  let size = 0;
  for (const { start, end, longRecord } of changes) size += changeHeaderBytes + (longRecord?.length ?? end - start);
  const batch = memory.take(size);
  const view = new DataView(batch.buffer);
  let at = 0;
  for (let next = 0; next < changes.length;) {
    const first = changes[next++] as BatchChange;
    const { memory: source, start, longRecord } = first;
    let { end } = first;
    if (longRecord !== undefined || start < changeHeaderBytes) {
      const length = longRecord?.length ?? end - start;
      writeChangeHeader(view, at, length, first);
      if (longRecord === undefined) batch.set(source.subarray(start, end), at + changeHeaderBytes);
      else longRecord.copyTo(batch, at + changeHeaderBytes);
      at += changeHeaderBytes + length;
      continue;
    }
    for (; next < changes.length; next++) {
      const after = changes[next] as BatchChange;
      if (after.memory !== source || after.start !== end + changeHeaderBytes || after.longRecord !== undefined) break;
      end = after.end;
    }
    const from = start - changeHeaderBytes;
    batch.set(source.subarray(from, end), at);
    at += end - from;
  }
  return batch;
}

/**
 * A cursor over the changes of consecutive flush batches, indexed from 0. A flush has tens of thousands of changes, and
 * creating an object for each would take longer than reading it.
 */
export class FlushBatchCursor {
  readonly length: number;
  /** The batch of the current change. `recordStart` and `recordEnd` are offsets into it. */
  batch = new Uint8Array(0);
  recordStart = 0;
  recordEnd = 0;
  readonly #batches: readonly Uint8Array[];
  readonly #views: readonly DataView[];
  /** The index of each batch's first change, followed by the total number of changes. */
  readonly #firstIndexes: number[] = [];
  /** The offset of each change's record in its batch. */
  readonly #starts: number[] = [];
  #view = new DataView(this.batch.buffer);
  /** The current batch has the changes with indexes in [`#from`, `#to`). */
  #from = 0;
  #to = 0;

  constructor(batches: readonly Uint8Array[]) {
    this.#batches = batches;
    this.#views = batches.map((batch) => new DataView(batch.buffer, batch.byteOffset, batch.length));
    for (const view of this.#views) {
      this.#firstIndexes.push(this.#starts.length);
      let at = 0;
      for (; at < view.byteLength; at += view.getUint32(at, true) + changeHeaderBytes)
        this.#starts.push(at + changeHeaderBytes);
      assert(at === view.byteLength, "a run is as long as its records");
    }
    this.length = this.#starts.length;
    this.#firstIndexes.push(this.length);
  }

  /** Moves the cursor to the change with this index. */
  moveTo(index: number): void {
    if (index < this.#from || index >= this.#to) this.#enterBatch(index);
    this.recordStart = this.#starts[index] as number;
    this.recordEnd = this.recordStart + this.#view.getUint32(this.recordStart - changeHeaderBytes, true);
  }

  /** As in table `history`: 0 for a put, 1 for a deletion, and 2 for a put with a sparse index entry. */
  get kind(): number {
    return this.batch[this.recordStart - changeHeaderBytes + 4] as number;
  }

  get sub(): number {
    return this.#view.getUint32(this.recordStart - changeHeaderBytes + 5, true);
  }

  get main(): number {
    return this.#view.getFloat64(this.recordStart - changeHeaderBytes + 9, true);
  }

  /** The row ID of the superseded version, or 0 if there is none. */
  get previous(): number {
    return this.#view.getFloat64(this.recordStart - changeHeaderBytes + 17, true);
  }

  get supersedes(): boolean {
    return this.previous !== 0;
  }

  /** The numbers in the record of a put. */
  metadata(): RecordMetadata {
    return parseRecord(this.batch, this.recordStart, this.recordEnd);
  }

  /** A view of the record. */
  get record(): Uint8Array {
    return this.batch.subarray(this.recordStart, this.recordEnd);
  }

  #enterBatch(index: number): void {
    let next = 1;
    while ((this.#firstIndexes[next] as number) <= index) next++;
    this.batch = this.#batches[next - 1] as Uint8Array<ArrayBuffer>;
    this.#view = this.#views[next - 1] as DataView<ArrayBuffer>;
    this.#from = this.#firstIndexes[next - 1] as number;
    this.#to = this.#firstIndexes[next] as number;
  }
}
