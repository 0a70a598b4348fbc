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
 * Reads the blocks of whole fences from the last committed state. Its connection keeps that state as long as it is open, so it is
 * closed before anything is written. It is not the writer's, whose memory keeps what writing needs.
 */
export class Gatherer {
  readonly #reader: BodyReader;

  constructor(path: string) {
    this.#reader = new BodyReader(openForReading({ path, cacheBytes }));
  }

  /** @returns undefined for a fence with records that are too large for a block, or corrupt. */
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

/** Memory that can go to another thread. */
function ownPartsOf(block: Block): GatheredBlock {
  const { bytes, starts } = block.parts;
  const own = new Uint8Array(Buffer.allocUnsafeSlow(bytes.length).buffer as ArrayBuffer);
  own.set(bytes);
  return { bytes: own, starts: starts as Uint32Array<ArrayBuffer> };
}
