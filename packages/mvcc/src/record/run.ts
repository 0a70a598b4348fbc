import { assert } from "@quorate/common";
import type { LongRecord } from "./long-record.js";

// A run travels to the store thread as one buffer that is handed over, not copied: per change its head,
// u32 length of the record | u8 kind | u32 sub | f64 main | f64 previous, and the record. `seq` counts up from the run's first.
export const runHeadBytes = 25;

/** What the head of a change says beside the length of its record. */
type RunNumbers = Readonly<{
  revision: number;
  sub: number;
  /** 0: supersedes nothing. */
  previousSeq: number;
  /** 0: a deletion. */
  version: number;
}>;

/** A change with its record as it is stored, in memory from `start` to `end`. Where there is room before it, its head is there already. */
export type RunChange = RunNumbers &
  Readonly<{
    memory: Uint8Array;
    start: number;
    end: number;
    /** The record, where it is in pieces. It has no head yet. */
    long: LongRecord | undefined;
  }>;

/** Every eighth version of a key gets a signpost. */
const signpostEvery = 8;

/** True when the put gets a row in `versions`. */
export function isSignpost(version: number): boolean {
  return version % signpostEvery === 0;
}

/** Smaller runs are not worth keeping the memory. */
const keptBytesMin = 65_536;
const keptBytesMax = 24 * 1024 * 1024;

/** The memory of runs that are written, for the next ones: making new memory costs several times what filling it does. */
export class RunMemory {
  #free: ArrayBuffer[] = [];

  /** Bytes of undefined content. */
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

  /** Keeps nothing, until the next runs are written. */
  release(): void {
    for (const memory of this.#free.splice(0)) memory.transfer(0); // not when the garbage collector finds it
  }
}

/** Large pieces have room for a little more, so that they fit again. */
function newMemory(length: number): ArrayBuffer {
  const size = length < keptBytesMin ? length : Math.ceil((length * 1.125) / keptBytesMin) * keptBytesMin;
  return Buffer.allocUnsafeSlow(size).buffer as ArrayBuffer;
}

/** Writes the head of a change at `at`. */
export function writeRunHead(view: DataView, at: number, recordBytes: number, change: RunNumbers): void {
  const { version } = change;
  view.setUint32(at, recordBytes, true);
  view.setUint8(at + 4, version === 0 ? 1 : isSignpost(version) ? 2 : 0);
  view.setUint32(at + 5, change.sub, true);
  view.setFloat64(at + 9, change.revision, true);
  view.setFloat64(at + 17, change.previousSeq, true);
}

/** Packs changes. Those that lie side by side behind their heads are copied together. */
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
 * The changes of runs that follow each other, by place from 0 on. One is looked at at a time: a flush has tens of thousands
 * of them, and to make objects of them would take longer than to read them.
 */
export class PackedChanges {
  readonly length: number;
  /** The run that the change looked at is in; `recordStart` and `recordEnd` are places in it. */
  run = new Uint8Array(0);
  recordStart = 0;
  recordEnd = 0;
  readonly #runs: readonly Uint8Array[];
  readonly #views: readonly DataView[];
  /** The first place of each run, and the end of all. */
  readonly #firsts: number[] = [];
  /** Where the record of each change begins in its run. */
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

  /** Looks at another change. */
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

  /** 0: supersedes nothing. */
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
