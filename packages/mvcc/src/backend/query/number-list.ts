import type { LeaseId } from "@quorate/common";
import { leaseFromText } from "../format/row-checksums.js";

const comma = 0x2c;
const zero = 0x30;

/** Reads numbers that SQL has joined with commas, without making a string of each. Corrupt text gives wrong numbers, which fail their checksum. */
export class NumberList {
  readonly #text: string;
  #at = 0;
  #leaseText = "";
  #lease: LeaseId | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  get isOver(): boolean {
    return this.#at >= this.#text.length;
  }

  number(): number {
    const text = this.#text;
    let number = 0;
    let at = this.#at;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === comma) break;
      number = number * 10 + (code - zero);
    }
    this.#at = at + 1;
    return number;
  }

  numberOrNull(): number | null {
    const start = this.#at;
    const number = this.number();
    return this.#at === start + 1 ? null : number;
  }

  /**
   * Reads a lease ID, which must not be the last number. Adjacent keys often have the same lease, so the last one is
   * cached.
   */
  lease(): LeaseId | undefined {
    const end = Math.max(this.#text.indexOf(",", this.#at), this.#at);
    const text = this.#text.slice(this.#at, end);
    this.#at = end + 1;
    if (text !== this.#leaseText) [this.#leaseText, this.#lease] = [text, leaseFromText(text) as LeaseId | undefined];
    return this.#lease;
  }
}
