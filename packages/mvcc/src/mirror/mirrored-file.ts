import type { Clock, LogIndex, Revision, Term } from "@quorate/common";
import { threadId } from "node:worker_threads";
import { BlockCache } from "../cache/block-cache.js";
import { BlockFile, blockFileBytesMax } from "../cache/block-file.js";
import { readFences, readState } from "../body/format/body-state.js";
import { Fences } from "../body/format/fences.js";
import { BodyReader } from "../body/query/reader.js";
import { openForReading } from "../body/format/schema.js";
import { BodyView } from "../read/body-view.js";
import { Head } from "../head/head.js";
import { HeadVersion } from "../head/head-layer.js";
import type { RangeQuery, RangeResult } from "../mvcc.js";
import { checkReadable, type ReadBounds, readRange } from "../read/range.js";
import { recordsNeeded } from "../read/arrange.js";
import { textSpanOf } from "../record/key-range.js";
import { ReadView } from "../read/read-view.js";
import { RecentKeys } from "../cache/recent-keys.js";
import { parseRecord } from "../record/record.js";
import { PackedChanges } from "../record/run.js";
import type { FlushNews, StoreNews } from "./news.js";

/**
 * No thread prefetches blocks for a replica, so it builds one after fewer partial reads. Each of those costs about a
 * hundredth of that.
 */
const worthLoading = 1 / 4;
/** A replica never flushes, so its memtables need no applied entry. */
const noEntry = { index: 0 as LogIndex, term: 0 as Term };

/**
 * The state of a read replica for one database file: its own connection and caches, and a copy of the store's write
 * buffer.
 */
export class MirroredFile {
  readonly #reader: BodyReader;
  readonly #fences: Fences;
  readonly #blocks: BlockCache;
  readonly #head: Head;
  readonly #recent: RecentKeys;
  readonly #view: ReadView;
  #bounds: ReadBounds;
  #lastSeq: number;

