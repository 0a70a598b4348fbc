// The WAL thread reports completed batches to the appender (the thread that calls `Wal.append`) through a ring buffer
// in shared memory. Waking the appender with a message instead would take a third longer.
/** The report of a batch that has been written and, if required, synced. */
export type ThreadReport = {
  /** The number of `append` and `saveSnapshot` calls that the batch completes. */
  appends: number;
  bytes: number;
  writeMs: number;
  syncMs: number | undefined;
  /** The number of segments on disk after the batch, and the bytes used in the last of them. */
  segments: number;
  segmentBytes: number;
};

const slots = 256;
const numbersPerSlot = 8;
/** Indexes of the two counters in the header: reports written and reports read. Both wrap around at 32 bits. */
const Word = { written: 0, read: 1 } as const;
const headerBytes = 64;

/** Allocates the ring buffer. */
export function createReportMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(headerBytes + slots * numbersPerSlot * Float64Array.BYTES_PER_ELEMENT);
}

/** The appender's side of the ring buffer. */
export class SharedReportsReader {
  readonly #words: Int32Array;
  readonly #numbers: Float64Array;
  readonly #handle: (report: ThreadReport) => void;
  #read = 0;
  #isClosed = false;

  /** `handle` is called asynchronously for each report, in order. */
  constructor(memory: SharedArrayBuffer, handle: (report: ThreadReport) => void) {
    this.#words = new Int32Array(memory, 0, headerBytes / Int32Array.BYTES_PER_ELEMENT);
    this.#numbers = new Float64Array(memory, headerBytes);
    this.#handle = handle;
    this.#listen();
  }

  /** Handles what has been written so far. */
  drain(): void {
    while (!this.#isClosed && this.#read !== Atomics.load(this.#words, Word.written)) {
      const at = (this.#read & (slots - 1)) * numbersPerSlot;
      const numbers = this.#numbers;
      const syncMs = numbers[at + 3] as number;
      const report: ThreadReport = {
        appends: numbers[at] as number,
        bytes: numbers[at + 1] as number,
        writeMs: numbers[at + 2] as number,
        syncMs: syncMs < 0 ? undefined : syncMs,
        segments: numbers[at + 4] as number,
        segmentBytes: numbers[at + 5] as number,
      };
      this.#read = (this.#read + 1) | 0;
      Atomics.store(this.#words, Word.read, this.#read);
      // The WAL thread waits only when the ring buffer is full.
      const unread = (Atomics.load(this.#words, Word.written) - this.#read) | 0;
      if (unread >= slots - 1) Atomics.notify(this.#words, Word.read);
      this.#handle(report);
    }
  }

  /** Stops handling reports. */
  close(): void {
    this.#isClosed = true;
    Atomics.notify(this.#words, Word.written);
  }

  #listen(): void {
    for (;;) {
      if (this.#isClosed) return;
      const wait = Atomics.waitAsync(this.#words, Word.written, this.#read);
      if (wait.async) {
        void wait.value.then(() => {
          this.drain();
          this.#listen();
        });
        return;
      }
      this.drain();
    }
  }
}

/** The WAL thread's side of the ring buffer. */
export class SharedReportsWriter {
  readonly #words: Int32Array;
  readonly #numbers: Float64Array;
  #written = 0;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory, 0, headerBytes / Int32Array.BYTES_PER_ELEMENT);
    this.#numbers = new Float64Array(memory, headerBytes);
  }

  /**
   * Adds a report. Blocks while the ring buffer is full; an appender that is too busy to read is not appending either.
   */
  add(report: ThreadReport): void {
    for (;;) {
      const read = Atomics.load(this.#words, Word.read);
      if (((this.#written - read) | 0) < slots) break;
      Atomics.wait(this.#words, Word.read, read);
    }
    const at = (this.#written & (slots - 1)) * numbersPerSlot;
    const numbers = this.#numbers;
    numbers[at] = report.appends;
    numbers[at + 1] = report.bytes;
    numbers[at + 2] = report.writeMs;
    numbers[at + 3] = report.syncMs ?? -1;
    numbers[at + 4] = report.segments;
    numbers[at + 5] = report.segmentBytes;
    this.#written = (this.#written + 1) | 0;
    Atomics.store(this.#words, Word.written, this.#written);
    Atomics.notify(this.#words, Word.written);
  }
}
