import { varintLength, writeVarint } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import { parseRecord } from "../../record/record.js";
import { closingChecksumOf } from "./crc.js";
import { addSavings, noSavings, type CompressionSavings } from "./compression-savings.js";
import { compress, compressedBytesMax } from "./zstd.js";

// A record of format 2 is the mvccpb.KeyValue of format 1, followed by a trailer:
//
//   plain:       0x7d checksum
//   compressed:  0x71 length crc 0x6d checksum
//
// Each number has four bytes, little endian. `checksum` covers everything before it (see `closingChecksum`).
// A compressed record has a zstd frame as its value; `length` and `crc` are those of the original record.
export const trailer = {
  plainTag: 0x7d,
  plainBytes: 5,
  compressedTag: 0x71,
  compressedEndTag: 0x6d,
  compressedBytes: 14,
} as const;

const valueTag = 0x2a;
/** Smaller values cost more CPU time to compress than their disk writes save. */
const compressedValueBytesMin = 2048;
/** A value is stored compressed if it shrinks to at most this fraction of its length. */
const compressedShareMax = 7 / 8;
/**
 * A sample shows whether a value looks random. Of 256 random bytes, 162 are distinct on average; text has far fewer.
 */
const sampledBytes = 256;
const distinctBytesMax = 145;
/** The size of the output buffer that is kept between uses. */
const keptBytes = 256 * 1024;

/** Encodes records in format 2, one after the other into the same memory. */
export class RecordEncoder {
  /** The last record lies here, from `start` to `end`. */
  bytes = Buffer.allocUnsafeSlow(keptBytes);
  start = 0;
  end = 0;
  /** The original length of the last record if it was compressed, otherwise 0. */
  originalBytes = 0;
  #savings = noSavings;
  /** Scratch space for `#looksRandom`: a flag for each byte value. */
  readonly #seen = new Uint8Array(256);
  readonly #beforeOverwrite: () => void;

  /** @param beforeOverwrite is called before earlier records are overwritten. */
  constructor(beforeOverwrite: () => void = () => {}) {
    this.#beforeOverwrite = beforeOverwrite;
  }

  encode(source: Uint8Array, from: number, to: number): void {
    this.#reserve(compressedBytesMax(to - from));
    const record = source.subarray(from, to);
    const isCompressed = record.length > compressedValueBytesMin && this.#compress(record);
    const { bytes, start } = this;
    this.originalBytes = isCompressed ? record.length : 0;
    if (isCompressed) {
      bytes[this.end] = trailer.compressedTag;
      bytes.writeUInt32LE(record.length, this.end + 1);
      this.end = bytes.writeUInt32LE(crc32c(record), this.end + 5);
    } else {
      bytes.set(record, start);
      this.end = start + record.length;
    }
    bytes[this.end++] = isCompressed ? trailer.compressedEndTag : trailer.plainTag;
    this.end = bytes.writeUInt32LE(closingChecksumOf(bytes, start, this.end), this.end);
    if (isCompressed) this.#savings = addSavings(this.#savings, record.length, this.end - start);
  }

  /**
   * Discards all encoded records, and frees a buffer that a large one has grown. @returns the savings since the last
   * call.
   */
  finish(): CompressionSavings {
    if (this.bytes.length > keptBytes) this.bytes = Buffer.allocUnsafeSlow(keptBytes);
    this.end = 0;
    const savings = this.#savings;
    this.#savings = noSavings;
    return savings;
  }

  #reserve(length: number): void {
    if (this.end + length > this.bytes.length) {
      this.#beforeOverwrite();
      if (length > this.bytes.length) this.bytes = Buffer.allocUnsafeSlow(length);
      this.end = 0;
    }
    this.start = this.end;
  }

  /** Writes the record with a compressed value. @returns false when that does not pay. */
  #compress(record: Uint8Array): boolean {
    const { valueStart, valueEnd } = parseRecord(record);
    const value = record.subarray(valueStart, valueEnd);
    const lengthAt = valueStart - varintLength(value.length);
    // A length that is not in its shortest form could not be restored.
    if (value.length < compressedValueBytesMin || record[lengthAt - 1] !== valueTag) return false;
    if (this.#looksRandom(value)) return false;
    const { bytes, start } = this;
    const frameAt = start + valueStart;
    const frameBytes = compress(value, bytes.subarray(frameAt, frameAt + compressedBytesMax(value.length)));
    if (frameBytes === 0 || frameBytes > value.length * compressedShareMax) return false;
    bytes.set(record.subarray(0, lengthAt), start);
    const at = writeVarint(bytes, start + lengthAt, frameBytes);
    if (at < frameAt) bytes.copyWithin(at, frameAt, frameAt + frameBytes);
    bytes.set(record.subarray(valueEnd), at + frameBytes);
    this.end = at + frameBytes + record.length - valueEnd;
    return true;
  }

  #looksRandom(value: Uint8Array): boolean {
    const seen = this.#seen.fill(0);
    const step = Math.floor(value.length / sampledBytes);
    let distinct = 0;
    for (let i = 0; i < sampledBytes; i++) {
      const byte = value[i * step] as number;
      distinct += 1 - (seen[byte] as number);
      seen[byte] = 1;
    }
    return distinct > distinctBytesMax;
  }
}
