import type { Disk, DiskFile } from "@quorate/common";
import { crc32c } from "./crc32c.js";
import type { FoundRecords } from "./found-records.js";
import {
  type BatchHead,
  batchRecordBytes,
  decodeSegmentHeader,
  formatVersion,
  getBatchHead,
  getUint32,
  RecordType,
  recordBytes,
  recordHeaderBytes,
  type SegmentHeader,
  segmentHeaderBytes,
} from "./format.js";
import { WalError } from "./wal-error.js";

/** Bytes read from a file at once. Entries are views into such a piece. */
const pieceBytesDefault = 4 << 20;
/** A torn write leaves whole sectors, or the end of one, with their previous contents, which are zeros. */
const sectorBytes = 512;

/** Compared with file contents to find the last nonzero byte. */
const zeros = new Uint8Array(65_536);
/** Bytes that are read at once to be compared: little enough to stay in the processor's cache. */
const comparedBytes = 8 * zeros.length;

/** The result of reading a batch. */
export type ReadBatch =
  | { kind: "batch"; end: number; chain: number; head: BatchHead }
  /** Nothing but zeros from there on. */
  | { kind: "end" }
  /** An incomplete or corrupt batch. `claimedEnd` is its end according to its header, if that is readable. */
  | { kind: "broken"; at: number; reason: string; claimedEnd: number | undefined };

/** Reads one segment and verifies its checksums. */
export class SegmentReader {
  readonly path: string;
  readonly header: SegmentHeader;
  /** The initial value of the running checksum, which is the CRC of the segment header. */
  readonly firstChain: number;
  readonly size: number;
  readonly #file: DiskFile;
  readonly #pieceBytes: number;
  #piece: Uint8Array = new Uint8Array(0);
  #pieceStart = 0;

