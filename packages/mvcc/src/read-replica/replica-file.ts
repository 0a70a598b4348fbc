import type { Clock, LogIndex, Revision, Term } from "@quorate/common";
import { threadId } from "node:worker_threads";
import { BlockCache } from "../cache/block-cache.js";
import { BlockFile, blockFileBytesMax } from "../cache/block-file.js";
import { readPartitions, readState } from "../backend/format/backend-state.js";
import { Partitions } from "../backend/format/partitions.js";
import { BackendReader } from "../backend/query/reader.js";
import { openForReading } from "../backend/format/schema.js";
import { BackendView } from "../read/backend-view.js";
import { WriteBuffer } from "../write-buffer/write-buffer.js";
import { BufferedVersion } from "../write-buffer/memtable.js";
import type { RangeQuery, RangeResult } from "../mvcc.js";
import { checkReadable, type ReadBounds, readRange } from "../read/range.js";
import { recordsNeeded } from "../read/filter-and-sort.js";
import { latin1SpanOf } from "../record/key-range.js";
import { noPreviousRecords } from "../record/previous-record.js";
import { ReadView } from "../read/read-view.js";
import { RecentKeys } from "../cache/recent-keys.js";
import { parseRecord } from "../record/record.js";
import { FlushBatchCursor } from "../record/flush-batch.js";
import type { FlushUpdate, ReplicaUpdate } from "./replica-update.js";

/**
 * The share of a key partition that must be read in parts before its records are cached as one block. No thread
 * prefetches blocks for a replica, so it builds one earlier than the store does. A partial read costs about a hundredth
 * of building one.
 */
const loadThreshold = 1 / 4;
/** A replica never flushes, so its memtables need no applied entry. */
const noEntry = { index: 0 as LogIndex, term: 0 as Term };

/**
 * The state of a read replica, which serves ranges in another thread, for one database file: its own connection and
 * caches, and a copy of the store's write buffer.
 */
export class ReplicaFile {
  readonly #reader: BackendReader;
  readonly #partitions: Partitions;
  readonly #blocks: BlockCache;
  readonly #writeBuffer: WriteBuffer;
  readonly #recent: RecentKeys;
  readonly #view: ReadView;
  #bounds: ReadBounds;
  #lastRowId: number;

