import { isDate, isMap, isSet } from "node:util/types";
import { crc32 } from "node:zlib";

/** Longer strings and byte arrays count only by their length. */
const lengthMax = 1024;
const sortedKeysMax = 1000;
const depthMax = 64;
const float = new DataView(new ArrayBuffer(8));

/** For a given `word` this is a bijection, so two hashes that differ stay different. */
export function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1) + 1;
  return product ^ (product >>> 15);
}

/**
 * Hashes arbitrary values, visiting at most `partsMax` nested values. The order of properties, undefined properties and
 * the sign of zero are ignored, because a snapshot need not preserve them.
 * Hashes are stored and compared between members, so the algorithm is part of the data format.
 */
export class ValueHasher {
  /**
   * The number of property names that `Object.keys` has returned. It cannot return only some, so `partsMax` does not
   * limit this cost.
   */
  listed = 0;
  #remaining: number;
  #hash = 0;
  readonly #visit: ((object: object) => void) | undefined;

  constructor(partsMax: number, visit?: (object: object) => void) {
    this.#remaining = partsMax;
    this.#visit = visit;
  }

  get isExhausted(): boolean {
    return this.#remaining <= 0;
  }

  hash(value: unknown): number {
    this.#hash = 0;
    try {
      this.#value(value, 0);
    } catch {
      // A getter or proxy has thrown. The parts before it still count.
    }
    return this.#hash;
  }

  #value(value: unknown, depth: number): void {
    if (this.#remaining-- <= 0) return;
    this.#word((typeof value).charCodeAt(0));
    if (typeof value === "number" && !Number.isNaN(value)) {
      float.setFloat64(0, value + 0);
      this.#word(float.getInt32(0));
      this.#word(float.getInt32(4));
    } else if (typeof value === "object" && value !== null) {
      if (depth < depthMax) this.#object(value, depth + 1);
    } else if (typeof value !== "function") this.#text(String(value));
  }

  #object(value: object, depth: number): void {
    this.#visit?.(value);
    if (isDate(value)) this.#value(value.getTime(), depth);
    else if (ArrayBuffer.isView(value)) {
      const { buffer, byteOffset, byteLength } = value;
      this.#word(byteLength > lengthMax ? byteLength : crc32(new Uint8Array(buffer, byteOffset, byteLength)));
    } else if (Array.isArray(value) || isMap(value) || isSet(value)) {
      this.#word(Array.isArray(value) ? value.length : value.size);
      for (const item of value) {
        if (this.isExhausted) return;
        this.#value(item, depth);
      }
    } else this.#properties(value as Record<string, unknown>, depth);
  }

  #properties(value: Record<string, unknown>, depth: number): void {
    const keys = Object.keys(value).filter((key) => value[key] !== undefined);
    this.listed += keys.length;
    this.#word(~keys.length);
    for (const key of keys.length > sortedKeysMax ? keys : keys.sort()) {
      if (this.isExhausted) return;
      this.#text(key);
      this.#value(value[key], depth);
    }
  }

  #text(text: string): void {
    this.#word(text.length);
    if (text.length <= lengthMax) for (let at = 0; at < text.length; at++) this.#word(text.charCodeAt(at));
  }

  #word(word: number): void {
    this.#hash = mix(this.#hash, word);
  }
}
