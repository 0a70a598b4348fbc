import type { Block } from "../record/block.js";
import type { BlockFile, Slot } from "./block-file.js";
import { isDamage } from "../body/failures.js";
import type { FenceEdits, Fences } from "../body/format/fences.js";
import type { BodyReader } from "../body/query/reader.js";
import type { TextSpan } from "../record/key-range.js";

/** All scores are halved after so many rows: what was often read long ago does not count any more. */
const rowsBetweenHalvings = 65_536;

/**
 * A fence that is read in parts gets its block once the rows it has spent on parts, halvings included, are worth it: this part of all its
 * rows. One that is in the file, or in memory and only out of date, costs little, and so does one that the store thread gathers.
 */
const worth = { loaded: 1, cheap: 1 / 32 } as const;

/** A block of the file comes back into memory once its fence was read so many times as a whole, halvings included. */
const worthMemory = 2;

/** A block in the file is written again when this part of its records has changed. */
const worthWriting = 1 / 8;

/** The part of the memory that records may take which are too large for blocks. */
const largeShare = 3 / 4;

/** What is known of one fence. Places in the history say up to where a block is right. */
type Place = {
  block: Block | undefined;
  blockSeq: number;
  /** The same in the file, perhaps older. */
  slot: Slot | undefined;
  slotSeq: number;
  /** Records of the block that differ from the file's. */
  drift: number;
  /** The end of the last flush that wrote into the fence. */
  changedSeq: number;
  /** It gets no block: its records are too large, together or alone, or one is corrupt. */
  isUnfit: boolean;
  score: number;
};

/**
 * The latest records of whole fences, as they are in the body: what is read again and again needs no SQL. When a flush writes into a
 * fence, its block is brought up to date by the next reading that is worth it. A bounded number of bytes is kept in memory; what is read
 * least goes first, into a file.
 */
export class BlockCache {
  readonly #fences: Fences;
  readonly #reader: BodyReader;
  readonly #bytesMax: number;
  readonly #file: BlockFile | undefined;
  readonly #places: Place[];
  #lastSeq: number;
  /** Records of fences without blocks, by their places in the history, what was read last at the end. */
  readonly #large = new Map<number, Uint8Array>();
  #largeBytes = 0;
  #bytes = 0;
  #rows = 0;
  #hand = 0;
  readonly #want: ((at: number) => void) | undefined;
  readonly #worthLoading: number;

  /**
   * @param parts `want` is told which fence's block is worth gathering aside, again and again until `keep` is given it.
   * @param options `lastSeq`: the last place in the history of the body. `worthLoading`: the part of a fence's rows that reads in part have to have
   *   spent, 1 by default: less where nobody gathers blocks aside.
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

  /** The block of a fence of which about `rows` rows are wanted; undefined while it is not worth one. It is used at once. */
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

  /** The latest record of a key in a fence; undefined when there is none, null when only the body can tell. */
  find(at: number, key: Uint8Array, keyLatin1: string): Uint8Array | undefined | null {
    const slot = this.#slotToReadIn(at);
    if (slot === undefined) {
      const block = this.forPart(at, 1);
      return block === undefined ? null : block.find(keyLatin1);
    }
    this.#count(this.#places[at] as Place, 1);
    return (this.#file as BlockFile).find(slot, key, keyLatin1);
  }

  /** The block of a fence that is read as a whole. */
  forWhole(at: number): Block | undefined {
    const place = this.#places[at] as Place;
    place.score += this.#fences.countAt(at);
    return isRight(place) ? place.block : (this.#lent(at, { isLent: false }) ?? this.#load(at));
  }

  /** True when a fence has records that are too large for a block. */
  isUnfit(at: number): boolean {
    return (this.#places[at] as Place).isUnfit;
  }

  /** The record in a place of the history, kept because it will probably be read again. */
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

  /** The same, if it is in memory. */
  keptLarge(seq: number): Uint8Array | undefined {
    return this.#large.get(seq);
  }

  /** What a fence spans whose block is worth gathering aside; undefined when it has one meanwhile, or there is no room. */
  spanToGather(at: number): TextSpan | undefined {
    const place = this.#places[at] as Place;
    if (isKnown(place) || place.isUnfit) return undefined;
    return this.#file?.hasRoom() === true ? this.#spanOf(at) : undefined;
  }

  /** Puts a fence's block into the file that was gathered from the body as it is now; undefined: its records are too large for one. */
  keep(at: number, block: Block | undefined): void {
    const place = this.#places[at] as Place;
    place.isUnfit = block === undefined;
    if (block === undefined || isKnown(place)) return;
    place.blockSeq = this.#lastSeq;
    this.#moveToFile(place, block);
  }

  /** Takes note of what a flush has changed, up to `lastSeq`. `fences` has the same edits applied. */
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

  /** Where the block is in the file, if that is right and the fence is not read so often that it belongs into memory. */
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
      // Only a read that wants the corrupt record is to fail.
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

  /** The block made of an older one, and of what was written since; undefined when there is none, or a key is gone. */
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
    // Of the older records each is unchanged, replaced or deleted.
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

  /** Goes round the fences; a score buys another round each time, at half its worth. */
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

/** True when the block in memory is as the fence is now. */
function isRight(place: Place): boolean {
  return place.block !== undefined && place.blockSeq >= place.changedSeq;
}
