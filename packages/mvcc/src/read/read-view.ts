import { free, type LeaseId, type Revision, type Steps } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BodyView, Walked, WalkOptions } from "./body-view.js";
import { type Located, mergeByKey } from "./located.js";
import type { Head } from "../head/head.js";
import type { HeadVersion } from "../head/head-layer.js";
import type { KeyVolume } from "../mvcc.js";
import type { RecentKeys } from "../cache/recent-keys.js";
import {
  bytesFromLatin1,
  isEmptySpan,
  latin1FromBytes,
  spanAfter,
  spanHas,
  type TextSpan,
} from "../record/key-range.js";
import { encodeKeyRecord, type FoundKey, keyLatin1Of, keyOf } from "../record/record.js";

/** The first records of a span. */
export type Batch = Readonly<{
  records: Uint8Array[];
  /** The part of the span that was not looked at; undefined when there is none. */
  rest: TextSpan | undefined;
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
 * Merges the write buffer and the backend into one view, through which all reads of the store and its transactions go.
 * A buffered version is always newer than the backend's, so it wins, and a buffered deletion hides the backend's key.
 * Point reads of the newest state try the cache of recently written keys first.
 */
export class ReadView {
  readonly #head: Head;
  readonly #recent: RecentKeys;
  readonly #slab = new ByteSlab();
  readonly body: BodyView;

  constructor(parts: { head: Head; recent: RecentKeys; body: BodyView }) {
    this.#head = parts.head;
    this.#recent = parts.recent;
    this.body = parts.body;
  }

  /** Steps to take before a span is read, if there are any. @see Head.order */
  preparation(): Steps<void> | undefined {
    return this.#head.hasBacklog ? this.#head.order() : undefined;
  }

  /** The newest state of a key; undefined when it does not exist. */
  find(key: Uint8Array): FoundKey | undefined {
    const found = this.#recent.find(key) ?? this.#newestInHead(key) ?? this.body.find(key);
    return found?.version === 0 ? undefined : found;
  }

  /** The row ID of the first change at or after a revision, or the next one to be assigned. */
  seqOf(revision: Revision): number {
    if (revision <= this.body.revision) return this.body.seqOf(revision);
    return this.#head.changesFrom(revision).next().value?.seq ?? this.#head.active.state.lastSeq + 1;
  }

  /** The record of a key that was found just now. */
  recordOf(found: Pick<FoundKey, "seq" | "record">): Uint8Array {
    return found.record ?? this.#head.change(found.seq)?.record ?? this.body.record(found.seq);
  }

  /** The record of a key as of a revision that is still kept. */
  recordAt(key: Uint8Array, keyLatin1: string, revision: Revision): Uint8Array | undefined {
    const version = this.#head.at(keyLatin1, revision);
    if (version !== undefined) return version.kind === "put" ? version.record : undefined;
    return this.body.recordAt(key, revision);
  }

  /** The record of a key. `revision` undefined: the newest, the writes of an open transaction included. */
  get(key: Uint8Array, revision: Revision | undefined): Uint8Array | undefined {
    if (revision !== undefined) return this.recordAt(key, latin1FromBytes(key), revision);
    const recent = this.#recent.record(key);
    if (typeof recent === "object") return recent;
    if (recent === 0) return undefined;
    const version = recent === undefined ? this.#newestInHead(key) : this.#head.change(recent);
    if (version === undefined) return this.body.latestOf(key);
    return version.version === 0 ? undefined : version.record;
  }

  /** The first records of a span that is not empty. It looks at one key at least, if there is one. */
  batch(span: TextSpan, revision: Revision | undefined, bounds: BatchBounds): Batch {
    const { body } = this;
    const records: Uint8Array[] = [];
    const isPlain = !bounds.keysOnly && (revision === undefined || revision >= body.revision);
    let [rows, bytes] = [0, 0];
    const lookupsMax = body.effort.lookups + batchLookupsMax;
    let last: Walked | undefined;
    if (isPlain && this.#head.isEmptyIn(span)) {
      // Fast path for the common case, which avoids a generator step for each record.
      body.first(records, span, { limit: bounds.rows, bytesMax: bounds.bytes });
      for (; rows < records.length && bytes < bounds.bytes * overshootMax; rows++) {
        last = records[rows] as Uint8Array;
        bytes += last.length;
      }
      records.length = rows;
    } else {
      const readBefore = body.recordBytesRead;
      for (last of this.#walk(span, revision, bounds)) {
        if (typeof last !== "string") records.push(last);
        bytes = Math.max(bytes + last.length, body.recordBytesRead - readBefore);
        // Stop before advancing the iterator, because the next record may cost another read.
        if (++rows >= bounds.rows || bytes >= bounds.bytes || body.effort.lookups >= lookupsMax) break;
      }
    }
    const isCut = rows >= bounds.rows || bytes >= bounds.bytes || body.effort.lookups >= lookupsMax;
    const rest = isCut && last !== undefined ? spanAfter(span, keyOfWalked(last)) : undefined;
    return { records, rest, rows, bytes };
  }

  /**
   * The keys of a span in order as of a revision, with the locations of their records. `rows` hints how many are
   * needed.
   */
  locate(span: TextSpan, revision: Revision | undefined, rows: number): Iterable<Located> {
    return mergeByKey(this.#locateInHead(span, revision), this.body.locate(span, revision, rows));
  }

  *#locateInHead(span: TextSpan, revision: Revision | undefined): Generator<Located> {
    for (const version of this.#head.walk(span, revision)) {
      yield { key: version.keyLatin1, record: version.kind === "put" ? version.record : undefined };
    }
  }

  /** The keys that exist in a span now, in order. */
  *keys(span: TextSpan): Generator<Uint8Array> {
    if (isEmptySpan(span)) return;
    for (const found of this.#walk(span, undefined, { rows: firstKeyRows, keysOnly: true })) {
      if (typeof found !== "string") yield keyOf(found);
    }
  }

  /** The keys from `from` on that are attached to a lease now, in order. */
  *leasedKeys(lease: LeaseId, from: string): Generator<Uint8Array> {
    const head = this.#head.leasedKeys(lease, from);
    const body = this.body.leasedKeys(lease, from, firstKeyRows);
    let [inHead, inBody] = [head.next().value, body.next().value?.key];
    for (;;) {
      const text = inHead === undefined || (inBody !== undefined && inBody < inHead) ? inBody : inHead;
      if (text === undefined) return;
      const key = bytesFromLatin1(text);
      // A later change may have deleted the key, or moved it to another lease.
      const newest = this.#recent.find(key) ?? this.#newestInHead(key);
      if (newest === undefined || newest.lease === lease) yield key;
      if (inHead === text) inHead = head.next().value;
      if (inBody === text) inBody = body.next().value?.key;
    }
  }

  /** @see Mvcc.keyVolume */
  volume(span: TextSpan): KeyVolume {
    if (isEmptySpan(span)) return { keys: 0, bytes: 0 };
    let { keys, bytes } = this.body.volume(span);
    for (const { kind, createRevision, keyBytes } of this.#head.walk(span, undefined)) {
      if (kind !== "put" || createRevision <= this.body.revision) continue;
      keys++;
      bytes += keyBytes;
    }
    return { keys, bytes };
  }

  /** @see Mvcc.keyVolume */
  leaseVolume(lease: LeaseId): KeyVolume {
    let { keys, bytes } = this.body.leaseVolume(lease);
    for (const key of this.#head.leasedKeys(lease, "")) {
      keys++;
      bytes += key.length;
    }
    return { keys, bytes };
  }

  /** The keys of a span in order, as of a revision. */
  *#walk(span: TextSpan, revision: Revision | undefined, options: WalkOptions): Generator<Walked> {
    const head = this.#head.walk(span, revision);
    let next = head.next();
    for (const found of this.body.walk(span, revision, options)) {
      if (next.done === true) {
        yield found;
        continue;
      }
      const key = keyOfWalked(found);
      for (; !next.done && next.value.keyLatin1 < key; next = head.next()) yield this.#walked(next.value, options);
      if (!next.done && next.value.keyLatin1 === key) {
        if (typeof found !== "string") free(found);
        yield this.#walked(next.value, options);
        next = head.next();
      } else yield found;
    }
    for (; !next.done; next = head.next()) yield this.#walked(next.value, options);
  }

  #walked(version: HeadVersion, { keysOnly }: WalkOptions): Walked {
    if (version.kind === "delete") return version.keyLatin1;
    if (!keysOnly) return version.record;
    const { createRevision, revision: modRevision, lease } = version;
    return encodeKeyRecord(this.#slab, version.key, { createRevision, modRevision, version: version.version, lease });
  }

  /** The current number of keys in a span, including an open transaction's writes. Scans at most two key partitions. */
  count(span: TextSpan): number {
    return this.body.count(span) + this.#head.countChange(span);
  }

  /** The number of keys in a span as of a revision, or undefined if the `CountLog` no longer covers it. */
  countRecent(span: TextSpan, revision: Revision): number | undefined {
    const { counts } = this.#head;
    return counts.covers(revision) ? this.count(span) - counts.changeAfter(span, revision) : undefined;
  }

  /**
   * Keys in a span as of a revision: the count now, corrected by the history since. It yields the
   * bytes that it has read, and may be continued after the store has changed.
   */
  *countByHistory(span: TextSpan, revision: Revision): Generator<number, number> {
    const { body } = this;
    const flushed =
      revision <= body.revision ? body.count(span) : this.count(span) - this.#headChangeSince(span, revision);
    return flushed - (yield* body.changeSince(span, body.seqOf((revision + 1) as Revision), body.lastSeq));
  }

  /**
   * The newest buffered version of a key that `RecentKeys` lacks. Usually that cache covers the whole buffer, which
   * saves the lookup.
   */
  #newestInHead(key: Uint8Array): HeadVersion | undefined {
    return this.#recent.knowsAllSince(this.body.lastSeq) ? undefined : this.#head.newest(latin1FromBytes(key));
  }

  #headChangeSince(span: TextSpan, revision: Revision): number {
    let change = 0;
    for (const version of this.#head.changesFrom((revision + 1) as Revision)) {
      const { countChange } = version;
      if (countChange !== 0 && spanHas(span, version.keyLatin1)) change += countChange;
    }
    return change;
  }
}

function keyOfWalked(found: Walked): string {
  return typeof found === "string" ? found : keyLatin1Of(found);
}