  /** @throws MvccError when the file can not be opened. */
  constructor(options: { path: string; cacheBytes: number }, ports: { clock: Clock }) {
    const { path, cacheBytes } = options;
    const db = openForReading({ path, cacheBytes: Math.floor(cacheBytes / 8) });
    this.#recent = new RecentKeys(Math.floor((cacheBytes * 3) / 8));
    this.#reader = new BodyReader(db);
    const state = readState(db);
    const { lastSeq } = state;
    const revision = state.revision as Revision;
    this.#fences = new Fences(readFences(db));
    const blocks = new BlockFile(
      { path: `${path}.blocks-${threadId}.quorate-tmp`, bytesMax: blockFileBytesMax },
      ports,
    );
    const file = { fences: this.#fences, reader: this.#reader, file: blocks };
    this.#blocks = new BlockCache(file, { bytesMax: Math.floor(cacheBytes / 2), lastSeq, worthLoading });
    const layer = { applied: noEntry, revision, compacted: undefined, lastSeq };
    const source = { compactedRevision: undefined, recordAt: () => undefined };
    this.#head = new Head(layer, { flushBytes: 0, source });
    const parts = { reader: this.#reader, fences: this.#fences, blocks: this.#blocks, counts: this.#head.counts };
    const body = new BodyView(parts, { revision, lastSeq });
    this.#view = new ReadView({ head: this.#head, recent: this.#recent, body });
    this.#bounds = { current: revision, compacted: undefined };
    this.#lastSeq = lastSeq;
    this.rest();
  }

  get lastSeq(): number {
    return this.#lastSeq;
  }

  /** The last change that was found in the file. */
  get flushedSeq(): number {
    return this.#view.body.lastSeq;
  }

  /**
   * Applies an update. Parts of it may be known already, because several requests can be in flight.
   * @returns false if the update is incomplete, or does not continue this state because it was requested for an earlier
   * one.
   */
  follow(news: StoreNews): boolean {
    const flushes = (news.flushes ?? []).filter(({ lastSeq }) => lastSeq > this.flushedSeq);
    const [first, last] = [flushes[0], flushes.at(-1)];
    if (first !== undefined && first.fromSeq !== this.flushedSeq) return false;
    if (news.firstSeq > this.#lastSeq + 1) {
      if (last?.lastSeq !== news.firstSeq - 1) return false;
      this.#skip(last);
    }
    const ends = new Set([...news.layerEnds, ...flushes.map(({ lastSeq }) => lastSeq)]);
    this.#append(news, ends);
    for (const flush of flushes) this.#takeFlush(flush);
    this.#bounds = { current: news.revision, compacted: news.compacted };
    this.#view.body.averageRecordBytes = news.averageRecordBytes;
    this.#head.counts.trim();
    this.#recent.trim();
    return news.isWhole;
  }

  /**
   * Opens a SQLite snapshot for reads, until `rest`. @returns false if the file has a flush that the replica has not
   * received yet.
   */
  wake(): boolean {
    this.#reader.refresh();
    const { lastSeq, compacted } = this.#reader.bounds();
    if (lastSeq !== this.flushedSeq) {
      this.rest();
      return false;
    }
    // A compaction may have removed rows from the file since the update was created.
    if ((compacted ?? -1) > (this.#bounds.compacted ?? -1)) this.#bounds = { ...this.#bounds, compacted };
    return true;
  }

  /** Releases the SQLite snapshot, which would otherwise block checkpoints. */
  rest(): void {
    this.#reader.rest();
  }

  /** Whether a range probably reads more than `bytes`. Keys are counted only if its limit does not settle that. */
  isLarger(query: RangeQuery, bytes: number): boolean {
    if (query.range.kind === "key" || query.countOnly === true) return false;
    const records = bytes / this.#view.body.averageRecordBytes;
    return recordsNeeded(query) > records && this.#view.count(textSpanOf(query.range)) > records;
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
  #skip({ lastSeq, revision }: FlushNews): void {
    this.#endLayer();
    this.#lastSeq = lastSeq;
    this.#recent.clear(lastSeq);
    this.#head.counts.restart(revision as Revision);
  }

  /** Seals the active memtable at the same change as the store did. */
  #endLayer(): void {
    const { active } = this.#head;
    if (active.isEmpty) return;
    active.state = { ...active.state, lastSeq: this.#lastSeq };
    this.#head.beginLayer();
  }

  #append({ run, firstSeq }: StoreNews, ends: ReadonlySet<number>): void {
    const changes = new PackedChanges([new Uint8Array(run)]); // Copied, so that the rest of the message can be freed.
    for (let place = this.#lastSeq + 1 - firstSeq; place < changes.length; place++) {
      if (ends.has(this.#lastSeq)) this.#endLayer();
      changes.moveTo(place);
      const version = versionOf(this.#head, changes, firstSeq + place);
      this.#head.append(version);
      this.#recent.note(version.key, version);
      this.#lastSeq = firstSeq + place;
    }
    if (ends.has(this.#lastSeq)) this.#endLayer();
  }

  #takeFlush({ lastSeq, revision, fenceEdits }: FlushNews): void {
    this.#blocks.apply(fenceEdits, lastSeq);
    this.#fences.apply(fenceEdits);
    this.#view.body.revision = revision as Revision;
    this.#view.body.lastSeq = lastSeq;
    const written = this.#head.layers.filter((layer, i, all) => i < all.length - 1 && layer.state.lastSeq <= lastSeq);
    if (written.length > 0) this.#head.dropOldest(written, []);
  }
}

/** Decodes the current change into a version for the replica's write buffer. */
function versionOf(head: Head, changes: PackedChanges, seq: number): HeadVersion {
  const { run, recordStart, recordEnd, sub, main, previous } = changes;
  const { createRevision, version, lease } = parseRecord(run, recordStart, recordEnd);
  return new HeadVersion(
    head.active,
    run,
    recordStart,
    recordEnd,
    main as Revision,
    sub,
    seq,
    previous,
    createRevision,
    version,
    lease,
    undefined,
  );
}
