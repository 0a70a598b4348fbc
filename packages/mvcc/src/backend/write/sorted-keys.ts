// Sorts the keys of a flush, so that it writes the key index in order. A flush has tens of thousands of keys, so they
// stay in one buffer and are sorted as numbers, four bytes at a time.
import { assert } from "@quorate/common";
import { keyHashOf } from "../../record/key-hash.js";

/** The number of key bytes that one sorting pass compares. */
const bytesPerPass = 4;
/** Groups of up to this many keys are sorted by insertion. */
const insertionSortKeysMax = 16;
/**
 * Each pass sorts one 64-bit number for each key. Its upper half holds up to four bytes of the key. Its lower half
 * holds the number of those bytes, and below that the key's original index, which must be less than this limit.
 */
const keysMax = 2 ** 29;
/** Which half comes first in memory depends on the machine. */
const upper = new Uint32Array(BigUint64Array.of(1n).buffer)[0] === 1 ? 1 : 0;
const lower = 1 - upper;

/** `clear` keeps at most this much memory for reuse. */
const keptBytesMax = 1024 * 1024;

/** Keys concatenated in one buffer, in insertion order. */
export class KeyList {
  #bytes = new Uint8Array(4096);
  /** Where each key begins, and where the last one ends. */
  #starts: number[] = [0];

