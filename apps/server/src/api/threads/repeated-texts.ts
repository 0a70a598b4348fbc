import type { BytePacker, ByteUnpacker } from "./byte-packer.js";

/** The size of the table. When it is full, the encoder starts again at index 0. */
const textsMax = 4096;

/** Encodes a recurring string, such as a client's name, in full once, and afterwards by its index in a table. */
export class TextNumbers {
  readonly #numbers = new Map<string, number>();

  pack(text: string, packer: BytePacker): void {
    const known = this.#numbers.get(text);
    if (known !== undefined) return packer.number(known);
    if (this.#numbers.size === textsMax) this.#numbers.clear();
    packer.number(-1 - this.#numbers.size); // A negative number defines a new entry.
    packer.text(text);
    this.#numbers.set(text, this.#numbers.size);
  }
}

/** The decoder, which must read every batch in order to keep the same table. */
export class NumberedTexts {
  readonly #texts: string[] = [];

  unpack(unpacker: ByteUnpacker): string {
    const number = unpacker.number();
    if (number >= 0) return this.#texts[number] as string;
    const text = unpacker.text();
    this.#texts[-1 - number] = text;
    return text;
  }
}
