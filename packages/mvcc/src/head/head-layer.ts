import { assert, type LeaseId, type Revision, type SpanContext } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BucketChange, Change, EntryId } from "../mvcc.js";
import { latin1FromSlice, type TextSpan } from "../record/key-range.js";
import type { LongRecord } from "../record/long-record.js";
import { encodeDeletion, keyEndOf, keyStartOf, valueBytesOf } from "../record/record.js";
import { encodeRun, type RunChange, type RunMemory } from "../record/run.js";
import { KeyOrder, type KeyWalk, type OrderedKey } from "./key-order.js";

/** The part of the store through which a change finds the record that it replaced. */
export interface PreviousRecords {
  readonly compactedRevision: Revision | undefined;
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined;
}

/** Memory for the short-lived records of delete events. */
const deletions = new ByteSlab();

/**
 * One version of one key in the write buffer. Watchers receive the same object as a `Change`, which avoids a copy.
 * There are tens of thousands of versions, and each additional object costs garbage collection time, so the key and the
 * lengths are read from the record instead of being stored.
 */
export class HeadVersion implements Change, RunChange {
  /**
   * Holds the record from `start` to `end`. For a long value it holds only the fields before the value, and for a
   * deletion only the key.
   */
  readonly memory: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The record of a long value. */
  readonly long: LongRecord | undefined;
  readonly revision: Revision;
  readonly sub: number;
  /** The row ID that the change has in the history. Row IDs start at 1 and are local to this database file. */
  readonly seq: number;
  /** The row ID of the version that this one supersedes, or 0 if the key did not exist. */
  readonly previousSeq: number;
  readonly createRevision: Revision;
  /** 0: a deletion. */
  readonly version: number;
  readonly lease: LeaseId | undefined;
  /** The key's previous version in the same memtable. Set when the memtable indexes this version. */
  older: HeadVersion | undefined;
  readonly #layer: HeadLayer;

  // The parameters are positional, because an options object would be a second allocation for each change.
  constructor(
    layer: HeadLayer,
    memory: Uint8Array,
    start: number,
    end: number,
    revision: Revision,
    sub: number,
    seq: number,
    previousSeq: number,
    createRevision: Revision,
    version: number,
    lease: LeaseId | undefined,
    long: LongRecord | undefined,
  ) {
    this.#layer = layer;
    this.memory = memory;
    this.start = start;
    this.end = end;
    this.long = long;
    this.revision = revision;
    this.sub = sub;
    this.seq = seq;
    this.previousSeq = previousSeq;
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
    if (this.version === 0) return encodeDeletion(deletions, this.key, this.revision);
    return this.long === undefined ? this.memory.subarray(this.start, this.end) : this.long.whole;
  }

  get keyBytes(): number {
    return keyEndOf(this.memory, this.start) - keyStartOf(this.memory, this.start);
  }

  get recordBytes(): number {
    return this.long?.length ?? this.end - this.start;
  }

  get valueBytes(): number {
    return this.version === 0 ? 0 : valueBytesOf(this.memory, this.start, this.end);
  }

  get previous(): Uint8Array | undefined {
    const before = (this.revision - 1) as Revision;
    const { source } = this.#layer;
    if (source.compactedRevision !== undefined && before < source.compactedRevision) return undefined;
    // The previous version is usually in this memtable. A lookup would walk all later versions of a hot key.
    let older = this.#layer.olderOf(this);
    while (older !== undefined && older.revision > before) older = older.older;
    if (older !== undefined) return older.version === 0 ? undefined : older.record;
    return source.recordAt(this.key, before);
  }

  /** The effect of this change on the number of keys. */
  get countChange(): -1 | 0 | 1 {
    if (this.version === 0) return -1;
    return this.previousSeq === 0 ? 1 : 0;
  }
}

/** A key in a memtable's index. `newest` is undefined after an abort has removed its only version. */
export class HeadKey implements OrderedKey {
  readonly key: string;
  newest: HeadVersion | undefined;
  counted = 0;

  constructor(key: string) {
    this.key = key;
  }
}

/** An applied compaction: its revision, and that of the compaction before it. */
export type CompactionRequest = Readonly<{
  to: Revision;
  previous: Revision | undefined;
  parent?: SpanContext | undefined;
}>;

/** The state of the store after an entry. */
export type LayerState = Readonly<{
  applied: EntryId;
  revision: Revision;
  compacted: Revision | undefined;
  lastSeq: number;
}>;

/** The maximum number of span links for the flush of one memtable. */
const linksMax = 128;

/** The estimated memory of a version in addition to its record: its object and, once indexed, its key. */
export const versionOverheadBytes = 200;

/**
 * One generation of the write buffer. Only the newest memtable takes writes; sealed ones wait for their flush. A write
 * only appends to `log`. The index by key is built lazily by the next lookup, so a write-only load never sorts.
 */
