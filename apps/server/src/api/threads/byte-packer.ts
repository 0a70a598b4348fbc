import { assert } from "@quorate/common";

const startBytes = 16_384;
/** A buffer that has grown past this size is not reused for the next batch. */
const keptBytesMax = 1_048_576;
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const unitBytesMax = 3;

/** Serializes numbers, strings and bytes into one buffer, so that a batch of messages costs a single `postMessage`. */
export class BytePacker {
  #bytes = Buffer.allocUnsafeSlow(startBytes);
  #view = viewOf(this.#bytes);
  #at = 0;

  get isEmpty(): boolean {
    return this.#at === 0;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#at++] = value;
  }

  number(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.#at, value, true);
    this.#at += 8;
  }

  identity(value: bigint): void {
    this.#reserve(8);
    this.#view.setBigUint64(this.#at, value, true);
    this.#at += 8;
  }

  bytes(value: Uint8Array): void {
    this.#length(value.length);
    this.#put(value);
  }

  /** Writes several parts as one length-prefixed byte string. */
  joined(parts: readonly Uint8Array[]): void {
    let length = 0;
    for (let i = 0; i < parts.length; i++) length += (parts[i] as Uint8Array).length;
    this.#length(length);
    for (let i = 0; i < parts.length; i++) this.#put(parts[i] as Uint8Array);
  }

  text(value: string): void {
    this.#reserve(4 + value.length * unitBytesMax);
    const length = this.#bytes.write(value, this.#at + 4);
    this.#view.setUint32(this.#at, length, true);
    this.#at += 4 + length;
  }

  /** Returns the packed bytes and starts a new batch. */
  take(): ArrayBuffer {
    const packed = this.#bytes.buffer.slice(0, this.#at) as ArrayBuffer;
    this.#at = 0;
    if (this.#bytes.length > keptBytesMax) this.#resize(startBytes);
    return packed;
  }

  #length(length: number): void {
    this.#reserve(4 + length);
    this.#view.setUint32(this.#at, length, true);
    this.#at += 4;
  }

  #put(value: Uint8Array): void {
    this.#bytes.set(value, this.#at);
    this.#at += value.length;
  }

  #reserve(more: number): void {
    if (this.#at + more <= this.#bytes.length) return;
    const packed = this.#bytes.subarray(0, this.#at);
    this.#resize(Math.max(this.#bytes.length * 2, this.#at + more));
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
  #at = 0;

  constructor(packed: ArrayBuffer) {
    this.#bytes = Buffer.from(packed);
    this.#view = new DataView(packed);
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#at++] as number;
  }

  number(): number {
    const value = this.#view.getFloat64(this.#at, true);
    this.#at += 8;
    return value;
  }

  identity(): bigint {
    const value = this.#view.getBigUint64(this.#at, true);
    this.#at += 8;
    return value;
  }

  /** Returns a view without copying, which keeps the whole batch in memory. */
  bytes(): Uint8Array {
    const length = this.#view.getUint32(this.#at, true);
    const start = this.#at + 4;
    this.#at = start + length;
    assert(this.#at <= this.#bytes.length, "bytes end inside their pack");
    return new Uint8Array(this.#bytes.buffer, start, length);
  }

  text(): string {
    const length = this.#view.getUint32(this.#at, true);
    const start = this.#at + 4;
    this.#at = start + length;
    return this.#bytes.toString("utf8", start, this.#at);
  }
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
