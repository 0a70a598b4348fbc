// A stored record is an encoded mvccpb.KeyValue. In data format 2, a trailer follows it with a checksum and, if the
// value is compressed, the length and CRC of the original.
import { type ByteSlab, varintLength, writeVarint } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import { Block } from "../../record/block.js";
import { keyOf, parseRecord } from "../../record/record.js";
import { corruption, undecodable } from "../verify/corruption.js";
import { isPlaceholder, placeholderBytes } from "../query/large-records.js";
import { crcBefore } from "./crc.js";
import { trailer } from "./record-encoder.js";
import { decompress, resetContexts } from "./zstd.js";

const keyTag = 0x0a;
const valueTag = 0x2a;

/** The offsets of concatenated, verified records. Each of `ends` is where a record's trailer begins. */
export type JoinedRecords = Readonly<{ starts: readonly number[]; ends: readonly number[] }>;

/** `lengthsOnly`: compressed values come as zeros of their original length. */
export type DecodeOptions = Readonly<{ lengthsOnly?: boolean | undefined }>;

/** Verifies and decodes records as table `history` holds them. All methods throw "mvcc/corrupt". */
export class RecordDecoder {
  /** True while the file may hold records of format 1, which have no checksum. */
  acceptsUnchecked: boolean;
  readonly #path: string;

  constructor(path: string, options: { acceptsUnchecked: boolean }) {
    this.#path = path;
    this.acceptsUnchecked = options.acceptsUnchecked;
  }

  /** Verifies one record. @returns where its trailer begins. */
  verify(stored: Uint8Array): number {
    const end = fieldsEnd(stored, 0);
    if (end === stored.length && this.acceptsUnchecked) return end;
    const trailerBytes = end < 0 ? 0 : trailerBytesAt(stored, end);
    if (trailerBytes === 0 || end + trailerBytes !== stored.length || crc32c(stored) !== 0) throw this.#corrupt(stored);
    return end;
  }

  /**
   * Verifies a stored record, and returns it uncompressed and without its trailer. The result may be a view of
   * `stored`.
   */
  decode(stored: Uint8Array, options: DecodeOptions = {}): Uint8Array {
    const end = this.verify(stored);
    if (!isCompressedAt(stored, end)) return end === stored.length ? stored : stored.subarray(0, end);
    const record = allocate(originalAt(stored, end).bytes, options);
    this.#inflate(stored, end, record, options);
    return record;
  }

  /** Decompresses a verified record that lies in `bytes` from `start`, with its trailer at `end`. */
  decompress(bytes: Uint8Array, start: number, end: number, slab: ByteSlab): Uint8Array {
    const record = slab.take(originalAt(bytes, end).bytes);
    this.#inflate(bytes.subarray(start), end - start, record, {});
    return record;
  }

  /** Writes the original of a verified record, whose trailer begins at `end`, into memory of exactly its length. */
  decodeInto(stored: Uint8Array, end: number, record: Uint8Array): void {
    if (isCompressedAt(stored, end)) this.#inflate(stored, end, record, {});
    else record.set(stored.subarray(0, end));
  }

  /**
   * Verifies and delimits records that SQL has concatenated. A large one is there only as a placeholder with its row
   * ID.
   */
  split(joined: Uint8Array): JoinedRecords {
    const isVerified = !this.acceptsUnchecked && crc32c(joined) === 0;
    const starts: number[] = [];
    const ends: number[] = [];
    for (let start = 0; start < joined.length;) {
      const end = fieldsEnd(joined, start);
      if (end < 0) throw this.#corrupt(joined.subarray(start));
      const next = end + trailerBytesAt(joined, end);
      if (
        next > end
          ? !isVerified && crc32c(joined.subarray(start, next)) !== 0
          : !this.#mayLackChecksum(joined, start, end)
      ) {
        throw this.#corrupt(joined.subarray(start));
      }
      starts.push(start);
      ends.push(end);
      start = next;
    }
    return { starts, ends };
  }

  /** Decodes records that SQL has concatenated. `joined` is overwritten. */
  decodeAll(joined: Uint8Array | null, options: DecodeOptions = {}): Block {
    if (joined === null) return new Block(new Uint8Array(0));
    const { starts, ends } = this.split(joined);
    const offsets = new Uint32Array(starts.length + 1);
    let hasCompressed = false;
    for (let i = 0; i < starts.length; i++) {
      const end = ends[i] as number;
      const isCompressed = isCompressedAt(joined, end);
      hasCompressed ||= isCompressed;
      offsets[i + 1] =
        (offsets[i] as number) + (isCompressed ? originalAt(joined, end).bytes : end - (starts[i] as number));
    }
    const length = offsets[starts.length] as number;
    const bytes = hasCompressed ? allocate(length, options) : joined.subarray(0, length);
    for (let i = 0; i < starts.length; i++) {
      const start = starts[i] as number;
      const end = ends[i] as number;
      const offset = offsets[i] as number;
      if (!hasCompressed) {
        if (offset < start) joined.copyWithin(offset, start, end);
      } else if (isCompressedAt(joined, end)) {
        this.#inflate(joined.subarray(start), end - start, bytes.subarray(offset, offsets[i + 1]), options);
      } else bytes.set(joined.subarray(start, end), offset);
    }
    return new Block(bytes, offsets);
  }

