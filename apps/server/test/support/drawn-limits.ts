import type { Random } from "@quorate/common";
import type { MemoryOptions } from "@quorate/core/contract";
import { divideMemory } from "../../src/config/memory-budget.js";

const mebibyte = 1024 * 1024;

/** The shares of a member with 256 MiB, but for those that a test makes smaller. */
export function memoryWith(shares: Partial<MemoryOptions>): MemoryOptions {
  const blockFile = { directory: undefined, bytesMax: 0 };
  return { ...divideMemory(256 * mebibyte, { apiThreads: 0 }), segmentBytes: 65_536, blockFile, ...shares };
}

/** A member's memory shares, each drawn by itself between 200 bytes and 200 kB. */
export function drawMemory(random: Random): MemoryOptions {
  const draw = (): number => Math.round(200 * 2 ** (random.integer(0, 100) / 10));
  return memoryWith({
    blockCacheBytes: draw(),
    blockIndexBytes: draw(),
    recentKeysBytes: draw(),
    writerPageCacheBytes: draw(),
    readerPageCacheBytes: draw(),
    writeBufferBytes: draw(),
    transactionBytes: draw(),
    checkpointBytes: draw(),
    logTailBytes: draw(),
    logBytes: draw(),
    pinnedLogBytes: draw(),
    rangeBytes: draw(),
    responseBytes: draw(),
    chunkBytes: draw(),
    sortBytes: draw(),
    leaseKeysBytes: draw(),
    watchBytes: draw(),
    watchRevisionBytes: draw(),
    // The shares of requests stay: they refuse before anything is proposed, which would leave little to test.
  });
}
