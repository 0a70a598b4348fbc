import type { LeaseId, Revision } from "@quorate/common";
import type { BufferedVersion } from "../write-buffer/memtable.js";
import { keyHashOf } from "../record/key-hash.js";
import { RecentRecords } from "./recent-records.js";
import type { KeyState } from "../record/record.js";

/** Larger records are not cached, because a few of them would evict thousands of others. */
const recordBytesMax = 8192;
/** Longer keys are not cached. */
const keyBytesMax = 1024;
/** The assumed average key length, which determines the memory for keys. */
const keyBytesExpected = 32;
/** The fraction of the memory for records. Their keys and metadata stay cached for much longer. */
const recordsShare = 1 / 2;
/** The memory for records that remains after `shrink`. */
const shrunkBytes = 1024 * 1024;

/**
 * An entry consists of 13 words of 32 bits, at the offsets below:
 * - the next entry of its hash bucket (its offset + 1; 0 for none), the key's hash, and its offset in `#keys`;
 * - the lengths of key and record, the number of the record's buffer (0 for none), and its offset there;
 * - the low bits of row ID, mod revision and create revision, then the version, then the high bits of those three;
 * - the two halves of the lease ID (0 for none).
 */
const fields = 13;
const nextAt = 0;
const hashAt = 1;
const keyAt = 2;
const lengthsAt = 3;
const chunkAt = 4;
const recordAt = 5;
const rowIdAt = 6;
const revisionAt = 7;
const createdAt = 8;
const versionAt = 9;
const upperAt = 10;
const leaseAt = 11;

/** The maximum length of a hash chain, which defends against deliberate collisions. The usual length is one. */
const bucketKeysMax = 16;

const entryBytes = fields * 4 + keyBytesExpected + 8;

const upperBits = 10;
const upperMask = (1 << upperBits) - 1;
const two32 = 0x1_0000_0000;
/** Larger numbers do not fit into an entry. */
const storableNumberLimit = two32 * (upperMask + 1);

/**
 * A cached key, whose version is 0 if it was deleted. A put needs only the metadata, so the view of the record is
 * created lazily.
 */
class RecentKey implements KeyState {
  readonly rowId: number;
  readonly revision: Revision;
  readonly createRevision: Revision;
  readonly version: number;
  readonly lease: LeaseId | undefined;
  readonly #chunk: Uint8Array | undefined;
  readonly #start: number;
  readonly #end: number;

  constructor(
    numbers: { rowId: number; revision: number; createRevision: number; version: number },
    lease: LeaseId | undefined,
    location: { chunk: Uint8Array | undefined; start: number; end: number },
  ) {
    this.rowId = numbers.rowId;
    this.revision = numbers.revision as Revision;
    this.createRevision = numbers.createRevision as Revision;
    this.version = numbers.version;
    this.lease = lease;
    this.#chunk = location.chunk;
    this.#start = location.start;
    this.#end = location.end;
  }

  get record(): Uint8Array | undefined {
    return this.#chunk?.subarray(this.#start, this.#end);
  }
}

/**
 * Caches the newest state of recently written keys, and the records of the most recent ones. Every put needs its key's
 * previous metadata, and a hit saves a lookup in the write buffer and in SQLite. Eviction is first in, first out. The
 * hash table lives in typed arrays, so its entries cost the garbage collector nothing.
 */
export class RecentKeys {
  readonly #records: RecentRecords;
  /** A ring buffer in insertion order, as is `#keys`. */
  readonly #entries: Uint32Array;
  readonly #capacity: number;
  readonly #keys: Uint8Array;
  /** For each hash bucket, the offset of its first entry + 1, or 0 if it is empty. */
  readonly #buckets: Uint32Array;
  /** The index of the oldest entry in the ring. `#keysEnd` is where the next key is written in `#keys`. */
  #oldest = 0;
  #count = 0;
  #keysEnd = 0;
  /** The highest row ID of a change that was evicted or could not be cached. */
  #uncachedRowId = 0;
  /** The last key that was looked up, with its hash and entry, because it is usually written next. */
  #lastKey: Uint8Array | undefined;
  #lastHash = 0;
  #lastEntryAt = -1;
  /** Where the record lies that the last change has superseded. The row ID is 0 if it was not cached. */
  readonly #superseded = { rowId: 0, chunk: 0, start: 0, end: 0 };