  #mayLackChecksum(joined: Uint8Array, start: number, end: number): boolean {
    if (end < joined.length && joined[end] !== keyTag) return false;
    return this.acceptsUnchecked || (end - start === placeholderBytes && isPlaceholder(joined.subarray(start, end)));
  }

  /** Restores the compressed record whose trailer begins at `end` into `record`, which has its original length. */
  #inflate(stored: Uint8Array, end: number, record: Uint8Array, { lengthsOnly }: DecodeOptions): void {
    const { valueStart, valueEnd } = parseRecord(stored, 0, end);
    const lengthAt = valueStart - varintLength(valueEnd - valueStart);
    const tailAt = record.length - (end - valueEnd);
    // The space in between holds the value and its varint length, so solve for the value's length.
    let valueBytes = tailAt - lengthAt - 1;
    while (valueBytes + varintLength(valueBytes) > tailAt - lengthAt) valueBytes--;
    record.set(stored.subarray(0, lengthAt));
    const valueAt = writeVarint(record, lengthAt, valueBytes);
    if (valueEnd < end) record.set(stored.subarray(valueEnd, end), tailAt);
    if (lengthsOnly === true) return;
    try {
      decompress(stored.subarray(valueStart, valueEnd), record.subarray(valueAt, tailAt));
      if (crc32c(record) === originalAt(stored, end).crc) return;
    } catch {
      // On bad input Node's public zstd functions throw, whereas its internals return a wrong result.
    }
    resetContexts();
    throw undecodable(this.#path, keyOf(stored));
  }

  #corrupt(stored: Uint8Array): Error {
    // The SQL of `recordOrPlaceholderSql` returns a zero byte instead of a record whose row fails its check.
    if (stored[0] !== keyTag) return corruption(this.#path, "a record, its row or its index entry is corrupt");
    return corruption(this.#path, "a record does not match its checksum", keyOf(stored));
  }
}

/** Whether the trailer that begins at `end` is that of a compressed record. */
export function isCompressedAt(bytes: Uint8Array, end: number): boolean {
  return end < bytes.length && bytes[end] === trailer.compressedTag;
}

/** The length and the CRC-32C of the original of a compressed record. */
export function originalAt(bytes: Uint8Array, end: number): Readonly<{ bytes: number; crc: number }> {
  return { bytes: uint32At(bytes, end + 1), crc: uint32At(bytes, end + 5) };
}

/** The CRC-32C of a verified record that is not compressed, from its trailer. Undefined if it has none. */
export function plainCrcAt(bytes: Uint8Array, end: number): number | undefined {
  return bytes[end] === trailer.plainTag ? crcBefore(trailer.plainTag, uint32At(bytes, end + 1)) : undefined;
}

function uint32At(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return low + (bytes[at + 3] as number) * 0x100_0000;
}

function allocate(length: number, { lengthsOnly }: DecodeOptions): Uint8Array {
  return lengthsOnly === true ? new Uint8Array(length) : Buffer.allocUnsafeSlow(length);
}

function trailerBytesAt(bytes: Uint8Array, end: number): number {
  if (end === bytes.length) return 0;
  if (bytes[end] === trailer.plainTag) return trailer.plainBytes;
  return bytes[end] === trailer.compressedTag ? trailer.compressedBytes : 0;
}

/**
 * The offset at which the fields of the mvccpb.KeyValue at `start` end, or -1 if it is malformed. The bytes may be
 * unverified.
 */
function fieldsEnd(bytes: Uint8Array, start: number): number {
  const { length } = bytes;
  if (bytes[start] !== keyTag) return -1;
  for (let at = start, tag = keyTag; ;) {
    at++;
    let number = 0;
    for (let scale = 1, byte = 128; byte >= 128; scale *= 128) {
      if (at >= length || scale > 2 ** 63) return -1;
      byte = bytes[at++] as number;
      number += (byte & 127) * scale;
    }
    if (tag === keyTag || tag === valueTag) at += number;
    if (at >= length) return at === length ? at : -1;
    tag = bytes[at] as number;
    if (tag !== 0x10 && tag !== 0x18 && tag !== 0x20 && tag !== valueTag && tag !== 0x30) return at;
  }
}
