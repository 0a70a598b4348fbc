import type { LogIndex } from "@quorate/common";
import { crc32c } from "./crc32c.js";

// The on-disk format of the WAL. A segment file is a header followed by batches. A batch is one write: a header record
// followed by data records. Each record's CRC continues from that of the record before it, and this running checksum
// detects missing, reordered and stale records.
//
// A record is: CRC (4 bytes), data length (4), type (4), index (8), data, padding. All numbers are little-endian. See
// contributing/decisions/0003-log-format.md.

/** The first eight bytes of every segment. */
export const magic = new Uint8Array([0x51, 0x55, 0x4f, 0x52, 0x2d, 0x57, 0x41, 0x4c]); // "QUOR-WAL"
/** The version this release writes, and the newest it reads. */
export const formatVersion = 1;
/** Bytes of a segment before its first batch. */
export const segmentHeaderBytes = 64;
/** Bytes of a record before its data. */
export const recordHeaderBytes = 20;
/** Bytes of the record that begins a batch. */
export const batchRecordBytes = 48;
const batchDataBytes = 24;
/** A record's data is shorter than this. */
export const recordDataBytesMax = 2 ** 31;

/**
 * The record types. "state" holds the caller's opaque state, such as Raft's hard state. "snapshot" records that a
 * snapshot is stored elsewhere, and "reset" that a received one replaces all entries. Type 0 marks the unused rest of a
 * segment.
 */
export const RecordType = { batch: 1, metadata: 2, entry: 3, state: 4, snapshot: 5, reset: 6 } as const;

/** Bytes a record with that much data takes: header, data, and one to eight bytes of padding. */
export function recordBytes(dataBytes: number): number {
  return Math.floor((recordHeaderBytes + dataBytes + 8) / 8) * 8;
}

/** Writes an unsigned 32-bit number. */
export function putUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

/** Reads an unsigned 32-bit number. */
export function getUint32(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return (low | ((bytes[at + 3] as number) << 24)) >>> 0;
}

/** Writes a whole number below 2^53 into eight bytes. */
export function putUint53(bytes: Uint8Array, at: number, value: number): void {
  putUint32(bytes, at, value >>> 0);
  putUint32(bytes, at + 4, Math.floor(value / 2 ** 32));
}

/** Reads an integer from eight bytes. Values above 2^53 are inexact, and the caller must reject them. */
export function getUint53(bytes: Uint8Array, at: number): number {
  return getUint32(bytes, at) + getUint32(bytes, at + 4) * 2 ** 32;
}

/**
 * Writes a record except for its checksum, which the thread that writes the file adds.
 * Padding bytes are never zero, so a complete record ends with a nonzero byte and a torn one with zero.
 * @param prefix the first bytes of the record's data, written before `data`.
 * @returns the offset after the record.
 */
export function putRecord(
  bytes: Uint8Array,
  at: number,
  type: number,
  index: number,
  data: Uint8Array,
  prefix?: Uint8Array,
): number {
  const prefixBytes = prefix === undefined ? 0 : prefix.length;
  const dataBytes = prefixBytes + data.length;
  const end = at + recordBytes(dataBytes);
  const start = at + recordHeaderBytes;
  putUint32(bytes, at, 0);
  putUint32(bytes, at + 4, dataBytes);
  putUint32(bytes, at + 8, type);
  putUint53(bytes, at + 12, index);
  if (prefix !== undefined) bytes.set(prefix, start);
  copyData(bytes, start + prefixBytes, data);
  const padding = end - start - dataBytes;
  for (let i = end - padding; i < end; i++) bytes[i] = padding; // cheaper than `fill` for so few bytes
  return end;
}

/** From this size on, a call into native code is faster. */
const nativeCopyBytesMin = 256;

/**
 * Copies into shared memory. There `set` copies byte by byte unless source and target have the same alignment, which is
 * twelve times slower than a plain copy. A plain copy is safe because the appending thread holds the batch's lock.
 * `Buffer.copy` behaves like `set` in later versions of Node, whereas `fill` copies its pattern in one operation.
 */
function copyData(bytes: Uint8Array, at: number, data: Uint8Array): void {
  if (data.length < nativeCopyBytesMin) bytes.set(data, at);
  else Buffer.prototype.fill.call(bytes, data, at, at + data.length);
}

/** The contents of the header record of a batch. */
export type BatchHeader = {
  /** The sequence number of the batch within the log. */
  number: number;
  /** The segment's bytes below this offset had been synced when the batch was written. */
  durableOffset: number;
  /** Bytes of the whole batch, this record included. */
  batchBytes: number;
  /** The running checksum before this batch. */
  previousChecksum: number;
  /** Where the batch lies in its segment. */
  offset: number;
};

/** Writes the header record of a batch, except for its checksum. */
export function putBatchHeader(bytes: Uint8Array, at: number, header: BatchHeader, salt: number): void {
  putUint32(bytes, at, 0);
  putUint32(bytes, at + 4, batchDataBytes);
  putUint32(bytes, at + 8, RecordType.batch);
  putUint53(bytes, at + 12, header.number);
  putUint53(bytes, at + 20, header.durableOffset);
  putUint32(bytes, at + 28, header.batchBytes);
  putUint32(bytes, at + 32, header.previousChecksum);
  putUint32(bytes, at + 36, header.offset);
  putUint32(bytes, at + 40, salt);
  bytes.fill(4, at + 44, at + 48);
}

