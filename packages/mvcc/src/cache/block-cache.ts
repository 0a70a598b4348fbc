import type { Block } from "../record/block.js";
import type { BlockFile, Slot } from "./block-file.js";
import { isDamage } from "../body/failures.js";
import type { FenceEdits, Fences } from "../body/format/fences.js";
import type { BodyReader } from "../body/query/reader.js";
import type { TextSpan } from "../record/key-range.js";

/** All scores are halved after this many rows have been read, so that old reads stop counting. */
const rowsBetweenHalvings = 65_536;

/**
 * A partition that is read only in parts gets a block once its score reaches this fraction of its keys. `loaded`
 * applies if this thread must build the block from SQL. `cheap` applies if the block is in the file, is in memory but
 * stale, or can be prefetched by the store thread.
 */
const worth = { loaded: 1, cheap: 1 / 32 } as const;

/** A block in the file returns to memory once its score equals this many complete reads of its partition. */
const worthMemory = 2;

/** A block in the file is rewritten once more than this fraction of its records has changed. */
const worthWriting = 1 / 8;

/** The fraction of the memory for records that are too large for blocks. */
const largeShare = 3 / 4;

/**
 * The cache state of one partition. A block is current if its row ID (`blockSeq`, `slotSeq`) is at least `changedSeq`.
 * `score` counts recently read rows.
 */
