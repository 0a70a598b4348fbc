import { free, type LeaseId, type Revision, type Steps } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BackendView, RecordOrAbsentKey, WalkOptions } from "./backend-view.js";
import { type KeyLocation, mergeByKey } from "./record-location.js";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { BufferedVersion } from "../write-buffer/memtable.js";
import type { KeyVolume } from "../mvcc.js";
import type { RecentKeys } from "../cache/recent-keys.js";
import {
  bytesFromLatin1,
  isEmptySpan,
  latin1FromBytes,
  spanAfter,
  spanContains,
  type Latin1Span,
} from "../record/key-range.js";
import { encodeKeyRecord, type KeyState, keyLatin1Of, keyOf } from "../record/record.js";

/** The first records of a span. */
export type Batch = Readonly<{
  records: Uint8Array[];
  /** The part of the span that was not looked at; undefined when there is none. */
  rest: Latin1Span | undefined;
  /** Keys that were looked at, and bytes that were read for them. */
  rows: number;
  bytes: number;
}>;

/** A batch ends after `rows` keys, or when `bytes` have been read. */
export type BatchBounds = WalkOptions & Readonly<{ bytes: number }>;

/** A batch may exceed its byte limit by this factor, to keep records that have already been read in the same chunk. */
export const overshootMax = 8;

/** A batch also ends after this many lookups: a key at an old revision takes about ten. */
export const batchLookupsMax = 256;

/** The size of the first read when the number and length of the keys are unknown. */
const firstKeyRows = 16;

/**
 * Merges the write buffer, with the unflushed changes, and the SQLite backend into one view, through which all reads of
 * the store and its transactions go. A buffered version is always newer than the backend's, so it wins, and a buffered
 * deletion hides the backend's key. Point reads of the newest state try the cache of recently written keys first.
 */
export class ReadView {
  readonly #writeBuffer: WriteBuffer;
  readonly #recent: RecentKeys;
  readonly #slab = new ByteSlab();
  readonly backend: BackendView;

  constructor(parts: { writeBuffer: WriteBuffer; recent: RecentKeys; backend: BackendView }) {
    this.#writeBuffer = parts.writeBuffer;
    this.#recent = parts.recent;
    this.backend = parts.backend;
  }

  /** The steps that index the write buffer before a span is read, if any are needed. @see WriteBuffer.indexBacklog */
  indexingSteps(): Steps<void> | undefined {
    return this.#writeBuffer.hasIndexBacklog ? this.#writeBuffer.indexBacklog() : undefined;
  }

  /** The newest state of a key; undefined when it does not exist. */
  find(key: Uint8Array): KeyState | undefined {
    const found = this.#recent.find(key) ?? this.#newestInWriteBuffer(key) ?? this.backend.find(key);
    return found?.version === 0 ? undefined : found;
  }

  /** The row ID of the first change at or after a revision, or the next one to be assigned. */
  rowIdOf(revision: Revision): number {
    if (revision <= this.backend.revision) return this.backend.rowIdOf(revision);
    return this.#writeBuffer.changesFrom(revision).next().value?.rowId ?? this.#writeBuffer.active.state.lastRowId + 1;
  }

  /** The record of a key that was found just now. */
  recordOf(found: Pick<KeyState, "rowId" | "record">): Uint8Array {
    return found.record ?? this.#writeBuffer.change(found.rowId)?.record ?? this.backend.record(found.rowId);
  }

  /** The record of a key as of a revision that is still kept. */
  recordAt(key: Uint8Array, keyLatin1: string, revision: Revision): Uint8Array | undefined {
    const version = this.#writeBuffer.at(keyLatin1, revision);
    if (version !== undefined) return version.kind === "put" ? version.record : undefined;
    return this.backend.recordAt(key, revision);
  }

