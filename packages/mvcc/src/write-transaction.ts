import { assert, type ByteSlab, type LeaseId, type Revision } from "@quorate/common";
import type { Head } from "./head/head.js";
import { HeadVersion, type PreviousRecords } from "./head/head-layer.js";
import type { KeyRange } from "./record/key-range.js";
import type { RecentKeys } from "./cache/recent-keys.js";
import type { RecordMemory } from "./record/record-memory.js";
import { runHeadBytes, writeRunHead } from "./record/run.js";
import type {
  BucketChange,
  Change,
  Committed,
  DeleteResult,
  EntryId,
  KeyMeta,
  PutResult,
  RangeQuery,
  RangeResult,
  WriteTransaction,
} from "./mvcc.js";
import { MvccError } from "./mvcc-error.js";
import { checkReadable, type ReadBounds, readRange } from "./read/range.js";
import type { ReadView } from "./read/read-view.js";
import { type LongRecord, mayStay } from "./record/long-record.js";
import {
  encodeLongRecord,
  type FoundKey,
  keyFieldBytes,
  keyOf,
  recordBytesOf,
  type RecordNumbers,
  recordValue,
  writeKey,
  writeRecord,
} from "./record/record.js";

/** What a transaction works on: the store's insides. */
export interface TransactionHost extends PreviousRecords {
  readonly head: Head;
  readonly view: ReadView;
  readonly recent: RecentKeys;
  readonly memory: RecordMemory;
  /** For what comes before and after long values. */
  readonly slab: ByteSlab;
  readonly bounds: ReadBounds;
  /** The last `seq` given away. */
  readonly lastSeq: number;
  /** Makes the outcome visible. */
  finish(outcome: TransactionOutcome | undefined): void;
}

/** What a commit hands to the store. */
export type TransactionOutcome = Readonly<{
  entry: EntryId;
  revision: Revision;
  lastSeq: number;
  compact: Revision | undefined;
  bucketChanges: readonly BucketChange[];
  changes: readonly HeadVersion[];
}>;

/** The record a put replaced, looked up only when someone asks. */
class Replaced implements PutResult {
  readonly #view: ReadView;
  readonly #found: FoundKey | undefined;

  constructor(view: ReadView, found: FoundKey | undefined) {
    this.#view = view;
    this.#found = found;
  }

  get previous(): Uint8Array | undefined {
    return this.#found === undefined ? undefined : this.#view.recordOf(this.#found);
  }

  get previousLease(): LeaseId | undefined {
    return this.#found?.lease;
  }
}

/**
 * Writes straight into the head's active layer, above the store's revision: readers outside look at that revision and see nothing of
 * it. An abort takes the versions back.
 */
export class HeadTransaction implements WriteTransaction {
  readonly #host: TransactionHost;
  readonly #entry: EntryId;
  readonly #logStart: number;
  readonly #bucketChanges: BucketChange[] = [];
  #revision: Revision;
  #sub = 0;
  #seq: number;
  #compact: Revision | undefined;
  #isOpen = true;

  constructor(host: TransactionHost, entry: EntryId) {
    this.#host = host;
    this.#entry = entry;
    this.#logStart = host.head.active.log.length;
    this.#revision = (host.bounds.current + 1) as Revision;
    this.#seq = host.lastSeq;
  }

  get revision(): Revision {
    return this.#revision;
  }

  get hasChanges(): boolean {
    return this.#sub > 0;
  }

