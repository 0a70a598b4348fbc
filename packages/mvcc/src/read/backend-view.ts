import { free, giveAway, type LeaseId, type Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BlockCache } from "../cache/block-cache.js";
import type { Partitions } from "../backend/format/partitions.js";
import type { KeyVolume } from "../mvcc.js";
import type { BackendKey, BackendReader, BackendRow } from "../backend/query/reader.js";
import { rowIdOfRevision } from "../backend/query/row-id-search.js";
import type { KeyCountLog } from "../write-buffer/key-count-log.js";
import { isPlaceholder, rowIdOfPlaceholder } from "../backend/query/large-records.js";
import { bytesFromLatin1, latin1FromBytes, spanAfter, spanContains, type Latin1Span } from "../record/key-range.js";
import { InFlightRecords } from "../cache/in-flight-records.js";
import {
  encodeKeyRecord,
  type KeyState,
  keyEndOf,
  keyLatin1Of,
  modRevisionOf,
  withoutValue,
} from "../record/record.js";
import { PartitionChecks } from "./partition-checks.js";
import { type KeyLocation, mergeByKey, type StoredKey } from "./record-location.js";

/** The target size of one read from the backend, which takes a few milliseconds. */
const chunkBytes = 2 * 1024 * 1024;

/** The cost of a count within a partition, in rows read. It is low because a count only walks keys. */
const rowsOfCount = 16;

/** The maximum rows in a chunk, and the minimum fraction of a chunk that one query reads. */
const chunkRowsMax = 512;
const chunkShareMin = 1 / 16;

/** Bounds on the cost of counting one history row, in bytes of work. */
const rowBytesMin = 256;
const rowBytesMax = 1024;

/**
 * A search for deleted keys examines at most this many entries at a time. It uses the count log, which has the recent
 * creations and deletions in memory, or the sparse index, which has all deletions and every eighth version of a key.
 */
const deletionSearchRowsMax = 1024;

/** How much of a span is read. */
export type ReadLimits = Readonly<{ limit: number; bytesMax: number }>;

/**
 * One item of a walk over a span: a record, or only the key if it does not exist at the revision. Yielding absent keys
 * too lets the caller bound its work and resume after them.
 */
export type RecordOrAbsentKey = Uint8Array | string;

/** How a span is walked. `rows`: about how many are read at first. `keysOnly`: records come without values. */
export type WalkOptions = Readonly<{ rows: number; keysOnly: boolean }>;

/**
 * A key that may have been deleted since a revision. `rowId`, if known, is the row of its first sparse index entry after
 * that.
 */
type DeletedKey = Readonly<{ key: string; rowId?: number }>;

/**
 * Reads the SQLite backend as of the last confirmed flush, without the write buffer.
 *
 * The key space is divided into partitions of up to 512 keys with stored counts. A count therefore sums whole
 * partitions and scans at most two. A range reads partition by partition, from cached blocks where possible. A read at
 * a past revision starts from the latest state, follows each newer key's chain of superseded rows, and adds the keys
 * that have been deleted since.
 */
