import { crc32c } from "@node-rs/crc32";
import type { Statement } from "better-sqlite3";
import type { HashRequest } from "../jobs.js";
import { blankRecord } from "../../record/record.js";
import { combineCrc } from "../format/crc.js";
import type { HashSummary, Piece } from "./hash-summary.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import { isCompressedAt, originalAt, plainCrcAt } from "../format/record-decoder.js";
import { type Connection, isBlankSql, rowKind } from "../format/schema.js";
import { prepareProbe, seqOfRevision } from "./seq-search.js";
import { SeqSet } from "../write/seq-set.js";

const keyBucket = Buffer.from("key");
const underscore = 0x5f;
const deletionMark = 0x74;
/** Short records are copied into a buffer of this size and hashed together. */
const inputBytes = 65_536;
const gatheredBytesMax = 1024;
const revisionBytes = 17;
/** A scan reads about 1 MiB at a time. With one such read in each job, the thread would mostly wait for the next job. */
const bytesPerAdvanceMax = 4 * 1024 * 1024;
/** Taking a chunk from the summary costs a fraction of reading a row. */
const piecesPerRow = 8;
/** To begin a read costs as much as this many rows. */
const rowsPerScan = 8;
/** Without a summary, a chunk is limited only so that its length fits into 32 bits. */
const pieceBytesMax = 2 ** 30;
const supersedersSql = "SELECT previous FROM history WHERE seq >= ? AND seq < ? AND previous <= ?";

/** HashKV of a store that holds nothing: the name of etcd's bucket alone. */
export function emptyHash(): number {
  return crc32c(keyBucket);
}

/**
 * One HashKV computation, in slices, with the same result as in etcd 3.7.1. Rows that are added meanwhile are later
 * than its revision. Physical compaction must not go beyond `request.compacted` until it has finished.
 *
 * etcd skips the records at or below the compaction revision that are not live at the hashed one; it calls the live
 * ones the keep set. Here a row is live if no row up to that revision supersedes it. A first pass determines that from
 * the `previous` column of the rows since the last finished compaction.
 *
 * With the `HashSummary` of the previous compaction, only newer rows and the chunks that have lost a row are read.
 */
export class Hasher {
  /** Complete once the hash is known. Absent if none was given, or if this hash can neither use nor continue it. */
  readonly summary: HashSummary | undefined;
  readonly #request: HashRequest;
  #scan: HistoryScan;
  #superseders: Statement;
  readonly #superseded: SeqSet;
  /** The last row ID at or below the compaction revision. 0 means that all rows are hashed. */
  readonly #compactedSeq: number;
  readonly #endSeq: number;
  readonly #keepSeq: number;
  #markSeq: number;
  #hashSeq = 1;
  /** Rows are read up to just before this row ID. `#unchanged` follows them. */
  #readEndSeq = 1;
  #unchanged: Piece | undefined;
  /** An iterator over the superseded rows. `next` is the first one after the chunks taken so far. */
  #lost: { readonly rest: Generator<number, undefined>; next: number | undefined } | undefined;
  #hash = emptyHash();
  /** The chunk being hashed, which follows the rows in `#hash`. Its CRC does not include `#input` yet. */
  readonly #piece: Piece = { endSeq: 0, crc: 0, bytes: 0, isOutdated: false, isOneRow: false };
  readonly #input = Buffer.allocUnsafeSlow(inputBytes);
  #inputEnd = 0;

