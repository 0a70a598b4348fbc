import type { BytePacker, ByteUnpacker } from "./byte-packer.js";

/** Texts that both sides remember. With more, both forget all of them. */
const textsMax = 4096;

/** Packs texts that come again and again, such as the name of a client, once each; then by number. */
export class TextNumbers {
  readonly #numbers = new Map<string, number>();

  pack(text: string, packer: BytePacker): void {
    const known = this.#numbers.get(text);
    if (known !== undefined) return packer.number(known);
    if (this.#numbers.size === textsMax) this.#numbers.clear();
    packer.number(-1 - this.#numbers.size); // a new one
    packer.text(text);
    this.#numbers.set(text, this.#numbers.size);
  }
}

/** The other side, which reads every pack, in order. */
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
