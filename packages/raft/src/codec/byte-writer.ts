import { assert, checkBytes } from "@quorate/common";

const initialBytes = 256;

/** Scratch space for IDs. A `DataView` on each writer's buffer would make V8 move that buffer off its heap. */
const idBytes = new Uint8Array(8);
const idView = new DataView(idBytes.buffer);

/** Writes numbers and bytes one after the other into a buffer that grows. All fixed numbers are little endian. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  /** @param capacityOrBuffer the initial capacity in bytes, or the buffer to write into. */
  constructor(capacityOrBuffer: number | Uint8Array = initialBytes) {
    this.#bytes = typeof capacityOrBuffer === "number" ? new Uint8Array(capacityOrBuffer) : capacityOrBuffer;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** Writes seven bits per byte, lowest first. @param value a safe integer, not negative. */
  varint(value: number): void {
    assert(Number.isSafeInteger(value) && value >= 0, "counters are safe integers, not negative");
    this.#reserve(8);
    const bytes = this.#bytes;
    let rest = value;
    while (rest >= 0x80) {
      bytes[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    bytes[this.#length++] = rest;
  }

  /** Writes an ID as eight bytes, unsigned. */
  id(value: bigint): void {
    idView.setBigUint64(0, value, true);
    this.raw(idBytes);
  }

  /** The bytes as they are. */
  raw(value: Uint8Array): void {
    checkBytes(value, "the data to encode");
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** The length as a varint, then the bytes. */
  bytes(value: Uint8Array): void {
    this.varint(value.length);
    this.raw(value);
  }

  /** Returns the written bytes, copied unless they fill the buffer exactly. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#length === this.#bytes.length ? this.#bytes : this.#bytes.slice(0, this.#length);
  }

  /** Returns the written bytes without copying them. */
  view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}
