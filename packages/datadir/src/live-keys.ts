import { randomInt } from "node:crypto";

const deleted = -1;

/**
 * Follows a history to find the keys that exist at its end. It is a hash table over byte ranges, because a `Map` needs
 * a string for each key, takes several times as long, and holds at most 2^24 of them. Deleted keys keep their entries.
 */
export class LiveKeys {
  /** The number of keys that exist. */
  count = 0;
  /** It is random, so that nobody can choose keys that collide. No result depends on it. */
  readonly #seed: number;
  /** Two numbers for each slot: the key's hash, and its index plus one. At most half of the slots are used. */
  #slots = new Int32Array(2 * 1024);
  #entries = 0;
  /** All keys, one after the other. */
  #bytes = new Uint8Array(16_384);
  /** For each key, where it ends in `#bytes`, and the position of its last put. */
  #ends = new Float64Array(512);
  #positions = new Float64Array(512);

  constructor(seed = randomInt(2 ** 31)) {
    this.#seed = seed;
  }

  /**
   * Records a change of the key from `start` to `end`.
   * @param position identifies a put. It is undefined for a deletion.
   */
  set(bytes: Uint8Array, start: number, end: number, position: number | undefined): void {
    const index = this.#indexOf(bytes, start, end);
    this.count += Number(position !== undefined) - Number(this.#positions[index] !== deleted);
    this.#positions[index] = position ?? deleted;
  }

  /** The positions of the last puts of the keys that exist, in ascending order. */
  positions(): Float64Array {
    return this.#positions
      .slice(0, this.#entries)
      .sort()
      .subarray(this.#entries - this.count);
  }

  /** Adds the key as a deleted one if it is new. */
  #indexOf(bytes: Uint8Array, start: number, end: number): number {
    if (this.#entries === this.#ends.length) this.#grow();
    const slots = this.#slots;
    const hash = hashOf(bytes, start, end, this.#seed);
    let slot = (hash << 1) & (slots.length - 1);
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & (slots.length - 1)) {
      const index = (slots[slot + 1] as number) - 1;
      if (slots[slot] === hash && this.#isKey(index, bytes, start, end)) return index;
    }
    slots[slot] = hash;
    slots[slot + 1] = this.#entries + 1;
    return this.#append(bytes, start, end);
  }

  #startOf(index: number): number {
    return index === 0 ? 0 : (this.#ends[index - 1] as number);
  }

  #isKey(index: number, bytes: Uint8Array, start: number, end: number): boolean {
    const own = this.#bytes;
    let at = this.#startOf(index);
    if ((this.#ends[index] as number) - at !== end - start) return false;
    for (let i = start; i < end; i++) if (own[at++] !== bytes[i]) return false;
    return true;
  }

  #append(bytes: Uint8Array, start: number, end: number): number {
    const index = this.#entries++;
    let at = this.#startOf(index);
    if (at + end - start > this.#bytes.length) {
      this.#bytes = new Uint8Array(this.#bytes.buffer.transfer(2 * (at + end - start)));
    }
    const own = this.#bytes;
    for (let i = start; i < end; i++) own[at++] = bytes[i] as number;
    this.#ends[index] = at;
    this.#positions[index] = deleted;
    return index;
  }

  #grow(): void {
    this.#ends = new Float64Array(this.#ends.buffer.transfer(2 * this.#ends.byteLength));
    this.#positions = new Float64Array(this.#positions.buffer.transfer(2 * this.#positions.byteLength));
    const old = this.#slots;
    const slots = new Int32Array(2 * old.length);
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = ((old[from] as number) << 1) & (slots.length - 1);
      while (slots[slot + 1] !== 0) slot = (slot + 2) & (slots.length - 1);
      slots[slot] = old[from] as number;
      slots[slot + 1] = old[from + 1] as number;
    }
    this.#slots = slots;
  }
}

function hashOf(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let hash = seed;
  for (let i = start; i < end; i++) {
    hash = Math.imul(hash ^ (bytes[i] as number), 0x85ebca6b);
    hash ^= hash >>> 15;
  }
  return hash;
}