  get(key: Uint8Array): { readonly meta: KeyMeta; readonly record: Uint8Array } | undefined {
    const found = this.#host.view.find(key);
    return found === undefined ? undefined : { meta: metaOf(found), record: this.#host.view.recordOf(found) };
  }

  getMeta(key: Uint8Array): KeyMeta | undefined {
    const found = this.#host.view.find(key);
    return found === undefined ? undefined : metaOf(found);
  }

  range(query: RangeQuery): RangeResult {
    const { bounds, view } = this.#host;
    const seen = (this.hasChanges ? this.#revision : this.#revision - 1) as Revision;
    if (query.revision === undefined) return readRange(view, query, undefined, seen);
    checkReadable(query.revision, bounds);
    return readRange(view, query, query.revision, seen);
  }

  put(put: { key: Uint8Array; value: Uint8Array | "keep"; lease: LeaseId | undefined | "keep" }): PutResult {
    assert(this.#isOpen, "a transaction is written to while it is open");
    assert(put.key.length > 0, "no key is empty");
    const { view } = this.#host;
    const found = view.find(put.key);
    if (found === undefined && (put.value === "keep" || put.lease === "keep")) {
      throw new MvccError({ code: "mvcc/key-not-found" });
    }
    const value = put.value === "keep" ? recordValue(view.recordOf(found as FoundKey)) : put.value;
    const lease = put.lease === "keep" ? found?.lease : put.lease;
    const createRevision = found === undefined ? this.#revision : found.createRevision;
    const version = found === undefined ? 1 : found.version + 1;
    const numbers = { createRevision, modRevision: this.#revision, version, lease };
    const previousSeq = found === undefined ? 0 : found.seq;
    this.#append(
      put.key,
      mayStay(value)
        ? this.#long(put.key, value, numbers, previousSeq)
        : this.#short(put.key, value, numbers, previousSeq),
    );
    return new Replaced(view, found);
  }

  deleteRange(range: KeyRange, options: { wantPrevious: boolean; previousBytesMax?: number }): DeleteResult {
    assert(this.#isOpen, "a transaction is written to while it is open");
    const { view } = this.#host;
    const doomed: Uint8Array[] = [];
    const previous: Uint8Array[] = [];
    const leases: { key: Uint8Array; lease: LeaseId }[] = [];
    // First all are read, then all are deleted: the walk and the writes share their structures.
    if (range.kind === "key") doomed.push(range.key);
    else for (const record of view.keyRecords(range, Infinity)) doomed.push(keyOf(record));
    let deleted = 0;
    let bytesLeft = options.wantPrevious ? (options.previousBytesMax ?? Infinity) : 0;
    for (const key of doomed) {
      const found = this.#delete(key);
      if (found === undefined) continue;
      deleted++;
      if (bytesLeft > 0) {
        const record = view.recordOf(found);
        previous.push(record);
        bytesLeft -= record.length;
      }
      if (found.lease !== undefined) leases.push({ key, lease: found.lease });
    }
    return { deleted, previous, leases };
  }

  compact(revision: Revision): void {
    const { compacted, current } = this.#host.bounds;
    const last = this.#compact ?? compacted;
    if (last !== undefined && revision <= last) {
      throw new MvccError({ code: "mvcc/compacted", requested: revision, compacted: last });
    }
    if (revision > current) throw new MvccError({ code: "mvcc/future-revision", requested: revision, current });
    this.#compact = revision;
  }

  setBucket(bucket: string, key: string, value: Uint8Array | undefined): void {
    this.#bucketChanges.push({ bucket, key, value });
  }

  nextRevision(): void {
    if (!this.hasChanges) return;
    this.#revision = (this.#revision + 1) as Revision;
    this.#sub = 0;
  }

  commit(): Committed {
    const { log } = this.#end();
    const revision = (this.hasChanges ? this.#revision : this.#revision - 1) as Revision;
    const changes: readonly (HeadVersion & Change)[] = log.slice(this.#logStart);
    this.#host.finish({
      entry: this.#entry,
      revision,
      lastSeq: this.#seq,
      compact: this.#compact,
      bucketChanges: this.#bucketChanges,
      changes,
    });
    return { revision, changes };
  }

  abort(): void {
    const { log } = this.#end();
    const { head, recent } = this.#host;
    const undone: HeadVersion[] = [];
    while (log.length > this.#logStart) undone.push(head.undo());
    for (const { key, keyLatin1 } of undone) {
      const before = head.newest(keyLatin1);
      if (before === undefined) recent.forget(key);
      else recent.note(key, before);
    }
    this.#host.finish(undefined);
  }

  #end() {
    assert(this.#isOpen, "a transaction ends once");
    this.#isOpen = false;
    return this.#host.head.active;
  }

  /** Deletes a key and returns what it was; undefined when it did not exist. */
  #delete(key: Uint8Array): FoundKey | undefined {
    const found = this.#host.view.find(key);
    if (found === undefined) return undefined;
    const { memory } = this.#host;
    const start = memory.reserve(keyFieldBytes(key));
    const end = writeKey(memory.bytes, start, key);
    const numbers = { createRevision: found.createRevision, modRevision: this.#revision, version: 0, lease: undefined };
    this.#append(key, this.#placed(start, end, numbers, found.seq));
    return found;
  }

  #short(key: Uint8Array, value: Uint8Array, numbers: RecordNumbers, previousSeq: number): HeadVersion {
    const { memory } = this.#host;
    const length = recordBytesOf(key, value, numbers);
    const start = memory.reserve(length);
    writeRecord(memory.bytes, start, key, value, numbers);
    return this.#placed(start, start + length, numbers, previousSeq);
  }

  /** A version whose record has been written into the memory for records. */
  #placed(start: number, end: number, numbers: RecordNumbers, previousSeq: number): HeadVersion {
    const { memory } = this.#host;
    const version = this.#version(memory.bytes, start, end, numbers, previousSeq, undefined);
    writeRunHead(memory.view, start - runHeadBytes, end - start, version);
    return version;
  }

  /** A version around a value that stays where it is. */
  #long(key: Uint8Array, value: Uint8Array, numbers: RecordNumbers, previousSeq: number): HeadVersion {
    const { front, long } = encodeLongRecord(this.#host.slab, key, value, numbers);
    return this.#version(front, 0, front.length, numbers, previousSeq, long);
  }

  #version(
    memory: Uint8Array,
    start: number,
    end: number,
    numbers: RecordNumbers,
    previousSeq: number,
    long: LongRecord | undefined,
  ): HeadVersion {
    const { createRevision, modRevision, version, lease } = numbers;
    const layer = this.#host.head.active;
    const [sub, seq] = [this.#sub++, ++this.#seq];
    return new HeadVersion(
      layer,
      memory,
      start,
      end,
      modRevision,
      sub,
      seq,
      previousSeq,
      createRevision,
      version,
      lease,
      long,
    );
  }

  #append(key: Uint8Array, version: HeadVersion): void {
    this.#host.head.append(version);
    this.#host.recent.note(key, version);
  }
}

function metaOf(found: FoundKey): KeyMeta {
  return {
    createRevision: found.createRevision,
    modRevision: found.revision,
    version: found.version,
    lease: found.lease,
  };
}