  /** The record of a key. `revision` undefined: the newest, the writes of an open transaction included. */
  get(key: Uint8Array, revision: Revision | undefined): Uint8Array | undefined {
    if (revision !== undefined) return this.recordAt(key, latin1FromBytes(key), revision);
    const recent = this.#recent.record(key);
    // The cache returns the record, or else its row ID, which is 0 for a deleted key.
    if (typeof recent === "object") return recent;
    if (recent === 0) return undefined;
    const version = recent === undefined ? this.#newestInWriteBuffer(key) : this.#writeBuffer.change(recent);
    if (version === undefined) return this.backend.latestOf(key);
    return version.version === 0 ? undefined : version.record;
  }

  /** The first records of a span that is not empty. It looks at one key at least, if there is one. */
  batch(span: Latin1Span, revision: Revision | undefined, bounds: BatchBounds): Batch {
    const { backend } = this;
    const records: Uint8Array[] = [];
    // A plain read needs whole records, and only the backend's latest ones.
    const isPlain = !bounds.keysOnly && (revision === undefined || revision >= backend.revision);
    let [rows, bytes] = [0, 0];
    const lookupsMax = backend.queryCounts.lookups + batchLookupsMax;
    let last: RecordOrAbsentKey | undefined;
    if (isPlain && this.#writeBuffer.isEmptyIn(span)) {
      // Fast path for the common case, which avoids a generator step for each record.
      backend.first(records, span, { limit: bounds.rows, bytesMax: bounds.bytes });
      for (; rows < records.length && bytes < bounds.bytes * overshootMax; rows++) {
        last = records[rows] as Uint8Array;
        bytes += last.length;
      }
      records.length = rows;
    } else {
      const readBefore = backend.recordBytesRead;
      for (last of this.#walk(span, revision, bounds)) {
        if (typeof last !== "string") records.push(last);
        bytes = Math.max(bytes + last.length, backend.recordBytesRead - readBefore);
        // Stop before advancing the iterator, because the next record may cost another read.
        if (++rows >= bounds.rows || bytes >= bounds.bytes || backend.queryCounts.lookups >= lookupsMax) break;
      }
    }
    const isTruncated = rows >= bounds.rows || bytes >= bounds.bytes || backend.queryCounts.lookups >= lookupsMax;
    const rest = isTruncated && last !== undefined ? spanAfter(span, keyOfWalkItem(last)) : undefined;
    return { records, rest, rows, bytes };
  }

  /**
   * The keys of a span in order as of a revision, with the locations of their records. `rows` hints how many are
   * needed.
   */
  locate(span: Latin1Span, revision: Revision | undefined, rows: number): Iterable<KeyLocation> {
    return mergeByKey(this.#locateInWriteBuffer(span, revision), this.backend.locate(span, revision, rows));
  }

  *#locateInWriteBuffer(span: Latin1Span, revision: Revision | undefined): Generator<KeyLocation> {
    for (const version of this.#writeBuffer.walk(span, revision)) {
      yield { key: version.keyLatin1, record: version.kind === "put" ? version.record : undefined };
    }
  }

  /** The keys that exist in a span now, in order. */
  *keys(span: Latin1Span): Generator<Uint8Array> {
    if (isEmptySpan(span)) return;
    for (const found of this.#walk(span, undefined, { rows: firstKeyRows, keysOnly: true })) {
      if (typeof found !== "string") yield keyOf(found);
    }
  }

  /** The keys from `from` on that are attached to a lease now, in order. */
  *leasedKeys(lease: LeaseId, from: string): Generator<Uint8Array> {
    const bufferedKeys = this.#writeBuffer.leasedKeys(lease, from);
    const backendKeys = this.backend.leasedKeys(lease, from, firstKeyRows);
    let [inBuffer, inBackend] = [bufferedKeys.next().value, backendKeys.next().value?.key];
    for (;;) {
      const text = inBuffer === undefined || (inBackend !== undefined && inBackend < inBuffer) ? inBackend : inBuffer;
      if (text === undefined) return;
      const key = bytesFromLatin1(text);
      // A later change may have deleted the key, or moved it to another lease.
      const newest = this.#recent.find(key) ?? this.#newestInWriteBuffer(key);
      if (newest === undefined || newest.lease === lease) yield key;
      if (inBuffer === text) inBuffer = bufferedKeys.next().value;
      if (inBackend === text) inBackend = backendKeys.next().value?.key;
    }
  }

