import type { MemberOptions } from "@quorate/server";
import type { SimulatedRandom } from "@quorate/testkit";
import type { Setting } from "./plan.js";

const mebibyte = 1024 * 1024;

/** The memory shares of one process, each drawn by itself between 200 bytes and 200 kB, and the bounds of its scheduler. */
export function drawLimits(random: SimulatedRandom, setting: Setting): Partial<MemberOptions> {
  const draw = (): number => Math.round(200 * 1024 ** random.fraction());
  // These refuse writes before they are proposed, so small values in every run would leave little to test.
  const drawSeldom = (): number => (random.chance(0.2) ? draw() : 16 * mebibyte);
  const memory: MemberOptions["memory"] = {
    limitBytes: draw(),
    blockCacheBytes: draw(),
    blockIndexBytes: draw(),
    recentKeysBytes: draw(),
    writerPageCacheBytes: draw(),
    readerPageCacheBytes: draw(),
    writeBufferBytes: draw(),
    checkpointBytes: draw(),
    logTailBytes: draw(),
    logBytes: draw(),
    pinnedLogBytes: draw(),
    rangeBytes: draw(),
    responseBytes: draw(),
    watchBytes: draw(),
    chunkBytes: draw(),
    sortBytes: draw(),
    transactionBytes: draw(),
    watchRevisionBytes: draw(),
    leaseKeysBytes: draw(),
    uncommittedBytes: drawSeldom(),
    deferredBytes: drawSeldom(),
    requestBytes: drawSeldom(),
    // Raft requires room for one message.
    inflightBytes: Math.max(draw(), setting.messageBytesMax),
    segmentBytes: 4096 + draw(),
    workerYoungBytes: 4 * mebibyte,
    blockFile: { directory: undefined, bytesMax: mebibyte },
  };
  const scheduling = {
    budgetMs: 0.4 / 400 ** random.fraction(),
    writeWindowMs: 0.5 / 50 ** random.fraction(),
    deliveryBytes: draw(),
  };
  // Half of the processes compact by rewriting the file, however little they remove.
  const compactionRewriteBytes = memory.checkpointBytes % 2 === 0 ? 0 : undefined;
  // Two in five verify next to nothing in a compaction, so that its hash takes unchanged rows from the previous one.
  const compactionVerifyBytes = memory.checkpointBytes % 5 < 2 ? 1 : undefined;
  // With little memory, that hash has longer pieces, and forgets them during a compaction that takes no hash.
  const compactionHashBytes = memory.sortBytes;
  // A third of them run one copy or scrub at a time, and count their store as too small for reader threads.
  const threads = memory.responseBytes % 3 === 0 ? { copyThreads: 1, availableBytes: 128 * mebibyte } : {};
  // A corrupt member that serves alone can update its peer only from its log, and a restart forgets what has left memory.
  const log = setting.hasWitness === true && setting.hasCorruption === true ? { logBytes: 16 * mebibyte } : {};
  return {
    memory: { ...memory, ...threads, ...log, compactionHashBytes },
    compactionRewriteBytes,
    compactionVerifyBytes,
    scheduling,
    segmentBytesMax: memory.segmentBytes,
    // A watch response is fragmented from 512 KiB above the largest request.
    requestBytesMax: 65_536,
  };
}
