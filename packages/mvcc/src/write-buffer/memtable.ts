import { assert, type LeaseId, type Revision, type SpanContext } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BucketChange, Change, EntryId } from "../mvcc.js";
import { latin1FromSlice, type Latin1Span } from "../record/key-range.js";
import type { LongRecord } from "../record/long-record.js";
import { previousRecordByRow, type PreviousRecordSource } from "../record/previous-record.js";
import { encodeDeletion, keyEndOf, keyStartOf, valueBytesOf } from "../record/record.js";
import { encodeFlushBatch, type BatchChange, type FlushBatchPool } from "../record/flush-batch.js";
import { SortedKeyIndex, type KeyIterator, type OrderedKey } from "./sorted-key-index.js";

/** Memory for the short-lived records of delete events. */
const deletionSlab = new ByteSlab();

/**
 * One version of one key in the write buffer. Watchers receive the same object as a `Change`, which avoids a copy.
 * There are tens of thousands of versions, and each additional object costs garbage collection time, so the key and the
 * lengths are read from the record instead of being stored.
 */
export class BufferedVersion implements Change, BatchChange {
  /**
   * Holds the record from `start` to `end`. For a long value it holds only the fields before the value, and for a
   * deletion only the key.
   */
  readonly memory: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The record of a long value. */
  readonly longRecord: LongRecord | undefined;
  readonly revision: Revision;
  readonly sub: number;
  /** The row ID that the change has in the history. Row IDs start at 1 and are local to this database file. */
  readonly rowId: number;
  /** The row ID of the version that this one supersedes, or 0 if the key did not exist. */
  readonly previousRowId: number;
  readonly createRevision: Revision;
  /** 0: a deletion. */
  readonly version: number;
  readonly lease: LeaseId | undefined;
  /** The key's previous version in the same memtable. Set when the memtable indexes this version. */
  older: BufferedVersion | undefined;
  readonly #memtable: Memtable;

  // The parameters are positional, because an options object would be a second allocation for each change.
  constructor(
    memtable: Memtable,
    memory: Uint8Array,
    start: number,
    end: number,
    revision: Revision,
    sub: number,
    rowId: number,
    previousRowId: number,
    createRevision: Revision,
    version: number,
    lease: LeaseId | undefined,
    longRecord: LongRecord | undefined,
  ) {
    this.#memtable = memtable;
    this.memory = memory;
    this.start = start;
    this.end = end;
    this.longRecord = longRecord;
    this.revision = revision;
    this.sub = sub;
    this.rowId = rowId;
    this.previousRowId = previousRowId;
    this.createRevision = createRevision;
    this.version = version;
    this.lease = lease;
    this.older = undefined;
  }

  get kind(): "put" | "delete" {
    return this.version === 0 ? "delete" : "put";
  }

  get key(): Uint8Array {
    return this.memory.subarray(keyStartOf(this.memory, this.start), keyEndOf(this.memory, this.start));
  }

  get keyLatin1(): string {
    return latin1FromSlice(this.memory, keyStartOf(this.memory, this.start), keyEndOf(this.memory, this.start));
  }

  get record(): Uint8Array {
    if (this.version === 0) return encodeDeletion(deletionSlab, this.key, this.revision);
    return this.longRecord === undefined ? this.memory.subarray(this.start, this.end) : this.longRecord.contiguous;
  }

  get keyBytes(): number {
    return keyEndOf(this.memory, this.start) - keyStartOf(this.memory, this.start);
  }

  get recordBytes(): number {
    return this.longRecord?.length ?? this.end - this.start;
  }

  get valueBytes(): number {
    return this.version === 0 ? 0 : valueBytesOf(this.memory, this.start, this.end);
  }

