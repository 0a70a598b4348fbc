import { quoteGoBytes } from "@quorate/common/internal";

/** The buffer is flushed when it reaches this size. */
const writeBytes = 64 * 1024;
/** A long value is converted to text in slices of this size, which base64 needs to be a multiple of three. */
const sliceBytes = 12 * 1024;
/** Up to this length, a loop copies ASCII text faster than a call of Node's encoder. */
const shortTextMax = 24;

/**
 * A buffered writer for command output. Short output takes one write, and long output is never held completely in
 * memory. Commands call their writer `page`.
 */
export class OutputWriter {
  readonly #write: ((bytes: Uint8Array) => void) | undefined;
  /** The size of the last allocation. It starts small, because `watch` makes a writer for each event. */
  #capacity = 256;
  #buffer = Buffer.allocUnsafe(this.#capacity);
  #length = 0;

  /** @param write receives the flushed output. Without it, the writer keeps everything for `toBytes`. */
  constructor(write?: (bytes: Uint8Array) => void) {
    this.#write = write;
  }

  /** Appends text without a line break. */
  text(text: string): this {
    if (text.length > shortTextMax) return this.#encodeText(text);
    const buffer = this.#reserve(text.length);
    const start = this.#length;
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) return this.#encodeText(text);
      buffer[start + i] = code;
    }
    return this.#afterAppend(text.length);
  }

  line(text = ""): this {
    return this.text(`${text}\n`);
  }

  /** Bytes as they are. */
  bytes(bytes: Uint8Array): this {
    for (let at = 0; at < bytes.length; at += writeBytes) {
      const slice = bytes.length > writeBytes ? bytes.subarray(at, at + writeBytes) : bytes;
      this.#reserve(slice.length).set(slice, this.#length);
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
    for (let at = 0; at < bytes.length;) {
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
    return this.#buffer.subarray(0, this.#length);
  }

  flush(): void {
    if (this.#write === undefined) return;
    const bytes = this.toBytes();
    // The receiver may keep the bytes, so their memory is not used again.
    this.#buffer = this.#buffer.subarray(this.#length);
    this.#length = 0;
    this.#write(bytes);
  }

  #encodeText(text: string): this {
    // A UTF-16 code unit takes at most three bytes.
    const bytesMax = text.length <= writeBytes ? 3 * text.length : Buffer.byteLength(text);
    return this.#afterAppend(this.#reserve(bytesMax).write(text, this.#length));
  }

  /** @returns the buffer, with space for so many more bytes. */
  #reserve(bytes: number): Buffer {
    if (this.#length + bytes > this.#buffer.length) {
      this.#capacity = Math.max(2 * this.#length + bytes, Math.min(2 * this.#capacity, 2 * writeBytes));
      const larger = Buffer.allocUnsafe(this.#capacity);
      larger.set(this.toBytes());
      this.#buffer = larger;
    }
    return this.#buffer;
  }

  #afterAppend(length: number): this {
    this.#length += length;
    if (this.#length >= writeBytes) this.flush();
    return this;
  }
}
