import type { Random } from "@quorate/common";
import type { MemoryOptions } from "../../src/core/contract/core-options.js";

const mebibyte = 1024 * 1024;

/** A member's memory shares, each drawn by itself between 200 bytes and 200 kB. */
export function drawMemory(random: Random): MemoryOptions {
  const draw = (): number => Math.round(200 * 2 ** (random.integer(0, 100) / 10));
  return {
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
    pieceBytes: draw(),
    sortBytes: draw(),
    leaseKeysBytes: draw(),
    watchBytes: draw(),
    watchRevisionBytes: draw(),
    // These refuse requests before they are proposed, so that small values would leave little to test.
    uncommittedBytes: 16 * mebibyte,
    requestBytes: 16 * mebibyte,
    inflightBytes: mebibyte, // at least one message
    segmentBytes: 65_536,
    workerYoungBytes: 4 * mebibyte,
    blockFile: { directory: undefined, bytesMax: 0 },
  };
}
