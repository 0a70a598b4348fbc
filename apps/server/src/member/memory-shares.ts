import type { MvccOptions } from "@quorate/mvcc";
import type { MemberSettings } from "./member-options.js";

const mebibyte = 1024 * 1024;

/** The store's shares of the memory budget, which divides the memory limit among the member's caches and buffers. */
export function storeMemoryOf({ memory, store: { cacheBytes } }: MemberSettings): Partial<MvccOptions> {
  if (memory === undefined) return cacheBytes === undefined ? {} : { cacheBytes };
  const { limitBytes = 0, availableBytes = limitBytes, copyThreads = Number.MAX_SAFE_INTEGER } = memory;
  return {
    caches: {
      blockBytes: memory.blockCacheBytes,
      blockIndexBytes: memory.blockIndexBytes,
      recentBytes: memory.recentKeysBytes,
      writerPageBytes: memory.writerPageCacheBytes,
      readerPageBytes: memory.readerPageCacheBytes,
    },
    blockFile: memory.blockFile,
    compactionHashBytes: memory.compactionHashBytes,
    transactionBytes: memory.transactionBytes,
    checkpointBytes: memory.checkpointBytes,
    threadYoungBytes: memory.workerYoungBytes,
    // A container's limit includes its page cache, but `--memory-limit` does not.
    preloadBytes: Math.floor(availableBytes / 2),
    readThreads: Math.min(Math.max(Math.floor(limitBytes / (128 * mebibyte)) - 1, 1), 4),
    readThreadsFromBytes: Math.min(Math.floor(availableBytes / 2), 64 * mebibyte),
    copyThreads,
    readAheadBytes: Math.min(Math.floor(memory.responseBytes / 16), 16 * mebibyte),
  };
}

/**
 * Raft's shares. The WAL's limit of pending bytes is not lowered with them: it is an assertion,
 * and the leader may have a larger budget than this member.
 */
export function raftMemoryOf({ memory }: MemberSettings): { uncommittedBytesMax?: number; inflightBytesMax?: number } {
  if (memory === undefined) return {};
  return { uncommittedBytesMax: memory.uncommittedBytes, inflightBytesMax: memory.inflightBytes };
}
