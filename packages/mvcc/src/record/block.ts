import { assert } from "@quorate/common";
import { keyEndOf, keyLatin1Of, keyStartOf } from "./record.js";

const keyTag = 0x0a;
const valueTag = 0x2a;

/**
 * Finds the offsets of concatenated records, followed by the end of the last one. No length prefixes are needed,
 * because each record begins with its key, which is the only field with number 1.
 */
export function recordStarts(bytes: Uint8Array): number[] {
  const starts: number[] = [];
  const { length } = bytes;
  let at = 0;
  while (at < length) {
    const tag = bytes[at++] as number;
    if (tag === keyTag) starts.push(at - 1);
    let byte = bytes[at++] as number;
    if (byte < 128) {
      if (tag === keyTag || tag === valueTag) at += byte;
      continue;
    }
    let number = byte & 127;
    for (let scale = 128; byte >= 128; scale *= 128) {
      byte = bytes[at++] as number;
      number += (byte & 127) * scale;
    }
    if (tag === keyTag || tag === valueTag) at += number;
  }
  assert(at === length, "records end where their bytes end");
  starts.push(length);
  return starts;
}

/**
 * Records (encoded mvccpb.KeyValue) in key order, concatenated in one buffer. The block cache holds one block for each
 * cached key partition, a range of up to 512 keys.
 */
export class Block {
  readonly #bytes: Uint8Array;
  readonly #starts: Uint32Array;
  readonly #isBorrowed: boolean;

  /**
   * @param starts the result of `recordStarts`, if it is already known.
   * @param options `isBorrowed`: the buffer will soon be reused, so the block returns copies and must not be retained.
   */
  constructor(
    bytes: Uint8Array,
    starts: Uint32Array = Uint32Array.from(recordStarts(bytes)),
    options = { isBorrowed: false },
  ) {
    this.#bytes = bytes;
    this.#starts = starts;
    this.#isBorrowed = options.isBorrowed;
  }

  /** The constructor arguments that recreate this block. */
  get parts(): Readonly<{ bytes: Uint8Array; starts: Uint32Array }> {
    return { bytes: this.#bytes, starts: this.#starts };
  }

  get length(): number {
    return this.#starts.length - 1;
  }

  /** The approximate memory use in bytes. */
  get memoryBytes(): number {
    return this.#bytes.length + this.#starts.byteLength + 300;
  }

  /** True if the block has placeholders, which hold the row ID of a large record instead of the record. */
  get hasPlaceholders(): boolean {
    for (let index = 0; index < this.length; index++) {
      if (this.#bytes[(this.#starts[index] as number) + 1] === 0) return true;
    }
    return false;
  }

  record(index: number): Uint8Array {
    const start = this.#starts[index] as number;
    const end = this.#starts[index + 1] as number;
    if (this.#isBorrowed) return copyOf(this.#bytes.subarray(start, end));
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + start, end - start);
  }

  /** Views of the records in [from, to). */
  records(from: number, to: number): Uint8Array[] {
    const starts = this.#starts;
    const end = Math.min(to, this.length);
    const records: Uint8Array[] = [];
    if (from >= end) return records;
    const first = starts[from] as number;
    const wanted = this.#isBorrowed ? copyOf(this.#bytes.subarray(first, starts[end])) : this.#bytes.subarray(first);
    const { buffer, byteOffset } = wanted;
    for (let i = from; i < end; i++) {
      const start = starts[i] as number;
      records.push(new Uint8Array(buffer, byteOffset + start - first, (starts[i + 1] as number) - start));
    }
    return records;
  }

  /**
   * Merges newer records into a copy of this block. They replace the records with the same keys.
   * @returns the new block, and how many records were replaced.
   */
  merge(newer: Block): { block: Block; replaced: number } {
    const indexes: number[] = [];
    let replaced = 0;
    let size = this.#bytes.length + newer.#bytes.length;
    for (let i = 0; i < newer.length; i++) {
      const key = keyLatin1Of(newer.record(i));
      const index = this.lowerBound(key);
      indexes.push(index);
      if (!this.#hasAt(index, key)) continue;
      // A complemented index means that the record replaces the one there, instead of being inserted before it.
      indexes[i] = ~index;
      size -= this.#sizeAt(index);
      replaced++;
    }
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
    const starts = new Uint32Array(this.length + newer.length - replaced + 1);
    const target = { bytes, starts, at: 0, count: 0 };
    let from = 0;
    for (const [i, encodedIndex] of indexes.entries()) {
      const index = encodedIndex < 0 ? ~encodedIndex : encodedIndex;
      this.#copy(from, index, target);
      newer.#copy(i, i + 1, target);
      from = encodedIndex < 0 ? index + 1 : index;
    }
    this.#copy(from, this.length, target);
    starts[target.count] = target.at;
    return { block: new Block(bytes, starts), replaced };
  }

  /** The index of the first record whose key is not below `key` (latin1). */
  lowerBound(key: string): number {
    if (this.length === 0) return 0;
    // `below` and `above` are the results of `#compare` for the records at the two bounds.
    let below = this.#compare(0, key, 0);
    if (below >= 0) return 0;
    let low = 1;
    let high = this.length - 1;
    let above = this.#compare(high, key, 0);
    if (above < 0) return this.length;
    while (low < high && above > 0) {
      const middle = (low + high) >>> 1;
      // Keys have long common prefixes. A prefix that both bounds share with the key need not be compared again.
      const order = this.#compare(middle, key, Math.min(-below, above) - 1);
      if (order < 0) {
        low = middle + 1;
        below = order;
      } else {
        high = middle;
        above = order;
      }
    }
    return high;
  }

  /** The record of a key. */
  find(key: string): Uint8Array | undefined {
    const index = this.lowerBound(key);
    return this.#hasAt(index, key) ? this.record(index) : undefined;
  }

  #hasAt(index: number, key: string): boolean {
    return index < this.length && this.#compare(index, key, 0) === 0;
  }

  #sizeAt(index: number): number {
    return (this.#starts[index + 1] as number) - (this.#starts[index] as number);
  }

  /** Appends the records in [from, to) to a block that is being made. */
  #copy(from: number, to: number, target: { bytes: Uint8Array; starts: Uint32Array; at: number; count: number }): void {
    if (from >= to) return;
    const start = this.#starts[from] as number;
    const end = this.#starts[to] as number;
    target.bytes.set(this.#bytes.subarray(start, end), target.at);
    for (let i = from; i < to; i++) target.starts[target.count++] = (this.#starts[i] as number) - start + target.at;
    target.at += end - start;
  }

  /**
   * Compares a record's key with `key`, whose first `from` bytes are known to be equal.
   * @returns 0 for equal keys, else one more than the length of their common prefix, negative when the record comes first.
   */
  #compare(index: number, key: string, from: number): number {
    const bytes = this.#bytes;
    const record = this.#starts[index] as number;
    const lengthByte = bytes[record + 1] as number;
    let at = record + 2;
    let length = lengthByte;
    if (lengthByte >= 128) {
      const fullRecord = this.record(index);
      at = record + keyStartOf(fullRecord);
      length = record + keyEndOf(fullRecord) - at;
    }
    const common = Math.min(length, key.length);
    for (let i = from; i < common; i++) {
      const difference = (bytes[at + i] as number) - key.charCodeAt(i);
      if (difference !== 0) return difference < 0 ? -i - 1 : i + 1;
    }
    if (length === key.length) return 0;
    return length < key.length ? -common - 1 : common + 1;
  }
}

function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(Buffer.allocUnsafeSlow(bytes.length).buffer);
  copy.set(bytes);
  return copy;
}
