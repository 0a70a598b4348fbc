import { ByteSlab, type Revision } from "@quorate/common";
import type { BodyKey } from "../body/reader.js";
import type { BodyView } from "./body-view.js";
import type { Head } from "../head/head.js";
import type { HeadVersion } from "../head/head-layer.js";
import type { RecentKeys } from "../cache/recent-keys.js";
import {
  bytesFromLatin1,
  isEmptySpan,
  type KeyRange,
  latin1FromBytes,
  spanHas,
  type TextSpan,
  textSpanOf,
} from "../record/key-range.js";
import { encodeRecord, type FoundKey, keyLatin1Of } from "../record/record.js";

const noValue = new Uint8Array(0);

/** Head and body as one: the head wins. All reads of the store and of its transactions go through here. */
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

  /** The newest state of a key; undefined when it does not exist. */
  find(key: Uint8Array): FoundKey | undefined {
    const found = this.#recent.find(key) ?? this.#newestInHead(key) ?? this.body.find(key);
    return found?.version === 0 ? undefined : found;
  }

  /** The record of a key that was found just now. */
  recordOf(found: FoundKey): Uint8Array {
    return found.record ?? this.#head.change(found.seq)?.record ?? this.body.record(found.seq);
  }

  /** The record of a key as of a revision that is still kept. */
  recordAt(key: Uint8Array, keyLatin1: string, revision: Revision): Uint8Array | undefined {
    const version = this.#head.at(keyLatin1, revision);
    if (version !== undefined) return version.kind === "put" ? version.record : undefined;
    return this.body.recordAt(key, revision);
  }

  /**
   * The first `limit` records of a range, in an array: without a generator for each record in the plain cases: one key, and a range of
   * which nothing is in the head. Nothing more is read once they weigh `bytesMax`; what came in one piece with the last of them is there.
   */
  firstRecords(
    range: KeyRange,
    revision: Revision | undefined,
    limit: number,
    bytesMax = Number.POSITIVE_INFINITY,
  ): Uint8Array[] {
    const records: Uint8Array[] = [];
    if (limit === 0) return records;
    if (range.kind === "key") {
      const record = this.#recordOfKey(range.key, revision);
      if (record !== undefined) records.push(record);
      return records;
    }
    const span = textSpanOf(range);
    if (isEmptySpan(span)) return records;
    const isPlain = revision === undefined || revision >= this.body.revision;
    if (isPlain && this.#head.isEmptyIn(span)) {
      this.body.first(records, span, { limit, bytesMax });
      return records;
    }
    let bytes = 0;
    for (const record of this.records(
      range,
      revision,
      Math.min(limit, Math.ceil(bytesMax / this.body.averageRecordBytes)),
    )) {
      records.push(record);
      bytes += record.length;
      // Not one step further: the next record may cost another read.
      if (records.length >= limit || bytes >= bytesMax) break;
    }
    return records;
  }

  /**
   * Records of the keys in a range, in key order. `revision` undefined: the newest, the writes of an open transaction included.
   * Reads the body in pieces that grow up to `pieceHint`.
   */
  *records(range: KeyRange, revision: Revision | undefined, pieceHint: number): Generator<Uint8Array> {
    const span = textSpanOf(range);
    if (isEmptySpan(span)) return;
    if (range.kind === "key") {
      const record = this.#recordOfKey(range.key, revision);
      if (record !== undefined) yield record;
      return;
    }
    const head = this.#head.walk(span, revision);
    let next = head.next();
    for (const record of this.body.records(span, revision, pieceHint)) {
      if (next.done === true) {
        yield record;
        continue;
      }
      const key = keyLatin1Of(record);
      for (; !next.done && next.value.keyLatin1 < key; next = head.next())
        if (next.value.kind === "put") yield next.value.record;
      if (!next.done && next.value.keyLatin1 === key) {
        if (next.value.kind === "put") yield next.value.record;
        next = head.next();
      } else yield record;
    }
    for (; !next.done; next = head.next()) if (next.value.kind === "put") yield next.value.record;
  }

  /** As `records` at the newest state, without values and leases; the body's values stay unread. */
  *keyRecords(range: KeyRange, pieceHint: number): Generator<Uint8Array> {
    const span = textSpanOf(range);
    if (isEmptySpan(span)) return;
    const head = this.#head.walk(span, undefined);
    let next = head.next();
    for (const found of this.body.keys(span, pieceHint)) {
      for (; !next.done && next.value.keyLatin1 < found.key; next = head.next()) {
        if (next.value.kind === "put") yield this.#keyRecordOf(next.value);
      }
      if (!next.done && next.value.keyLatin1 === found.key) {
        if (next.value.kind === "put") yield this.#keyRecordOf(next.value);
        next = head.next();
      } else yield this.#bodyKeyRecord(found);
    }
    for (; !next.done; next = head.next()) if (next.value.kind === "put") yield this.#keyRecordOf(next.value);
  }

  /** Keys in a range now, the writes of an open transaction included. Walks two fences at most. */
  count(range: KeyRange): number {
    if (range.kind === "key") return this.find(range.key) === undefined ? 0 : 1;
    const span = textSpanOf(range);
    if (isEmptySpan(span)) return 0;
    return this.body.count(span) + this.#head.countChange(span);
  }

  /** Keys in a range as of a revision: the count now, corrected by what was created and deleted since. */
  countAt(range: KeyRange, revision: Revision): number {
    if (range.kind === "key")
      return this.recordAt(range.key, latin1FromBytes(range.key), revision) === undefined ? 0 : 1;
    const span = textSpanOf(range);
    if (isEmptySpan(span)) return 0;
    const now = this.count(range);
    if (this.#head.counts.covers(revision)) return now - this.#head.counts.changeAfter(span, revision);
    const from = this.body.seqOf((revision + 1) as Revision);
    // Both walks are exact; the shorter one is taken.
    if (this.body.lastSeq - from > now) return this.#countByWalk(range, revision);
    return now - this.#headChangeSince(span, revision) - this.body.changeSince(span, from);
  }

  #recordOfKey(key: Uint8Array, revision: Revision | undefined): Uint8Array | undefined {
    if (revision !== undefined) return this.recordAt(key, latin1FromBytes(key), revision);
    const recent = this.#recent.record(key);
    if (typeof recent === "object") return recent;
    if (recent === 0) return undefined;
    const version = recent === undefined ? this.#newestInHead(key) : this.#head.change(recent);
    if (version === undefined) return this.body.latestOf(key);
    return version.version === 0 ? undefined : version.record;
  }

  /** The newest version in the head of a key that is not among the recent ones. Mostly that says that there is none. */
  #newestInHead(key: Uint8Array): HeadVersion | undefined {
    return this.#recent.knowsAllSince(this.body.lastSeq) ? undefined : this.#head.newest(latin1FromBytes(key));
  }

  #keyRecordOf(version: HeadVersion): Uint8Array {
    const { createRevision, revision, version: number } = version;
    const numbers = { createRevision, modRevision: revision, version: number, lease: undefined };
    return encodeRecord(this.#slab, version.key, noValue, numbers);
  }

  #bodyKeyRecord(found: BodyKey): Uint8Array {
    const { createRevision, modRevision, version } = found;
    return encodeRecord(this.#slab, bytesFromLatin1(found.key), noValue, {
      createRevision: createRevision as Revision,
      modRevision: modRevision as Revision,
      version,
      lease: undefined,
    });
  }

  #headChangeSince(span: TextSpan, revision: Revision): number {
    let change = 0;
    for (const version of this.#head.changesFrom((revision + 1) as Revision)) {
      const { countChange } = version;
      if (countChange !== 0 && spanHas(span, version.keyLatin1)) change += countChange;
    }
    return change;
  }

  #countByWalk(range: KeyRange, revision: Revision): number {
    let count = 0;
    for (const _ of this.records(range, revision, Number.POSITIVE_INFINITY)) count++;
    return count;
  }
}
