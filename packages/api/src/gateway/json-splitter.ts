const openers = new Set([0x7b, 0x5b]);
const closers = new Set([0x7d, 0x5d]);
const spaces = new Set([0x20, 0x09, 0x0a, 0x0d]);
const quote = 0x22;
const backslash = 0x5c;

/**
 * Splits a byte stream into consecutive JSON objects, wherever its chunks end. It tracks only brackets and strings, and
 * leaves validation to the parser.
 */
export class JsonSplitter {
  readonly #bytesMax: number;
  /** The bytes received so far of the incomplete object. */
  #parts: Uint8Array[] = [];
  #length = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  #isBroken = false;

  /** @param options.bytesMax length of one object. */
  constructor(options: { bytesMax: number }) {
    this.#bytesMax = options.bytesMax;
  }

  /** True after a byte that cannot begin an object, or an object that is too long. No further input is read. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** Bytes buffered for the incomplete object. */
  get heldBytes(): number {
    return this.#length;
  }

  /** @returns copies of the objects that these bytes complete. The caller may reuse `bytes` afterwards. */
  push(bytes: Uint8Array): Uint8Array[] {
    const complete: Uint8Array[] = [];
    let from = 0;
    for (let at = 0; at < bytes.length && !this.#isBroken; at++) {
      const byte = bytes[at] as number;
      if (this.#depth === 0) {
        from = at;
        if (spaces.has(byte)) continue;
        this.#isBroken = byte !== 0x7b;
        this.#depth = 1;
      } else if (this.#isInString) this.#scanStringByte(byte);
      else if (byte === quote) this.#isInString = true;
      else if (openers.has(byte)) this.#depth++;
      else if (closers.has(byte) && --this.#depth === 0) {
        this.#append(bytes.subarray(from, at + 1));
        if (!this.#isBroken) complete.push(Buffer.concat(this.#parts));
        this.#resetBuffer();
      }
    }
    if (this.#depth > 0 && !this.#isBroken) this.#append(Uint8Array.prototype.slice.call(bytes, from)); // a Buffer's own slice is no copy
    if (this.#isBroken) this.#resetBuffer();
    return complete;
  }

  #scanStringByte(byte: number): void {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === backslash) this.#isEscaped = true;
    else if (byte === quote) this.#isInString = false;
  }

  #append(part: Uint8Array): void {
    this.#parts.push(part);
    this.#length += part.length;
    if (this.#length > this.#bytesMax) this.#isBroken = true;
  }

  #resetBuffer(): void {
    this.#parts = [];
    this.#length = 0;
  }
}