  /** @param earlier the previous compaction's summary. It is consumed even if this hash never finishes. */
  constructor(
    db: Connection,
    request: HashRequest,
    end: { lastSeq: number; lastRevision: number; keyCount: number },
    earlier?: Readonly<{ summary: HashSummary; storeBytes: number }>,
  ) {
    this.#request = request;
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
    const probe = prepareProbe(db);
    const seqOf = (revision: number): number => seqOfRevision(end, revision, probe);
    const { upTo, compacted, finished } = request;
    this.#endSeq = seqOf(upTo + 1);
    this.#compactedSeq = compacted === undefined ? 0 : seqOf(compacted + 1) - 1;
    const keepsNothing = this.#compactedSeq > 0 && !this.#keepsSomething(db, end.keyCount, seqOf(upTo));
    // With an empty keep set etcd hashes whatever compaction has left, which is what is live at the compaction revision.
    this.#keepSeq = keepsNothing ? this.#compactedSeq + 1 : this.#endSeq;
    this.summary = keepsNothing ? undefined : earlier?.summary;
    this.#superseded = (earlier && this.summary?.begin(upTo, earlier.storeBytes)) ?? new SeqSet();
    const marksNothing = this.#compactedSeq === 0 && this.summary === undefined;
    this.#markSeq = marksNothing ? this.#endSeq : finished === undefined ? 1 : seqOf(finished + 1);
  }

  /** Continues in another file with the same rows. */
  reconnect(db: Connection): void {
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
  }

