// A partition is a range of up to 512 consecutive keys, and its block holds their latest records for the read cache. A
// slice is one short job of the store thread.
import { Block } from "../record/block.js";
import type { BlockCache } from "../cache/block-cache.js";
import type { BackendJob, BackendResult } from "../backend/jobs.js";
import type { Latin1Span } from "../record/key-range.js";
import type { BackgroundTask } from "./scheduler.js";

/** The partitions that one slice prefetches, which takes some ten milliseconds. */
const partitionsPerSlice = 16;
/** Requests are collected for this long before a slice starts. */
const delayMs = 10;
/** After this long without a request, the store thread is notified that prefetching has ended. */
const idleMs = 1000;

/**
 * Has the store thread build the cache blocks of partitions that are read in parts. Their records are scattered over
 * the database file, so building a block on the main thread would stall the first readers.
 */
export class BlockPrefetch implements BackgroundTask {
  readonly #blocks: BlockCache;
  readonly #isWriting: () => boolean;
  readonly #wakeAfter: (delayMs: number, run: () => void) => void;
  /** The indexes of the requested partitions. */
  readonly #requested = new Set<number>();
  /** The partitions of the running slice. No other job changes the backend meanwhile. */
  #inProgress: number[] = [];
  #isWaking = false;
  /** The number of finished slices. */
  #slices = 0;
  /** True if prefetching has ended and the store thread has not been notified yet. */
  #hasEnded = false;

  /**
   * @param parts `isWriting` reports a heavy write load, which has priority. `wakeAfter` makes the scheduler call
   * `nextJob` after a delay.
   */
  constructor(parts: {
    blocks: BlockCache;
    isWriting: () => boolean;
    wakeAfter: (delayMs: number, run: () => void) => void;
  }) {
    this.#blocks = parts.blocks;
    this.#isWriting = parts.isWriting;
    this.#wakeAfter = parts.wakeAfter;
  }

  /** Queues the partition with the index `at`. */
  request(at: number): void {
    this.#requested.add(at);
    if (this.#isWaking) return;
    this.#isWaking = true;
    this.#wakeAfter(delayMs, () => {
      this.#isWaking = false;
    });
  }

  /** Called when partitions were split or merged, which shifts their indexes. Later reads request them again. */
  clearRequests(): void {
    this.#requested.clear();
  }

  nextJob(): BackendJob | undefined {
    if (this.#isWriting()) return undefined;
    const spans: Latin1Span[] = [];
    this.#inProgress = [];
    for (const at of this.#requested) {
      if (spans.length === partitionsPerSlice) break;
      this.#requested.delete(at);
      const span = this.#blocks.spanToPrefetch(at);
      if (span === undefined) continue;
      spans.push(span);
      this.#inProgress.push(at);
    }
    if (spans.length === 0 && !this.#hasEnded) return undefined;
    this.#hasEnded = false;
    return { kind: "gather", spans };
  }

  handleResult({ blocks = [] }: BackendResult): boolean {
    for (const [i, at] of this.#inProgress.entries()) {
      const parts = blocks[i];
      this.#blocks.keep(at, parts === undefined ? undefined : new Block(parts.bytes, parts.starts));
    }
    const slice = ++this.#slices;
    if (this.#inProgress.length > 0 && this.#requested.size === 0) {
      this.#wakeAfter(idleMs, () => {
        this.#hasEnded = slice === this.#slices;
      });
    }
    return false;
  }

  /** From now on, reads build their blocks themselves. */
  fail(): void {
    this.#requested.clear();
  }
}