type Place = {
  block: Block | undefined;
  blockSeq: number;
  /** The block's copy in the block file, which may be older. */
  slot: Slot | undefined;
  slotSeq: number;
  /** The number of records in which the block in memory differs from that in the file. */
  drift: number;
  /** The last row ID of the last flush that wrote into the partition. */
  changedSeq: number;
  /** The partition gets no block, because its records are too large, together or singly, or one is corrupt. */
  isUnfit: boolean;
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
  readonly #fences: Fences;
  readonly #reader: BodyReader;
  readonly #bytesMax: number;
  readonly #file: BlockFile | undefined;
  readonly #places: Place[];
  #lastSeq: number;
  /** An LRU cache of the records of partitions without blocks, by row ID. The most recently read is last. */
  readonly #large = new Map<number, Uint8Array>();
  #largeBytes = 0;
  #bytes = 0;
  #rows = 0;
  #hand = 0;
  readonly #want: ((at: number) => void) | undefined;
  readonly #worthLoading: number;

  /**
   * @param parts `want` requests that the store thread prefetch a partition's block. It is called repeatedly until
   * `keep` receives that block.
   * @param options `lastSeq` is the backend's last row ID. `worthLoading` is the score, as a fraction of a partition's
   * keys, from which this thread builds a block itself: 1 by default, and less if no thread prefetches.
   */
  constructor(
    parts: {
      fences: Fences;
      reader: BodyReader;
      file: BlockFile | undefined;
      want?: ((at: number) => void) | undefined;
    },
    options: { bytesMax: number; lastSeq: number; worthLoading?: number },
  ) {
    this.#fences = parts.fences;
    this.#reader = parts.reader;
    this.#file = parts.file;
    this.#want = parts.want;
    this.#worthLoading = options.worthLoading ?? worth.loaded;
    this.#bytesMax = options.bytesMax;
    this.#lastSeq = options.lastSeq;
    this.#places = Array.from({ length: parts.fences.length }, emptyPlace);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get largeBytes(): number {
    return this.#largeBytes;
  }

  /** Drops everything that is in memory. Blocks in the file stay. */
  clear(): void {
    for (const place of this.#places) this.#forget(place);
    this.#large.clear();
    this.#largeBytes = 0;
  }

  /**
   * The block for a read of about `rows` rows of a partition, or undefined while its score is too low. The caller must
   * not retain it.
   */
  forPart(at: number, rows: number): Block | undefined {
    const place = this.#places[at] as Place;
    this.#count(place, rows);
    if (isRight(place)) return place.block;
    const score = place.score / this.#fences.countAt(at);
    if (score < worth.cheap) return undefined;
    if (!isKnown(place) && score < this.#worthLoading) {
      this.#want?.(at);
      return undefined;
    }
    return this.#lent(at, { isLent: true }) ?? this.#load(at);
  }

  /** The latest record of a key. Undefined means that the key does not exist, and null is a cache miss. */
  find(at: number, key: Uint8Array, keyLatin1: string): Uint8Array | undefined | null {
    const slot = this.#slotToReadIn(at);
    if (slot === undefined) {
      const block = this.forPart(at, 1);
      return block === undefined ? null : block.find(keyLatin1);
    }
    this.#count(this.#places[at] as Place, 1);
    return (this.#file as BlockFile).find(slot, key, keyLatin1);
  }

  /** The block for a read of a whole partition. */
  forWhole(at: number): Block | undefined {
    const place = this.#places[at] as Place;
    place.score += this.#fences.countAt(at);
    return isRight(place) ? place.block : (this.#lent(at, { isLent: false }) ?? this.#load(at));
  }

  /** True if a partition cannot be cached as a block. */
  isUnfit(at: number): boolean {
    return (this.#places[at] as Place).isUnfit;
  }

  /** The record with this row ID, through the cache of large records. */
  large(seq: number): Uint8Array {
    const record = this.#large.get(seq) ?? this.#reader.record(seq);
    if (!this.#large.delete(seq)) this.#largeBytes += record.length;
    this.#large.set(seq, record);
    for (const [oldest, { length }] of this.#large) {
      if (this.#largeBytes <= this.#bytesMax * largeShare) break;
      this.#large.delete(oldest);
      this.#largeBytes -= length;
    }
    this.#makeRoom(undefined);
    return record;
  }

  /** The large record with this row ID, only if it is cached. */
  keptLarge(seq: number): Uint8Array | undefined {
    return this.#large.get(seq);
  }

  /**
   * The span of a partition to prefetch, or undefined if it has a block by now, cannot have one, or the file is full.
   */
  spanToGather(at: number): TextSpan | undefined {
    const place = this.#places[at] as Place;
    if (isKnown(place) || place.isUnfit) return undefined;
    return this.#file?.hasRoom() === true ? this.#spanOf(at) : undefined;
  }

  /**
   * Stores a prefetched block, which must be current, in the file. Undefined marks the partition's records as too large
   * for a block.
   */
  keep(at: number, block: Block | undefined): void {
    const place = this.#places[at] as Place;
    place.isUnfit = block === undefined;
    if (block === undefined || isKnown(place)) return;
    place.blockSeq = this.#lastSeq;
    this.#moveToFile(place, block);
  }

  /** Applies the partition edits of a flush that ends at `lastSeq`. The caller applies the same edits to `fences`. */
  apply(edits: FenceEdits, lastSeq: number): void {
    this.#lastSeq = lastSeq;
    for (const at of edits.touched) {
      const place = this.#places[at] as Place;
      place.changedSeq = lastSeq;
      place.score = 0;
      place.isUnfit = false;
    }
    for (const splice of edits.splices) {
      const added = Array.from({ length: splice.insert.length }, emptyPlace);
      for (const place of this.#places.splice(splice.at, splice.remove, ...added)) {
        this.#forget(place);
        if (place.slot !== undefined) this.#file?.drop(place.slot);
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
  #slotToReadIn(at: number): Slot | undefined {
    const { block, slot, slotSeq, changedSeq, score } = this.#places[at] as Place;
    if (block !== undefined || slotSeq < changedSeq) return undefined;
    return score < this.#fences.countAt(at) * worthMemory ? slot : undefined;
  }

  #lent(at: number, options: { isLent: boolean }): Block | undefined {
    const slot = this.#slotToReadIn(at);
    return slot === undefined ? undefined : this.#file?.load(slot, options);
  }

  #spanOf(at: number): TextSpan {
    const end = at + 1 < this.#fences.length ? this.#fences.keyAt(at + 1) : undefined;
    return { start: this.#fences.keyAt(at), end };
  }

  #count(place: Place, rows: number): void {
    place.score += rows;
    this.#rows += rows;
    if (this.#rows >= rowsBetweenHalvings) this.#halve();
  }

  #load(at: number): Block | undefined {
    const place = this.#places[at] as Place;
    const count = this.#fences.countAt(at);
    if (place.isUnfit || count === 0 || this.#bytesMax === 0) return undefined;
    const span = this.#spanOf(at);
    let block: Block | undefined;
    try {
      block = this.#renewed(place, span) ?? this.#gathered(place, span, count);
    } catch (error) {
      // Only a read of the corrupt record itself should fail.
      if (!isDamage(error)) throw error;
      place.isUnfit = true;
    }
    this.#forget(place);
    if (block === undefined) return undefined;
    place.block = block;
    place.blockSeq = this.#lastSeq;
    this.#bytes += block.weight;
    this.#makeRoom(place);
    return block;
  }

  #makeRoom(keep: Place | undefined): void {
    const bytesMax = this.#bytesMax - this.#largeBytes;
    while (this.#bytes > Math.max(bytesMax, keep?.block?.weight ?? 0)) this.#evict(keep);
  }

  /**
   * Refreshes a stale block with the records written since. Undefined if there is no such block or a key was deleted.
   */
  #renewed(place: Place, span: TextSpan): Block | undefined {
    let { block: older, blockSeq: seq } = place;
    if (older === undefined && place.slot !== undefined) {
      older = this.#file?.load(place.slot, { isLent: false });
      seq = place.slotSeq;
      place.drift = 0;
    }
    if (older === undefined || seq >= place.changedSeq) return older;
    const { changed, unchanged } = this.#reader.changedSince(span, seq);
    if (changed.hasStandIns) return undefined;
    const { block, replaced } = older.with(changed);
    // Each older record is unchanged, replaced or deleted, so a difference reveals a deletion.
    if (older.length !== unchanged + replaced) return undefined;
    place.drift += changed.length;
    return block.weight > this.#bytesMax / 4 ? undefined : block;
  }

  #gathered(place: Place, span: TextSpan, count: number): Block | undefined {
    const block = this.#reader.latest(span, count);
    if (block.length === 0) return undefined;
    place.isUnfit = block.weight > this.#bytesMax / 4 || block.hasStandIns;
    place.drift = Number.POSITIVE_INFINITY;
    return place.isUnfit ? undefined : block;
  }

  /** CLOCK eviction: the hand halves each score that it passes, and evicts the first block whose score is 0. */
  #evict(keep: Place | undefined): void {
    for (;;) {
      this.#hand = (this.#hand + 1) % this.#places.length;
      const place = this.#places[this.#hand] as Place;
      if (place.block === undefined || place === keep) continue;
      if (place.score === 0) {
        this.#moveToFile(place, place.block);
        return this.#forget(place);
      }
      place.score >>>= 1;
    }
  }

  #moveToFile(place: Place, block: Block): void {
    if (this.#file === undefined || (place.slot !== undefined && place.drift <= block.length * worthWriting)) return;
    if (place.slot !== undefined) this.#file.drop(place.slot);
    place.slot = this.#file.keep(block);
    place.slotSeq = place.blockSeq;
  }

  #forget(place: Place): void {
    if (place.block !== undefined) this.#bytes -= place.block.weight;
    place.block = undefined;
  }

  #halve(): void {
    this.#rows = 0;
    for (const place of this.#places) place.score >>>= 1;
  }
}

function emptyPlace(): Place {
  return {
    block: undefined,
    blockSeq: 0,
    slot: undefined,
    slotSeq: 0,
    drift: 0,
    changedSeq: 0,
    isUnfit: false,
    score: 0,
  };
}

/** True when there is a block in memory or in the file, even if it is out of date. */
function isKnown(place: Place): boolean {
  return place.block !== undefined || place.slot !== undefined;
}

/** True if the block in memory is up to date. */
function isRight(place: Place): boolean {
  return place.block !== undefined && place.blockSeq >= place.changedSeq;
}
