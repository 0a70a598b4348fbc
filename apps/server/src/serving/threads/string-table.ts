import type { BytePacker, ByteUnpacker } from "./byte-packer.js";

/** The size of the table. When it is full, the encoder starts again at index 0. */
const textsMax = 4096;

/** Encodes a recurring string, such as a client's name, in full once, and afterwards by its index in a table. */
export class StringTableEncoder {
  readonly #indexes = new Map<string, number>();

  pack(text: string, packer: BytePacker): void {
    const known = this.#indexes.get(text);
    if (known !== undefined) return packer.float64(known);
    if (this.#indexes.size === textsMax) this.#indexes.clear();
    packer.float64(-1 - this.#indexes.size); // A negative number defines a new entry.
    packer.text(text);
    this.#indexes.set(text, this.#indexes.size);
  }
}

/** The decoder, which must read every batch in order to keep the same table. */
export class StringTableDecoder {
  readonly #texts: string[] = [];

  unpack(unpacker: ByteUnpacker): string {
    const index = unpacker.float64();
    if (index >= 0) return this.#texts[index] as string;
    const text = unpacker.text();
    this.#texts[-1 - index] = text;
    return text;
  }
}
