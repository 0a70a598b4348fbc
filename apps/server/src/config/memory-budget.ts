import { responseBoundsMax } from "@quorate/core/contract";

const mebibyte = 1024 * 1024;

/** The runtime, its threads and the smallest useful buffers need this much. */
const limitBytesMin = 128 * mebibyte;
/** An API thread has its own heap and buffers. */
const apiThreadBytes = 48 * mebibyte;

/** The smallest `--memory-limit` with which a member runs. */
export function memoryLimitMin(apiThreads: number): number {
  return limitBytesMin + apiThreads * apiThreadBytes;
}

/** The bound of each consumer of memory. */
export type MemoryBudget = ReturnType<typeof divideMemory>;

/**
 * Divides a member's memory limit into shares. Each is a fraction of the limit, up to a cap. Caches and buffers that
 * fill in normal operation have low caps, because the page cache does their job nearly as well. Queues that fill only
 * under overload have high ones. The queues are rarely full together; `MemoryGuard` handles the case that they are.
 */
export function divideMemory(limitBytes: number, { apiThreads }: { apiThreads: number }) {
  // The part of the limit that is divided, after each API thread has got its own.
  const shared = Math.max(limitBytes - apiThreads * apiThreadBytes, limitBytesMin);
  const share = (divisor: number, capMebibytes: number): number =>
    Math.floor(Math.min(shared / divisor, capMebibytes * mebibyte));
  // Near the minimum limit, the runtime takes most of the memory. There, the caches and buffers that fill in normal
  // operation get only half of their share.
  const cacheShare = (divisor: number, capMebibytes: number): number =>
    Math.floor(share(divisor, capMebibytes) * Math.min(1, shared / limitBytesMin - 0.5));
  const responseShare = (divisor: number, name: keyof typeof responseBoundsMax): number =>
    share(divisor, responseBoundsMax[name] / mebibyte);
  return {
    limitBytes,
    /**
     * How many copies and scrubs (full checks) of the database run at once. The runtime takes 100 MiB, and each of
     * these threads up to 30.
     */
    copyThreads: Math.floor(shared / (64 * mebibyte)) - 1,
    /**
     * The cache for converting etcd's database to Quorate's format. The converting thread takes about three times as
     * much.
     */
    conversionCacheBytes: share(32, 32),
    /** The new buffers after which a thread that serves clients runs a minor collection. */
    youngBufferBytes: (limitBytes >= 192 * mebibyte ? 16 : 4) * mebibyte,
    /** The store's cache of blocks, each with the records of up to 512 adjacent keys, and the index of those blocks. */
    blockCacheBytes: cacheShare(32, 32),
    blockIndexBytes: share(64, 32),
    /**
     * The cache of recently written keys. If it were smaller than the write buffer, writes would have to search that
     * buffer.
     */
    recentKeysBytes: cacheShare(32, 32),
    /** The checksums with which a compaction's hash skips unchanged records. */
    compactionHashBytes: share(64, 32),
    /** SQLite's page caches, for the writing connection and for a reading one. */
    writerPageCacheBytes: share(128, 4),
    readerPageCacheBytes: share(128, 4),
    /** The cache of each API thread's read replica. */
    replicaCacheBytes: Math.floor(share(16, 64 * Math.max(apiThreads, 1)) / Math.max(apiThreads, 1)),
    writeBufferBytes: cacheShare(32, 24),
    /** SQLite's log is checkpointed at this size, which bounds what a restart replays. */
    checkpointBytes: share(8, 96),
    /** Applied entries that no follower is known to need. */
    logTailBytes: cacheShare(64, 2),
    /** Entries for a follower that lags, and entries that a follower has not applied yet. */
    logBytes: share(16, 256),
    /** Committed entries that this member has not applied yet. */
    pinnedLogBytes: share(8, 1024),
    uncommittedBytes: share(8, 256),
    /** Forwarded proposals that wait at a leader: as much as four other members admit. */
    deferredBytes: share(16, 64),
    /** Entries on their way to one follower. */
    inflightBytes: share(32, 64),
    /** A restart reads whole segments into memory. */
    segmentBytes: Math.min(share(16, 64), 64_000_000),
    /** Large requests that are arriving or being handled. Above this, flow control slows their clients. */
    admittedBytes: share(64, 16),
    /** Requests that have been received in part, or wait for a leader. */
    requestBytes: share(8, 512),
    /** The changes of one entry. More of them bypass the write buffer, in parts of this size. */
    transactionBytes: share(128, 4),
    /** Responses that are being built or wait for their clients. */
    responseBytes: responseShare(5, "responseBytes"),
    /** One response that is kept in memory. A larger one is read twice: to be measured, and to be sent. */
    rangeBytes: responseShare(12, "rangeBytes"),
    /** The size of one chunk of a large read or response. */
    chunkBytes: responseBoundsMax.chunkBytes,
    /** Sorts in progress. A larger result takes several passes over its range. */
    sortBytes: responseShare(12, "sortBytes"),
    /** The keys in the response to `LeaseTimeToLive`. */
    leaseKeysBytes: responseShare(16, "leaseKeysBytes"),
    /** Applied entries that wait for the backup target. Beyond this they are read from the WAL. */
    backupBytes: share(32, 16),
    /** Watch events that wait for their clients. */
    watchBytes: responseShare(32, "watchBytes"),
    /** The events of one revision. A larger revision is read from the history for each watcher, in chunks. */
    watchRevisionBytes: responseShare(64, "watchRevisionBytes"),
    /** The V8 heap for watchers and leases. Beyond it, new ones are accepted only while there is no memory pressure. */
    heapBytes: Math.floor(shared / 3),
    /**
     * Client connections may use what the runtime leaves below the memory guard's last threshold. Caches shrink for
     * them.
     */
    connectionBytes: Math.floor(Math.max(0.71 * shared - 84 * mebibyte, shared / 6)),
    /** V8's young generation in each worker thread. */
    workerYoungBytes: share(64, 12),
  };
}

/** The shares that follow a resize. The others keep their sizes until a restart. */
export const resizable = [
  "limitBytes",
  "heapBytes",
  "responseBytes",
  "rangeBytes",
  "sortBytes",
  "watchBytes",
  "requestBytes",
  "admittedBytes",
  "connectionBytes",
] as const;

/** Changes a budget in place when its container is resized. @returns whether its limit has changed. */
export function resizeBudget(
  {
    memory,
    apiThreads,
  }: Readonly<{ memory: MemoryBudget & { configuredBytes?: number | undefined }; apiThreads: number }>,
  availableBytes: number,
): boolean {
  const limitBytes = Math.min(memory.configuredBytes ?? availableBytes, availableBytes);
  if (limitBytes === memory.limitBytes) return false;
  const resized = divideMemory(limitBytes, { apiThreads });
  for (const name of resizable) memory[name] = resized[name];
  return true;
}
