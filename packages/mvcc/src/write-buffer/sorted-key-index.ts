import { countBefore } from "../record/count-before.js";
import { isEmptySpan, type Latin1Span } from "../record/key-range.js";

/** An entry of a `SortedKeyIndex`. */
export interface OrderedKey {
  readonly key: string;
  /**
   * The entry's net effect on the store's number of keys: creations minus deletions. It starts at 0, and only
   * `SortedKeyIndex` changes it.
   */
  netCount: number;
}

/** A block with more entries is split in two. */
const blockKeysMax = 256;

/** `change` is the sum of the entries' `netCount`. */
type Block<Entry> = { entries: Entry[]; change: number };

/**
 * The sorted index of a memtable, as a list of sorted blocks. An insertion shifts the entries of only one block. Each
 * block sums its entries' effect on the number of keys, so a count scans only the blocks at both ends.
 */
export class SortedKeyIndex<Entry extends OrderedKey> {
  readonly #blocks: Block<Entry>[] = [];

  /** The entry of a key. */
  find(key: string): Entry | undefined {
    if (this.#blocks.length === 0) return undefined;
    const { entries } = this.#blocks[this.#blockOf(key)] as Block<Entry>;
    const entry = entries[lowerBound(entries, key)];
    return entry?.key === key ? entry : undefined;
  }

  /** Adds an entry whose key is not there yet. */
  insert(entry: Entry): void {
    if (this.#blocks.length === 0) this.#blocks.push({ entries: [], change: 0 });
    const blockIndex = this.#blockOf(entry.key);
    const block = this.#blocks[blockIndex] as Block<Entry>;
    block.entries.splice(lowerBound(block.entries, entry.key), 0, entry);
    if (block.entries.length > blockKeysMax) this.#split(blockIndex);
  }

  /** Adds `change` to an existing entry's effect on the number of keys. */
  addCountDelta(entry: Entry, change: number): void {
    if (change === 0) return;
    (this.#blocks[this.#blockOf(entry.key)] as Block<Entry>).change += change;
    entry.netCount += change;
  }

  /** Walks the entries of a span in order. Valid until the next insertion. */
  walk(span: Latin1Span): KeyIterator<Entry> {
    if (this.#blocks.length === 0 || isEmptySpan(span)) return new KeyIterator(this.#blocks, { block: 0, at: 0 }, "");
    const block = this.#blockOf(span.start);
    const at = lowerBound((this.#blocks[block] as Block<Entry>).entries, span.start);
    return new KeyIterator(this.#blocks, { block, at }, span.end);
  }

  /** The net effect of a span's entries on the number of keys. */
  countDelta(span: Latin1Span): number {
    if (this.#blocks.length === 0 || isEmptySpan(span)) return 0;
    const first = this.#blockOf(span.start);
    const last = span.end === undefined ? this.#blocks.length - 1 : this.#blockOf(span.end);
    let change = 0;
    for (let i = first; i <= last; i++) {
      const { entries, change: blockDelta } = this.#blocks[i] as Block<Entry>;
      if (i > first && i < last) change += blockDelta;
      else change += countDeltaWithin(entries, span);
    }
    return change;
  }

  /** The last block that begins at or before the key; the first one when none does. */
  #blockOf(key: string): number {
    return Math.max(0, countBefore(this.#blocks, ({ entries }) => (entries[0]?.key ?? "") <= key) - 1);
  }

  #split(blockIndex: number): void {
    const block = this.#blocks[blockIndex] as Block<Entry>;
    const entries = block.entries.splice(block.entries.length >>> 1);
    let change = 0;
    for (const entry of entries) change += entry.netCount;
    this.#blocks.splice(blockIndex + 1, 0, { entries, change });
    block.change -= change;
  }
}

/** A forward iterator over a span of a `SortedKeyIndex`. */
export class KeyIterator<Entry extends OrderedKey> {
  readonly #blocks: readonly Block<Entry>[];
  readonly #end: string | undefined;
  #block: number;
  #at: number;
  /** The current entry, or undefined at the end of the span. */
  current: Entry | undefined;

  constructor(blocks: readonly Block<Entry>[], start: { block: number; at: number }, end: string | undefined) {
    this.#blocks = blocks;
    this.#block = start.block;
    this.#at = start.at;
    this.#end = end;
    this.current = this.#entryAtPosition();
  }

  step(): void {
    this.#at++;
    this.current = this.#entryAtPosition();
  }

  #entryAtPosition(): Entry | undefined {
    let entries = this.#blocks[this.#block]?.entries;
    if (entries !== undefined && this.#at >= entries.length) {
      this.#at = 0;
      entries = this.#blocks[++this.#block]?.entries;
    }
    const entry = entries?.[this.#at];
    if (entry === undefined || (this.#end !== undefined && entry.key >= this.#end)) return undefined;
    return entry;
  }
}

function countDeltaWithin(entries: readonly OrderedKey[], span: Latin1Span): number {
  const to = span.end === undefined ? entries.length : lowerBound(entries, span.end);
  let change = 0;
  for (let i = lowerBound(entries, span.start); i < to; i++) change += (entries[i] as OrderedKey).netCount;
  return change;
}

/** The index of the first entry whose key is not below `key`. */
function lowerBound(entries: readonly OrderedKey[], key: string): number {
  return countBefore(entries, (entry) => entry.key < key);
}
