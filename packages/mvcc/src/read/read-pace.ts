import type { ReadMemory } from "../mvcc.js";

/** What looking at a key costs, in bytes of work, beside the bytes of its record. */
const rowBytes = 96;
/** What SQLite adds to that: for a row of a scan, and for a statement that looks up one row. */
const scannedRowBytes = 192;
const lookupBytes = 1024;

/** For callers that give no bounds: steps of a few milliseconds, and sorts in one pass. */
export const unboundedMemory: ReadMemory = {
  stepBytes: () => 262_144,
  reserveSort: () => Number.POSITIVE_INFINITY,
  releaseSort: () => {},
  sortedBytesMax: Number.POSITIVE_INFINITY,
  allocated: () => {},
};

/** Divides reading into steps of about equal work, over all ranges that share it. */
export class ReadPace {
  readonly memory: ReadMemory;
  #spent = 0;

  constructor(memory: ReadMemory) {
    this.memory = memory;
  }

  spend(rows: number, bytes: number): void {
    this.#spent += rows * rowBytes + bytes;
    this.memory.allocated(bytes);
  }

  /** Counts work that no cache has saved. */
  spendQueries(lookups: number, scannedRows: number): void {
    this.#spent += lookups * lookupBytes + scannedRows * scannedRowBytes;
  }

  /** True when the caller should yield. The next step begins with this call. */
  isStepOver(): boolean {
    if (this.#spent === 0 || this.#spent < this.memory.stepBytes()) return false;
    this.#spent = 0;
    return true;
  }
}