/**
 * Reads the header record of a batch. It can be verified on its own, because it stores the preceding checksum.
 * @returns undefined if the bytes are not a valid batch header.
 */
export function getBatchHeader(bytes: Uint8Array, at: number, salt: number): BatchHeader | undefined {
  if (getUint32(bytes, at + 8) !== RecordType.batch || getUint32(bytes, at + 4) !== batchDataBytes) return undefined;
  if (getUint32(bytes, at + 40) !== salt) return undefined;
  const previousChecksum = getUint32(bytes, at + 32);
  if (getUint32(bytes, at) !== crc32c(bytes, at + 4, at + batchRecordBytes, previousChecksum)) return undefined;
  return {
    number: getUint53(bytes, at + 12),
    durableOffset: getUint53(bytes, at + 20),
    batchBytes: getUint32(bytes, at + 28),
    previousChecksum,
    offset: getUint32(bytes, at + 36),
  };
}

/** The header of a segment file. */
export type SegmentHeader = {
  sequence: number;
  /** The index the next new entry had when the segment was begun. */
  firstIndex: LogIndex;
  /** The final running checksum and the end offset of the previous segment. Both are 0 in a log's first segment. */
  previousChecksum: number;
  previousEnd: number;
  /** A random number that every batch header of the segment repeats, so that client data cannot imitate a batch. */
  salt: number;
};

/** Encodes a segment header. Its CRC is the initial value of the segment's running checksum. */
export function encodeSegmentHeader(header: SegmentHeader): { bytes: Uint8Array; checksum: number } {
  const bytes = new Uint8Array(segmentHeaderBytes);
  bytes.set(magic);
  putUint32(bytes, 8, formatVersion);
  putUint32(bytes, 12, segmentHeaderBytes);
  putUint53(bytes, 16, header.sequence);
  putUint53(bytes, 24, header.firstIndex);
  putUint53(bytes, 32, header.previousEnd);
  putUint32(bytes, 40, header.previousChecksum);
  putUint32(bytes, 44, header.salt);
  const checksum = crc32c(bytes, 0, segmentHeaderBytes - 4, 0);
  putUint32(bytes, segmentHeaderBytes - 4, checksum);
  return { bytes, checksum };
}

/** The result of decoding a segment header. "foreign" means that the file is not a segment of this format. */
export type HeaderDecodeResult =
  | { kind: "header"; header: SegmentHeader; checksum: number }
  | { kind: "foreign" }
  | { kind: "newer"; version: number }
  | { kind: "damaged" };

/** Decodes a segment header from the first `segmentHeaderBytes` bytes of a file, or from all of a shorter file. */
export function decodeSegmentHeader(bytes: Uint8Array): HeaderDecodeResult {
  const length = Math.min(bytes.length, magic.length);
  let isBlank = true;
  for (let at = 0; at < length; at++) if (bytes[at] !== 0) isBlank = false;
  if (isBlank || hasCorruptMagicOrVersion(bytes)) return { kind: "damaged" };
  for (let at = 0; at < length; at++) if (bytes[at] !== magic[at]) return { kind: "foreign" };
  if (bytes.length < segmentHeaderBytes) return { kind: "damaged" };
  const version = getUint32(bytes, 8);
  if (version > formatVersion) return { kind: "newer", version };
  const checksum = crc32c(bytes, 0, segmentHeaderBytes - 4, 0);
  if (getUint32(bytes, segmentHeaderBytes - 4) !== checksum || version === 0) return { kind: "damaged" };
  const header: SegmentHeader = {
    sequence: getUint53(bytes, 16),
    firstIndex: getUint53(bytes, 24) as LogIndex,
    previousEnd: getUint53(bytes, 32),
    previousChecksum: getUint32(bytes, 40),
    salt: getUint32(bytes, 44),
  };
  return { kind: "header", header, checksum };
}

/**
 * Whether the CRC matches once our magic and version are substituted. The header is then corrupt, not foreign or newer.
 */
function hasCorruptMagicOrVersion(bytes: Uint8Array): boolean {
  if (bytes.length < segmentHeaderBytes) return false;
  const written = new Uint8Array(bytes.subarray(0, segmentHeaderBytes - 4));
  written.set(magic);
  putUint32(written, 8, formatVersion);
  if (written.every((byte, at) => byte === bytes[at])) return false;
  return crc32c(written, 0, written.length, 0) === getUint32(bytes, written.length);
}

/** `<sequence>-<first index>.wal`, both as sixteen hex digits. */
export function segmentName(sequence: number, firstIndex: LogIndex): string {
  return `${hex16(sequence)}-${hex16(firstIndex)}.wal`;
}

/** Reads a segment's name. @returns undefined when it is not one. */
export function parseSegmentName(name: string): { sequence: number; firstIndex: LogIndex } | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
  if (match === null) return undefined;
  return { sequence: Number(`0x${match[1]}`), firstIndex: Number(`0x${match[2]}`) as LogIndex };
}

function hex16(value: number): string {
  return value.toString(16).padStart(16, "0");
}

/** Files in a log's directory with this prefix belong to the process that uses the log, and recovery ignores them. */
export const ownerPrefix = "owner.";

/** The empty file in a log's directory that its owner locks. */
export const ownerLockName = `${ownerPrefix}lock`;
