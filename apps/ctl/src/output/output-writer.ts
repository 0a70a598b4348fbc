import { quoteGoBytes } from "@quorate/common/internal";

/** The buffer is flushed when it reaches this size. */
const writeBytes = 64 * 1024;
/** A long value is converted to text in slices of this size, which base64 needs to be a multiple of three. */
const sliceBytes = 12 * 1024;

/**
 * A buffered writer for command output. Short output takes one write, and long output is never held completely in
 * memory. Commands call their writer `page`.
 */
export class OutputWriter {
  readonly #write: ((bytes: Uint8Array) => void) | undefined;
  #parts: (string | Uint8Array)[] = [];
  #length = 0;

  /** @param write receives the flushed output. Without it, the writer keeps everything for `toBytes`. */
  constructor(write?: (bytes: Uint8Array) => void) {
    this.#write = write;
  }

  /** Appends text without a line break. */
  text(text: string): this {
    const last = this.#parts.at(-1);
    if (typeof last === "string") this.#parts[this.#parts.length - 1] = last + text;
    else this.#parts.push(text);
    return this.#afterAppend(text.length);
  }

  line(text = ""): this {
    return this.text(`${text}\n`);
  }

  /** Bytes as they are. */
  bytes(bytes: Uint8Array): this {
    for (let at = 0; at < bytes.length; at += writeBytes) {
      const slice = bytes.length > writeBytes ? bytes.subarray(at, at + writeBytes) : bytes;
      this.#parts.push(slice);
      this.#afterAppend(slice.length);
    }
    return this;
  }

  /** Bytes as text, converted a slice at a time. */
  encoded(bytes: Uint8Array, encode: (slice: Buffer) => string): this {
    for (let at = 0; at < bytes.length; at += sliceBytes)
      this.text(encode(Buffer.from(bytes.buffer, bytes.byteOffset + at, Math.min(sliceBytes, bytes.length - at))));
    return this;
  }

  /** `"Name" : value` */
  field(name: string, value: string | number | bigint | boolean): this {
    return this.line(`"${name}" : ${value}`);
  }

  /** `"Name" : "value"` */
  quotedField(name: string, value: Uint8Array | string): this {
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    this.text(`"${name}" : "`);
    for (let at = 0; at < bytes.length; ) {
      let end = at + sliceBytes;
      // Do not split a UTF-8 character, which has up to three continuation bytes.
      for (let left = 3; left > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80; left--) end++;
      this.text(quoteGoBytes(bytes.subarray(at, end)).slice(1, -1));
      at = end;
    }
    return this.line('"');
  }

  /** Returns the buffered output that has not been flushed. */
  toBytes(): Uint8Array {
    return Buffer.concat(this.#parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
  }

  flush(): void {
    if (this.#write === undefined) return;
    const bytes = this.toBytes();
    this.#parts = [];
    this.#length = 0;
    this.#write(bytes);
  }

  #afterAppend(length: number): this {
    this.#length += length;
    if (this.#length >= writeBytes) this.flush();
    return this;
  }
}
