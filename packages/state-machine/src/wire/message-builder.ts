import type { ClusterId, MemberId, Revision, Term } from "@quorate/common";
import { ByteSlab, varintLength, writeVarint } from "@quorate/common/internal";

const slab = new ByteSlab();

const emptyBytes = new Uint8Array(0);
/** The initial capacity is small, because the builders for a transaction's response are many and short-lived. */
const initialCapacity = 96;
/** Above this size, copying through a subarray is faster than a loop. */
const viewBytesMin = 48;

/**
 * Builds a protobuf message in a growing buffer, and copies it out in `take`. Callers can share one builder as long as
 * each finishes its message synchronously.
 */
export class MessageBuilder {
  #bytes: Uint8Array = emptyBytes;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** Returns a copy of what was written since the last `take`, and empties the builder. */
  take(): Uint8Array {
    const out = slab.take(this.#length);
    // Most responses are short, and creating a subarray costs more than copying a few bytes in a loop.
    if (this.#length > viewBytesMin) out.set(this.#bytes.subarray(0, this.#length));
    else for (let i = 0; i < this.#length; i++) out[i] = this.#bytes[i] ?? 0;
    this.#length = 0;
    // A reply of many megabytes must not keep its buffer for ever.
    if (this.#bytes.length > 1_048_576) this.#bytes = emptyBytes;
    return out;
  }

  /** Bytes that are encoded already. */
  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Appends a varint field with a value from 0 to 2^53. Zero is omitted. */
  number(field: number, value: number): this {
    if (value === 0) return this;
    this.#reserve(20);
    this.#length = writeVarint(this.#bytes, this.#length, field * 8);
    this.#length = writeVarint(this.#bytes, this.#length, value);
    return this;
  }

  /** A field of a 64-bit number, signed or not; zero is left out. */
  int64(field: number, value: bigint): this {
    if (value === 0n) return this;
    this.#reserve(20);
    this.#length = writeVarint(this.#bytes, this.#length, field * 8);
    // Two numbers, of 28 and 36 bits: each operation on a bigint allocates another.
    const low = Number(BigInt.asUintN(28, value));
    const high = Number(BigInt.asUintN(36, value >> 28n));
    if (high > 0) for (let shift = 0; shift < 28; shift += 7) this.#bytes[this.#length++] = (low >>> shift) | 0x80;
    this.#length = writeVarint(this.#bytes, this.#length, high > 0 ? high : low);
    return this;
  }

  flag(field: number, value: boolean): this {
    return this.number(field, value ? 1 : 0);
  }

  /** A field of bytes, or of a message that is encoded already; written even when it is empty. */
  bytes(field: number, bytes: Uint8Array): this {
    this.#reserve(bytes.length + 20);
    this.#length = writeVarint(this.#bytes, this.#length, field * 8 + 2);
    this.#length = writeVarint(this.#bytes, this.#length, bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Appends only the tag and length of a field. The caller supplies its content. */
  prefix(field: number, length: number): this {
    this.#reserve(20);
    this.#length = writeVarint(this.#bytes, this.#length, field * 8 + 2);
    this.#length = writeVarint(this.#bytes, this.#length, length);
    return this;
  }

  /** Makes the bytes from `at` on a nested message. Field numbers are below 16. */
  wrapInField(at: number, field: number): void {
    const length = this.#length - at;
    const prefixBytes = 1 + varintLength(length);
    this.#reserve(prefixBytes);
    this.#bytes.copyWithin(at + prefixBytes, at, this.#length);
    this.#bytes[at] = field * 8 + 2;
    writeVarint(this.#bytes, at + 1, length);
    this.#length += prefixBytes;
  }

  #reserve(more: number): void {
    const needed = this.#length + more;
    if (needed <= this.#bytes.length) return;
    const grown = slab.take(Math.max(needed, this.#bytes.length * 2, initialCapacity));
    if (this.#length > 0) grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

/** Encodes response headers. It caches the cluster and member IDs, and the last header, which many responses share. */
export class HeaderWriter {
  readonly #ids: Uint8Array;
  #revision = -1;
  #term = -1;
  #header: Uint8Array = new Uint8Array(0);

  constructor(cluster: ClusterId, member: MemberId) {
    this.#ids = new MessageBuilder().int64(1, cluster).int64(2, member).take();
  }

  /** The encoded `ResponseHeader`, as field 1 of a response. */
  field(revision: Revision | 0, term: Term): Uint8Array {
    if (revision === this.#revision && term === this.#term) return this.#header;
    const revisionLength = revision === 0 ? 0 : 1 + varintLength(revision);
    const length = this.#ids.length + revisionLength + (term === 0 ? 0 : 1 + varintLength(term));
    const header = slab.take(1 + varintLength(length) + length);
    header[0] = 10;
    let at = writeVarint(header, 1, length);
    header.set(this.#ids, at);
    at += this.#ids.length;
    if (revision !== 0) {
      header[at] = 24;
      at = writeVarint(header, at + 1, revision);
    }
    if (term !== 0) {
      header[at] = 32;
      writeVarint(header, at + 1, term);
    }
    this.#revision = revision;
    this.#term = term;
    this.#header = header;
    return header;
  }
}

/** Field 1 of a response inside a transaction: a header with nothing but the revision. */
export function txnOpHeader(revision: Revision): Uint8Array {
  const length = 1 + varintLength(revision); // below 128, and no revision is 0
  const header = slab.take(2 + length);
  header[0] = 10;
  header[1] = length;
  header[2] = 24;
  writeVarint(header, 3, revision);
  return header;
}