  /** Estimates the number and total length of a span's keys. @see Mvcc.keyVolume */
  volume(span: Latin1Span): KeyVolume {
    if (isEmptySpan(span)) return { keys: 0, bytes: 0 };
    let { keys, bytes } = this.backend.volume(span);
    for (const { kind, createRevision, keyBytes } of this.#writeBuffer.walk(span, undefined)) {
      if (kind !== "put" || createRevision <= this.backend.revision) continue;
      keys++;
      bytes += keyBytes;
    }
    return { keys, bytes };
  }

  /** The same for the keys of a lease. */
  leaseVolume(lease: LeaseId): KeyVolume {
    let { keys, bytes } = this.backend.leaseVolume(lease);
    for (const key of this.#writeBuffer.leasedKeys(lease, "")) {
      keys++;
      bytes += key.length;
    }
    return { keys, bytes };
  }

  /** The keys of a span in order, as of a revision. */
  *#walk(span: Latin1Span, revision: Revision | undefined, options: WalkOptions): Generator<RecordOrAbsentKey> {
    const buffered = this.#writeBuffer.walk(span, revision);
    let next = buffered.next();
    for (const found of this.backend.walk(span, revision, options)) {
      if (next.done === true) {
        yield found;
        continue;
      }
      const key = keyOfWalkItem(found);
      for (; !next.done && next.value.keyLatin1 < key; next = buffered.next())
        yield this.#walkItemOf(next.value, options);
      if (!next.done && next.value.keyLatin1 === key) {
        if (typeof found !== "string") free(found);
        yield this.#walkItemOf(next.value, options);
        next = buffered.next();
      } else yield found;
    }
    for (; !next.done; next = buffered.next()) yield this.#walkItemOf(next.value, options);
  }

  #walkItemOf(version: BufferedVersion, { keysOnly }: WalkOptions): RecordOrAbsentKey {
    if (version.kind === "delete") return version.keyLatin1;
    if (!keysOnly) return version.record;
    const { createRevision, revision: modRevision, lease } = version;
    return encodeKeyRecord(this.#slab, version.key, { createRevision, modRevision, version: version.version, lease });
  }

  /** The current number of keys in a span, including an open transaction's writes. Scans at most two key partitions. */
  count(span: Latin1Span): number {
    return this.backend.count(span) + this.#writeBuffer.countDelta(span);
  }

  /** The number of keys in a span as of a revision, or undefined if the `KeyCountLog` no longer covers it. */
  countRecent(span: Latin1Span, revision: Revision): number | undefined {
    const { counts } = this.#writeBuffer;
    return counts.covers(revision) ? this.count(span) - counts.changeAfter(span, revision) : undefined;
  }

  /**
   * Keys in a span as of a revision: the count now, corrected by the history since. It yields the
   * bytes that it has read, and may be continued after the store has changed.
   */
  *countByHistory(span: Latin1Span, revision: Revision): Generator<number, number> {
    const { backend } = this;
    const flushed =
      revision <= backend.revision ? backend.count(span) : this.count(span) - this.#bufferedChangeSince(span, revision);
    return flushed - (yield* backend.changeSince(span, backend.rowIdOf((revision + 1) as Revision), backend.lastRowId));
  }

  /**
   * The newest buffered version of a key that `RecentKeys` lacks. Usually that cache covers the whole buffer, which
   * saves the lookup.
   */
  #newestInWriteBuffer(key: Uint8Array): BufferedVersion | undefined {
    return this.#recent.coversAllSince(this.backend.lastRowId)
      ? undefined
      : this.#writeBuffer.newest(latin1FromBytes(key));
  }

  #bufferedChangeSince(span: Latin1Span, revision: Revision): number {
    let change = 0;
    for (const version of this.#writeBuffer.changesFrom((revision + 1) as Revision)) {
      const { countDelta } = version;
      if (countDelta !== 0 && spanContains(span, version.keyLatin1)) change += countDelta;
    }
    return change;
  }
}

function keyOfWalkItem(found: RecordOrAbsentKey): string {
  return typeof found === "string" ? found : keyLatin1Of(found);
}
