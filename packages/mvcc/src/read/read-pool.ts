import type { Clock, Timer, Wait } from "@quorate/common";
import type { Preloading } from "../backend/file/database-file.js";
import type { Chunk, ChunkRequest } from "../backend/query/chunk-reader.js";
import type { FromReader, ReadThread } from "../backend/threads/read-thread.js";
import type { BackendReader } from "../backend/query/reader.js";
import { latin1FromBytes } from "../record/key-range.js";

/** A read that may be running in a thread. */
export interface PendingChunk {
  /** Undefined once there is nothing to wait for. */
  readonly wait: Wait | undefined;
  /** Returns the thread's result, or reads in the calling thread if there is none. @throws as `ChunkReader.read`. */
  take(): Chunk;
  /** Discards the result, and frees the memory that was reserved for it. */
  drop(): void;
}

type Threads = Readonly<{ startThread(): ReadThread; hasSpareThread(): boolean }>;
type Parts = Threads & Readonly<{ reader: BackendReader; diskBlocksRead(): number; clock: Clock }>;
/** `bytes` bounds the results in memory. A store below `fromBytes` uses no threads while the disk is fast. */
type Limits = Readonly<{ bytes: number; threads: number; cores: number; fromBytes: number }>;

/** The memory reserved for a read. `chunk` is its result, which arrived at `readAtMs`. */
type Slot = { bytes: number; chunk: Chunk | undefined; readAtMs: number | undefined };

/** A result that has not been taken for this long belongs to a paused client, and gives way to other reads. */
const untakenMsMax = 500;
/** Threads end after one to two such intervals without a request. */
const idleMs = 15_000;
/** No thread starts for this long after one has died, because the cause may last. */
const restartMs = 5000;
/** More threads than this, or than the cores, only help to overlap reads from the disk. */
const cachedThreadsMax = 2;
/** A thread that is blocked for longer for each record, several times in a row, is waiting for the disk. */
const slowRecordMs = 0.1;
const slowChunksMin = 8;
/** In the calling thread, a single chunk that waits this long for the disk marks the disk as slow. */
const slowInlineMs = 4;
/**
 * The disk counts as slow for this long afterwards, and while the preload, which reads the whole file into the page
 * cache after opening, has more than this left.
 */
const slowMs = 1000;
const slowPreloadBytes = 16 * 1024 * 1024;
/** Bounds the keys in one prefetch, and the prefetches that wait. Further ones would come too late. */
const prefetchesMax = 16;
/**
 * Writes count as competing for the disk once their prefetches block for more than `share` of the time. The excess
 * accumulates up to `msMax`, and takes effect from `fromMs`.
 */
const competing = { share: 1 / 4, fromMs: 250, msMax: 3000 };
/**
 * From a step size of `stepBytesMin` on, a chunk takes `steps` steps of a range read, but at most `share` of the
 * memory.
 */
const largeChunks = { stepBytesMin: 128 * 1024, steps: 4, share: 1 / 16 } as const;
/** A disk reads about this much sequentially in the time of one random read of a large record. */
const recordCostBytes = 256 * 1024;

/**
 * The reader threads of a store, which keep the disk reads and decompression of long ranges off the main thread. Their
 * results are only a cache: a read that gets no memory, fails or is evicted runs on the store's own connection.
 */
export class ReadPool {
  /** The uncompressed size of the store. */
  storeBytes = 0;
  readonly #parts: Parts;
  readonly #limits: Limits;
  #threads: ReadThread[] = [];
  readonly #slots = new Set<Slot>();
  #bytes = 0;
  #preloading: Preloading | undefined;
  /** How many chunks in a row had to wait for the disk. */
  #slowChunks = 0;
  #slowUntilMs = Number.NEGATIVE_INFINITY;
  /** Prefetches have their own thread, because they would come too late if they queued behind the chunks of a range. */
  #prefetcher: ReadThread | undefined;
  #competingUntilMs = Number.NEGATIVE_INFINITY;
  #idleTimer: Timer | undefined;
  #noStartUntilMs = Number.NEGATIVE_INFINITY;
  #wasUsed = false;
  #isClosed = false;
  /** Resolves when all threads that were told to end have closed the file. */
  #ended: Promise<unknown> = Promise.resolve();

  constructor(parts: Parts, limits: Limits) {
    this.#parts = parts;
    this.#limits = limits;
  }

