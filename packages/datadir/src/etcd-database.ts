import { assert } from "@quorate/common";
import type { StoredRecord } from "@quorate/mvcc";
import { DatadirError } from "./datadir-error.js";
import { sideTablesWhere } from "./side-tables.js";

/** One entry of a bucket. */
export type BucketEntry = readonly [key: Uint8Array, value: Uint8Array];

/** A store in etcd's layout of named buckets, whatever the format of the underlying file. */
export interface EtcdDatabase {
  /** The names of the buckets, in byte order. */
  readonly names: readonly string[];
  /** Iterates in key order. A missing bucket is empty. Only one iteration may run at a time. */
  entries(bucket: string): Iterable<BucketEntry>;
}

/**
 * The buckets that etcd creates at its start, in byte order. Quorate calls those other than `key` side tables. The
 * side tables that only Quorate has are omitted.
 */
export const bucketNames: readonly string[] = [
  "key",
  ...sideTablesWhere(({ conversion }) => conversion !== "omitted"),
].sort();

/** Names in bucket `meta`. */
export const metaNames = {
  appliedIndex: "consistent_index",
  appliedTerm: "term",
  confState: "confState",
  scheduledCompaction: "scheduledCompactRev",
  finishedCompaction: "finishedCompactRev",
  storageVersion: "storageVersion",
} as const;

const underscore = 0x5f;
const deletionMark = 0x74;

/** The key of a record in bucket `key`: main and sub revision, and a mark for deletions. */
export function recordKey(id: Omit<StoredRecord, "record">): Buffer {
  const key = Buffer.allocUnsafe(recordKeyBytes(id));
  writeRecordKey(key, 0, id);
  return key;
}

export function recordKeyBytes({ isDeletion }: Pick<StoredRecord, "isDeletion">): number {
  return isDeletion ? 18 : 17;
}

/** Writes the `recordKey` at an offset. */
export function writeRecordKey(out: Buffer, at: number, { main, sub, isDeletion }: Omit<StoredRecord, "record">): void {
  writeUint64(out, at, main);
  out[at + 8] = underscore;
  writeUint64(out, at + 9, sub);
  if (isDeletion) out[at + 17] = deletionMark;
}

/** The parts of a `recordKey`. One object serves for many records. */
export class RecordId {
  main = 0;
  sub = 0;
  isDeletion = false;

  /** Reads the key from `start` to `end`. @returns false if it is no `recordKey`. */
  parse(bytes: Uint8Array, start: number, end: number): boolean {
    this.isDeletion = end - start === 18 && bytes[start + 17] === deletionMark;
    if (end - start !== recordKeyBytes(this) || bytes[start + 8] !== underscore) return false;
    this.main = readUint64(bytes, start);
    this.sub = readUint64(bytes, start + 9);
    return Number.isSafeInteger(this.main) && Number.isSafeInteger(this.sub);
  }
}

/** Reads what `recordKey` writes. @returns undefined for anything else. */
export function parseRecordKey(key: Uint8Array): Omit<StoredRecord, "record"> | undefined {
  const id = new RecordId();
  return id.parse(key, 0, key.length) ? { ...id } : undefined;
}

/** A number of eight bytes, big endian, as etcd writes most of its numbers. */
export function uint64Bytes(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  writeUint64(bytes, 0, value);
  return bytes;
}

/** Reads what `uint64Bytes` writes; undefined when it is something else. */
export function parseUint64(bytes: Uint8Array | undefined): number | undefined {
  if (bytes?.length !== 8) return undefined;
  const value = readUint64(bytes, 0);
  return Number.isSafeInteger(value) ? value : undefined;
}

export function writeUint64(bytes: Buffer, at: number, value: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, "a counter is a whole number below 2^53");
  writeUint32(bytes, at, Math.floor(value / 2 ** 32));
  writeUint32(bytes, at + 4, value | 0);
}

/** Each record takes eight calls, for which the checks of `Buffer` would cost more than the stores. */
function writeUint32(bytes: Buffer, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function readUint64(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = at; i < at + 8; i++) value = value * 256 + (bytes[i] as number);
  return value;
}

/** The parsed content of the bucket `meta`. */
export type EtcdMeta = Readonly<{
  appliedIndex: number | undefined;
  appliedTerm: number | undefined;
  scheduledCompaction: number | undefined;
  finishedCompaction: number | undefined;
  storageVersion: string | undefined;
}>;

export function readMeta(database: EtcdDatabase): EtcdMeta {
  const found = new Map([...database.entries("meta")].map(([key, value]) => [Buffer.from(key).toString(), value]));
  const revision = (name: string): number | undefined => {
    const value = found.get(name);
    return value === undefined ? undefined : parseRecordKey(value)?.main;
  };
  const version = found.get(metaNames.storageVersion);
  return {
    appliedIndex: parseUint64(found.get(metaNames.appliedIndex)),
    appliedTerm: parseUint64(found.get(metaNames.appliedTerm)),
    scheduledCompaction: revision(metaNames.scheduledCompaction),
    finishedCompaction: revision(metaNames.finishedCompaction),
    storageVersion: version === undefined ? undefined : Buffer.from(version).toString(),
  };
}

/** The compacted revision, below which reads are rejected. Undefined if there was no compaction. */
export function compactionOf(meta: EtcdMeta): number | undefined {
  const last = Math.max(meta.scheduledCompaction ?? 0, meta.finishedCompaction ?? 0);
  return last === 0 ? undefined : last;
}

/** The newest minor version of etcd's storage that is known. */
const newestStorage = [3, 7] as const;

/** Rejects the storage version of an etcd that is newer than those known. @throws DatadirError "datadir/newer". */
export function checkStorageVersion({ storageVersion }: EtcdMeta, path: string): void {
  if (storageVersion === undefined) return;
  const [major = 0, minor = 0] = storageVersion.split(".").map(Number);
  if (major > newestStorage[0] || (major === newestStorage[0] && minor > newestStorage[1])) {
    throw new DatadirError({ code: "datadir/newer", path, version: storageVersion });
  }
}
