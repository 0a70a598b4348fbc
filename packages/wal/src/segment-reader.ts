import type { Disk, DiskFile } from "@quorate/common";
import { crc32c } from "./crc32c.js";
import type { VerifiedRecords } from "./verified-records.js";
import {
  type BatchHeader,
  batchRecordBytes,
  decodeSegmentHeader,
  formatVersion,
  getBatchHeader,
  getUint32,
  RecordType,
  recordBytes,
  recordHeaderBytes,
  type SegmentHeader,
  segmentHeaderBytes,
} from "./format.js";
import { WalError } from "./wal-error.js";

/** The bytes that are read from a file at once. Entries are views into such a chunk. */
const chunkBytesDefault = 4 << 20;
/** A torn write leaves whole sectors, or the end of one, with their previous contents, which are zeros. */
const sectorBytes = 512;

/** Compared with file contents to find the last nonzero byte. */
const zeros = new Uint8Array(65_536);
/** Bytes that are read at once to be compared: little enough to stay in the processor's cache. */
const comparedBytes = 8 * zeros.length;

/** The result of reading a batch. */
export type ReadBatch =
  | { kind: "batch"; end: number; checksum: number; header: BatchHeader }
  /** Nothing but zeros from there on. */
  | { kind: "end" }
  /** An incomplete or corrupt batch. `claimedEnd` is its end according to its header, if that is readable. */
  | { kind: "broken"; at: number; reason: string; claimedEnd: number | undefined };

/** Reads one segment and verifies its checksums. */
export class SegmentReader {
  readonly path: string;
  readonly header: SegmentHeader;
  /** The initial value of the running checksum, which is the CRC of the segment header. */
  readonly firstChecksum: number;
  readonly size: number;
  readonly #file: DiskFile;
  readonly #chunkBytes: number;
  #chunk: Uint8Array = new Uint8Array(0);
  #chunkStart = 0;