  get previous(): Uint8Array | undefined {
    const { source } = this.#memtable;
    const byRow = previousRecordByRow(this, source);
    if (byRow !== undefined) return byRow;
    const before = (this.revision - 1) as Revision;
    if (source.compactedRevision !== undefined && before < source.compactedRevision) return undefined;
    // The previous version is usually in this memtable. A lookup would walk all later versions of a hot key.
    let older = this.#memtable.olderOf(this);
    while (older !== undefined && older.revision > before) older = older.older;
    if (older !== undefined) return older.version === 0 ? undefined : older.record;
    return source.recordAt(this.key, before);
  }

  /** The effect of this change on the number of keys. */
  get countDelta(): -1 | 0 | 1 {
    if (this.version === 0) return -1;
    return this.previousRowId === 0 ? 1 : 0;
  }
}

/** A key in a memtable's index. `newest` is undefined after an abort has removed its only version. */
export class MemtableKey implements OrderedKey {
  readonly key: string;
  newest: BufferedVersion | undefined;
  /** The key's creations minus its deletions in this memtable. */
  netCount = 0;

  constructor(key: string) {
    this.key = key;
  }
}

/** An applied compaction: its revision, and that of the compaction before it. */
export type CompactionRequest = Readonly<{
  to: Revision;
  previous: Revision | undefined;
  /** The tracing span of the request for the compaction. */
  parent?: SpanContext | undefined;
}>;

/** The state of the store after an entry. */
export type MemtableState = Readonly<{
  applied: EntryId;
  revision: Revision;
  compacted: Revision | undefined;
  lastRowId: number;
}>;

/** The maximum number of span links for the flush of one memtable. */
const linksMax = 128;

/** The estimated memory of a version in addition to its record: its object and, once indexed, its key. */
export const versionOverheadBytes = 200;

/**
 * One generation of the write buffer, which holds the changes that are not in SQLite yet. Only the newest memtable
 * takes writes; sealed ones wait for their flush. A write only appends to `versions`. The index by key is built lazily
 * by the next lookup, so a write-only load never sorts.
 */
export class Memtable {
  /** All versions in order of `rowId`. */
  readonly versions: BufferedVersion[] = [];
  readonly bucketChanges: BucketChange[] = [];
  /** The compactions applied in this memtable. Their physical work may start once it has been flushed. */
  readonly compactions: CompactionRequest[] = [];
  /** Spans of sampled requests whose changes are here. */
  readonly links: SpanContext[] = [];
  readonly source: PreviousRecordSource;
  bytes = 0;
  /** The state after the memtable's last entry. */
  state: MemtableState;
  #keyIndex = new SortedKeyIndex<MemtableKey>();
  /** The number of versions in `versions` that `#keyIndex` has indexed. */
  #indexedVersions = 0;
  /**
   * A lazy index of the keys that were put with a lease, each prefixed by `leasePrefix`, and the number of versions it
   * covers.
   */
  #leased = new SortedKeyIndex<OrderedKey>();
  #leasedVersions = 0;
  readonly #memory: FlushBatchPool;

  /** @param state the state before the memtable's first entry. */
  constructor(state: MemtableState, parts: { memory: FlushBatchPool; source: PreviousRecordSource }) {
    this.#memory = parts.memory;
    this.source = parts.source;
    this.state = state;
  }

  get isEmpty(): boolean {
    return this.versions.length === 0 && this.bucketChanges.length === 0 && this.compactions.length === 0;
  }

  append(version: BufferedVersion): void {
    this.versions.push(version);
    this.bytes += memoryBytesOf(version);
  }

