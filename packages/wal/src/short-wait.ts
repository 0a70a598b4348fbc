import type { WalBatch } from "./wal.js";

/**
 * This many batches in a row must have arrived alone, each with as many entries as the last: then
 * all writers are waiting for the next one, and the owner has nothing else to do for them.
 */
const loneBatchesMin = 3;
const entriesMax = 32;
const bytesMax = 32 * 1024;

/** The owner does not wait on a disk whose syncs take longer than this on average. */
const syncMsMax = 1;

/** The longest time for which the owner blocks its event loop for one batch. */
export const shortWaitMs = 2;

/**
 * Decides whether the owner blocks briefly for the log thread's report of a batch. A report that
 * arrives through the event loop adds a noticeable share to the latency of a fast disk.
 */
export class ShortWait {
  /** Batches that arrived alone, up to now, and the entries of each. */
  #loneBatches = 0;
  #entriesEach = 0;
  /** Moving average of all syncs, in which quick ones weigh more; infinite before the first. */
  #syncMs = Number.POSITIVE_INFINITY;

  noteSync(syncMs: number): void {
    // One slow sync says little about the next.
    const counted = Math.min(syncMs, syncMsMax * 4);
    // A quick one says more about the disk: the others may have waited for a processor.
    const weight = counted < this.#syncMs ? 0.4 : 0.05;
    this.#syncMs =
      this.#syncMs === Number.POSITIVE_INFINITY ? counted : this.#syncMs + (counted - this.#syncMs) * weight;
  }

  /**
   * To be called for each batch.
   * @param waiting the appends that already wait for the disk. Behind one that stalls there is no further wait.
   */
  isWorthwhile(batch: WalBatch, waiting: { count: number; hasEntries: boolean }): boolean {
    const { entries } = batch;
    if (entries.length === 0) return false;
    // A state that is still on its way to the thread says nothing about how entries arrive.
    if (entries.length > entriesMax || waiting.hasEntries) this.#loneBatches = 0;
    else this.#loneBatches = entries.length === this.#entriesEach ? this.#loneBatches + 1 : 1;
    this.#entriesEach = entries.length;
    if (waiting.count > 0 || this.#loneBatches < loneBatchesMin || this.#syncMs > syncMsMax) return false;
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    return bytes <= bytesMax;
  }
}
