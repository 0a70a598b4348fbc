/** Protobuf varints for integers from 0 to 2^53 - 1: seven bits per byte, least significant first. */

/** How many bytes a varint takes. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  if (value < 0x10000000) return 4;
  let length = 5;
  for (let rest = Math.floor(value / 0x800000000); rest > 0; rest = Math.floor(rest / 128)) length++;
  return length;
}

/** Writes a varint. The caller must ensure that it fits. @returns the position after it. */
export function writeVarint(out: Uint8Array, position: number, value: number): number {
  let at = position;
  let rest = value;
  // Bit operations take 31 bits, and are several times as fast as divisions.
  while (rest > 0x7fffffff) {
    out[at++] = (rest % 128) | 0x80;
    rest = Math.floor(rest / 128);
  }
  while (rest > 127) {
    out[at++] = (rest & 127) | 0x80;
    rest >>>= 7;
  }
  out[at++] = rest;
  return at;
}

/** Reads varints one after another. It does not validate them, and a value above 2^53 loses precision. */
export class VarintReader {
  readonly #bytes: Uint8Array;
  /** The position of the next varint. Advance it to skip other content. */
  at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.#bytes = bytes;
    this.at = at;
  }

  /** @returns NaN if the bytes end before the varint does. */
  next(): number {
    let value = 0;
    for (let scale = 1; this.at < this.#bytes.length; scale *= 128) {
      const byte = this.#bytes[this.at++] as number;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    return Number.NaN;
  }
}
