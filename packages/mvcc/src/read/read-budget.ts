import type { ReadMemory } from "../mvcc.js";

/** Work is measured in bytes. Examining a key costs this much in addition to its record. */
const rowBytes = 96;
/** The additional cost of SQLite: for each scanned row, and for each single-row lookup. */
const scannedRowBytes = 192;
const lookupBytes = 1024;

/** For callers that give no bounds: steps of a few milliseconds, and sorts in one pass. */
export const defaultReadMemory: ReadMemory = {
  stepBytes: () => 262_144,
  reserveSort: () => Number.POSITIVE_INFINITY,
  releaseSort: () => {},
  sortedBytesMax: Number.POSITIVE_INFINITY,
  allocated: () => {},
};

/**
 * The work budget of a read. It divides all ranges that share it into steps of about equal cost, between which the
 * reader yields to other work.
 */
export class ReadBudget {
  readonly memory: ReadMemory;
  #spent = 0;

  constructor(memory: ReadMemory) {
    this.memory = memory;
  }

  spend(rows: number, bytes: number): void {
    this.#spent += rows * rowBytes + bytes;
    this.memory.allocated(bytes);
  }

  /** Charges for the queries that reached SQLite. */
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
