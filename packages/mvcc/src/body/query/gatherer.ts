import type { Block } from "../../record/block.js";
import type { TextSpan } from "../../record/key-range.js";
import { isDamage } from "../failures.js";
import { fenceKeysMax } from "../format/fences.js";
import type { GatheredBlock } from "../jobs.js";
import { BodyReader } from "./reader.js";
import { openForReading } from "../format/schema.js";

/** Each record is read once, so only the upper pages of the tables are worth keeping. */
const cacheBytes = 1024 * 1024;

/**
 * Builds the cache blocks of whole key partitions in the store thread. Its connection holds a snapshot while it is
 * open, so it is closed before any write. The writer's connection is not used, because that would evict the pages which
 * writes need.
 */
export class Gatherer {
  readonly #reader: BodyReader;

  constructor(path: string) {
    this.#reader = new BodyReader(openForReading({ path, cacheBytes }));
  }

  /** @returns a block for each span, or undefined if its records are too large for a block, or corrupt. */
  gather(spans: readonly TextSpan[]): (GatheredBlock | undefined)[] {
    return spans.map((span) => {
      try {
        const block = this.#reader.latest(span, fenceKeysMax);
        return block.hasStandIns ? undefined : ownPartsOf(block);
      } catch (error) {
        if (!isDamage(error)) throw error;
        return undefined;
      }
    });
  }

  close(): void {
    this.#reader.close();
  }
}

/** Copies a block into a buffer that can be transferred to another thread. */
function ownPartsOf(block: Block): GatheredBlock {
  const { bytes, starts } = block.parts;
  const own = new Uint8Array(Buffer.allocUnsafeSlow(bytes.length).buffer as ArrayBuffer);
  own.set(bytes);
  return { bytes: own, starts: starts as Uint32Array<ArrayBuffer> };
}
