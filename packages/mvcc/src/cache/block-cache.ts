// A key partition is a range of up to 512 consecutive keys, and a block holds the latest records of one partition. Row
// IDs number all changes in order, so they also tell how recent a block is.
import type { Block } from "../record/block.js";
import type { BlockFile, Slot } from "./block-file.js";
import { isCorruptionError } from "../backend/failures.js";
import type { PartitionEdits, Partitions } from "../backend/format/partitions.js";
import type { BackendReader } from "../backend/query/reader.js";
import type { Latin1Span } from "../record/key-range.js";

/** All scores are halved after this many rows have been read, so that old reads stop counting. */
const rowsBetweenHalvings = 65_536;

/**
 * A partition that is read only in parts gets a block once its score reaches this fraction of its keys. `loaded`
 * applies if this thread must build the block from SQL. `cheap` applies if the block is in the file, is in memory but
 * stale, or can be prefetched by the store thread.
 */
const loadThresholds = { loaded: 1, cheap: 1 / 32 } as const;

/** A block in the file returns to memory once its score equals this many complete reads of its partition. */
const promotionReads = 2;

/** A block in the file is rewritten once more than this fraction of its records has changed. */
const changedShareMax = 1 / 8;

/** The fraction of the memory for records that are too large for blocks. */
const largeShare = 3 / 4;

/**
 * The cache state of one partition. A block is current if its row ID (`blockRowId`, `slotRowId`) is at least `changedRowId`.
 * `score` counts recently read rows.
 */
type CacheEntry = {
  block: Block | undefined;
  blockRowId: number;
  /** The block's copy in the block file, which may be older. */
  slot: Slot | undefined;
  slotRowId: number;
  /** The number of records in which the block in memory differs from that in the file. */
  changedSinceStored: number;
  /** The last row ID of the last flush that wrote into the partition. */
  changedRowId: number;
  /** The partition gets no block, because its records are too large, together or singly, or one is corrupt. */
  isUncacheable: boolean;
  score: number;
};

/**
 * Caches the backend's latest records, so that frequent reads need no SQL. The history is in revision order, so the
 * records of a range are scattered over the file; a block holds those of one key partition together.
 *
 * A flush into a partition makes its block stale. It is refreshed lazily, once enough reads justify that. Memory is
 * bounded, and the least read blocks are evicted to the `BlockFile`.
 */
export class BlockCache {
  readonly #partitions: Partitions;
  readonly #reader: BackendReader;
  readonly #bytesMax: number;
  readonly #file: BlockFile | undefined;
  readonly #entries: CacheEntry[];
  #lastRowId: number;
  /** An LRU cache of the records of partitions without blocks, by row ID. The most recently read is last. */
  readonly #large = new Map<number, Uint8Array>();
  #largeBytes = 0;
  #bytes = 0;
  /** The rows read since the scores were last halved. */
  #rows = 0;
  #clockHand = 0;
  readonly #requestPrefetch: ((partitionIndex: number) => void) | undefined;
  readonly #loadThreshold: number;

  /**
   * @param parts `requestPrefetch` requests that the store thread prefetch a partition's block. It is called repeatedly until
   * `keep` receives that block.
   * @param options `lastRowId` is the backend's last row ID. `loadThreshold` is the score, as a fraction of a partition's
   * keys, from which this thread builds a block itself: 1 by default, and less if no thread prefetches.
   */
  constructor(
    parts: {
      partitions: Partitions;
      reader: BackendReader;
      file: BlockFile | undefined;
      requestPrefetch?: ((partitionIndex: number) => void) | undefined;
    },
    options: { bytesMax: number; lastRowId: number; loadThreshold?: number },
  ) {
    this.#partitions = parts.partitions;
    this.#reader = parts.reader;
    this.#file = parts.file;
    this.#requestPrefetch = parts.requestPrefetch;
    this.#loadThreshold = options.loadThreshold ?? loadThresholds.loaded;
    this.#bytesMax = options.bytesMax;
    this.#lastRowId = options.lastRowId;
    this.#entries = Array.from({ length: parts.partitions.length }, emptyEntry);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get largeBytes(): number {
    return this.#largeBytes;
  }

