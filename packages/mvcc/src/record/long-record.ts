/** From this length on, a value is copied into its record only when a reader needs the record in one buffer. */
const valueBytesMin = 65_536;

/**
 * True if the write buffer may reference a value until its flush instead of copying it. The value must be long, and
 * fill at least half of its buffer, because the reference keeps the whole buffer alive.
 */
export function canReferenceValue(value: Uint8Array): boolean {
  return value.length >= valueBytesMin && value.length * 2 >= value.buffer.byteLength;
}

/** The record of a long value in three parts, which together equal the output of `encodeRecord`. */
export class LongRecord {
  /** The length of the whole record. */
  readonly length: number;
  readonly valueBytes: number;
  #parts: readonly Uint8Array[];

  constructor(prefix: Uint8Array, value: Uint8Array, suffix: Uint8Array) {
    this.length = prefix.length + value.length + suffix.length;
    this.valueBytes = value.length;
    this.#parts = [prefix, value, suffix];
  }

  /** The record in one buffer, which is created on first use. */
  get contiguous(): Uint8Array {
    const [first] = this.#parts;
    if (this.#parts.length === 1 && first !== undefined) return first;
    const contiguous = new Uint8Array(this.length);
    this.copyTo(contiguous, 0);
    this.#parts = [contiguous];
    return contiguous;
  }

  copyTo(target: Uint8Array, start: number): void {
    let at = start;
    for (const part of this.#parts) {
      target.set(part, at);
      at += part.length;
    }
  }
}
