import { assert, type LeaseId, type Revision } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { PreviousRecordSource } from "../record/previous-record.js";
import { type BufferedVersion, versionOverheadBytes } from "../write-buffer/memtable.js";
import { type KeyRange, latin1SpanOf } from "../record/key-range.js";
import type { RecentKeys } from "../cache/recent-keys.js";
import type {
  BucketChange,
  Change,
  Committed,
  DeleteResult,
  EntryId,
  KeyMeta,
  KeyPut,
  PutResult,
  RangeQuery,
  RangeResult,
  Write,
  WriteTransaction,
} from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { checkReadable, type ReadBounds, readRange } from "../read/range.js";
import type { ReadView } from "../read/read-view.js";
import { type KeyState, metaOf } from "../record/record.js";
import type { Deletions } from "./find-deletions.js";
import { type VersionHost, VersionWriter } from "./version-writer.js";

/** The parts of the store that a transaction uses. */
export interface TransactionHost extends PreviousRecordSource, VersionHost {
  readonly writeBuffer: WriteBuffer;
  readonly view: ReadView;
  /** The cache of recently written keys. */
  readonly recent: RecentKeys;
  readonly bounds: ReadBounds;
  /** Makes the outcome visible. Undefined means that the transaction was aborted. */
  finish(outcome: TransactionOutcome | undefined): void;
}

/** The effects of a transaction, which its commit passes to the store. */
export type TransactionOutcome = Readonly<{
  entry: EntryId;
  revision: Revision;
  lastRowId: number;
  /** The revision to compact to, if the transaction requested a compaction. */
  compact: Revision | undefined;
  bucketChanges: readonly BucketChange[];
  changes: readonly BufferedVersion[];
}>;

/** The result of a put, which reads the replaced record lazily. */
class LazyPutResult implements PutResult {
  readonly #view: ReadView;
  readonly #found: KeyState | undefined;

  constructor(view: ReadView, found: KeyState | undefined) {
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
 * A transaction that writes directly into the active memtable, so a commit copies no records. Isolation comes from
 * MVCC: its versions are above the store's revision, at which all other readers read until the commit advances it. An
 * abort removes the versions again.
 */
export class BufferedTransaction implements WriteTransaction {
  readonly #host: TransactionHost;
  readonly #entry: EntryId;
  readonly #firstVersionIndex: number;
  readonly #bucketChanges: BucketChange[] = [];
  readonly #versions: VersionWriter;
  #compact: Revision | undefined;
  #isOpen = true;

  constructor(host: TransactionHost, entry: EntryId) {
    this.#host = host;
    this.#entry = entry;
    this.#firstVersionIndex = host.writeBuffer.active.versions.length;
    this.#versions = new VersionWriter(host);
  }

  get revision(): Revision {
    return this.#versions.revision;
  }

  get hasChanges(): boolean {
    return this.#versions.hasChanges;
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
    const visibleRevision = this.#versions.lastRevision;
    if (query.revision === undefined) return readRange(view, query, undefined, visibleRevision);
    checkReadable(query.revision, bounds);
    return readRange(view, query, query.revision, visibleRevision);
  }

  put(put: KeyPut): PutResult {
    assert(this.#isOpen, "a transaction is written to while it is open");
    const { view, writeBuffer } = this.#host;
    const found = view.find(put.key);
    this.#append(put.key, this.#versions.put(writeBuffer.active, put, found));
    return new LazyPutResult(view, found);
  }

  /**
   * Executes writes as long as they need at most `bytesMax` of memory beyond the values that the caller already holds.
   * @param deletions the deletions whose keys `findDeletions` has already looked up.
   * @returns for each write, how many keys it has changed; undefined when they are too large.
   */
  tryWrites(writes: readonly Write[], bytesMax: number, deletions?: Deletions): number[] | undefined {
    const { view } = this.#host;
    const counts: number[] = [];
    let bytes = 0;
    const deleteAll = (keys: Iterable<Uint8Array>): void => {
      const known = deletions?.get(counts.length);
      if (known !== undefined) {
        for (const found of known) {
          bytes += found.key.length + versionOverheadBytes;
          this.#append(found.key, this.#versions.delete(this.#host.writeBuffer.active, found.key, found));
        }
        return;
      }
      const keysToDelete: Uint8Array[] = [];
      for (const key of keys) {
        bytes += key.length + versionOverheadBytes;
        if (bytes > bytesMax) return;
        keysToDelete.push(key);
      }
      for (const key of keysToDelete) this.#delete(key);
    };
    for (const write of writes) {
      const before = this.#versions.rowId;
      switch (write.kind) {
        case "put":
          this.put(write);
          bytes += versionOverheadBytes;
          if (write.value === "keep")
            bytes += (this.#host.writeBuffer.active.versions.at(-1) as BufferedVersion).recordBytes;
          break;
        case "delete":
          deleteAll(write.range.kind === "key" ? [write.range.key] : view.keys(latin1SpanOf(write.range)));
          break;
        case "delete-leased":
          deleteAll(view.leasedKeys(write.lease, ""));
          break;
        case "next-revision":
          this.nextRevision();
          break;
        case "bucket":
          this.#bucketChanges.push(write);
          break;
        default:
          assertNever(write, "write");
      }
      if (bytes > bytesMax) return undefined;
      counts.push(this.#versions.rowId - before);
    }
    return counts;
  }

  deleteRange(range: KeyRange, options: { wantPrevious: boolean; previousBytesMax?: number }): DeleteResult {
    assert(this.#isOpen, "a transaction is written to while it is open");
    const { view } = this.#host;
    const previous: Uint8Array[] = [];
    const leases: { key: Uint8Array; lease: LeaseId }[] = [];
    // Collect the keys before deleting any, because a write invalidates the iterator.
    const keysToDelete = range.kind === "key" ? [range.key] : [...view.keys(latin1SpanOf(range))];
    let deleted = 0;
    let bytesLeft = options.wantPrevious ? (options.previousBytesMax ?? Infinity) : 0;
    for (const key of keysToDelete) {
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
    this.#versions.nextRevision();
  }

  commit(): Committed {
    const { versions } = this.#end();
    const revision = this.#versions.lastRevision;
    const changes: readonly (BufferedVersion & Change)[] = versions.slice(this.#firstVersionIndex);
    this.#host.finish({
      entry: this.#entry,
      revision,
      lastRowId: this.#versions.rowId,
      compact: this.#compact,
      bucketChanges: this.#bucketChanges,
      changes,
    });
    return { revision, changes };
  }

  abort(): void {
    const { versions } = this.#end();
    const { writeBuffer, recent } = this.#host;
    const undone: BufferedVersion[] = [];
    while (versions.length > this.#firstVersionIndex) undone.push(writeBuffer.undo());
    for (const { key, keyLatin1 } of undone) {
      const before = writeBuffer.newest(keyLatin1);
      if (before === undefined) recent.invalidate(key);
      else recent.update(key, before);
    }
    this.#host.finish(undefined);
  }

  #end() {
    assert(this.#isOpen, "a transaction ends once");
    this.#isOpen = false;
    return this.#host.writeBuffer.active;
  }

  /** Deletes a key and returns what it was; undefined when it did not exist. */
  #delete(key: Uint8Array): KeyState | undefined {
    const found = this.#host.view.find(key);
    if (found !== undefined) this.#append(key, this.#versions.delete(this.#host.writeBuffer.active, key, found));
    return found;
  }

  #append(key: Uint8Array, version: BufferedVersion): void {
    this.#host.writeBuffer.append(version);
    this.#host.recent.update(key, version);
  }
}