  /** @throws WalError "wal/foreign", "wal/newer-version", "wal/corrupt". */
  constructor(disk: Disk, path: string, chunkBytes: number = chunkBytesDefault) {
    this.path = path;
    this.#chunkBytes = chunkBytes;
    this.#file = disk.open(path, "read");
    try {
      this.size = this.#file.size();
      const readResult = decodeSegmentHeader(this.#file.read(0, segmentHeaderBytes));
      if (readResult.kind === "foreign") throw new WalError({ code: "wal/foreign", file: path });
      if (readResult.kind === "newer") {
        const { version } = readResult;
        throw new WalError({ code: "wal/newer-version", file: path, version, supported: formatVersion });
      }
      if (readResult.kind === "damaged") throw this.corrupt(0, "the segment's header is damaged");
      this.header = readResult.header;
      this.firstChecksum = readResult.checksum;
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  /** Creates the error that reports corruption at `offset` of this segment. */
  corrupt(offset: number, reason: string): WalError {
    return new WalError({ code: "wal/corrupt", file: this.path, offset, reason });
  }

  /** Reads the batch at `at`, which must continue the running checksum `checksum`, and adds its records to `records`. */
  readBatch(at: number, checksum: number, records: VerifiedRecords): ReadBatch {
    const headerBytes = this.#bytes(at, batchRecordBytes);
    if (headerBytes.length < batchRecordBytes) return this.#endOrBroken(at, "the batch ends before its front does");
    const header = getBatchHeader(headerBytes, 0, this.header.salt);
    if (header === undefined) return this.#endOrBroken(at, "a batch's front is damaged");
    const claimedEnd = at + header.batchBytes;
    const recordsBefore = records.length;
    const broken = (where: number, reason: string): ReadBatch => {
      records.truncate(recordsBefore);
      return { kind: "broken", at: where, reason, claimedEnd };
    };
    if (header.previousChecksum !== checksum) return broken(at, "a batch does not go on from the one before it");
    if (header.offset !== at) return broken(at, "a batch lies in another place than it was written to");
    if (claimedEnd > this.size) return broken(at, "a batch goes past the end of its file");
    let nextChecksum = getUint32(headerBytes, 0);
    let position = at + batchRecordBytes;
    while (position < claimedEnd) {
      const dataBytes =
        position + recordHeaderBytes <= claimedEnd ? this.#uint32(position + 4) : Number.POSITIVE_INFINITY;
      const end = position + recordBytes(dataBytes);
      if (end > claimedEnd) return broken(position, "a record goes past the end of its batch");
      const from = this.#load(position, end - position);
      const chunk = this.#chunk;
      nextChecksum = crc32c(chunk, from + 4, from + end - position, nextChecksum);
      if (getUint32(chunk, from) !== nextChecksum) return broken(position, "a record's checksum does not match");
      records.add(at, chunk, from);
      position = end;
    }
    return { kind: "batch", end: claimedEnd, checksum: nextChecksum, header };
  }

  /** The running checksum before the batch at `at`, or undefined if no batch starts there. */
  checksumBefore(at: number): number | undefined {
    const headerBytes = this.#file.read(at, batchRecordBytes);
    return headerBytes.length < batchRecordBytes
      ? undefined
      : getBatchHeader(headerBytes, 0, this.header.salt)?.previousChecksum;
  }

  /**
   * Whether a later batch header proves, by its `durableOffset`, that the bytes at `at` had been synced. If so, an
   * error in them is corruption and not a torn write.
   */
  wasSyncedAt(at: number): boolean {
    for (const header of this.#batchHeadersAfter(at)) if (header.durableOffset > at) return true;
    return false;
  }

  /**
   * Whether the broken batch at `at` looks like a torn write: one of its sectors still ends with a zero byte. Every
   * record ends with a nonzero byte, so a complete batch that was corrupted later usually does not look like this.
   */
  looksTorn(at: number, claimedEnd: number | undefined): boolean {
    const end = claimedEnd ?? this.#likelyEnd(at);
    if (end > this.size) return true;
    for (let from = at; from < end;) {
      const partEnd = Math.min((Math.floor(from / sectorBytes) + 1) * sectorBytes, end);
      if (this.#bytes(partEnd - 1, 1)[0] === 0) return true;
      from = partEnd;
    }
    return false;
  }

  /** Estimates the end of a batch with an unreadable header: the start of the next batch, or the last nonzero byte. */
  #likelyEnd(at: number): number {
    for (const header of this.#batchHeadersAfter(at)) return header.offset;
    const written = Math.max(this.#lastNonZero(at) + 1, at + batchRecordBytes);
    return Math.ceil(written / 8) * 8;
  }

  /** Finds the valid batch headers after `at` whose recorded offset matches their position. */
  *#batchHeadersAfter(at: number): Iterable<BatchHeader> {
    const last = this.#lastNonZero(at);
    for (let from = at + 8; from + batchRecordBytes <= last + 1; from += 8) {
      const bytes = this.#bytes(from, batchRecordBytes);
      // A cheap test that rules out almost every offset before a CRC is computed.
      if (bytes[8] !== RecordType.batch || bytes[4] === 0) continue;
      const header = getBatchHeader(bytes, 0, this.header.salt);
      if (header !== undefined && header.offset === from) yield header;
    }
  }

  /** Bytes from `at` to the last one that is not zero. */
  usedBytesFrom(at: number): number {
    return this.#lastNonZero(at) + 1 - at;
  }

  close(): void {
    this.#chunk = new Uint8Array(0);
    this.#file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #endOrBroken(at: number, reason: string): ReadBatch {
    if (this.#lastNonZero(at) < at) return { kind: "end" };
    return { kind: "broken", at, reason, claimedEnd: undefined };
  }

  /** The offset of the last byte from `from` on that is not zero; `from - 1` when there is none. */
  #lastNonZero(from: number): number {
    const scratch = new Uint8Array(Math.min(comparedBytes, Math.max(0, this.size - from)));
    for (let end = this.size; end > from;) {
      const start = Math.max(from, end - scratch.length);
      const bytes = this.#file.read(start, end - start, scratch);
      // Every start scans up to a whole segment of zeros before V8 has optimized this loop, so compare in native code.
      for (let to = bytes.length; to > 0;) {
        const at = Math.max(0, to - zeros.length);
        if (Buffer.compare(bytes.subarray(at, to), zeros.subarray(0, to - at)) !== 0) {
          while (bytes[to - 1] === 0) to--;
          return start + to - 1;
        }
        to = at;
      }
      end = start;
    }
    return from - 1;
  }

  #uint32(at: number): number {
    const from = this.#load(at, 4);
    return getUint32(this.#chunk, from);
  }

  /** At most `length` bytes from `at`, as a view. */
  #bytes(at: number, length: number): Uint8Array {
    const from = this.#load(at, length);
    return this.#chunk.subarray(from, from + length);
  }

  /** Loads `length` bytes at `at`, or the rest of the file, into `#chunk`. @returns their offset in it. */
  #load(at: number, length: number): number {
    const from = at - this.#chunkStart;
    if (from >= 0 && from + length <= this.#chunk.length) return from;
    const wanted = Math.min(Math.max(length, this.#chunkBytes), Math.max(this.size - at, 0));
    this.#chunk = this.#file.read(at, wanted);
    this.#chunkStart = at;
    return 0;
  }
}