  /** Reading ahead may use half of the memory. The rest is for chunks that are needed now. */
  get mayReadAhead(): boolean {
    return !this.isInline && this.#evictStaleUntil(this.#limits.bytes / 2);
  }

  /**
   * The size of a chunk. Each costs two messages and a step, so it is several steps large, unless small steps show that
   * memory is short.
   */
  chunkBytes(stepBytes: number): number {
    if (stepBytes < largeChunks.stepBytesMin || this.isInline) return stepBytes;
    return Math.max(stepBytes, Math.min(largeChunks.steps * stepBytes, largeChunks.share * this.#limits.bytes));
  }

  setPreload(preloading: Preloading | undefined): void {
    this.#preloading = preloading;
    void preloading?.ended.then(() => this.setPreload(undefined));
  }

  /**
   * Returns a wait for the preload if that ends sooner than `records` random reads would. They would also interrupt its
   * sequential reads.
   */
  waitForPreload(records: number): Wait | undefined {
    const preloading = this.#preloading;
    if (preloading === undefined || preloading.restBytes > records * recordCostBytes) return undefined;
    return (resume) => void preloading.ended.then(resume);
  }

  /** @param bytes an estimate of the result's size. */
  read(request: ChunkRequest, bytes: number): PendingChunk {
    const slot: Slot = { bytes, chunk: undefined, readAtMs: undefined };
    const thread = this.#evictStaleUntil(this.#limits.bytes) ? this.#chooseThread() : undefined;
    let isRunning = thread !== undefined;
    let isDropped = false;
    let resume: (() => void) | undefined;
    if (thread !== undefined) {
      this.#slots.add(slot);
      this.#bytes += bytes;
      thread.read(request, (response) => {
        isRunning = false;
        if (isDropped) return this.#free(slot);
        this.#storeResult(slot, response);
        resume?.();
      });
    }
    const wait: Wait = (run) => {
      resume = run;
      if (!isRunning) void Promise.resolve().then(() => isDropped || run());
    };
    const drop = (): void => {
      isDropped = true;
      if (!isRunning) this.#free(slot);
    };
    return {
      get wait() {
        return isRunning ? wait : undefined;
      },
      take: () => {
        const { chunk } = slot;
        drop();
        return chunk ?? this.#readInline(request);
      },
      drop,
    };
  }

  /** Has a thread bring the records of keys that will soon be written into the page cache. @see Mvcc.prefetch */
  prefetch(keys: Iterable<Uint8Array>): void {
    if (this.#preloading === undefined && this.#idleTimer === undefined) return;
    const isCold = (this.#preloading?.restBytes ?? 0) > slowPreloadBytes || this.#isDiskSlow;
    if (!isCold || this.#isClosed || this.#limits.threads < 2 || (this.#prefetcher?.pending ?? 0) >= prefetchesMax)
      return;
    const first: string[] = [];
    for (const key of keys) if (first.push(latin1FromBytes(key)) === prefetchesMax) break;
    if (first.length === 0) return;
    this.#markUsed();
    this.#dropDeadThreads();
    this.#prefetcher ??= this.#tryStartThread();
    this.#prefetcher?.read({ kind: "latest", keys: first }, (response) => {
      const nowMs = this.#parts.clock.monotonicMs();
      const untilMs = Math.max(nowMs, this.#competingUntilMs) + (response?.blockedMs ?? 0) / competing.share;
      this.#competingUntilMs = Math.min(untilMs, nowMs + competing.msMax);
    });
  }

  /** Resolves when the reads that threads are running now have ended. Undefined if there are none. */
  whenReadsEnded(): Promise<unknown> | undefined {
    const reads = [...this.#threads, this.#prefetcher].flatMap((thread) => thread?.whenReadEnded?.() ?? []);
    return reads.length === 0 ? undefined : Promise.all(reads);
  }

  /** Ends the threads after their pending reads. Later reads start new threads, which open the file anew. */
  endThreads(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = undefined;
    if (this.#prefetcher !== undefined) this.#threads.push(this.#prefetcher);
    this.#prefetcher = undefined;
    this.#ended = Promise.all([this.#ended, ...this.#threads.splice(0).map((thread) => thread.close())]).then(() => {});
  }

  /** Resolves when no thread has the file open. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.endThreads();
    await this.#ended;
  }

  #storeResult(slot: Slot, response: FromReader): void {
    if (response === undefined) return this.#free(slot);
    const { chunk, blockedMs } = response;
    const bytes = chunk.bytes?.length ?? slot.bytes;
    this.#bytes += bytes - slot.bytes;
    Object.assign(slot, { bytes, chunk, readAtMs: this.#parts.clock.monotonicMs() });
    if (chunk.lengths.length === 0) return;
    this.#slowChunks = blockedMs > slowRecordMs * chunk.lengths.length ? this.#slowChunks + 1 : 0;
    if (this.#slowChunks >= slowChunksMin) this.#slowUntilMs = this.#parts.clock.monotonicMs() + slowMs;
  }

  /**
   * True if reads run in the calling thread. Starting a thread costs more CPU time and memory than reading all of a
   * small store, while that is cached.
   */
  get isInline(): boolean {
    const isCold = this.#threads.length > 0 || this.#parts.clock.monotonicMs() < this.#slowUntilMs;
    return (this.storeBytes < this.#limits.fromBytes && !isCold) || !this.#parts.hasSpareThread();
  }

  #readInline(request: ChunkRequest): Chunk {
    const { reader, clock, diskBlocksRead } = this.#parts;
    const [startMs, blocks] = [clock.monotonicMs(), diskBlocksRead()];
    const chunk = reader.readChunk(request);
    const endMs = clock.monotonicMs();
    if (endMs - startMs > slowInlineMs && diskBlocksRead() > blocks) this.#slowUntilMs = endMs + slowMs;
    return chunk;
  }

  get #isDiskSlow(): boolean {
    return this.storeBytes >= this.#limits.fromBytes && this.#parts.clock.monotonicMs() < this.#slowUntilMs;
  }

  #free(slot: Slot): void {
    if (this.#slots.delete(slot)) this.#bytes -= slot.bytes;
    slot.chunk = undefined;
  }

  /**
   * At or above `bytesMax`, frees the results of paused clients. @returns true if less than `bytesMax` is then in use.
   */
  #evictStaleUntil(bytesMax: number): boolean {
    if (this.#bytes < bytesMax) return true;
    const nowMs = this.#parts.clock.monotonicMs();
    for (const slot of this.#slots) if (nowMs - (slot.readAtMs ?? nowMs) >= untakenMsMax) this.#free(slot);
    return this.#bytes < bytesMax;
  }

  #chooseThread(): ReadThread | undefined {
    if (this.#isClosed || this.isInline) return undefined;
    this.#markUsed();
    this.#dropDeadThreads();
    const threads = this.#threads;
    // Apply reads one page at a time. Next to several reader threads it would get too small a share of the volume's
    // IOPS.
    const areWritesCompeting = this.#competingUntilMs > this.#parts.clock.monotonicMs() + competing.fromMs;
    if (areWritesCompeting && threads.length > 0) return threads[0];
    const [best] = threads.toSorted((a, b) => a.pending - b.pending);
    const usualThreads = this.storeBytes < this.#limits.fromBytes ? 1 : Math.min(cachedThreadsMax, this.#limits.cores);
    const isUseful = threads.length < usualThreads || this.#isDiskSlow;
    if (best?.pending === 0 || !isUseful || threads.length >= this.#limits.threads) return best;
    const started = this.#tryStartThread();
    if (started !== undefined) threads.push(started);
    return started ?? best;
  }

  /** A dead thread has nothing pending, so it would be chosen for every read. */
  #dropDeadThreads(): void {
    if (!this.#prefetcher?.hasExited && !this.#threads.some(({ hasExited }) => hasExited)) return;
    this.#threads = this.#threads.filter(({ hasExited }) => !hasExited);
    if (this.#prefetcher?.hasExited) this.#prefetcher = undefined;
    this.#noStartUntilMs = this.#parts.clock.monotonicMs() + restartMs;
  }

  #tryStartThread(): ReadThread | undefined {
    if (this.#parts.clock.monotonicMs() < this.#noStartUntilMs) return undefined;
    try {
      return this.#parts.startThread();
    } catch {
      return undefined; // The system has refused a thread. No read depends on one.
    }
  }

  #markUsed(): void {
    this.#wasUsed = true;
    this.#idleTimer ??= this.#endWhenIdle();
  }

  #endWhenIdle(): Timer {
    return this.#parts.clock.after(idleMs, () => {
      if (!this.#wasUsed) return this.endThreads();
      this.#wasUsed = false;
      this.#idleTimer = this.#endWhenIdle();
    });
  }
}