export class BackendView {
  readonly #reader: BackendReader;
  readonly #partitions: Partitions;
  readonly #partitionChecks: PartitionChecks;
  readonly #blocks: BlockCache;
  readonly #counts: KeyCountLog;
  readonly #inFlight = new InFlightRecords();
  readonly #slab = new ByteSlab();
  /** Caches the last lookup in the file. It is valid while `lastRowId` is unchanged. */
  #lastLookup: Readonly<{ key: string; lastRowId: number; found: KeyState | undefined }> = {
    key: "",
    lastRowId: -1,
    found: undefined,
  };
  /** The last revision in the backend. */
  revision: Revision;
  /** The last row ID in the backend. */
  lastRowId: number;
  /** Bytes of the file for each record in it, before compression. */
  averageRecordBytes = 1;

  constructor(
    parts: { reader: BackendReader; partitions: Partitions; blocks: BlockCache; counts: KeyCountLog },
    state: { revision: Revision; lastRowId: number },
  ) {
    this.#reader = parts.reader;
    this.#partitions = parts.partitions;
    this.#partitionChecks = new PartitionChecks(parts.partitions, parts.reader);
    this.#blocks = parts.blocks;
    this.#counts = parts.counts;
    this.revision = state.revision;
    this.lastRowId = state.lastRowId;
  }

  /** Bytes of all records that were read one at a time. */
  get recordBytesRead(): number {
    return this.#reader.recordBytesRead;
  }

  /** @see BackendReader.lookups */
  get queryCounts(): Readonly<Pick<BackendReader, "lookups" | "scannedRows">> {
    return this.#reader;
  }

  /** The newest state of a key. */
  find(key: Uint8Array): KeyState | undefined {
    const keyLatin1 = latin1FromBytes(key);
    // A transaction often compares a key and then writes it, which repeats the lookup.
    const { lastRowId } = this;
    if (this.#lastLookup.key !== keyLatin1 || this.#lastLookup.lastRowId !== lastRowId) {
      this.#lastLookup = { key: keyLatin1, lastRowId, found: this.#meta(key, keyLatin1) };
    }
    return this.#lastLookup.found;
  }

  #meta(key: Uint8Array, keyLatin1: string): KeyState | undefined {
    const found = this.#reader.meta(key);
    if (found === undefined) this.#partitionChecks.verify(this.#partitions.find(keyLatin1));
    return found;
  }

  /** The record with a row ID that was just looked up. */
  record(rowId: number): Uint8Array {
    return this.#reader.record(rowId);
  }

  /** The latest record of a key. */
  latestOf(key: Uint8Array): Uint8Array | undefined {
    const keyLatin1 = latin1FromBytes(key);
    const partitionIndex = this.#partitions.find(keyLatin1);
    const record = this.#latestIn(partitionIndex, key, keyLatin1);
    if (record === undefined) this.#partitionChecks.verify(partitionIndex);
    return record;
  }

  #latestIn(partitionIndex: number, key: Uint8Array, keyLatin1: string): Uint8Array | undefined {
    const found = this.#blocks.find(partitionIndex, key, keyLatin1);
    if (found !== null) return found;
    if (!this.#blocks.isUncacheable(partitionIndex)) return this.#reader.latestOf(key);
    const rowId = this.#reader.meta(key)?.rowId;
    return rowId === undefined ? undefined : this.#blocks.largeRecord(rowId);
  }

  /** The row ID of the first change at or after a revision, or `lastRowId + 1` if there is none. */
  rowIdOf(revision: Revision): number {
    const end = { lastRowId: this.lastRowId, lastRevision: this.revision };
    return rowIdOfRevision(end, revision, (rowId) => this.#reader.probeRevision(rowId));
  }

  /**
   * A key's record as of an uncompacted revision. It follows `previous` links from the first sparse index entry after
   * that revision.
   */
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined {
    const latest = this.#meta(key, latin1FromBytes(key));
    if (latest !== undefined && latest.revision <= revision) return this.record(latest.rowId);
    return this.#recordOf(key, this.#rowAt(key, latest?.rowId ?? 0, revision));
  }

  #recordOf(key: Uint8Array, row: BackendRow | undefined): Uint8Array | undefined {
    return row === undefined ? undefined : this.#reader.recordOf(key, row.rowId);
  }

  /** The row of a key as of a revision. `latestRowId` is its latest row, or 0. */
  #rowAt(key: Uint8Array, latestRowId: number, revision: Revision): BackendRow | undefined {
    const row = this.#rowBefore(this.#reader.sparseIndexEntryAfter(key, revision) ?? latestRowId, revision);
    // Any later row leads to the right one, unless the key was deleted in between.
    if (row === undefined) this.#reader.verifySparseIndexEntryAfter(key, revision);
    return row;
  }

  #rowBefore(from: number, revision: Revision): BackendRow | undefined {
    for (let rowId = from; rowId !== 0;) {
      const row = this.#reader.row(rowId);
      // A missing row was removed by a compaction, so the key was deleted or is not visible at this revision.
      if (row === undefined) return undefined;
      if (row.revision <= revision) return row.isDeletion ? undefined : row;
      rowId = row.previous;
    }
    return undefined;
  }

  /** Appends the first records of a span to `records`, in whole chunks, until they reach `bytesMax`. */
  first(records: Uint8Array[], span: Latin1Span, limits: ReadLimits): void {
    const { limit, bytesMax } = limits;
    let bytes = 0;
    for (const chunk of this.#chunks(span, limit, limit)) {
      for (const record of chunk) {
        records.push(record);
        bytes += record.length;
      }
      if (bytes >= bytesMax) return;
    }
  }

  /** The keys of a span in order, as of a revision. */
  *walk(span: Latin1Span, revision: Revision | undefined, options: WalkOptions): Generator<RecordOrAbsentKey> {
    const latest = options.keysOnly ? this.#latestKeys(span, options.rows) : this.#latest(span, options);
    if (revision === undefined || revision >= this.revision) {
      yield* latest;
      return;
    }
    /** The key's record as of `revision`, or only the key if it did not exist then. */
    const older = ({ key, rowId }: DeletedKey): RecordOrAbsentKey => {
      const bytes = bytesFromLatin1(key);
      const record =
        rowId === undefined ? this.recordAt(bytes, revision) : this.#recordOf(bytes, this.#rowBefore(rowId, revision));
      if (record === undefined) return key;
      return options.keysOnly ? withoutValue(this.#slab, record) : record;
    };
    const deletedKeys = this.#deletedAfter(span, revision);
    let deleted = deletedKeys.next();
    for (const record of latest) {
      const key = keyLatin1Of(record);
      for (; !deleted.done && deleted.value.key < key; deleted = deletedKeys.next()) yield older(deleted.value);
      if (!deleted.done && deleted.value.key === key) deleted = deletedKeys.next();
      if (modRevisionOf(record) <= revision) yield record;
      else {
        free(record);
        yield older({ key });
      }
    }
    for (; !deleted.done; deleted = deletedKeys.next()) yield older(deleted.value);
  }

  /** Like `walk`, but yields row IDs instead of reading the records. */
  *locate(span: Latin1Span, revision: Revision | undefined, rows: number): Generator<KeyLocation> {
    if (revision === undefined || revision >= this.revision) return yield* this.keys(span, rows);
    for (const found of mergeByKey(this.keys(span, rows), this.#deletedAfter(span, revision))) {
      if ("modRevision" in found && found.modRevision <= revision) yield found;
      else {
        const { key, rowId = 0 } = found;
        const row = this.#rowAt(bytesFromLatin1(key), rowId, revision);
        yield row === undefined ? { key, record: undefined } : { key, rowId: row.rowId, modRevision: row.revision };
      }
    }
  }

  /** @throws MvccError "mvcc/corrupt" unless this is the record that `locate` has named. */
  verifyLocated(record: Uint8Array, located: StoredKey): void {
    this.#reader.verifyLocated(record, located);
  }

  /** About how many keys a span has. A long one is estimated without reading. */
  estimateCount(span: Latin1Span): number {
    const partitions = this.#partitions;
    const first = partitions.find(span.start);
    const last = span.end === undefined ? partitions.length : partitions.find(span.end);
    return last > first + 1 ? partitions.sum(first, last) : this.#reader.count(span);
  }

  /** The current keys of a span with their metadata, in order. */
  keys(span: Latin1Span, rows: number): Generator<BackendKey> {
    return inChunks(span.start, rows, (start, limit) => {
      this.#partitionChecks.verifyScan(start, span.end, limit);
      return this.#reader.keys({ start, end: span.end }, limit);
    });
  }

  /** As `keys`: those from `from` on that are attached to a lease. */
  leasedKeys(lease: LeaseId, from: string, rows: number): Generator<BackendKey> {
    return inChunks(from, rows, (start, limit) => this.#reader.leasedKeys(lease, start, limit));
  }

  /**
   * Exact for the partitions at both ends. In between, each partition's start key serves as a sample of its key length.
   */
  volume({ start, end }: Latin1Span): KeyVolume {
    const partitions = this.#partitions;
    const first = partitions.find(start) + 1;
    const last = end === undefined ? partitions.length - 1 : partitions.find(end);
    if (first >= last) return this.#reader.volume({ start, end });
    const before = this.#reader.volume({ start, end: partitions.keyAt(first) });
    const after = this.#reader.volume({ start: partitions.keyAt(last), end });
    let bytes = before.bytes + after.bytes;
    for (let partitionIndex = first; partitionIndex < last; partitionIndex++)
      bytes += partitions.countAt(partitionIndex) * partitions.keyAt(partitionIndex).length;
    return { keys: before.keys + partitions.sum(first, last) + after.keys, bytes };
  }

  leaseVolume(lease: LeaseId): KeyVolume {
    return this.#reader.leaseVolume(lease);
  }

  /** A key a few hundred keys before `end`, or "" when there are fewer. */
  approximateKeyBefore(end: string | undefined): string {
    const partitionIndex = end === undefined ? this.#partitions.length - 1 : this.#partitions.find(end);
    return this.#partitions.keyAt(Math.max(partitionIndex - 1, 0));
  }

  /** Sums the stored counts of whole partitions, and counts keys only in the two at the ends. */
  count(span: Latin1Span): number {
    const partitions = this.#partitions;
    const first = partitions.find(span.start);
    const last = span.end === undefined ? partitions.length : partitions.find(span.end);
    if (first === last) return this.#countPart(first, span);
    let from = first;
    let count = 0;
    if (span.start > partitions.keyAt(first)) {
      from = first + 1;
      count += this.#countPart(first, { start: span.start, end: this.#partitionEnd(first) });
    }
    if (last < partitions.length && span.end !== undefined && partitions.keyAt(last) < span.end) {
      count += this.#countPart(last, { start: partitions.keyAt(last), end: span.end });
    }
    return count + partitions.sum(from, last);
  }

  /**
   * The net change in a span's number of keys over the history rows `from` to `to`.
   * It yields the bytes that it has read, and may be continued after a flush.
   */
  *changeSince(span: Latin1Span, from: number, to: number): Generator<number, number> {
    let change = 0;
    const rows = rowsOfSize(this.averageRecordBytes);
    for (let rowId = from; rowId <= to; rowId += rows) {
      let bytes = this.recordBytesRead;
      for (const row of this.#reader.countChanges(rowId, Math.min(rowId + rows - 1, to))) {
        if (spanContains(span, row.key)) change += row.change;
        if (this.recordBytesRead === bytes) continue;
        yield this.recordBytesRead - bytes;
        bytes = this.recordBytesRead;
      }
      yield rows * Math.min(Math.max(this.averageRecordBytes, rowBytesMin), rowBytesMax);
    }
    return change;
  }

  /** Keys of the span that were deleted after a revision, in order; some that were not may be among them. */
  *#deletedAfter(span: Latin1Span, revision: Revision): Generator<DeletedKey> {
    if (this.#counts.covers(revision) && this.#counts.sizeAfter(revision) <= deletionSearchRowsMax) {
      for (const key of this.#counts.deletedAfter(span, revision)) yield { key };
      return;
    }
    const after = { revision, rowId: this.rowIdOf((revision + 1) as Revision) };
    // Any number of older index entries may precede the next match. Yielding a key among them lets the caller pause.
    for (let rest: Latin1Span | undefined = span; rest !== undefined;) {
      const stop = this.#reader.sparseIndexKeyAfter(rest, deletionSearchRowsMax);
      const end = stop ?? span.end;
      let entry = this.#reader.nextInSparseIndex({ start: rest.start, end }, after);
      while (entry !== undefined) {
        yield entry;
        entry = this.#reader.nextInSparseIndex({ start: `${entry.key}\0`, end }, after);
      }
      if (stop === undefined) return;
      yield { key: stop };
      rest = spanAfter(span, stop);
    }
  }

  *#latestKeys(span: Latin1Span, rows: number): Generator<Uint8Array> {
    for (const found of this.keys(span, rows)) yield encodeKeyRecord(this.#slab, found.key, found);
  }

  *#latest(span: Latin1Span, options: WalkOptions): Generator<Uint8Array> {
    for (const chunk of this.#chunks(span, Number.POSITIVE_INFINITY, options.rows)) yield* chunk;
  }

  /**
   * Yields the first `limit` records of a span in chunks. A partition that lies within the span is read completely and
   * cached as a block. A partly covered one comes from its block if it has one, or else from SQL; the cache assumes
   * that half of it is needed. `hint` is the expected total number of records. A chunk with large records is yielded
   * one record at a time, so that each is read only when it is needed.
   */
  *#chunks(span: Latin1Span, limit: number, hint: number): Generator<Uint8Array[]> {
    const partitions = this.#partitions;
    let { start } = span;
    let left = limit;
    let rowsMax = rowsOfSize(this.averageRecordBytes);
    for (let partitionIndex = partitions.find(start); partitionIndex < partitions.length && left > 0;) {
      this.#partitionChecks.verify(partitionIndex);
      const partitionEnd = this.#partitionEnd(partitionIndex);
      const isLast = partitionEnd === undefined || (span.end !== undefined && span.end <= partitionEnd);
      const count = partitions.countAt(partitionIndex);
      const isWholePartition =
        start <= partitions.keyAt(partitionIndex) && !isLast && count <= Math.min(left, hint, rowsMax);
      const block = isWholePartition
        ? this.#blocks.forWholeRead(partitionIndex)
        : count <= rowsMax
          ? this.#blocks.forPartialRead(partitionIndex, Math.min(left, Math.ceil(count / 2)))
          : undefined;
      let chunk: Uint8Array[] = [];
      let isTruncated = false;
      let hasPlaceholders = false;
      if (block !== undefined) {
        const from = isWholePartition ? 0 : block.lowerBound(start);
        const to = isWholePartition || span.end === undefined ? block.length : block.lowerBound(span.end);
        chunk = block.records(from, Math.min(to, from + left));
      } else if (count > 0) {
        const rows = Math.min(left, count, rowsMax, Math.max(hint, Math.ceil(rowsMax * chunkShareMin)));
        const found = this.#reader.latest({ start, end: isLast ? span.end : partitionEnd }, rows);
        chunk = found.records(0, rows);
        hasPlaceholders = found.hasPlaceholders;
        isTruncated = chunk.length === rows && rows < Math.min(left, count);
        rowsMax = Math.min(rowsMax, rowsOfSize(averageOf(chunk)));
      }
      let last = chunk[chunk.length - 1];
      if (hasPlaceholders) {
        for (const record of chunk) {
          const fullRecord = this.#resolvePlaceholder(record);
          this.#reader.verifyInSpan(fullRecord, span);
          // The consumer may free the record.
          if (isTruncated && record === last) last = Uint8Array.from(fullRecord.subarray(0, keyEndOf(fullRecord)));
          yield [fullRecord];
        }
      } else if (chunk.length > 0) yield chunk;
      left -= chunk.length;
      if (isTruncated) start = `${keyLatin1Of(last as Uint8Array)}\0`;
      else if (isLast) return;
      else {
        start = partitionEnd;
        partitionIndex++;
      }
    }
  }

  /** Resolves a placeholder to its large record, for use by one response. Other records are returned unchanged. */
  #resolvePlaceholder(record: Uint8Array): Uint8Array {
    if (!isPlaceholder(record)) return record;
    const rowId = rowIdOfPlaceholder(record);
    const cached = this.#blocks.cachedLargeRecord(rowId);
    if (cached !== undefined) return cached;
    const shared = this.#inFlight.find(rowId);
    if (shared !== undefined) return giveAway(shared);
    const read = giveAway(this.#reader.record(rowId));
    this.#inFlight.add(rowId, read);
    return read;
  }

  #countPart(partitionIndex: number, span: Latin1Span): number {
    if (this.#partitions.countAt(partitionIndex) === 0) return 0;
    this.#partitionChecks.verify(partitionIndex);
    const block = this.#blocks.forPartialRead(partitionIndex, rowsOfCount);
    if (block === undefined) return this.#reader.count(span);
    const to = span.end === undefined ? block.length : block.lowerBound(span.end);
    return to - block.lowerBound(span.start);
  }

  #partitionEnd(partitionIndex: number): string | undefined {
    return partitionIndex + 1 < this.#partitions.length ? this.#partitions.keyAt(partitionIndex + 1) : undefined;
  }
}

/** The number of rows of this size in one chunk. */
function rowsOfSize(bytes: number): number {
  return Math.min(Math.max(Math.floor(chunkBytes / bytes), 1), chunkRowsMax);
}

function averageOf(records: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const record of records) bytes += record.length;
  return bytes / Math.max(records.length, 1) + 1;
}

/** Keys from `from` on, read in chunks that grow from `firstRows` as long as the keys are short. */
function* inChunks(
  from: string,
  firstRows: number,
  read: (start: string, limit: number) => Iterable<BackendKey>,
): Generator<BackendKey> {
  let start = from;
  for (let rows = Math.min(firstRows, chunkRowsMax); ;) {
    let [count, bytes, last] = [0, 0, ""];
    for (const found of read(start, rows)) {
      count++;
      bytes += found.key.length;
      last = found.key;
      yield found;
    }
    if (count < rows) return;
    start = `${last}\0`;
    rows = Math.min(rows * 4, rowsOfSize(bytes / count));
  }
}