  clear(): void {
    this.#starts = [0];
    if (this.#bytes.length > keptBytesMax) this.#bytes = new Uint8Array(keptBytesMax);
  }

  add(source: Uint8Array, start: number, end: number): void {
    const at = this.bytes;
    const next = at + end - start;
    if (next > this.#bytes.length) this.#grow(next);
    copyBytes(source, { start, end }, this.#bytes, at);
    this.#starts.push(next);
  }

  /** The total length of the keys. */
  get bytes(): number {
    return this.#starts[this.#starts.length - 1] as number;
  }

  hashAt(index: number, seed: number): number {
    return keyHashOf(this.#bytes, this.#starts[index] as number, this.#starts[index + 1] as number, seed);
  }

  areEqual(one: number, other: number): boolean {
    const [bytes, starts] = [this.#bytes, this.#starts];
    return !isBefore(bytes, starts, 0, one, other) && !isBefore(bytes, starts, 0, other, one);
  }

  /** Puts the keys in order. Equal ones stay in the order in which they were added. */
  sorted(): SortedKeys {
    return new SortedKeys(this.#bytes, this.#starts);
  }

  #grow(length: number): void {
    const bytes = new Uint8Array(Math.max(length, 2 * this.#bytes.length));
    bytes.set(this.#bytes);
    this.#bytes = bytes;
  }
}

/** Keys concatenated in one buffer, in byte order. */
export class SortedKeys {
  readonly bytes: Uint8Array;
  /** Where each key begins, and where the last one ends. */
  readonly starts: Float64Array;
  /** For each sorted key, its index in insertion order. */
  readonly originalIndexes: Uint32Array;

  constructor(bytes: Uint8Array, starts: readonly number[]) {
    this.originalIndexes = new Uint32Array(starts.length - 1).map((_, originalIndex) => originalIndex);
    this.starts = new Float64Array(starts);
    if (isInOrder(bytes, starts)) {
      this.bytes = bytes.slice(0, starts.at(-1));
      return;
    }
    sortIndexes(bytes, starts, this.originalIndexes);
    this.bytes = new Uint8Array(starts[starts.length - 1] as number);
    let at = 0;
    for (let i = 0; i < this.originalIndexes.length; i++) {
      const originalIndex = this.originalIndexes[i] as number;
      const start = starts[originalIndex] as number;
      const end = starts[originalIndex + 1] as number;
      copyBytes(bytes, { start, end }, this.bytes, at);
      at += end - start;
      this.starts[i + 1] = at;
    }
  }

  /** The index of the next key that differs from the one at `from`. */
  nextKey(from: number): number {
    let next = from + 1;
    while (next < this.originalIndexes.length && this.#isSame(next)) next++;
    return next;
  }

  /**
   * True if a key equals the one before it. It compares backwards, because adjacent keys usually differ at their ends.
   */
  #isSame(originalIndex: number): boolean {
    const { bytes, starts } = this;
    const start = starts[originalIndex] as number;
    const length = (starts[originalIndex + 1] as number) - start;
    if (start - (starts[originalIndex - 1] as number) !== length) return false;
    for (let i = start + length - 1; i >= start; i--) if (bytes[i] !== bytes[i - length]) return false;
    return true;
  }
}

/** Checks for sorted input, such as the keys of a deleted range or lease. */
function isInOrder(bytes: Uint8Array, starts: readonly number[]): boolean {
  for (let originalIndex = 1; originalIndex + 1 < starts.length; originalIndex++)
    if (isBefore(bytes, starts, 0, originalIndex, originalIndex - 1)) return false;
  return true;
}

/** Copies a key. For short ones, a loop is cheaper than a call of `set`. */
function copyBytes(source: Uint8Array, span: { start: number; end: number }, target: Uint8Array, at: number): void {
  const { start, end } = span;
  if (end - start > 64) target.set(source.subarray(start, end), at);
  else for (let i = start, to = at; i < end; i++, to++) target[to] = source[i] as number;
}

/** A range of the order whose keys share their first `depth` bytes and still need sorting. */
type Part = Readonly<{ from: number; to: number; depth: number }>;

/** Sorts by four bytes at a time, most significant first, because numbers sort several times faster than strings. */
function sortIndexes(bytes: Uint8Array, starts: readonly number[], order: Uint32Array): void {
  assert(order.length < keysMax, "a flush has fewer changes than there are places");
  const numbers = new BigUint64Array(order.length);
  const halves = new Uint32Array(numbers.buffer);
  const parts: Part[] = [{ from: 0, to: order.length, depth: 0 }];
  for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
    const { from, to } = part;
    const depth = part.depth + sharedBytes(bytes, starts, order, part);
    for (let i = from; i < to; i++) {
      const originalIndex = order[i] as number;
      const at = (starts[originalIndex] as number) + depth;
      const left = Math.min((starts[originalIndex + 1] as number) - at, bytesPerPass);
      halves[2 * i + upper] = left === bytesPerPass ? fourBytes(bytes, at) : fewerBytes(bytes, at, left);
      halves[2 * i + lower] = left * keysMax + originalIndex;
    }
    numbers.subarray(from, to).sort();
    for (let i = from, first = from; i < to; i++) {
      const low = halves[2 * i + lower] as number;
      order[i] = low % keysMax;
      const isKeyEnded = low < bytesPerPass * keysMax;
      if (i + 1 < to && !isKeyEnded && halves[2 * i + upper] === halves[2 * i + 2 + upper]) continue;
      if (i > first && !isKeyEnded) {
        const same = { from: first, to: i + 1, depth: depth + bytesPerPass };
        if (i - first < insertionSortKeysMax) insertionSort(bytes, starts, order, same);
        else parts.push(same);
      }
      first = i + 1;
    }
  }
}

function fourBytes(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  );
}

/** The rest of a key, as if zeros followed. */
function fewerBytes(bytes: Uint8Array, at: number, left: number): number {
  let number = 0;
  for (let i = 0; i < left; i++) number |= (bytes[at + i] as number) << (24 - 8 * i);
  return number;
}

/** How many bytes from `depth` on all keys of a part have in common. */
function sharedBytes(bytes: Uint8Array, starts: readonly number[], order: Uint32Array, part: Part): number {
  const { from, to, depth } = part;
  const first = (starts[order[from] as number] as number) + depth;
  let shared = (starts[(order[from] as number) + 1] as number) - first;
  for (let i = from + 1; i < to && shared > 0; i++) {
    const originalIndex = order[i] as number;
    const start = (starts[originalIndex] as number) + depth;
    shared = Math.min(shared, (starts[originalIndex + 1] as number) - start);
    for (let k = 0; k < shared; k++) if (bytes[start + k] !== bytes[first + k]) shared = k;
  }
  return shared;
}

/** Insertion sort, for a small part. */
function insertionSort(bytes: Uint8Array, starts: readonly number[], order: Uint32Array, part: Part): void {
  const { from, to, depth } = part;
  for (let i = from + 1; i < to; i++) {
    const originalIndex = order[i] as number;
    let at = i;
    for (; at > from && isBefore(bytes, starts, depth, originalIndex, order[at - 1] as number); at--) {
      order[at] = order[at - 1] as number;
    }
    order[at] = originalIndex;
  }
}

function isBefore(bytes: Uint8Array, starts: readonly number[], depth: number, one: number, other: number): boolean {
  const start = (starts[one] as number) + depth;
  const otherStart = (starts[other] as number) + depth;
  return isLess(bytes, start, starts[one + 1] as number, bytes, otherStart, starts[other + 1] as number);
}

/** Compares two byte ranges. Keys are short, so a loop is faster than a call into Node. */
export function isLess(
  one: Uint8Array,
  start: number,
  end: number,
  other: Uint8Array,
  otherStart: number,
  otherEnd: number,
): boolean {
  let at = start;
  let against = otherStart;
  for (; at < end && against < otherEnd; at++, against++) {
    const difference = (one[at] as number) - (other[against] as number);
    if (difference !== 0) return difference < 0;
  }
  return at === end && against < otherEnd;
}
