import { Block } from "../record/block.js";
import type { BlockCache } from "../cache/block-cache.js";
import type { BodyJob, BodyResult } from "../body/jobs.js";
import type { TextSpan } from "../record/key-range.js";
import type { BackgroundTask } from "./scheduler.js";

/** Fences gathered in one slice: some ten milliseconds. */
const fencesPerSlice = 16;
/** Wishes are collected for so long. */
const delayMs = 10;
/** Without any for so long, the gathering is over. */
const restMs = 1000;

/**
 * Has the store thread gather the blocks of fences that are read in parts: their records lie all over the database file, so that the first readers
 * would have to wait for them.
 */
export class BlockGathering implements BackgroundTask {
  readonly #blocks: BlockCache;
  readonly #isWriting: () => boolean;
  readonly #wakeAfter: (delayMs: number, run: () => void) => void;
  /** Fences by their places. */
  readonly #wanted = new Set<number>();
  /** Those of the slice that runs. Nothing else changes the body meanwhile. */
  #asked: number[] = [];
  #isWaking = false;
  /** Slices so far. */
  #slices = 0;
  /** Nothing was wanted for a while, and the store thread does not know yet. */
  #isOver = false;

  /** @param parts `isWriting`: much is being written, which comes first. `wakeAfter` has `nextJob` called after a moment. */
  constructor(parts: {
    blocks: BlockCache;
    isWriting: () => boolean;
    wakeAfter: (delayMs: number, run: () => void) => void;
  }) {
    this.#blocks = parts.blocks;
    this.#isWriting = parts.isWriting;
    this.#wakeAfter = parts.wakeAfter;
  }

  want(at: number): void {
    this.#wanted.add(at);
    if (this.#isWaking) return;
    this.#isWaking = true;
    this.#wakeAfter(delayMs, () => {
      this.#isWaking = false;
    });
  }

  /** Fences came or went: whoever reads them wants them again. */
  forget(): void {
    this.#wanted.clear();
  }

  nextJob(): BodyJob | undefined {
    if (this.#isWriting()) return undefined;
    const spans: TextSpan[] = [];
    this.#asked = [];
    for (const at of this.#wanted) {
      if (spans.length === fencesPerSlice) break;
      this.#wanted.delete(at);
      const span = this.#blocks.spanToGather(at);
      if (span === undefined) continue;
      spans.push(span);
      this.#asked.push(at);
    }
    if (spans.length === 0 && !this.#isOver) return undefined;
    this.#isOver = false;
    return { kind: "gather", spans };
  }

  take({ blocks = [] }: BodyResult): boolean {
    for (const [i, at] of this.#asked.entries()) {
      const parts = blocks[i];
      this.#blocks.keep(at, parts === undefined ? undefined : new Block(parts.bytes, parts.starts));
    }
    const slice = ++this.#slices;
    if (this.#asked.length > 0 && this.#wanted.size === 0) {
      this.#wakeAfter(restMs, () => {
        this.#isOver = slice === this.#slices;
      });
    }
    return false;
  }

  /** Whoever reads gathers for himself from now on. */
  fail(): void {
    this.#wanted.clear();
  }
}