  /** Removes the last version, for an abort. */
  undo(): BufferedVersion {
    const version = this.versions.pop();
    assert(version !== undefined, "a layer takes back what it holds");
    this.bytes -= memoryBytesOf(version);
    if (this.#leasedVersions > this.versions.length) this.#resetLeaseIndex();
    if (this.#indexedVersions > this.versions.length) {
      this.#indexedVersions--;
      const entry = this.#keyIndex.find(version.keyLatin1) as MemtableKey;
      entry.newest = version.older;
      this.#keyIndex.addCountDelta(entry, -version.countDelta);
    }
    return version;
  }

  /**
   * Records a traced request, to which the span of the flush will link. Those beyond `linksMax` are dropped, because
   * nobody could read a span with more.
   */
  link(context: SpanContext): void {
    if (this.links.length < linksMax) this.links.push(context);
  }

  changeBucket(change: BucketChange): void {
    this.bucketChanges.push(change);
    this.bytes += change.key.length + (change.value?.length ?? 0) + versionOverheadBytes;
  }

  /**
   * Encodes the changes for the store thread. This happens only at the flush, so waiting memtables are not held twice.
   */
  encodeBatch(): Uint8Array<ArrayBuffer> {
    return encodeFlushBatch(this.versions, this.#memory);
  }

  /** Called after the flush, so that a reference to one version does not keep all the others alive. */
  clear(): void {
    this.versions.length = 0;
    this.#keyIndex = new SortedKeyIndex<MemtableKey>();
    this.#indexedVersions = 0;
    this.#resetLeaseIndex();
  }

  #resetLeaseIndex(): void {
    this.#leased = new SortedKeyIndex<OrderedKey>();
    this.#leasedVersions = 0;
  }

  /** The newest version of a key in this memtable. */
  newest(key: string): BufferedVersion | undefined {
    this.#indexUpTo();
    return this.#keyIndex.find(key)?.newest;
  }

  /** The previous version of the same key in this memtable. */
  olderOf(version: BufferedVersion): BufferedVersion | undefined {
    this.#indexUpTo();
    return version.older;
  }

  /** The keys of a span in byte order, those of aborted transactions included. Valid until the next write. */
  walk(span: Latin1Span): KeyIterator<MemtableKey> {
    this.#indexUpTo();
    return this.#keyIndex.walk(span);
  }

  /**
   * Like `walk`, over the keys that were put with a lease, each prefixed by `leasePrefix`. They may have changed since.
   */
  walkLeased(span: Latin1Span): KeyIterator<OrderedKey> {
    for (; this.#leasedVersions < this.versions.length; this.#leasedVersions++) {
      const version = this.versions[this.#leasedVersions] as BufferedVersion;
      if (version.lease === undefined) continue;
      const key = leasePrefix(version.lease) + version.keyLatin1;
      if (this.#leased.find(key) === undefined) this.#leased.insert({ key, netCount: 0 });
    }
    return this.#leased.walk(span);
  }

  /** The net change that this memtable makes to the number of keys in a span. */
  countDelta(span: Latin1Span): number {
    this.#indexUpTo();
    return this.#keyIndex.countDelta(span);
  }

  /** The number of versions that the next lookup must index first. */
  get unindexedCount(): number {
    return this.versions.length - this.#indexedVersions;
  }

  /** Indexes up to this many of those versions now. */
  indexVersions(versions: number): void {
    this.#indexUpTo(Math.min(this.#indexedVersions + versions, this.versions.length));
  }

  /** Indexes the versions that were appended since the last lookup. */
  #indexUpTo(end = this.versions.length): void {
    const { versions } = this;
    for (; this.#indexedVersions < end; this.#indexedVersions++) {
      const version = versions[this.#indexedVersions] as BufferedVersion;
      const key = version.keyLatin1;
      let entry = this.#keyIndex.find(key);
      if (entry === undefined) {
        entry = new MemtableKey(key);
        this.#keyIndex.insert(entry);
      }
      version.older = entry.newest;
      entry.newest = version;
      this.#keyIndex.addCountDelta(entry, version.countDelta);
    }
  }
}

/** A prefix that makes the keys of one lease sort together. */
export function leasePrefix(lease: LeaseId): string {
  return `${lease}:`;
}

function memoryBytesOf({ recordBytes }: BufferedVersion): number {
  return recordBytes + versionOverheadBytes;
}