  constructor(bytesMax: number) {
    const recordsBytes = bytesMax * recordsShare;
    this.#capacity = Math.floor((bytesMax - recordsBytes) / entryBytes);
    this.#records = new RecentRecords(recordsBytes);
    this.#entries = new Uint32Array(this.#capacity * fields);
    this.#keys = new Uint8Array(Math.max(this.#capacity * keyBytesExpected, this.#capacity === 0 ? 0 : keyBytesMax));
    this.#buckets = new Uint32Array(2 ** Math.ceil(Math.log2(Math.max(this.#capacity, 1))));
  }

  /** True if every key that changed after row `rowId` is cached. Row IDs number all changes in order. */
  coversAllSince(rowId: number): boolean {
    return this.#uncachedRowId <= rowId;
  }

  /** The newest state of a key. Undefined is a cache miss, not an absent key. */
  find(key: Uint8Array): KeyState | undefined {
    const hash = keyHashOf(key, 0, key.length);
    const at = this.#find(hash, key);
    this.#lastKey = key;
    this.#lastHash = hash;
    this.#lastEntryAt = at;
    if (at < 0) return undefined;
    const entries = this.#entries;
    const start = entries[at + recordAt] as number;
    const end = start + this.#recordLength(at);
    const location = { chunk: this.#records.chunk(entries[at + chunkAt] as number), start, end };
    const upper = entries[at + upperAt] as number;
    const numbers = {
      rowId: this.#rowIdOf(at),
      revision: (entries[at + revisionAt] as number) + ((upper >>> upperBits) & upperMask) * two32,
      createRevision: (entries[at + createdAt] as number) + ((upper >>> (2 * upperBits)) & upperMask) * two32,
      version: entries[at + versionAt] as number,
    };
    return new RecentKey(numbers, this.#leaseOf(at), location);
  }

  /**
   * The newest record of a key, or its row ID if only the metadata is cached, or 0 if the key was deleted. Undefined is
   * a cache miss.
   */
  record(key: Uint8Array): Uint8Array | number | undefined {
    const at = this.#find(keyHashOf(key, 0, key.length), key);
    if (at < 0) return undefined;
    const entries = this.#entries;
    if (entries[at + versionAt] === 0) return 0;
    const chunk = this.#records.chunk(entries[at + chunkAt] as number);
    if (chunk === undefined) return this.#rowIdOf(at);
    const start = entries[at + recordAt] as number;
    return chunk.subarray(start, start + this.#recordLength(at));
  }

  /**
   * The record of a row that the last change has superseded, which a watcher with previous values needs next. Undefined
   * is a cache miss.
   */
  supersededRecord(rowId: number): Uint8Array | undefined {
    const { chunk, start, end } = this.#superseded;
    return this.#superseded.rowId === rowId ? this.#records.chunk(chunk)?.subarray(start, end) : undefined;
  }

  /** Caches the newest version of a key. */
  update(key: Uint8Array, change: BufferedVersion): void {
    const isLastKey = this.#lastKey === key;
    const hash = isLastKey ? this.#lastHash : keyHashOf(key, 0, key.length);
    let at = isLastKey ? this.#lastEntryAt : this.#find(hash, key);
    this.#lastKey = undefined; // The caller may reuse the key's buffer.
    this.#rememberSuperseded(at);
    const { memory, start, end, longRecord, rowId, revision, createRevision, version, lease } = change;
    const fits = Math.max(rowId, revision) < storableNumberLimit && version < two32 && key.length <= keyBytesMax;
    if (!fits || this.#capacity === 0) {
      if (at >= 0) this.#unlink(at);
      this.#uncachedRowId = Math.max(this.#uncachedRowId, rowId);
      return;
    }
    if (at >= 0 && this.#isOld(at)) {
      this.#unlink(at);
      at = -1;
    }
    if (at < 0) at = this.#insert(hash, key);
    const entries = this.#entries;
    const isRecordCached = longRecord === undefined && version > 0 && end - start <= recordBytesMax;
    entries[at + lengthsAt] = (key.length << 16) + (isRecordCached ? end - start : 0);
    entries[at + chunkAt] = isRecordCached ? this.#records.numberOf(memory) : 0;
    entries[at + recordAt] = start;
    entries[at + rowIdAt] = rowId;
    entries[at + revisionAt] = revision;
    entries[at + createdAt] = createRevision;
    entries[at + versionAt] = version;
    entries[at + upperAt] =
      Math.floor(rowId / two32) |
      (Math.floor(revision / two32) << upperBits) |
      (Math.floor(createRevision / two32) << (2 * upperBits));
    entries[at + leaseAt] = lease === undefined ? 0 : Number(BigInt.asUintN(32, lease));
    entries[at + leaseAt + 1] = lease === undefined ? 0 : Number(BigInt.asUintN(32, lease >> 32n));
  }

  /** Removes a key whose cached version has been aborted. */
  invalidate(key: Uint8Array): void {
    const at = this.#find(keyHashOf(key, 0, key.length), key);
    if (at >= 0) this.#unlink(at);
    this.#lastKey = undefined;
  }

  /** Removes all keys. Changes up to row `rowId` count as not cached. */
  clear(rowId: number): void {
    this.#buckets.fill(0);
    this.#oldest = 0;
    this.#count = 0;
    this.#keysEnd = 0;
    this.#uncachedRowId = rowId;
    this.#superseded.rowId = 0;
    this.#lastKey = undefined;
  }

  /** Evicts records beyond the memory limit. */
  trim(bytesMax?: number): void {
    this.#records.trim(bytesMax);
  }

  /** Keeps only the newest records. Under a light load, reading the others from the database costs little. */
  shrink(): void {
    this.#records.trim(shrunkBytes);
  }

  get bytes(): number {
    return this.#count * entryBytes + this.#records.bytes;
  }

  /** @param at the offset of the entry that is about to be replaced, or -1. */
  #rememberSuperseded(at: number): void {
    const superseded = this.#superseded;
    superseded.rowId = at < 0 ? 0 : this.#rowIdOf(at);
    if (at < 0) return;
    superseded.chunk = this.#entries[at + chunkAt] as number;
    superseded.start = this.#entries[at + recordAt] as number;
    superseded.end = superseded.start + this.#recordLength(at);
  }

  #rowIdOf(at: number): number {
    return (this.#entries[at + rowIdAt] as number) + ((this.#entries[at + upperAt] as number) & upperMask) * two32;
  }

  #leaseOf(at: number): LeaseId | undefined {
    const [low, high] = [this.#entries[at + leaseAt] as number, this.#entries[at + leaseAt + 1] as number];
    return low === 0 && high === 0 ? undefined : (BigInt.asIntN(64, (BigInt(high) << 32n) | BigInt(low)) as LeaseId);
  }

  /** True if newer entries fill half of the ring. The entry is then reinserted, so that a hot key is not evicted. */
  #isOld(at: number): boolean {
    const after = at - this.#oldest * fields;
    const older = after >= 0 ? after : after + this.#capacity * fields;
    return this.#count * fields - older > (this.#capacity * fields) / 2;
  }

  /** Adds an entry for a key that has none, and evicts others to make space for both. */
  #insert(hash: number, key: Uint8Array): number {
    const entries = this.#entries;
    const { length } = key;
    if (this.#count === this.#capacity) this.#dropOldest();
    if (this.#keysEnd + length > this.#keys.length) {
      while (this.#isKeyAhead(this.#keys.length)) this.#dropOldest();
      this.#keysEnd = 0;
    }
    while (this.#isKeyAhead(this.#keysEnd + length)) this.#dropOldest();
    this.#boundChain(hash & (this.#buckets.length - 1));
    const at = ((this.#oldest + this.#count++) % this.#capacity) * fields;
    for (let i = 0; i < length; i++) this.#keys[this.#keysEnd + i] = key[i] as number;
    const bucket = hash & (this.#buckets.length - 1);
    entries[at + nextAt] = this.#buckets[bucket] as number;
    entries[at + hashAt] = hash;
    entries[at + keyAt] = this.#keysEnd;
    this.#buckets[bucket] = at + 1;
    this.#keysEnd += length;
    return at;
  }

  /** Evicts the last entry of a full hash chain, so that one more fits. */
  #boundChain(bucket: number): void {
    const entries = this.#entries;
    let at = (this.#buckets[bucket] as number) - 1;
    for (let keys = 1; at >= 0; keys++) {
      const next = (entries[at + nextAt] as number) - 1;
      if (next < 0 && keys === bucketKeysMax) this.#drop(at);
      at = next;
    }
  }

  /** True if the oldest key lies between the write position of `#keys` and `end`, and would be overwritten. */
  #isKeyAhead(end: number): boolean {
    if (this.#count === 0) return false;
    const at = this.#entries[this.#oldest * fields + keyAt] as number;
    return at >= this.#keysEnd && at < end;
  }

  #dropOldest(): void {
    const at = this.#oldest * fields;
    if (this.#keyLength(at) > 0) this.#drop(at);
    this.#oldest = (this.#oldest + 1) % this.#capacity;
    this.#count--;
  }

  /** Evicts an entry that is still valid, and records that its change is no longer cached. */
  #drop(at: number): void {
    this.#uncachedRowId = Math.max(this.#uncachedRowId, this.#rowIdOf(at));
    this.#unlink(at);
  }

  /**
   * Removes an entry from its hash chain. It keeps its slot in the ring until it is the oldest; a key length of 0 marks
   * it as dead.
   */
  #unlink(at: number): void {
    const entries = this.#entries;
    const bucket = (entries[at + hashAt] as number) & (this.#buckets.length - 1);
    const next = entries[at + nextAt] as number;
    entries[at + lengthsAt] = 0;
    if (this.#buckets[bucket] === at + 1) {
      this.#buckets[bucket] = next;
      return;
    }
    let before = (this.#buckets[bucket] as number) - 1;
    while (entries[before + nextAt] !== at + 1) before = (entries[before + nextAt] as number) - 1;
    entries[before + nextAt] = next;
  }

  /** The offset of a key's entry, or -1. */
  #find(hash: number, key: Uint8Array): number {
    const entries = this.#entries;
    if (entries.length === 0) return -1;
    let at = (this.#buckets[hash & (this.#buckets.length - 1)] as number) - 1;
    while (at >= 0) {
      if (entries[at + hashAt] === hash && this.#keyLength(at) === key.length) {
        if (isAt(this.#keys, entries[at + keyAt] as number, key)) return at;
      }
      at = (entries[at + nextAt] as number) - 1;
    }
    return -1;
  }

  #keyLength(at: number): number {
    return (this.#entries[at + lengthsAt] as number) >>> 16;
  }

  #recordLength(at: number): number {
    return (this.#entries[at + lengthsAt] as number) & 0xffff;
  }
}

/** True if `key` is stored at `start`. It compares backwards, because keys usually differ at their ends. */
function isAt(keys: Uint8Array, start: number, key: Uint8Array): boolean {
  for (let i = key.length - 1; i >= 0; i--) if (keys[start + i] !== key[i]) return false;
  return true;
}