  /** @throws WalError "wal/foreign", "wal/newer-version", "wal/corrupt". */
  constructor(disk: Disk, path: string, pieceBytes: number = pieceBytesDefault) {
    this.path = path;
    this.#pieceBytes = pieceBytes;
    this.#file = disk.open(path, "read");
    try {
      this.size = this.#file.size();
      const reading = decodeSegmentHeader(this.#file.read(0, segmentHeaderBytes));
      if (reading.kind === "foreign") throw new WalError({ code: "wal/foreign", file: path });
      if (reading.kind === "newer") {
        const { version } = reading;
        throw new WalError({ code: "wal/newer-version", file: path, version, supported: formatVersion });
      }
      if (reading.kind === "damaged") throw this.corrupt(0, "the segment's header is damaged");
      this.header = reading.header;
      this.firstChain = reading.chain;
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  corrupt(offset: number, reason: string): WalError {
    return new WalError({ code: "wal/corrupt", file: this.path, offset, reason });
  }

  /** Reads the batch at `at`, which must continue the running checksum `chain`, and adds its records to `found`. */
  readBatch(at: number, chain: number, found: FoundRecords): ReadBatch {
    const front = this.#bytes(at, batchRecordBytes);
    if (front.length < batchRecordBytes) return this.#endOrBroken(at, "the batch ends before its front does");
    const head = getBatchHead(front, 0, this.header.salt);
    if (head === undefined) return this.#endOrBroken(at, "a batch's front is damaged");
    const claimedEnd = at + head.batchBytes;
    const foundBefore = found.length;
    const broken = (where: number, reason: string): ReadBatch => {
      found.cut(foundBefore);
      return { kind: "broken", at: where, reason, claimedEnd };
    };
    if (head.previousChain !== chain) return broken(at, "a batch does not go on from the one before it");
    if (head.offset !== at) return broken(at, "a batch lies in another place than it was written to");
    if (claimedEnd > this.size) return broken(at, "a batch goes past the end of its file");
    let next = getUint32(front, 0);
    let position = at + batchRecordBytes;
    while (position < claimedEnd) {
      const dataBytes =
        position + recordHeaderBytes <= claimedEnd ? this.#uint32(position + 4) : Number.POSITIVE_INFINITY;
      const end = position + recordBytes(dataBytes);
      if (end > claimedEnd) return broken(position, "a record goes past the end of its batch");
      const from = this.#hold(position, end - position);
      const piece = this.#piece;
      next = crc32c(piece, from + 4, from + end - position, next);
      if (getUint32(piece, from) !== next) return broken(position, "a record's checksum does not match");
      found.add(at, piece, from);
      position = end;
    }
    return { kind: "batch", end: claimedEnd, chain: next, head };
  }

  /** The running checksum before the batch at `at`, or undefined if no batch starts there. */
  chainBefore(at: number): number | undefined {
    const front = this.#file.read(at, batchRecordBytes);
    return front.length < batchRecordBytes ? undefined : getBatchHead(front, 0, this.header.salt)?.previousChain;
  }

  /**
   * Whether a later batch header proves, by its `durableOffset`, that the bytes at `at` had been synced. If so, an
   * error in them is corruption and not a torn write.
   */
  wasSyncedAt(at: number): boolean {
    for (const head of this.#headsAfter(at)) if (head.durableOffset > at) return true;
    return false;
  }

  /**
   * Whether the broken batch at `at` looks like a torn write: one of its sectors still ends with a zero byte. Every
   * record ends with a nonzero byte, so a complete batch that was corrupted later usually does not look like this.
   */
  looksTorn(at: number, claimedEnd: number | undefined): boolean {
    const end = claimedEnd ?? this.#likelyEnd(at);
    if (end > this.size) return true;
    for (let from = at; from < end; ) {
      const partEnd = Math.min((Math.floor(from / sectorBytes) + 1) * sectorBytes, end);
      if (this.#bytes(partEnd - 1, 1)[0] === 0) return true;
      from = partEnd;
    }
    return false;
  }

  /** Estimates the end of a batch with an unreadable header: the start of the next batch, or the last nonzero byte. */
  #likelyEnd(at: number): number {
    for (const head of this.#headsAfter(at)) return head.offset;
    const written = Math.max(this.#lastNonZero(at) + 1, at + batchRecordBytes);
    return Math.ceil(written / 8) * 8;
  }

  /** Finds the valid batch headers after `at` whose recorded offset matches their position. */
  *#headsAfter(at: number): Iterable<BatchHead> {
    const last = this.#lastNonZero(at);
    for (let from = at + 8; from + batchRecordBytes <= last + 1; from += 8) {
      const bytes = this.#bytes(from, batchRecordBytes);
      // A cheap test that rules out almost every offset before a CRC is computed.
      if (bytes[8] !== RecordType.batch || bytes[4] === 0) continue;
      const head = getBatchHead(bytes, 0, this.header.salt);
      if (head !== undefined && head.offset === from) yield head;
    }
  }

  /** Bytes from `at` to the last one that is not zero. */
  usedBytesFrom(at: number): number {
    return this.#lastNonZero(at) + 1 - at;
  }

  close(): void {
    this.#piece = new Uint8Array(0);
    this.#file.close();
  }

  #endOrBroken(at: number, reason: string): ReadBatch {
    if (this.#lastNonZero(at) < at) return { kind: "end" };
    return { kind: "broken", at, reason, claimedEnd: undefined };
  }

  /** The offset of the last byte from `from` on that is not zero; `from - 1` when there is none. */
  #lastNonZero(from: number): number {
    const spare = new Uint8Array(Math.min(comparedBytes, Math.max(0, this.size - from)));
    for (let end = this.size; end > from; ) {
      const start = Math.max(from, end - spare.length);
      const bytes = this.#file.read(start, end - start, spare);
      // Every start scans up to a whole segment of zeros before V8 has optimized this loop, so compare in native code.
      for (let to = bytes.length; to > 0; ) {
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
    const from = this.#hold(at, 4);
    return getUint32(this.#piece, from);
  }

  /** At most `length` bytes from `at`, as a view. */
  #bytes(at: number, length: number): Uint8Array {
    const from = this.#hold(at, length);
    return this.#piece.subarray(from, from + length);
  }

  /** Loads `length` bytes at `at`, or the rest of the file, into `#piece`. @returns their offset in it. */
  #hold(at: number, length: number): number {
    const from = at - this.#pieceStart;
    if (from >= 0 && from + length <= this.#piece.length) return from;
    const wanted = Math.min(Math.max(length, this.#pieceBytes), Math.max(this.size - at, 0));
    this.#piece = this.#file.read(at, wanted);
    this.#pieceStart = at;
    return 0;
  }
}