export class HeadLayer {
  /** All versions in order of `seq`. */
  readonly log: HeadVersion[] = [];
  readonly bucketChanges: BucketChange[] = [];
  /** The compactions applied in this memtable. Their physical work may start once it has been flushed. */
  readonly compactions: CompactionRequest[] = [];
  /** Spans of sampled requests whose changes are here. */
  readonly links: SpanContext[] = [];
  readonly source: PreviousRecords;
  bytes = 0;
  /** The state after the memtable's last entry. */
  state: LayerState;
  #order = new KeyOrder<HeadKey>();
  /** The number of versions in `log` that `#order` has indexed. */
  #orderedVersions = 0;
  /**
   * A lazy index of the keys that were put with a lease, each prefixed by `leasePrefix`, and the number of versions it
   * covers.
   */
  #leased = new KeyOrder<OrderedKey>();
  #leasedVersions = 0;
  readonly #memory: RunMemory;

  /** @param state the state before the memtable's first entry. */
  constructor(state: LayerState, parts: { memory: RunMemory; source: PreviousRecords }) {
    this.#memory = parts.memory;
    this.source = parts.source;
    this.state = state;
  }

  get isEmpty(): boolean {
    return this.log.length === 0 && this.bucketChanges.length === 0 && this.compactions.length === 0;
  }

  append(version: HeadVersion): void {
    this.log.push(version);
    this.bytes += weightOf(version);
  }

  /** Removes the last version, for an abort. */
  undo(): HeadVersion {
    const version = this.log.pop();
    assert(version !== undefined, "a layer takes back what it holds");
    this.bytes -= weightOf(version);
    if (this.#leasedVersions > this.log.length) this.#forgetLeased();
    if (this.#orderedVersions > this.log.length) {
      this.#orderedVersions--;
      const entry = this.#order.find(version.keyLatin1) as HeadKey;
      entry.newest = version.older;
      this.#order.count(entry, -version.countChange);
    }
    return version;
  }

  /** Links beyond the limit are dropped, because nobody could read a span with more. */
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
  takeRun(): Uint8Array<ArrayBuffer> {
    return encodeRun(this.log, this.#memory);
  }

  /** Called after the flush, so that a reference to one version does not keep all the others alive. */
  clear(): void {
    this.log.length = 0;
    this.#order = new KeyOrder<HeadKey>();
    this.#orderedVersions = 0;
    this.#forgetLeased();
  }

  #forgetLeased(): void {
    this.#leased = new KeyOrder<OrderedKey>();
    this.#leasedVersions = 0;
  }

  /** The newest version of a key in this memtable. */
  newest(key: string): HeadVersion | undefined {
    this.#catchUp();
    return this.#order.find(key)?.newest;
  }

  /** The previous version of the same key in this memtable. */
  olderOf(version: HeadVersion): HeadVersion | undefined {
    this.#catchUp();
    return version.older;
  }

  /** The keys of a span in byte order, those of aborted transactions included. Valid until the next write. */
  walk(span: TextSpan): KeyWalk<HeadKey> {
    this.#catchUp();
    return this.#order.walk(span);
  }

  /**
   * Like `walk`, over the keys that were put with a lease, each prefixed by `leasePrefix`. They may have changed since.
   */
  walkLeased(span: TextSpan): KeyWalk<OrderedKey> {
    for (; this.#leasedVersions < this.log.length; this.#leasedVersions++) {
      const version = this.log[this.#leasedVersions] as HeadVersion;
      if (version.lease === undefined) continue;
      const key = leasePrefix(version.lease) + version.keyLatin1;
      if (this.#leased.find(key) === undefined) this.#leased.insert({ key, counted: 0 });
    }
    return this.#leased.walk(span);
  }

  /** The net change that this memtable makes to the number of keys in a span. */
  countChange(span: TextSpan): number {
    this.#catchUp();
    return this.#order.countChange(span);
  }

  /** The number of versions that the next lookup must index first. */
  get unordered(): number {
    return this.log.length - this.#orderedVersions;
  }

  /** Indexes up to this many of those versions now. */
  order(versions: number): void {
    this.#catchUp(Math.min(this.#orderedVersions + versions, this.log.length));
  }

  /** Indexes the versions that were appended since the last lookup. */
  #catchUp(end = this.log.length): void {
    const { log } = this;
    for (; this.#orderedVersions < end; this.#orderedVersions++) {
      const version = log[this.#orderedVersions] as HeadVersion;
      const key = version.keyLatin1;
      let entry = this.#order.find(key);
      if (entry === undefined) {
        entry = new HeadKey(key);
        this.#order.insert(entry);
      }
      version.older = entry.newest;
      entry.newest = version;
      this.#order.count(entry, version.countChange);
    }
  }
}

/** A prefix that makes the keys of one lease sort together. */
export function leasePrefix(lease: LeaseId): string {
  return `${lease}:`;
}

function weightOf({ recordBytes }: HeadVersion): number {
  return recordBytes + versionOverheadBytes;
}
