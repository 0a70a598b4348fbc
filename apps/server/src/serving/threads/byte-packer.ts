import { assert } from "@quorate/common";

const initialBytes = 16_384;
/** A buffer that has grown past this size is not reused for the next batch. */
const keptBytesMax = 1_048_576;
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const utf8BytesPerCodeUnitMax = 3;

/** Serializes numbers, strings and bytes into one buffer, so that a batch of messages costs a single `postMessage`. */
export class BytePacker {
  #bytes = Buffer.allocUnsafeSlow(initialBytes);
  #view = viewOf(this.#bytes);
  #offset = 0;

  get isEmpty(): boolean {
    return this.#offset === 0;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#offset++] = value;
  }

  float64(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.#offset, value, true);
    this.#offset += 8;
  }

  uint64(value: bigint): void {
    this.#reserve(8);
    this.#view.setBigUint64(this.#offset, value, true);
    this.#offset += 8;
  }

  bytes(value: Uint8Array): void {
    this.#writeLength(value.length);
    this.#put(value);
  }

  /** Writes several parts as one length-prefixed byte string. */
  concatenated(parts: readonly Uint8Array[]): void {
    let length = 0;
    for (let i = 0; i < parts.length; i++) length += (parts[i] as Uint8Array).length;
    this.#writeLength(length);
    for (let i = 0; i < parts.length; i++) this.#put(parts[i] as Uint8Array);
  }

  text(value: string): void {
    this.#reserve(4 + value.length * utf8BytesPerCodeUnitMax);
    const length = this.#bytes.write(value, this.#offset + 4);
    this.#view.setUint32(this.#offset, length, true);
    this.#offset += 4 + length;
  }

  /** Returns the packed bytes and starts a new batch. */
  take(): ArrayBuffer {
    const packed = this.#bytes.buffer.slice(0, this.#offset) as ArrayBuffer;
    this.#offset = 0;
    if (this.#bytes.length > keptBytesMax) this.#resize(initialBytes);
    return packed;
  }

  #writeLength(length: number): void {
    this.#reserve(4 + length);
    this.#view.setUint32(this.#offset, length, true);
    this.#offset += 4;
  }

  #put(value: Uint8Array): void {
    this.#bytes.set(value, this.#offset);
    this.#offset += value.length;
  }

  #reserve(more: number): void {
    if (this.#offset + more <= this.#bytes.length) return;
    const packed = this.#bytes.subarray(0, this.#offset);
    this.#resize(Math.max(this.#bytes.length * 2, this.#offset + more));
    this.#bytes.set(packed);
  }

  #resize(length: number): void {
    this.#bytes = Buffer.allocUnsafeSlow(length);
    this.#view = viewOf(this.#bytes);
  }
}

/** Reads what `BytePacker` has packed, in the same order. */
export class ByteUnpacker {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #offset = 0;

  constructor(packed: ArrayBuffer) {
    this.#bytes = Buffer.from(packed);
    this.#view = new DataView(packed);
  }

  get isAtEnd(): boolean {
    return this.#offset >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#offset++] as number;
  }

  float64(): number {
    const value = this.#view.getFloat64(this.#offset, true);
    this.#offset += 8;
    return value;
  }

  uint64(): bigint {
    const value = this.#view.getBigUint64(this.#offset, true);
    this.#offset += 8;
    return value;
  }

  /** Returns a view without copying, which keeps the whole batch in memory. */
  bytes(): Uint8Array {
    const length = this.#view.getUint32(this.#offset, true);
    const start = this.#offset + 4;
    this.#offset = start + length;
    assert(this.#offset <= this.#bytes.length, "bytes end inside their pack");
    return new Uint8Array(this.#bytes.buffer, start, length);
  }

  text(): string {
    const length = this.#view.getUint32(this.#offset, true);
    const start = this.#offset + 4;
    this.#offset = start + length;
    return this.#bytes.toString("utf8", start, this.#offset);
  }
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
