import type { Block } from "../../record/block.js";
import type { Latin1Span } from "../../record/key-range.js";
import { isCorruptionError } from "../failures.js";
import { partitionKeysMax } from "../format/partitions.js";
import type { PrefetchedBlock } from "../jobs.js";
import { BackendReader } from "./reader.js";
import { openForReading } from "../format/schema.js";

/** Each record is read once, so only the upper pages of the tables are worth keeping. */
const cacheBytes = 1024 * 1024;

/**
 * Builds cache blocks in the store thread. A block holds the latest records of one key partition, a range of up to 512
 * keys. The prefetcher's connection holds a snapshot while it is open, so it is closed before any write. The writer's
 * connection is not used, because that would evict the pages which writes need.
 */
export class BlockPrefetcher {
  readonly #reader: BackendReader;

  constructor(path: string) {
    this.#reader = new BackendReader(openForReading({ path, cacheBytes }));
  }

  /** @returns a block for each span, or undefined if its records are too large for a block, or corrupt. */
  prefetch(spans: readonly Latin1Span[]): (PrefetchedBlock | undefined)[] {
    return spans.map((span) => {
      try {
        const block = this.#reader.latest(span, partitionKeysMax);
        return block.hasPlaceholders ? undefined : transferableCopyOf(block);
      } catch (error) {
        if (!isCorruptionError(error)) throw error;
        return undefined;
      }
    });
  }

  close(): void {
    this.#reader.close();
  }
}

/** Copies a block into a buffer that can be transferred to another thread. */
function transferableCopyOf(block: Block): PrefetchedBlock {
  const { bytes, starts } = block.parts;
  const own = new Uint8Array(Buffer.allocUnsafeSlow(bytes.length).buffer as ArrayBuffer);
  own.set(bytes);
  return { bytes: own, starts: starts as Uint32Array<ArrayBuffer> };
}
