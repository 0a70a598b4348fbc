import { crc32c } from "@quorate/common/internal/crc32c";
import type { Block } from "../record/block.js";
import { keyHashOf } from "../record/key-hash.js";
import { keyEndOf, keyStartOf } from "../record/record.js";

/**
 * The offset, key hash and checksum of each record in a block (the cached records of a key range), so that one record
 * can be read by itself from the cache's temporary file. It takes twelve bytes per key.
 */
export class KeyIndex {
  readonly #starts: Uint32Array;
  readonly #hashes: Uint32Array;
  readonly #checksums: Uint32Array;

  constructor(block: Block) {
    this.#starts = block.parts.starts.slice();
    this.#hashes = new Uint32Array(block.length);
    this.#checksums = new Uint32Array(block.length);
    for (let index = 0; index < block.length; index++) {
      const record = block.record(index);
      this.#hashes[index] = keyHashOf(record, keyStartOf(record), keyEndOf(record));
      this.#checksums[index] = crc32c(record);
    }
  }

  /** The approximate memory use in bytes. */
  get memoryBytes(): number {
    return this.#starts.byteLength + this.#hashes.byteLength + this.#checksums.byteLength + 300;
  }

  /** The index of the first record from `from` on whose hash matches the key, or -1. */
  next(key: Uint8Array, from: number): number {
    return this.#hashes.indexOf(keyHashOf(key, 0, key.length), from);
  }

  isIntact(index: number, record: Uint8Array): boolean {
    return crc32c(record) === this.#checksums[index];
  }

  startAt(index: number): number {
    return this.#starts[index] as number;
  }

  sizeAt(index: number): number {
    return (this.#starts[index + 1] as number) - (this.#starts[index] as number);
  }
}
