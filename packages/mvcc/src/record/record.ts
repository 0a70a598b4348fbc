import { assert, type LeaseId, type Revision } from "@quorate/common";
import { type ByteSlab, varintLength, writeVarint } from "@quorate/common/internal";
import { latin1FromSlice } from "./key-range.js";
import { LongRecord } from "./long-record.js";

/**
 * The stored form of one version of a key: a protobuf mvccpb.KeyValue with its fields in order and without empty ones.
 * Responses embed these bytes unchanged, and HashKV hashes them. The codec is hand-written because it defines the
 * storage format and is on the hottest path.
 */
const keyTag = 0x0a;
const createTag = 0x10;
const modTag = 0x18;
const versionTag = 0x20;
const valueTag = 0x2a;
const leaseTag = 0x30;

/**
 * The record of a revision in which no key changed. etcd's restore creates such a revision to bump the revision number,
 * with a record of zero bytes. Here it has an empty key field, because concatenated records are delimited by that
 * field.
 */
export const blankRecord = Uint8Array.of(keyTag, 0);

/** True for `blankRecord`: every other record has more bytes. */
export function isBlank(record: Uint8Array): boolean {
  return record.length === blankRecord.length;
}

/** The numeric fields of a record. */
export type RecordMetadata = Readonly<{
  createRevision: Revision;
  modRevision: Revision;
  version: number;
  lease: LeaseId | undefined;
}>;

/** The state of a key that exists. */
export type KeyState = Readonly<{
  /** The number of the key's latest change in the history. */
  rowId: number;
  revision: Revision;
  createRevision: Revision;
  version: number;
  lease: LeaseId | undefined;
  /** If absent, the record must be read by its row ID. */
  record?: Uint8Array | undefined;
}>;

/** The metadata of a key, as callers see it. */
export function metaOf({ createRevision, revision, version, lease }: KeyState): RecordMetadata {
  return { createRevision, modRevision: revision, version, lease };
}

/** A parsed record. The offsets refer to the buffer that holds it. */
export type ParsedRecord = RecordMetadata &
  Readonly<{ keyStart: number; keyEnd: number; valueStart: number; valueEnd: number }>;

const leaseLength = (lease: bigint): number => {
  let length = 1;
  for (let rest = BigInt.asUintN(64, lease) >> 7n; rest > 0n; rest >>= 7n) length++;
  return length;
};

function writeLease(out: Uint8Array, position: number, lease: bigint): number {
  out[position] = leaseTag;
  let at = position + 1;
  let rest = BigInt.asUintN(64, lease);
  for (; rest > 127n; rest >>= 7n) out[at++] = Number(rest & 127n) | 0x80;
  out[at++] = Number(rest);
  return at;
}

/** Encodes a put. Key and value are copied; the result is a view into the slab. A string key is latin1. */
export function encodeRecord(
  slab: ByteSlab,
  key: Uint8Array | string,
  value: Uint8Array,
  numbers: RecordMetadata,
): Uint8Array {
  const record = slab.take(recordBytesOf(key, value, numbers));
  writeRecord(record, 0, key, value, numbers);
  return record;
}

/** Bytes that `writeRecord` writes. */
export function recordBytesOf(key: Uint8Array | string, value: Uint8Array, numbers: RecordMetadata): number {
  const { lease } = numbers;
  const length = prefixLength(key, value.length, numbers) + value.length;
  return lease === undefined ? length : length + 1 + leaseLength(lease);
}

/** Writes the record of a put at `start`. */
export function writeRecord(
  out: Uint8Array,
  start: number,
  key: Uint8Array | string,
  value: Uint8Array,
  numbers: RecordMetadata,
): void {
  const { lease } = numbers;
  let at = writePrefix(out, start, key, value.length, numbers);
  if (value.length > 0) {
    out.set(value, at);
    at += value.length;
  }
  if (lease !== undefined) writeLease(out, at, lease);
}