  /** Drops everything that is in memory. Blocks in the file stay. */
  clear(): void {
    for (const entry of this.#entries) this.#dropFromMemory(entry);
    this.#large.clear();
    this.#largeBytes = 0;
  }

  /**
   * The block for a read of about `rows` rows of a partition, or undefined while its score is too low. The caller must
   * not retain it.
   */
  forPartialRead(partitionIndex: number, rows: number): Block | undefined {
    const entry = this.#entries[partitionIndex] as CacheEntry;
    this.#addScore(entry, rows);
    if (isCurrent(entry)) return entry.block;
    const score = entry.score / this.#partitions.countAt(partitionIndex);
    if (score < loadThresholds.cheap) return undefined;
    if (!hasBlock(entry) && score < this.#loadThreshold) {
      this.#requestPrefetch?.(partitionIndex);
      return undefined;
    }
    return this.#readFromFile(partitionIndex, { isBorrowed: true }) ?? this.#load(partitionIndex);
  }

  /** The latest record of a key. Undefined means that the key does not exist, and null is a cache miss. */
  find(partitionIndex: number, key: Uint8Array, keyLatin1: string): Uint8Array | undefined | null {
    const slot = this.#currentSlot(partitionIndex);
    if (slot === undefined) {
      const block = this.forPartialRead(partitionIndex, 1);
      return block === undefined ? null : block.find(keyLatin1);
    }
    this.#addScore(this.#entries[partitionIndex] as CacheEntry, 1);
    return (this.#file as BlockFile).find(slot, key, keyLatin1);
  }

  /** The block for a read of a whole partition. */
  forWholeRead(partitionIndex: number): Block | undefined {
    const entry = this.#entries[partitionIndex] as CacheEntry;
    entry.score += this.#partitions.countAt(partitionIndex);
    return isCurrent(entry)
      ? entry.block
      : (this.#readFromFile(partitionIndex, { isBorrowed: false }) ?? this.#load(partitionIndex));
  }

  /** True if a partition cannot be cached as a block. */
  isUncacheable(partitionIndex: number): boolean {
    return (this.#entries[partitionIndex] as CacheEntry).isUncacheable;
  }

  /** The record with this row ID, through the cache of large records. */
  largeRecord(rowId: number): Uint8Array {
    const record = this.#large.get(rowId) ?? this.#reader.record(rowId);
    if (!this.#large.delete(rowId)) this.#largeBytes += record.length;
    this.#large.set(rowId, record);
    for (const [oldest, { length }] of this.#large) {
      if (this.#largeBytes <= this.#bytesMax * largeShare) break;
      this.#large.delete(oldest);
      this.#largeBytes -= length;
    }
    this.#evictToFit(undefined);
    return record;
  }

  /** The large record with this row ID, only if it is cached. */
  cachedLargeRecord(rowId: number): Uint8Array | undefined {
    return this.#large.get(rowId);
  }

  /**
   * The span of a partition to prefetch, or undefined if it has a block by now, cannot have one, or the file is full.
   */
  spanToPrefetch(partitionIndex: number): Latin1Span | undefined {
    const entry = this.#entries[partitionIndex] as CacheEntry;
    if (hasBlock(entry) || entry.isUncacheable) return undefined;
    return this.#file?.hasFreeSpace() === true ? this.#spanOf(partitionIndex) : undefined;
  }

  /**
   * Stores a prefetched block, which must be current, in the file. Undefined marks the partition's records as too large
   * for a block.
   */
  keep(partitionIndex: number, block: Block | undefined): void {
    const entry = this.#entries[partitionIndex] as CacheEntry;
    entry.isUncacheable = block === undefined;
    if (block === undefined || hasBlock(entry)) return;
    entry.blockRowId = this.#lastRowId;
    this.#moveToFile(entry, block);
  }

  /** Applies the partition edits of a flush that ends at `lastRowId`. The caller applies the same edits to `partitions`. */
  apply(edits: PartitionEdits, lastRowId: number): void {
    this.#lastRowId = lastRowId;
    for (const partitionIndex of edits.touched) {
      const entry = this.#entries[partitionIndex] as CacheEntry;
      entry.changedRowId = lastRowId;
      entry.score = 0;
      entry.isUncacheable = false;
    }
    for (const splice of edits.splices) {
      const added = Array.from({ length: splice.insert.length }, emptyEntry);
      for (const entry of this.#entries.splice(splice.at, splice.remove, ...added)) {
        this.#dropFromMemory(entry);
        if (entry.slot !== undefined) this.#file?.drop(entry.slot);
      }
    }
  }

  close(): void {
    this.#file?.close();
  }

  /**
   * The block's slot in the file, if that copy is current and the partition is not read often enough to belong in
   * memory.
   */
  #currentSlot(partitionIndex: number): Slot | undefined {
    const { block, slot, slotRowId, changedRowId, score } = this.#entries[partitionIndex] as CacheEntry;
    if (block !== undefined || slotRowId < changedRowId) return undefined;
    return score < this.#partitions.countAt(partitionIndex) * promotionReads ? slot : undefined;
  }

  #readFromFile(partitionIndex: number, options: { isBorrowed: boolean }): Block | undefined {
    const slot = this.#currentSlot(partitionIndex);
    return slot === undefined ? undefined : this.#file?.load(slot, options);
  }

  #spanOf(partitionIndex: number): Latin1Span {
    const end = partitionIndex + 1 < this.#partitions.length ? this.#partitions.keyAt(partitionIndex + 1) : undefined;
    return { start: this.#partitions.keyAt(partitionIndex), end };
  }

  #addScore(entry: CacheEntry, rows: number): void {
    entry.score += rows;
    this.#rows += rows;
    if (this.#rows >= rowsBetweenHalvings) this.#halveScores();
  }

  #load(partitionIndex: number): Block | undefined {
    const entry = this.#entries[partitionIndex] as CacheEntry;
    const count = this.#partitions.countAt(partitionIndex);
    if (entry.isUncacheable || count === 0 || this.#bytesMax === 0) return undefined;
    const span = this.#spanOf(partitionIndex);
    let block: Block | undefined;
    try {
      block = this.#refresh(entry, span) ?? this.#loadFromSql(entry, span, count);
    } catch (error) {
      // Only a read of the corrupt record itself should fail.
      if (!isCorruptionError(error)) throw error;
      entry.isUncacheable = true;
    }
    this.#dropFromMemory(entry);
    if (block === undefined) return undefined;
    entry.block = block;
    entry.blockRowId = this.#lastRowId;
    this.#bytes += block.memoryBytes;
    this.#evictToFit(entry);
    return block;
  }

  #evictToFit(keep: CacheEntry | undefined): void {
    const bytesMax = this.#bytesMax - this.#largeBytes;
    while (this.#bytes > Math.max(bytesMax, keep?.block?.memoryBytes ?? 0)) this.#evict(keep);
  }

  /**
   * Refreshes a stale block with the records written since. Undefined if there is no such block or a key was deleted.
   */
  #refresh(entry: CacheEntry, span: Latin1Span): Block | undefined {
    let { block: older, blockRowId: rowId } = entry;
    if (older === undefined && entry.slot !== undefined) {
      older = this.#file?.load(entry.slot, { isBorrowed: false });
      rowId = entry.slotRowId;
      entry.changedSinceStored = 0;
    }
    if (older === undefined || rowId >= entry.changedRowId) return older;
    const { changed, unchanged } = this.#reader.changedSince(span, rowId);
    if (changed.hasPlaceholders) return undefined;
    const { block, replaced } = older.merge(changed);
    // Each older record is unchanged, replaced or deleted, so a difference reveals a deletion.
    if (older.length !== unchanged + replaced) return undefined;
    entry.changedSinceStored += changed.length;
    return block.memoryBytes > this.#bytesMax / 4 ? undefined : block;
  }

  #loadFromSql(entry: CacheEntry, span: Latin1Span, count: number): Block | undefined {
    const block = this.#reader.latest(span, count);
    if (block.length === 0) return undefined;
    entry.isUncacheable = block.memoryBytes > this.#bytesMax / 4 || block.hasPlaceholders;
    entry.changedSinceStored = Number.POSITIVE_INFINITY;
    return entry.isUncacheable ? undefined : block;
  }

  /** CLOCK eviction: the hand halves each score that it passes, and evicts the first block whose score is 0. */
  #evict(keep: CacheEntry | undefined): void {
    for (;;) {
      this.#clockHand = (this.#clockHand + 1) % this.#entries.length;
      const entry = this.#entries[this.#clockHand] as CacheEntry;
      if (entry.block === undefined || entry === keep) continue;
      if (entry.score === 0) {
        this.#moveToFile(entry, entry.block);
        return this.#dropFromMemory(entry);
      }
      entry.score >>>= 1;
    }
  }

  #moveToFile(entry: CacheEntry, block: Block): void {
    if (
      this.#file === undefined ||
      (entry.slot !== undefined && entry.changedSinceStored <= block.length * changedShareMax)
    )
      return;
    if (entry.slot !== undefined) this.#file.drop(entry.slot);
    entry.slot = this.#file.store(block);
    entry.slotRowId = entry.blockRowId;
  }

  #dropFromMemory(entry: CacheEntry): void {
    if (entry.block !== undefined) this.#bytes -= entry.block.memoryBytes;
    entry.block = undefined;
  }

  #halveScores(): void {
    this.#rows = 0;
    for (const entry of this.#entries) entry.score >>>= 1;
  }
}

function emptyEntry(): CacheEntry {
  return {
    block: undefined,
    blockRowId: 0,
    slot: undefined,
    slotRowId: 0,
    changedSinceStored: 0,
    changedRowId: 0,
    isUncacheable: false,
    score: 0,
  };
}

/** True when there is a block in memory or in the file, even if it is out of date. */
function hasBlock(entry: CacheEntry): boolean {
  return entry.block !== undefined || entry.slot !== undefined;
}

/** True if the block in memory is up to date. */
function isCurrent(entry: CacheEntry): boolean {
  return entry.block !== undefined && entry.blockRowId >= entry.changedRowId;
}
