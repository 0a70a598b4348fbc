import { assert, type LeaseId, type Revision, type Steps } from "@quorate/common";
import { KeyCountLog } from "./key-count-log.js";
import { Memtable, type MemtableKey, type BufferedVersion, type MemtableState, leasePrefix } from "./memtable.js";
import type { KeyIterator, OrderedKey } from "./sorted-key-index.js";
import type { Latin1Span } from "../record/key-range.js";
import type { PreviousRecordSource } from "../record/previous-record.js";
import { FlushBatchPool } from "../record/flush-batch.js";
import { countBefore } from "../record/count-before.js";

/** A memtable is sealed at this size, which bounds the time to index, encode or flush it. */
const memtableBytesMax = 8 * 1024 * 1024;
/** A flush takes no further memtable beyond this size. Larger flushes touch fewer pages per change, but take longer. */
const flushBytesMax = 24 * 1024 * 1024;
/** The number of versions that are indexed in one step. */
const indexedPerStep = 1024;

/**
 * The write buffer: all changes that have been applied but are not in the backend yet. It keeps apply from waiting for
 * disk writes, and lets one SQLite transaction cover many entries.
 *
 * As in an LSM tree, it is a list of memtables, newest last. Only the last one takes writes. A memtable stays readable
 * during its flush and is dropped when the backend has committed it, so every change is always in one of the two.
 */
export class WriteBuffer {
  /** The recent creations and deletions of keys, including some that have been flushed. */
  readonly counts: KeyCountLog;
  readonly #memtableBytesMax: number;
  readonly #flushBytesMax: number;
  readonly #memtableDependencies: Readonly<{ memory: FlushBatchPool; source: PreviousRecordSource }>;
  #memtables: Memtable[];

  /**
   * @param state the state of the backend.
   * @param options a memtable is sealed at half of `flushBytes` at the latest. `source` finds the records that changes
   * replaced.
   */
  constructor(state: MemtableState, { flushBytes, source }: { flushBytes: number; source: PreviousRecordSource }) {
    this.#memtableBytesMax = Math.min(memtableBytesMax, flushBytes / 2);
    this.#flushBytesMax = Math.min(flushBytesMax, Math.max(flushBytes, memtableBytesMax));
    this.counts = new KeyCountLog(state.revision);
    this.#memtableDependencies = { memory: new FlushBatchPool(), source };
    this.#memtables = [new Memtable(state, this.#memtableDependencies)];
  }

  /** The memtable that takes writes. */
  get active(): Memtable {
    return this.#memtables[this.#memtables.length - 1] as Memtable;
  }