/** Encodes a put without copying its value. */
export function encodeLongRecord(
  slab: ByteSlab,
  key: Uint8Array,
  value: Uint8Array,
  numbers: RecordMetadata,
): { prefix: Uint8Array; longRecord: LongRecord } {
  const prefix = slab.take(prefixLength(key, value.length, numbers));
  writePrefix(prefix, 0, key, value.length, numbers);
  const { lease } = numbers;
  const end = lease === undefined ? noValue : slab.take(1 + leaseLength(lease));
  if (lease !== undefined) writeLease(end, 0, lease);
  return { prefix, longRecord: new LongRecord(prefix, value, end) };
}

/** Bytes before the value. */
function prefixLength(key: Uint8Array | string, valueBytes: number, numbers: RecordMetadata): number {
  const { createRevision, modRevision, version } = numbers;
  let length = keyFieldBytes(key);
  length += 3 + varintLength(createRevision) + varintLength(modRevision) + varintLength(version);
  return valueBytes > 0 ? length + 1 + varintLength(valueBytes) : length;
}

/** Writes the fields before the value. @returns the offset after them. */
function writePrefix(
  out: Uint8Array,
  start: number,
  key: Uint8Array | string,
  valueBytes: number,
  numbers: RecordMetadata,
): number {
  let at = writeKey(out, start, key);
  out[at++] = createTag;
  at = writeVarint(out, at, numbers.createRevision);
  out[at++] = modTag;
  at = writeVarint(out, at, numbers.modRevision);
  out[at++] = versionTag;
  at = writeVarint(out, at, numbers.version);
  if (valueBytes === 0) return at;
  out[at++] = valueTag;
  return writeVarint(out, at, valueBytes);
}

/**
 * Writes the key field, which is the whole stored record of a deletion. A string is latin1. @returns the offset after
 * it.
 */
export function writeKey(out: Uint8Array, start: number, key: Uint8Array | string): number {
  out[start] = keyTag;
  const at = writeVarint(out, start + 1, key.length);
  if (typeof key !== "string") out.set(key, at);
  else for (let i = 0; i < key.length; i++) out[at + i] = key.charCodeAt(i);
  return at + key.length;
}

/** Bytes that `writeKey` writes. */
export function keyFieldBytes(key: Uint8Array | string): number {
  return 1 + varintLength(key.length) + key.length;
}

/** Encodes what a delete event carries: key and mod_revision. */
export function encodeDeletion(slab: ByteSlab, key: Uint8Array, revision: Revision): Uint8Array {
  const record = slab.take(keyFieldBytes(key) + 1 + varintLength(revision));
  const at = writeKey(record, 0, key);
  record[at] = modTag;
  writeVarint(record, at + 1, revision);
  return record;
}

/** Where the key of a record starts. The record starts at `from`. */
export function keyStartOf(record: Uint8Array, from = 0): number {
  if (record[from] !== keyTag) return from;
  let at = from + 1;
  while ((record[at] as number) > 127) at++;
  return at + 1;
}

/** The offset at which the key of the record at `from` ends. It is `from` if the record has no key field. */
export function keyEndOf(record: Uint8Array, from = 0): number {
  if (record[from] !== keyTag) return from;
  const first = record[from + 1] as number;
  if (first < 128) return from + 2 + first;
  let length = first & 127;
  let at = from + 2;
  let scale = 128;
  for (;;) {
    const byte = record[at++] as number;
    length += (byte & 127) * scale;
    if (byte < 128) return at + length;
    scale *= 128;
  }
}

/** The key of a record, as a view. */
export function keyOf(record: Uint8Array): Uint8Array {
  return record.subarray(keyStartOf(record), keyEndOf(record));
}

/** The key of a record as a latin1 string. */
export function keyLatin1Of(record: Uint8Array): string {
  return latin1FromSlice(record, keyStartOf(record), keyEndOf(record));
}

/** The value of a record, as a view. */
export function recordValue(record: Uint8Array): Uint8Array {
  const { valueStart, valueEnd } = parseRecord(record);
  return record.subarray(valueStart, valueEnd);
}

