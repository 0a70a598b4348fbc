import { free, giveAway, type LeaseId, type Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { BlockCache } from "../cache/block-cache.js";
import type { Fences } from "../body/format/fences.js";
import type { KeyVolume } from "../mvcc.js";
import type { BodyKey, BodyReader, BodyRow } from "../body/query/reader.js";
import { seqOfRevision } from "../body/query/seq-search.js";
import type { CountLog } from "../head/count-log.js";
import { isStandIn, seqOfStandIn } from "../body/query/large-records.js";
import { bytesFromLatin1, latin1FromBytes, spanAfter, spanHas, type TextSpan } from "../record/key-range.js";
import { LentRecords } from "../cache/lent-records.js";
import {
  encodeKeyRecord,
  type FoundKey,
  keyEndOf,
  keyLatin1Of,
  modRevisionOf,
  withoutValue,
} from "../record/record.js";
import { FenceChecks } from "./fence-checks.js";
import { type Located, mergeByKey, type StoredKey } from "./located.js";

/** The target size of one read from the backend, which takes a few milliseconds. */
const pieceBytes = 2 * 1024 * 1024;

/** The cost of a count within a partition, in rows read. It is low because a count only walks keys. */
const rowsOfCount = 16;

/** The maximum rows in a chunk, and the minimum fraction of a chunk that one query reads. */
const pieceRowsMax = 512;
const pieceShareMin = 1 / 16;

/** Bounds on the cost of counting one history row, in bytes of work. */
const rowBytesMin = 256;
const rowBytesMax = 1024;

/** A search for deleted keys examines at most this many entries of the count log or sparse index at a time. */
const siftedRowsMax = 1024;

/** How much of a span is read. */
export type ReadLimits = Readonly<{ limit: number; bytesMax: number }>;

/**
 * One item of a walk over a span: a record, or only the key if it does not exist at the revision. Yielding absent keys
 * too lets the caller bound its work and resume after them.
 */
export type Walked = Uint8Array | string;

/** How a span is walked. `rows`: about how many are read at first. `keysOnly`: records come without values. */
export type WalkOptions = Readonly<{ rows: number; keysOnly: boolean }>;

/**
 * A key that may have been deleted since a revision. `seq`, if known, is the row of its first sparse index entry after
 * that.
 */
type GoneKey = Readonly<{ key: string; seq?: number }>;

/**
 * Reads the backend as of the last confirmed flush, without the write buffer.
 *
 * The key space is divided into partitions of up to 512 keys with stored counts. A count therefore sums whole
 * partitions and scans at most two. A range reads partition by partition, from cached blocks where possible. A read at
 * a past revision starts from the latest state, follows each newer key's chain of superseded rows, and adds the keys
 * that have been deleted since.
 */
export class BodyView {
  readonly #reader: BodyReader;
  readonly #fences: Fences;
  readonly #fenceChecks: FenceChecks;
  readonly #blocks: BlockCache;
  readonly #counts: CountLog;
  readonly #lent = new LentRecords();
  readonly #slab = new ByteSlab();
  /** Caches the last lookup in the file. It is valid while `lastSeq` is unchanged. */
  #asked: Readonly<{ key: string; lastSeq: number; found: FoundKey | undefined }> = {
    key: "",
    lastSeq: -1,
    found: undefined,
  };
  /** The last revision in the backend. */
  revision: Revision;
  /** The last row ID in the backend. */
  lastSeq: number;
  /** Bytes of the file for each record in it, before compression. */
  averageRecordBytes = 1;

  constructor(
    parts: { reader: BodyReader; fences: Fences; blocks: BlockCache; counts: CountLog },
    state: { revision: Revision; lastSeq: number },
  ) {
    this.#reader = parts.reader;
    this.#fences = parts.fences;
    this.#fenceChecks = new FenceChecks(parts.fences, parts.reader);
    this.#blocks = parts.blocks;
    this.#counts = parts.counts;
    this.revision = state.revision;
    this.lastSeq = state.lastSeq;
  }

  /** Bytes of all records that were read one at a time. */
  get recordBytesRead(): number {
    return this.#reader.recordBytesRead;
  }

  /** @see BodyReader.lookups */
  get effort(): Readonly<Pick<BodyReader, "lookups" | "scannedRows">> {
    return this.#reader;
  }

  /** The newest state of a key. */
  find(key: Uint8Array): FoundKey | undefined {
    const keyLatin1 = latin1FromBytes(key);
    // A transaction often compares a key and then writes it, which repeats the lookup.
    const { lastSeq } = this;
    if (this.#asked.key !== keyLatin1 || this.#asked.lastSeq !== lastSeq) {
      this.#asked = { key: keyLatin1, lastSeq, found: this.#meta(key, keyLatin1) };
    }
    return this.#asked.found;
  }

  #meta(key: Uint8Array, keyLatin1: string): FoundKey | undefined {
    const found = this.#reader.meta(key);
    if (found === undefined) this.#fenceChecks.verify(this.#fences.find(keyLatin1));
    return found;
  }

  /** The record with a row ID that was just looked up. */
  record(seq: number): Uint8Array {
    return this.#reader.record(seq);
  }

  /** The latest record of a key. */
  latestOf(key: Uint8Array): Uint8Array | undefined {
    const keyLatin1 = latin1FromBytes(key);
    const place = this.#fences.find(keyLatin1);
    const record = this.#latestIn(place, key, keyLatin1);
    if (record === undefined) this.#fenceChecks.verify(place);
    return record;
  }

  #latestIn(place: number, key: Uint8Array, keyLatin1: string): Uint8Array | undefined {
    const found = this.#blocks.find(place, key, keyLatin1);
    if (found !== null) return found;
    if (!this.#blocks.isUnfit(place)) return this.#reader.latestOf(key);
    const seq = this.#reader.meta(key)?.seq;
    return seq === undefined ? undefined : this.#blocks.large(seq);
  }

  /** The row ID of the first change at or after a revision, or `lastSeq + 1` if there is none. */
  seqOf(revision: Revision): number {
    const end = { lastSeq: this.lastSeq, lastRevision: this.revision };
    return seqOfRevision(end, revision, (seq) => this.#reader.mainAt(seq));
  }

  /**
   * A key's record as of an uncompacted revision. It follows `previous` links from the first sparse index entry after
   * that revision.
   */
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined {
    const latest = this.#meta(key, latin1FromBytes(key));
    if (latest !== undefined && latest.revision <= revision) return this.record(latest.seq);
    return this.#recordOf(key, this.#rowAt(key, latest?.seq ?? 0, revision));
  }

  #recordOf(key: Uint8Array, row: BodyRow | undefined): Uint8Array | undefined {
    return row === undefined ? undefined : this.#reader.recordOf(key, row.seq);
  }

  /** The row of a key as of a revision. `latestSeq` is its latest row, or 0. */
  #rowAt(key: Uint8Array, latestSeq: number, revision: Revision): BodyRow | undefined {
    const row = this.#rowBefore(this.#reader.signpostAfter(key, revision) ?? latestSeq, revision);
    // Any later row leads to the right one, unless the key was deleted in between.
    if (row === undefined) this.#reader.verifySignpostAfter(key, revision);
    return row;
  }

  #rowBefore(from: number, revision: Revision): BodyRow | undefined {
    for (let seq = from; seq !== 0; ) {
      const row = this.#reader.row(seq);
      // A missing row was removed by a compaction, so the key was deleted or is not visible at this revision.
      if (row === undefined) return undefined;
      if (row.revision <= revision) return row.isDeletion ? undefined : row;
      seq = row.previous;
    }
    return undefined;
  }

  /** Appends the first records of a span to `records`, in whole chunks, until they reach `bytesMax`. */
  first(records: Uint8Array[], span: TextSpan, limits: ReadLimits): void {
    const { limit, bytesMax } = limits;
    let bytes = 0;
    for (const piece of this.#pieces(span, limit, limit)) {
      for (const record of piece) {
        records.push(record);
        bytes += record.length;
      }
      if (bytes >= bytesMax) return;
    }
  }

  /** The keys of a span in order, as of a revision. */
  *walk(span: TextSpan, revision: Revision | undefined, options: WalkOptions): Generator<Walked> {
    const latest = options.keysOnly ? this.#latestKeys(span, options.rows) : this.#latest(span, options);
    if (revision === undefined || revision >= this.revision) {
      yield* latest;
      return;
    }
    const older = ({ key, seq }: GoneKey): Walked => {
      const bytes = bytesFromLatin1(key);
      const record =
        seq === undefined ? this.recordAt(bytes, revision) : this.#recordOf(bytes, this.#rowBefore(seq, revision));
      if (record === undefined) return key;
      return options.keysOnly ? withoutValue(this.#slab, record) : record;
    };
    const goneKeys = this.#deletedAfter(span, revision);
    let gone = goneKeys.next();
    for (const record of latest) {
      const key = keyLatin1Of(record);
      for (; !gone.done && gone.value.key < key; gone = goneKeys.next()) yield older(gone.value);
      if (!gone.done && gone.value.key === key) gone = goneKeys.next();
      if (modRevisionOf(record) <= revision) yield record;
      else {
        free(record);
        yield older({ key });
      }
    }
    for (; !gone.done; gone = goneKeys.next()) yield older(gone.value);
  }

  /** Like `walk`, but yields row IDs instead of reading the records. */
  *locate(span: TextSpan, revision: Revision | undefined, rows: number): Generator<Located> {
    if (revision === undefined || revision >= this.revision) return yield* this.keys(span, rows);
    for (const found of mergeByKey(this.keys(span, rows), this.#deletedAfter(span, revision))) {
      if ("modRevision" in found && found.modRevision <= revision) yield found;
      else {
        const { key, seq = 0 } = found;
        const row = this.#rowAt(bytesFromLatin1(key), seq, revision);
        yield row === undefined ? { key, record: undefined } : { key, seq: row.seq, modRevision: row.revision };
      }
    }
  }

  /** @throws MvccError "mvcc/corrupt" unless this is the record that `locate` has named. */
  verifyLocated(record: Uint8Array, located: StoredKey): void {
    this.#reader.verifyLocated(record, located);
  }

  /** About how many keys a span has. A long one is estimated without reading. */
  estimateCount(span: TextSpan): number {
    const fences = this.#fences;
    const first = fences.find(span.start);
    const last = span.end === undefined ? fences.length : fences.find(span.end);
    return last > first + 1 ? fences.sum(first, last) : this.#reader.count(span);
  }

  /** The current keys of a span with their metadata, in order. */
  keys(span: TextSpan, rows: number): Generator<BodyKey> {
    return inPieces(span.start, rows, (start, limit) => {
      this.#fenceChecks.verifyScan(start, span.end, limit);
      return this.#reader.keys({ start, end: span.end }, limit);
    });
  }

  /** As `keys`: those from `from` on that are attached to a lease. */
  leasedKeys(lease: LeaseId, from: string, rows: number): Generator<BodyKey> {
    return inPieces(from, rows, (start, limit) => this.#reader.leasedKeys(lease, start, limit));
  }

  /**
   * Exact for the partitions at both ends. In between, each partition's start key serves as a sample of its key length.
   */
  volume({ start, end }: TextSpan): KeyVolume {
    const fences = this.#fences;
    const first = fences.find(start) + 1;
    const last = end === undefined ? fences.length - 1 : fences.find(end);
    if (first >= last) return this.#reader.volume({ start, end });
    const before = this.#reader.volume({ start, end: fences.keyAt(first) });
    const after = this.#reader.volume({ start: fences.keyAt(last), end });
    let bytes = before.bytes + after.bytes;
    for (let place = first; place < last; place++) bytes += fences.countAt(place) * fences.keyAt(place).length;
    return { keys: before.keys + fences.sum(first, last) + after.keys, bytes };
  }

  leaseVolume(lease: LeaseId): KeyVolume {
    return this.#reader.leaseVolume(lease);
  }

  /** A key a few hundred keys before `end`, or "" when there are fewer. */
  keyWellBefore(end: string | undefined): string {
    const place = end === undefined ? this.#fences.length - 1 : this.#fences.find(end);
    return this.#fences.keyAt(Math.max(place - 1, 0));
  }

  /** Sums the stored counts of whole partitions, and counts keys only in the two at the ends. */
  count(span: TextSpan): number {
    const fences = this.#fences;
    const first = fences.find(span.start);
    const last = span.end === undefined ? fences.length : fences.find(span.end);
    if (first === last) return this.#countPart(first, span);
    let from = first;
    let count = 0;
    if (span.start > fences.keyAt(first)) {
      from = first + 1;
      count += this.#countPart(first, { start: span.start, end: this.#fenceEnd(first) });
    }
    if (last < fences.length && span.end !== undefined && fences.keyAt(last) < span.end) {
      count += this.#countPart(last, { start: fences.keyAt(last), end: span.end });
    }
    return count + fences.sum(from, last);
  }

  /**
   * The net change in a span's number of keys over the history rows `from` to `to`.
   * It yields the bytes that it has read, and may be continued after a flush.
   */
  *changeSince(span: TextSpan, from: number, to: number): Generator<number, number> {
    let change = 0;
    const rows = rowsOfSize(this.averageRecordBytes);
    for (let seq = from; seq <= to; seq += rows) {
      let bytes = this.recordBytesRead;
      for (const row of this.#reader.countChanges(seq, Math.min(seq + rows - 1, to))) {
        if (spanHas(span, row.key)) change += row.change;
        if (this.recordBytesRead === bytes) continue;
        yield this.recordBytesRead - bytes;
        bytes = this.recordBytesRead;
      }
      yield rows * Math.min(Math.max(this.averageRecordBytes, rowBytesMin), rowBytesMax);
    }
    return change;
  }

  /** Keys of the span that were deleted after a revision, in order; some that were not may be among them. */
  *#deletedAfter(span: TextSpan, revision: Revision): Generator<GoneKey> {
    if (this.#counts.covers(revision) && this.#counts.sizeAfter(revision) <= siftedRowsMax) {
      for (const key of this.#counts.deletedAfter(span, revision)) yield { key };
      return;
    }
    const after = { revision, seq: this.seqOf((revision + 1) as Revision) };
    // Any number of older index entries may precede the next match. Yielding a key among them lets the caller pause.
    for (let rest: TextSpan | undefined = span; rest !== undefined; ) {
      const stop = this.#reader.signedKeyAfter(rest, siftedRowsMax);
      const end = stop ?? span.end;
      let signed = this.#reader.nextSigned({ start: rest.start, end }, after);
      while (signed !== undefined) {
        yield signed;
        signed = this.#reader.nextSigned({ start: `${signed.key}\0`, end }, after);
      }
      if (stop === undefined) return;
      yield { key: stop };
      rest = spanAfter(span, stop);
    }
  }

  *#latestKeys(span: TextSpan, rows: number): Generator<Uint8Array> {
    for (const found of this.keys(span, rows)) yield encodeKeyRecord(this.#slab, bytesFromLatin1(found.key), found);
  }

  *#latest(span: TextSpan, options: WalkOptions): Generator<Uint8Array> {
    for (const piece of this.#pieces(span, Number.POSITIVE_INFINITY, options.rows)) yield* piece;
  }

  /**
   * Yields the first `limit` records of a span in chunks. A partition that lies within the span is read completely and
   * cached as a block. A partly covered one comes from its block if it has one, or else from SQL; the cache assumes
   * that half of it is needed. `hint` is the expected total number of records. A chunk with large records is yielded
   * one record at a time, so that each is read only when it is needed.
   */
  *#pieces(span: TextSpan, limit: number, hint: number): Generator<Uint8Array[]> {
    const fences = this.#fences;
    let { start } = span;
    let left = limit;
    let rowsMax = rowsOfSize(this.averageRecordBytes);
    for (let place = fences.find(start); place < fences.length && left > 0; ) {
      this.#fenceChecks.verify(place);
      const fenceEnd = this.#fenceEnd(place);
      const isLast = fenceEnd === undefined || (span.end !== undefined && span.end <= fenceEnd);
      const count = fences.countAt(place);
      const isWhole = start <= fences.keyAt(place) && !isLast && count <= Math.min(left, hint, rowsMax);
      const block = isWhole
        ? this.#blocks.forWhole(place)
        : count <= rowsMax
          ? this.#blocks.forPart(place, Math.min(left, Math.ceil(count / 2)))
          : undefined;
      let piece: Uint8Array[] = [];
      let isCut = false;
      let hasStandIns = false;
      if (block !== undefined) {
        const from = isWhole ? 0 : block.lowerBound(start);
        const to = isWhole || span.end === undefined ? block.length : block.lowerBound(span.end);
        piece = block.records(from, Math.min(to, from + left));
      } else if (count > 0) {
        const rows = Math.min(left, count, rowsMax, Math.max(hint, Math.ceil(rowsMax * pieceShareMin)));
        const found = this.#reader.latest({ start, end: isLast ? span.end : fenceEnd }, rows);
        piece = found.records(0, rows);
        hasStandIns = found.hasStandIns;
        isCut = piece.length === rows && rows < Math.min(left, count);
        rowsMax = Math.min(rowsMax, rowsOfSize(averageOf(piece)));
      }
      let last = piece[piece.length - 1];
      if (hasStandIns) {
        for (const record of piece) {
          const whole = this.#whole(record);
          this.#reader.verifyInSpan(whole, span);
          // The consumer may free the record.
          if (isCut && record === last) last = Uint8Array.from(whole.subarray(0, keyEndOf(whole)));
          yield [whole];
        }
      } else if (piece.length > 0) yield piece;
      left -= piece.length;
      if (isCut) start = `${keyLatin1Of(last as Uint8Array)}\0`;
      else if (isLast) return;
      else {
        start = fenceEnd;
        place++;
      }
    }
  }

  /** Resolves a placeholder to its large record, for use by one response. Other records are returned unchanged. */
  #whole(record: Uint8Array): Uint8Array {
    if (!isStandIn(record)) return record;
    const seq = seqOfStandIn(record);
    const kept = this.#blocks.keptLarge(seq);
    if (kept !== undefined) return kept;
    const lent = this.#lent.find(seq);
    if (lent !== undefined) return giveAway(lent);
    const read = giveAway(this.#reader.record(seq));
    this.#lent.note(seq, read);
    return read;
  }

  #countPart(place: number, span: TextSpan): number {
    if (this.#fences.countAt(place) === 0) return 0;
    this.#fenceChecks.verify(place);
    const block = this.#blocks.forPart(place, rowsOfCount);
    if (block === undefined) return this.#reader.count(span);
    const to = span.end === undefined ? block.length : block.lowerBound(span.end);
    return to - block.lowerBound(span.start);
  }

  #fenceEnd(place: number): string | undefined {
    return place + 1 < this.#fences.length ? this.#fences.keyAt(place + 1) : undefined;
  }
}

/** The number of rows of this size in one chunk. */
function rowsOfSize(bytes: number): number {
  return Math.min(Math.max(Math.floor(pieceBytes / bytes), 1), pieceRowsMax);
}

function averageOf(records: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const record of records) bytes += record.length;
  return bytes / Math.max(records.length, 1) + 1;
}

/** Keys from `from` on, read in pieces that grow from `firstRows` as long as the keys are short. */
function* inPieces(
  from: string,
  firstRows: number,
  read: (start: string, limit: number) => Iterable<BodyKey>,
): Generator<BodyKey> {
  let start = from;
  for (let rows = Math.min(firstRows, pieceRowsMax); ; ) {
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
