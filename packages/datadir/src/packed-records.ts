// A database can have millions of small records, so passes over all of them take many at a time and make no object or
// view for each.
import type { DeferredValue, PackedEntries } from "@quorate/bbolt";
import type { StoredRecord } from "@quorate/mvcc";
import { type BucketEntry, RecordId, recordKeyBytes, writeRecordKey } from "./etcd-database.js";
import type { LiveKeys } from "./live-keys.js";
import { keyOf, shortKeyBytesOf } from "./record-key.js";

/**
 * The entries of a bucket that can also be read in packed form. The bytes of a batch are valid only until the next one
 * is requested.
 */
export type PackableEntries = Iterable<BucketEntry> & Readonly<{ packed(): Iterable<PackedEntries> }>;

type Change = Omit<StoredRecord, "record">;

const batchBytes = 65_536;
const layoutBatchRecords = 2048;

/** Reads the result of `EtcdDatabase.entries` in packed form, by copying it if its source has none. */
export function* packed(entries: Iterable<BucketEntry> | PackableEntries): Generator<PackedEntries> {
  if ("packed" in entries) return yield* entries.packed();
  const batch = new EntryPacker();
  for (const [key, value] of entries) {
    if (!batch.fits(key.length + value.length)) yield batch.take();
    const start = batch.add(key.length, value);
    batch.bytes.set(key, start);
  }
  yield batch.take();
}

/** Packs records as the entries of the bucket `key`. */
export function* packRecords(
  records: Iterable<Change & Readonly<{ record: Uint8Array | DeferredValue }>>,
): Generator<PackedEntries> {
  const batch = new EntryPacker();
  for (const change of records) {
    const keyBytes = recordKeyBytes(change);
    if (!batch.fits(keyBytes + change.record.length)) yield batch.take();
    const start = batch.add(keyBytes, change.record);
    writeRecordKey(batch.bytes, start, change);
  }
  yield batch.take();
}

/** The offsets that records of these lengths would have, without any bytes. They suffice to compute a file's layout. */
export function* packLengths(
  records: Iterable<Readonly<{ isDeletion: boolean; bytes: number }>>,
): Generator<PackedEntries> {
  const bytes = new Uint8Array(0);
  let offsets = [0];
  for (const change of records) {
    const valueStart = (offsets[offsets.length - 1] as number) + recordKeyBytes(change);
    if (offsets.push(valueStart, valueStart + change.bytes) < 2 * layoutBatchRecords) continue;
    yield { bytes, offsets };
    offsets = [0];
  }
  yield { bytes, offsets };
}

/** Collects one batch after the other in the same memory, which grows for an entry that does not fit by itself. */
class EntryPacker {
  bytes = Buffer.allocUnsafeSlow(batchBytes);
  #offsets = [0];
  #end = 0;

  fits(entryBytes: number): boolean {
    return this.#end === 0 || this.#end + entryBytes <= batchBytes;
  }

  /** Adds an entry that fits. @returns where the caller has to write its key. */
  add(keyBytes: number, value: Uint8Array | DeferredValue): number {
    const start = this.#end;
    const valueStart = start + keyBytes;
    this.#end = valueStart + value.length;
    if (this.#end > this.bytes.length) this.bytes = Buffer.allocUnsafeSlow(Math.ceil(1.25 * this.#end));
    if (value instanceof Uint8Array) this.bytes.set(value, valueStart);
    else value.writeTo(this.bytes.subarray(valueStart, this.#end));
    this.#offsets.push(valueStart, this.#end);
    return start;
  }

  take(): PackedEntries {
    const offsets = this.#offsets;
    this.#offsets = [0];
    this.#end = 0;
    return { bytes: this.bytes, offsets };
  }
}

/** All keys and values of a batch, as one view. */
export function contentOf({ bytes, offsets }: PackedEntries): Uint8Array {
  return bytes.subarray(offsets[0], offsets.at(-1));
}

/** Steps through a batch of the bucket `key`. Its fields describe the entry that `next` has moved to. */
export class RecordCursor {
  /** False for an entry whose key is no revision. `id` is then meaningless. */
  isRecord = false;
  readonly id = new RecordId();
  /** The entry's offsets in the bytes of the batch. */
  start = 0;
  valueStart = 0;
  end = 0;
  readonly #bytes: Uint8Array;
  readonly #offsets: readonly number[];
  #index = 0;

  constructor({ bytes, offsets }: PackedEntries) {
    // A view of a plain array is much cheaper to make than one of a `Buffer`.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#offsets = offsets;
  }

  /** @returns false after the last entry. */
  next(): boolean {
    if (this.#index + 1 >= this.#offsets.length) return false;
    this.start = this.#offsets[this.#index++] as number;
    this.valueStart = this.#offsets[this.#index++] as number;
    this.end = this.#offsets[this.#index] as number;
    this.isRecord = this.id.parse(this.#bytes, this.start, this.valueStart);
    return true;
  }

  /** The encoded mvccpb.KeyValue. */
  record(): Uint8Array {
    return this.#bytes.subarray(this.valueStart, this.end);
  }

  /** Tells `keys` of the record's put or deletion. @param position identifies the record. */
  applyTo(keys: LiveKeys, position: number): void {
    const put = this.id.isDeletion ? undefined : position;
    const length = shortKeyBytesOf(this.#bytes, this.valueStart, this.end);
    if (length !== undefined) return keys.set(this.#bytes, this.valueStart + 2, this.valueStart + 2 + length, put);
    const key = keyOf(this.record());
    keys.set(key, 0, key.length, put);
  }
}