/** Parses the record of a put that lies from `from` to `to`. @throws AssertionError if it is malformed. */
export function parseRecord(record: Uint8Array, from = 0, to = record.length): ParsedRecord {
  let createRevision = 0;
  let modRevision = 0;
  let version = 0;
  let valueStart = 0;
  let valueEnd = 0;
  let lease: LeaseId | undefined;
  const keyEnd = keyEndOf(record, from);
  let at = keyEnd;
  while (at < to) {
    const tag = record[at++] as number;
    let number = 0;
    let scale = 1;
    const start = at;
    for (;;) {
      const byte = record[at++] as number;
      assert(byte !== undefined, "a stored record ends with its last field");
      number += (byte & 127) * scale;
      if (byte < 128) break;
      scale *= 128;
    }
    if (tag === createTag) createRevision = number;
    else if (tag === modTag) modRevision = number;
    else if (tag === versionTag) version = number;
    else if (tag === valueTag) {
      valueStart = at;
      at += number;
      valueEnd = at;
    } else if (tag === leaseTag) lease = readLease(record, start);
    else assert(false, "a stored record has the fields of mvccpb.KeyValue only");
  }
  assert(at === to, "a stored record ends with its last field");
  return {
    createRevision: createRevision as Revision,
    modRevision: modRevision as Revision,
    version,
    lease,
    keyStart: keyStartOf(record, from),
    keyEnd,
    valueStart,
    valueEnd,
  };
}

/** Arithmetic on a bigint allocates at each step, so a lease is put together from two halves. */
const leaseHalves = new DataView(new ArrayBuffer(8));

function readLease(record: Uint8Array, start: number): LeaseId {
  let [low, high] = [0, 0];
  for (let at = start, shift = 0; shift < 64; at++, shift += 7) {
    const byte = record[at] as number;
    const bits = byte & 127;
    if (shift < 32) low |= bits << shift;
    if (shift === 28) high = bits >>> 4;
    else if (shift > 28) high |= bits << (shift - 32);
    if (byte < 128) break;
  }
  leaseHalves.setInt32(0, high);
  leaseHalves.setInt32(4, low);
  return leaseHalves.getBigInt64(0) as LeaseId;
}

/** The length of a record's value. The fields before the value suffice. It is cheaper than `parseRecord`. */
export function valueBytesOf(record: Uint8Array, from = 0, to = record.length): number {
  return findField(record, valueTag, from, to);
}

/** The mod_revision of a put's record. */
export function modRevisionOf(record: Uint8Array): number {
  const revision = findField(record, modTag, 0, record.length);
  assert(revision > 0, "a put has a mod_revision");
  return revision;
}

/** The varint after the tag `wanted`, or 0 if it is absent. It cannot find a field after the value. */
function findField(record: Uint8Array, wanted: number, from: number, to: number): number {
  for (let at = keyEndOf(record, from); at < to;) {
    const tag = record[at++] as number;
    let number = 0;
    for (let byte = 128, scale = 1; byte > 127; scale *= 128) {
      byte = record[at++] as number;
      number += (byte & 127) * scale;
    }
    if (tag === wanted) return number;
  }
  return 0;
}

/** The record of a key without its value. */
export function encodeKeyRecord(
  slab: ByteSlab,
  key: Uint8Array | string,
  numbers: Readonly<{ createRevision: number; modRevision: number; version: number; lease: LeaseId | undefined }>,
): Uint8Array {
  const [createRevision, modRevision] = [numbers.createRevision as Revision, numbers.modRevision as Revision];
  const { version, lease } = numbers;
  return encodeRecord(slab, key, noValue, { createRevision, modRevision, version, lease });
}

/** The record without its value, for a keys-only read. */
export function withoutValue(slab: ByteSlab, record: Uint8Array): Uint8Array {
  const parsed = parseRecord(record);
  const key = record.subarray(parsed.keyStart, parsed.keyEnd);
  return encodeRecord(slab, key, noValue, parsed);
}

const noValue = new Uint8Array(0);