  /** Works on about `limit` rows. @returns the hash when it is known. */
  advance(limit: number): number | undefined {
    if (this.#markSeq < this.#keepSeq) {
      const to = Math.min(this.#markSeq + limit, this.#keepSeq);
      // A summary also needs to know which of the newer rows the compaction removes.
      const lastSeq = this.summary === undefined ? this.#compactedSeq : this.#endSeq;
      for (const seq of this.#superseders.all(this.#markSeq, to, lastSeq)) this.#superseded.add(seq as number);
      this.#markSeq = to;
      return undefined;
    }
    for (const work = { rows: 0, bytes: 0 }; work.rows < limit && work.bytes < bytesPerAdvanceMax; ) {
      if (this.#unchanged === undefined && this.#takeOldPiece()) work.rows += 1 / piecesPerRow;
      else if (this.#hashSeq < this.#readEndSeq) this.#hashNext(work, Math.ceil(limit - work.rows));
      else {
        this.#endPiece();
        if (this.#unchanged === undefined) {
          this.summary?.end();
          return this.#hash;
        }
        this.#append(this.#unchanged);
        this.#hashSeq = this.#readEndSeq = this.#unchanged.endSeq;
        this.#unchanged = undefined;
      }
    }
    return undefined;
  }

  /**
   * Takes the summary's next chunk, and adds its rows to those to read unless it is unchanged. @returns false after the
   * last.
   */
  #takeOldPiece(): boolean {
    const piece = this.summary?.takeOld();
    if (piece === undefined) {
      this.#readEndSeq = this.#endSeq;
      return false;
    }
    if (!this.#hasLostRowBefore(piece.endSeq) && !piece.isOutdated) this.#unchanged = piece;
    else if (piece.isOneRow && this.#superseded.has(piece.endSeq - 1) && this.#hashSeq === this.#readEndSeq) {
      // The chunk's only row is gone. It is skipped only if no read is pending, because splitting a read costs more.
      this.#hashSeq = this.#readEndSeq = Math.min(piece.endSeq, this.#endSeq);
    } else this.#readEndSeq = Math.min(piece.endSeq, this.#endSeq);
    return true;
  }

  /** Whether a row between the previous call's `endSeq` and this one is superseded. */
  #hasLostRowBefore(endSeq: number): boolean {
    if (this.#lost === undefined) {
      const rest = this.#superseded.ascending();
      this.#lost = { rest, next: rest.next().value };
    }
    const lost = this.#lost;
    const first = lost.next;
    while (lost.next !== undefined && lost.next < endSeq) lost.next = lost.rest.next().value;
    return lost.next !== first;
  }

  #hashNext(work: { rows: number; bytes: number }, limit: number): void {
    const fromSeq = this.#hashSeq;
    for (const row of this.#scan.slice(fromSeq, this.#readEndSeq, limit)) {
      work.rows++;
      work.bytes += row.end - row.start;
      this.#hashSeq = row.seq + 1;
      const isDead = row.kind === rowKind.deletion || this.#superseded.has(row.seq);
      if (isDead && row.seq <= this.#compactedSeq) continue;
      this.#hashRow(row);
      this.#piece.isOutdated ||= isDead;
    }
    if (this.#hashSeq === fromSeq) this.#hashSeq = this.#readEndSeq;
    work.rows += rowsPerScan;
  }

  /** A long record is neither decompressed nor read again: its trailer gives the CRC of the original. */
  #hashRow({ seq, main, sub, kind, bytes, start, end }: ScannedRow): void {
    const [input, piece] = [this.#input, this.#piece];
    const isBlank = end - start === blankRecord.length; // Only the revision of a blank record is hashed.
    const original = !isBlank && isCompressedAt(bytes, end) ? originalAt(bytes, end) : undefined;
    const rowBytes =
      revisionBytes + Number(kind === rowKind.deletion) + (isBlank ? 0 : (original?.bytes ?? end - start));
    if (!(this.summary?.fits(piece.bytes + rowBytes) ?? piece.bytes + rowBytes <= pieceBytesMax)) this.#endPiece();
    piece.isOneRow = piece.bytes === 0;
    piece.bytes += rowBytes;
    piece.endSeq = seq + 1;
    if (this.#inputEnd + revisionBytes + 1 + gatheredBytesMax > inputBytes) this.#hashInput();
    this.#inputEnd = writeRevision(input, this.#inputEnd, main, sub);
    if (kind === rowKind.deletion) input[this.#inputEnd++] = deletionMark;
    if (isBlank) return;
    if (original !== undefined) {
      this.#hashInput();
      piece.crc = combineCrc(piece.crc, original.crc, original.bytes);
    } else if (end - start > gatheredBytesMax) {
      this.#hashInput();
      const crc = plainCrcAt(bytes, end);
      piece.crc =
        crc === undefined ? crc32c(bytes.subarray(start, end), piece.crc) : combineCrc(piece.crc, crc, end - start);
    } else {
      input.set(bytes.subarray(start, end), this.#inputEnd);
      this.#inputEnd += end - start;
    }
  }

  #endPiece(): void {
    const piece = this.#piece;
    if (piece.bytes === 0) return;
    this.#hashInput();
    this.#append(piece);
    piece.crc = piece.bytes = 0;
    piece.isOutdated = false;
  }

  #append(piece: Readonly<Piece>): void {
    this.#hash = combineCrc(this.#hash, piece.crc, piece.bytes);
    this.summary?.add(piece);
  }

  #hashInput(): void {
    if (this.#inputEnd > 0) this.#piece.crc = crc32c(this.#input.subarray(0, this.#inputEnd), this.#piece.crc);
    this.#inputEnd = 0;
  }

  /** True when the keep set is not empty: a key is live at the revision, or the compaction keeps a deletion made at it. */
  #keepsSomething(db: Connection, keyCountNow: number, firstSeqOfRevision: number): boolean {
    const change = db
      .prepare(
        `SELECT coalesce(sum(CASE WHEN kind = ${rowKind.deletion} THEN -1 WHEN previous IS NULL THEN 1 ELSE 0 END), 0)
         FROM history WHERE seq >= ?`,
      )
      .pluck();
    if (keyCountNow - (change.get(this.#endSeq) as number) > 0) return true;
    // For etcd, a blank record is a live key.
    if (db.prepare(`SELECT 1 FROM history WHERE seq <= ? AND ${isBlankSql} LIMIT 1`).get(this.#compactedSeq))
      return true;
    if (!this.#request.isCompaction) return false;
    const deletion = db.prepare(
      `SELECT 1 FROM history WHERE seq >= ? AND seq < ? AND kind = ${rowKind.deletion} LIMIT 1`,
    );
    return deletion.get(firstSeqOfRevision, this.#endSeq) !== undefined;
  }
}

/** Main and sub revision, 8 bytes big endian each, with an underscore between them. */
function writeRevision(out: Buffer, position: number, main: number, sub: number): number {
  out.writeUInt32BE(Math.floor(main / 0x100000000), position);
  out.writeUInt32BE(main % 0x100000000, position + 4);
  out[position + 8] = underscore;
  out.writeUInt32BE(Math.floor(sub / 0x100000000), position + 9);
  out.writeUInt32BE(sub % 0x100000000, position + 13);
  return position + revisionBytes;
}
