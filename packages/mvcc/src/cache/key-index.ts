import type { Block } from "../record/block.js";
import { keyHashOf } from "./key-hash.js";
import { keyEndOf, keyStartOf } from "../record/record.js";

/** Where each record of a block begins, and a hash of its key: finds one without the block. Eight bytes a key. */
export class KeyIndex {
  readonly #starts: Uint32Array;
  readonly #hashes: Uint32Array;

  constructor(block: Block) {
    this.#starts = block.parts.starts.slice();
    this.#hashes = new Uint32Array(block.length);
    for (let place = 0; place < block.length; place++) {
      const record = block.record(place);
      this.#hashes[place] = keyHashOf(record, keyStartOf(record), keyEndOf(record));
    }
  }

  /** Memory it takes, about. */
  get weight(): number {
    return this.#starts.byteLength + this.#hashes.byteLength + 300;
  }

  /** The first place from `from` on that may hold the key; -1 when there is none. */
  next(key: Uint8Array, from: number): number {
    return this.#hashes.indexOf(keyHashOf(key, 0, key.length), from);
  }

  startAt(place: number): number {
    return this.#starts[place] as number;
  }

  sizeAt(place: number): number {
    return (this.#starts[place + 1] as number) - (this.#starts[place] as number);
  }
}
