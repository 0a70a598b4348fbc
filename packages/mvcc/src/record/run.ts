import { assert } from "@quorate/common";
import type { LongRecord } from "./long-record.js";

// A flush batch carries the changes of one memtable to the store thread. It is one buffer that is transferred, which
// avoids cloning an object for each change. Each change is a header, followed by its record:
//   u32 record length | u8 kind | u32 sub revision | f64 main revision | f64 row ID of the superseded version
// A change's own row ID is implicit, because row IDs are consecutive.
export const runHeadBytes = 25;

/** The fields from which a change header is built, apart from the record's length. */
type RunNumbers = Readonly<{
  revision: number;
  sub: number;
  /** 0: supersedes nothing. */
  previousSeq: number;
  /** 0: a deletion. */
  version: number;
}>;

/**
 * A change whose stored record lies in `memory` from `start` to `end`. If there is space before `start`, its header is
 * already there.
 */
export type RunChange = RunNumbers &
  Readonly<{
    memory: Uint8Array;
    start: number;
    end: number;
    /** The record of a long value, for which no header has been written yet. */
    long: LongRecord | undefined;
  }>;

/** Every eighth version of a key gets an entry in the sparse version index, the table `versions`. */
const signpostEvery = 8;

/** True when the put gets a row in `versions`. */
export function isSignpost(version: number): boolean {
  return version % signpostEvery === 0;
}

/** Smaller buffers are not worth pooling. */
const keptBytesMin = 65_536;
const keptBytesMax = 24 * 1024 * 1024;

/** A pool of buffers for flush batches. Allocating a buffer costs several times as much as filling it. */
export class RunMemory {
  #free: ArrayBuffer[] = [];

  /** Returns uninitialized memory. */
  take(length: number): Uint8Array<ArrayBuffer> {
    const place = this.#free.findIndex((memory) => memory.byteLength >= length && memory.byteLength <= 4 * length);
    const [found] = place === -1 ? [] : this.#free.splice(place, 1);
    return new Uint8Array(found ?? newMemory(length), 0, length);
  }

  giveBack(runs: readonly Uint8Array<ArrayBuffer>[]): void {
    for (const { buffer } of runs) if (buffer.byteLength >= keptBytesMin) this.#free.unshift(buffer);
    let bytes = 0;
    this.#free = this.#free.filter((memory) => {
      bytes += memory.byteLength;
      return bytes <= keptBytesMax;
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
  const size = length < keptBytesMin ? length : Math.ceil((length * 1.125) / keptBytesMin) * keptBytesMin;
  return Buffer.allocUnsafeSlow(size).buffer as ArrayBuffer;
}

/** Writes the header of a change at `at`. */
export function writeRunHead(view: DataView, at: number, recordBytes: number, change: RunNumbers): void {
  const { version } = change;
  view.setUint32(at, recordBytes, true);
  view.setUint8(at + 4, version === 0 ? 1 : isSignpost(version) ? 2 : 0);
  view.setUint32(at + 5, change.sub, true);
  view.setFloat64(at + 9, change.revision, true);
  view.setFloat64(at + 17, change.previousSeq, true);
}

/** Encodes a flush batch. Changes that are adjacent in memory, headers included, take a single copy. */
export function encodeRun(changes: readonly RunChange[], memory: RunMemory): Uint8Array<ArrayBuffer> {
  let size = 0;
  for (const { start, end, long } of changes) size += runHeadBytes + (long?.length ?? end - start);
  const run = memory.take(size);
  const view = new DataView(run.buffer);
  let at = 0;
  for (let next = 0; next < changes.length; ) {
    const first = changes[next++] as RunChange;
    const { memory: source, start, long } = first;
    let { end } = first;
    if (long !== undefined || start < runHeadBytes) {
      const length = long?.length ?? end - start;
      writeRunHead(view, at, length, first);
      if (long === undefined) run.set(source.subarray(start, end), at + runHeadBytes);
      else long.copyTo(run, at + runHeadBytes);
      at += runHeadBytes + length;
      continue;
    }
    for (; next < changes.length; next++) {
      const after = changes[next] as RunChange;
      if (after.memory !== source || after.start !== end + runHeadBytes || after.long !== undefined) break;
      end = after.end;
    }
    const from = start - runHeadBytes;
    run.set(source.subarray(from, end), at);
    at += end - from;
  }
  return run;
}

/**
 * A cursor over the changes of consecutive flush batches, indexed from 0. A flush has tens of thousands of changes, and
 * creating an object for each would take longer than reading it.
 */
export class PackedChanges {
  readonly length: number;
  /** The batch of the current change. `recordStart` and `recordEnd` are offsets into it. */
  run = new Uint8Array(0);
  recordStart = 0;
  recordEnd = 0;
  readonly #runs: readonly Uint8Array[];
  readonly #views: readonly DataView[];
  /** The index of each batch's first change, followed by the total number of changes. */
  readonly #firsts: number[] = [];
  /** The offset of each change's record in its batch. */
  readonly #starts: number[] = [];
  #view = new DataView(this.run.buffer);
  #from = 0;
  #to = 0;

  constructor(runs: readonly Uint8Array[]) {
    this.#runs = runs;
    this.#views = runs.map((run) => new DataView(run.buffer, run.byteOffset, run.length));
    for (const view of this.#views) {
      this.#firsts.push(this.#starts.length);
      let at = 0;
      for (; at < view.byteLength; at += view.getUint32(at, true) + runHeadBytes) this.#starts.push(at + runHeadBytes);
      assert(at === view.byteLength, "a run is as long as its records");
    }
    this.length = this.#starts.length;
    this.#firsts.push(this.length);
  }

  /** Moves the cursor to the change with this index. */
  moveTo(place: number): void {
    if (place < this.#from || place >= this.#to) this.#enterRun(place);
    this.recordStart = this.#starts[place] as number;
    this.recordEnd = this.recordStart + this.#view.getUint32(this.recordStart - runHeadBytes, true);
  }

  /** As in table `history`. */
  get kind(): number {
    return this.run[this.recordStart - runHeadBytes + 4] as number;
  }

  get sub(): number {
    return this.#view.getUint32(this.recordStart - runHeadBytes + 5, true);
  }

  get main(): number {
    return this.#view.getFloat64(this.recordStart - runHeadBytes + 9, true);
  }

  /** The row ID of the superseded version, or 0 if there is none. */
  get previous(): number {
    return this.#view.getFloat64(this.recordStart - runHeadBytes + 17, true);
  }

  /** A view of the record. */
  get record(): Uint8Array {
    return this.run.subarray(this.recordStart, this.recordEnd);
  }

  #enterRun(place: number): void {
    let next = 1;
    while ((this.#firsts[next] as number) <= place) next++;
    this.run = this.#runs[next - 1] as Uint8Array<ArrayBuffer>;
    this.#view = this.#views[next - 1] as DataView<ArrayBuffer>;
    this.#from = this.#firsts[next - 1] as number;
    this.#to = this.#firsts[next] as number;
  }
}
