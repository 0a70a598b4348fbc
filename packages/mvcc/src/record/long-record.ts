/** From this length on, a value is copied into its record only when a reader needs the record in one buffer. */
const valueBytesMin = 65_536;

/**
 * True if the write buffer may reference a value until its flush instead of copying it. The value must be long, and
 * fill at least half of its buffer, because the reference keeps the whole buffer alive.
 */
export function mayStay(value: Uint8Array): boolean {
  return value.length >= valueBytesMin && value.length * 2 >= value.buffer.byteLength;
}

/** The record of a long value in three parts, which together equal the output of `encodeRecord`. */
export class LongRecord {
  /** The length of the whole record. */
  readonly length: number;
  readonly valueBytes: number;
  #pieces: readonly Uint8Array[];

  constructor(front: Uint8Array, value: Uint8Array, end: Uint8Array) {
    this.length = front.length + value.length + end.length;
    this.valueBytes = value.length;
    this.#pieces = [front, value, end];
  }

  /** The record in one buffer, which is created on first use. */
  get whole(): Uint8Array {
    const [first] = this.#pieces;
    if (this.#pieces.length === 1 && first !== undefined) return first;
    const whole = new Uint8Array(this.length);
    this.copyTo(whole, 0);
    this.#pieces = [whole];
    return whole;
  }

  copyTo(target: Uint8Array, start: number): void {
    let at = start;
    for (const piece of this.#pieces) {
      target.set(piece, at);
      at += piece.length;
    }
  }
}
