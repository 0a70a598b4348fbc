/** A value from this length on is not copied into its record before somebody wants that in one piece. */
const valueBytesMin = 65_536;

/**
 * True when a value may stay where it is until it is in the body: it is long, and its memory holds little else, which it would
 * keep alive.
 */
export function mayStay(value: Uint8Array): boolean {
  return value.length >= valueBytesMin && value.length * 2 >= value.buffer.byteLength;
}

/** The record of a long value in pieces. Together they are what `encodeRecord` makes. */
export class LongRecord {
  /** Of the whole record. */
  readonly length: number;
  readonly valueBytes: number;
  #pieces: readonly Uint8Array[];

  constructor(front: Uint8Array, value: Uint8Array, end: Uint8Array) {
    this.length = front.length + value.length + end.length;
    this.valueBytes = value.length;
    this.#pieces = [front, value, end];
  }

  /** In one piece, which is made when it is first asked for. */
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