  get bytes(): number {
    let bytes = 0;
    for (const memtable of this.#memtables) bytes += memtable.bytes;
    return bytes;
  }

  /** Oldest first. */
  get memtables(): readonly Memtable[] {
    return this.#memtables;
  }

  get isEmpty(): boolean {
    return this.#memtables.every((memtable) => memtable.isEmpty);
  }

  /** Adds a version that was created for the active memtable. */
  append(version: BufferedVersion): void {
    this.active.append(version);
    const { countDelta } = version;
    if (countDelta !== 0) this.counts.push(version.keyLatin1, version.revision, countDelta);
  }

  /** Removes the last version of the active memtable, for an abort. */
  undo(): BufferedVersion {
    const version = this.active.undo();
    if (version.countDelta !== 0) this.counts.pop();
    return version;
  }

  /** Seals the active memtable if it is full. Call it only between transactions. */
  sealIfFull(): void {
    this.counts.trim();
    if (this.active.bytes >= this.#memtableBytesMax) this.beginMemtable();
  }

  /** Seals the active memtable and starts a new one. */
  beginMemtable(): void {
    this.#memtables.push(new Memtable(this.active.state, this.#memtableDependencies));
  }

  /**
   * Selects the memtables for the next flush, oldest first and up to the size limit. Seals the active one if it is
   * included.
   */
  selectForFlush(): readonly Memtable[] {
    let bytes = 0;
    let count = 0;
    for (const memtable of this.#memtables) {
      if (bytes >= this.#flushBytesMax) break;
      bytes += memtable.bytes;
      count++;
    }
    if (count === this.#memtables.length) this.beginMemtable();
    assert(count < this.#memtables.length, "a layer is sealed before it is written");
    return this.#memtables.slice(0, count);
  }

  /** Drops the oldest memtables after their flush, and recycles the `batches` that carried them to the store thread. */
  dropOldest(memtables: readonly Memtable[], batches: readonly Uint8Array<ArrayBuffer>[]): void {
    this.#memtableDependencies.memory.recycle(batches);
    assert(memtables.length < this.#memtables.length, "the active layer stays");
    assert(this.#memtables[memtables.length - 1] === memtables[memtables.length - 1], "layers reach the body in order");
    this.#memtables = this.#memtables.slice(memtables.length);
    for (const memtable of memtables) memtable.clear();
  }

  /** Creates a memtable outside of the write buffer, for a part of a large transaction. */
  detachedMemtable(): Memtable {
    return new Memtable(this.active.state, this.#memtableDependencies);
  }

  /** Recycles the flush batches of a detached memtable after they have been written. */
  recycleBatches(batches: readonly Uint8Array<ArrayBuffer>[]): void {
    this.#memtableDependencies.memory.recycle(batches);
  }

  /** Frees the buffers that are pooled for future flush batches. */
  releaseMemory(): void {
    this.#memtableDependencies.memory.release();
  }

  /** The change with this row ID, if it is still buffered. */
  change(rowId: number): BufferedVersion | undefined {
    for (let i = this.#memtables.length - 1; i >= 0; i--) {
      const { versions } = this.#memtables[i] as Memtable;
      const [first] = versions;
      if (first !== undefined && first.rowId <= rowId) return versions[rowId - first.rowId];
    }
    return undefined;
  }

  /** The changes after a row ID: as many as fit into `bytesMax`, but at least one. */
  changesAfter(rowId: number, bytesMax: number): BufferedVersion[] {
    const changes: BufferedVersion[] = [];
    let bytes = 0;
    for (const { versions } of this.#memtables) {
      const [first] = versions;
      if (first === undefined) continue;
      for (let i = Math.max(0, rowId + 1 - first.rowId); i < versions.length; i++) {
        const version = versions[i] as BufferedVersion;
        bytes += version.recordBytes;
        if (bytes > bytesMax && changes.length > 0) return changes;
        changes.push(version);
      }
    }
    return changes;
  }

  /** The last row ID of each sealed memtable that ends at or after `rowId`. */
  sealedEndsFrom(rowId: number): number[] {
    const ends: number[] = [];
    for (const { state } of this.#memtables) if (state.lastRowId >= rowId) ends.push(state.lastRowId);
    ends.pop(); // The active memtable is not sealed.
    return ends;
  }

  /** True when `indexBacklog` has work to do. */
  get hasIndexBacklog(): boolean {
    for (const memtable of this.#memtables) if (memtable.unindexedCount > indexedPerStep) return true;
    return false;
  }

  /**
   * Indexes a backlog of versions in steps, which the next lookup would do all at once. It ends however fast new ones
   * arrive.
   */
  *indexBacklog(): Steps<void> {
    for (const memtable of [...this.#memtables]) {
      for (
        let left = memtable.unindexedCount;
        Math.min(left, memtable.unindexedCount) > indexedPerStep;
        left -= indexedPerStep
      ) {
        memtable.indexVersions(indexedPerStep);
        yield;
      }
    }
  }

  /** The newest buffered version of a key. */
  newest(key: string): BufferedVersion | undefined {
    for (let i = this.#memtables.length - 1; i >= 0; i--) {
      const version = (this.#memtables[i] as Memtable).newest(key);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /** The newest buffered version of a key as of a revision. */
  at(key: string, revision: Revision): BufferedVersion | undefined {
    for (let i = this.#memtables.length - 1; i >= 0; i--) {
      const memtable = this.#memtables[i] as Memtable;
      const [first] = memtable.versions;
      if (first === undefined || first.revision > revision) continue;
      const version = atRevision(memtable.newest(key), revision);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /**
   * Newest versions of the keys in a span as of a revision (undefined: newest of all), deletions included, in key order. Keys without
   * a version at that revision are left out.
   */
  *walk(span: Latin1Span, revision: Revision | undefined): Generator<BufferedVersion> {
    const walks: KeyIterator<MemtableKey>[] = [];
    for (let i = this.#memtables.length - 1; i >= 0; i--) {
      const memtable = this.#memtables[i] as Memtable;
      if (revision !== undefined && (memtable.versions[0]?.revision ?? 0) > revision) continue;
      const walk = memtable.walk(span);
      if (walk.current !== undefined) walks.push(walk);
    }
    for (;;) {
      const key = smallestKey(walks);
      if (key === undefined) return;
      const version = advancePastKey(walks, key, revision);
      if (version !== undefined) yield version;
    }
  }

  /** The keys from `from` on that were put with a lease, in order. Later changes may have detached them. */
  *leasedKeys(lease: LeaseId, from: string): Generator<string, undefined> {
    const prefix = leasePrefix(lease);
    const span = { start: prefix + from, end: `${prefix}\u0100` };
    const walks = this.#memtables.map((memtable) => memtable.walkLeased(span));
    for (let key = smallestKey(walks); key !== undefined; key = smallestKey(walks)) {
      for (const walk of walks) if (walk.current?.key === key) walk.step();
      yield key.slice(prefix.length);
    }
  }

  /** True if no key of the span has a buffered change. */
  isEmptyIn(span: Latin1Span): boolean {
    for (const memtable of this.#memtables) if (memtable.walk(span).current !== undefined) return false;
    return true;
  }

  /** The net change that the write buffer makes to the backend's number of keys in a span. */
  countDelta(span: Latin1Span): number {
    let change = 0;
    for (const memtable of this.#memtables) change += memtable.countDelta(span);
    return change;
  }

  /** All buffered changes from revision `from` on, in order. */
  *changesFrom(from: Revision): Generator<BufferedVersion, undefined> {
    for (const memtable of this.#memtables) {
      const { versions } = memtable;
      if (versions.length === 0 || (versions[versions.length - 1] as BufferedVersion).revision < from) continue;
      for (let i = firstOfRevision(versions, from); i < versions.length; i++) yield versions[i] as BufferedVersion;
    }
  }
}

function smallestKey(walks: readonly KeyIterator<OrderedKey>[]): string | undefined {
  let smallest: string | undefined;
  for (const { current } of walks) {
    if (current !== undefined && (smallest === undefined || current.key < smallest)) smallest = current.key;
  }
  return smallest;
}

/**
 * Advances all walks past `key`, and returns its newest version as of `revision`. `walks` has the newest memtable
 * first.
 */
function advancePastKey(
  walks: readonly KeyIterator<MemtableKey>[],
  key: string,
  revision: Revision | undefined,
): BufferedVersion | undefined {
  let version: BufferedVersion | undefined;
  for (const walk of walks) {
    const { current } = walk;
    if (current?.key !== key) continue;
    walk.step();
    version ??= revision === undefined ? current.newest : atRevision(current.newest, revision);
  }
  return version;
}

function atRevision(newest: BufferedVersion | undefined, revision: Revision): BufferedVersion | undefined {
  let version = newest;
  while (version !== undefined && version.revision > revision) version = version.older;
  return version;
}

/** The index of the first change at or after a revision. */
function firstOfRevision(log: readonly BufferedVersion[], revision: Revision): number {
  return countBefore(log, (version) => version.revision < revision);
}