  /** @throws MvccError when the file can not be opened. */
  constructor(options: { path: string; cacheBytes: number }, ports: { clock: Clock }) {
    const { path, cacheBytes } = options;
    const db = openForReading({ path, cacheBytes: Math.floor(cacheBytes / 8) });
    this.#recent = new RecentKeys(Math.floor((cacheBytes * 3) / 8));
    this.#reader = new BackendReader(db);
    const state = readState(db);
    const { lastRowId } = state;
    const revision = state.revision as Revision;
    this.#partitions = new Partitions(readPartitions(db));
    const blocks = new BlockFile(
      { path: `${path}.blocks-${threadId}.quorate-tmp`, bytesMax: blockFileBytesMax },
      ports,
    );
    const file = { partitions: this.#partitions, reader: this.#reader, file: blocks };
    this.#blocks = new BlockCache(file, { bytesMax: Math.floor(cacheBytes / 2), lastRowId, loadThreshold });
    const initialState = { applied: noEntry, revision, compacted: undefined, lastRowId };
    this.#writeBuffer = new WriteBuffer(initialState, { flushBytes: 0, source: noPreviousRecords });
    const parts = {
      reader: this.#reader,
      partitions: this.#partitions,
      blocks: this.#blocks,
      counts: this.#writeBuffer.counts,
    };
    const backend = new BackendView(parts, { revision, lastRowId });
    this.#view = new ReadView({ writeBuffer: this.#writeBuffer, recent: this.#recent, backend });
    this.#bounds = { current: revision, compacted: undefined };
    this.#lastRowId = lastRowId;
    this.releaseSnapshot();
  }

  get lastRowId(): number {
    return this.#lastRowId;
  }

  /** The last change that was found in the file. */
  get flushedRowId(): number {
    return this.#view.backend.lastRowId;
  }

  /**
   * Applies an update. Parts of it may be known already, because several requests can be in flight.
   * @returns false if the update is incomplete, or does not continue this state because it was requested for an earlier
   * one.
   */
  applyUpdate(update: ReplicaUpdate): boolean {
    const flushes = (update.flushes ?? []).filter(({ lastRowId }) => lastRowId > this.flushedRowId);
    const [first, last] = [flushes[0], flushes.at(-1)];
    if (first !== undefined && first.fromRowId !== this.flushedRowId) return false;
    if (update.firstRowId > this.#lastRowId + 1) {
      if (last?.lastRowId !== update.firstRowId - 1) return false;
      this.#skip(last);
    }
    const ends = new Set([...update.memtableEnds, ...flushes.map(({ lastRowId }) => lastRowId)]);
    this.#append(update, ends);
    for (const flush of flushes) this.#applyFlush(flush);
    this.#bounds = { current: update.revision, compacted: update.compacted };
    this.#view.backend.averageRecordBytes = update.averageRecordBytes;
    this.#writeBuffer.counts.trim();
    this.#recent.trim();
    return update.isComplete;
  }

  /**
   * Opens a SQLite snapshot for reads, until `releaseSnapshot`. @returns false if the file has a flush that the replica
   * has not received yet.
   */
  openSnapshot(): boolean {
    this.#reader.refresh();
    const { lastRowId, compacted } = this.#reader.bounds();
    if (lastRowId !== this.flushedRowId) {
      this.releaseSnapshot();
      return false;
    }
    // A compaction may have removed rows from the file since the update was created.
    if ((compacted ?? -1) > (this.#bounds.compacted ?? -1)) this.#bounds = { ...this.#bounds, compacted };
    return true;
  }

  /** Releases the SQLite snapshot, which would otherwise block checkpoints. */
  releaseSnapshot(): void {
    this.#reader.rest();
  }

  /** Whether a range probably reads more than `bytes`. Keys are counted only if its limit does not settle that. */
  isLargerThan(query: RangeQuery, bytes: number): boolean {
    if (query.range.kind === "key" || query.countOnly === true) return false;
    const records = bytes / this.#view.backend.averageRecordBytes;
    return recordsNeeded(query) > records && this.#view.count(latin1SpanOf(query.range)) > records;
  }

  /** @throws MvccError as `Mvcc.range`. */
  range(query: RangeQuery): RangeResult {
    const { revision } = query;
    const { current } = this.#bounds;
    if (revision !== undefined) checkReadable(revision, this.#bounds);
    return readRange(this.#view, query, revision === current ? undefined : revision, current);
  }

  close(): void {
    this.#blocks.close();
    this.#reader.close();
  }

  /** Skips changes that were flushed before the replica received them. It reads them from the file. */
  #skip({ lastRowId, revision }: FlushUpdate): void {
    this.#sealMemtable();
    this.#lastRowId = lastRowId;
    this.#recent.clear(lastRowId);
    this.#writeBuffer.counts.restart(revision as Revision);
  }

  /** Seals the active memtable at the same change as the store did. */
  #sealMemtable(): void {
    const { active } = this.#writeBuffer;
    if (active.isEmpty) return;
    active.state = { ...active.state, lastRowId: this.#lastRowId };
    this.#writeBuffer.beginMemtable();
  }

  /** Buffers the changes of an update that are new. A memtable is sealed after each row ID in `ends`. */
  #append({ batch, firstRowId }: ReplicaUpdate, ends: ReadonlySet<number>): void {
    const changes = new FlushBatchCursor([new Uint8Array(batch)]); // Copied, so that the rest of the message can be freed.
    for (let index = this.#lastRowId + 1 - firstRowId; index < changes.length; index++) {
      if (ends.has(this.#lastRowId)) this.#sealMemtable();
      changes.moveTo(index);
      const version = versionOf(this.#writeBuffer, changes, firstRowId + index);
      this.#writeBuffer.append(version);
      this.#recent.update(version.key, version);
      this.#lastRowId = firstRowId + index;
    }
    if (ends.has(this.#lastRowId)) this.#sealMemtable();
  }

  #applyFlush({ lastRowId, revision, partitionEdits }: FlushUpdate): void {
    this.#blocks.apply(partitionEdits, lastRowId);
    this.#partitions.apply(partitionEdits);
    this.#view.backend.revision = revision as Revision;
    this.#view.backend.lastRowId = lastRowId;
    const written = this.#writeBuffer.memtables.filter(
      (memtable, i, all) => i < all.length - 1 && memtable.state.lastRowId <= lastRowId,
    );
    if (written.length > 0) this.#writeBuffer.dropOldest(written, []);
  }
}

/** Decodes the current change into a version for the replica's write buffer. */
function versionOf(writeBuffer: WriteBuffer, changes: FlushBatchCursor, rowId: number): BufferedVersion {
  const { batch, recordStart, recordEnd, sub, main, previous } = changes;
  const { createRevision, version, lease } = parseRecord(batch, recordStart, recordEnd);
  return new BufferedVersion(
    writeBuffer.active,
    batch,
    recordStart,
    recordEnd,
    main as Revision,
    sub,
    rowId,
    previous,
    createRevision,
    version,
    lease,
    undefined,
  );
}
