import type { BackendSize } from "../backend/jobs.js";
import type { Scheduler } from "./scheduler.js";

/** In a smaller file, the unused space is not worth measuring. */
const usedPagesMin = 32;
/**
 * Each removed or written row changes the unused space by about a page at most. It is measured again once it may be off
 * by this share.
 */
const errorShareMax = 0.02;

/**
 * Decides when to measure the unused space in the file's pages, so that the size in use predicts the result of a
 * defragmentation.
 */
export class UnusedSpaceMeasurements {
  readonly #scheduler: Scheduler;
  readonly #size: () => BackendSize;
  #removedRows = 0;
  /**
   * The last row ID when the last measurement began. Writes count too, because they open and fill gaps in index pages.
   */
  #measuredRowId = 0;
  #isRunning = false;
  /** True if the next job starts the measurement afresh, instead of continuing it. */
  #begins = false;
  #waiters: (() => void)[] = [];

  constructor(scheduler: Scheduler, size: () => BackendSize) {
    this.#scheduler = scheduler;
    this.#size = size;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Rows have been removed or rewritten. @param rows all of them by default. */
  onRowsRemoved(rows = Number.POSITIVE_INFINITY): void {
    this.#removedRows += rows;
    const { pages, freePages, unusedPages = 0, lastRowId } = this.#size();
    const usedPages = pages - freePages;
    const changedRows = this.#removedRows + lastRowId - this.#measuredRowId;
    if (changedRows < usedPages * errorShareMax || (usedPages < usedPagesMin && unusedPages === 0)) return;
    this.#removedRows = 0;
    this.#measuredRowId = lastRowId;
    this.#begins = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#scheduler.add({
      nextJob: () => {
        const begins = this.#begins;
        this.#begins = false;
        return { kind: "survey", begins };
      },
      handleResult: ({ isComplete }) => isComplete === true && !this.#begins && this.#end(),
      fail: () => {
        this.#removedRows = Number.POSITIVE_INFINITY;
        this.#end();
      },
    });
  }

  /** Resolves when no measurement is running. A failed one leaves the estimate unchanged. */
  async whenIdle(): Promise<void> {
    if (this.#isRunning) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  #end(): true {
    this.#isRunning = false;
    for (const resolve of this.#waiters.splice(0)) resolve();
    return true;
  }
}
