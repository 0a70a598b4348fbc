import { crc32c } from "@node-rs/crc32";
import type { Statement } from "better-sqlite3";
import type { HashRequest } from "../jobs.js";
import { blankRecord } from "../../record/record.js";
import { combineCrc } from "../format/crc.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import { isCompressedAt, originalAt } from "../format/record-decoder.js";
import { type Connection, isBlankSql, rowKind } from "../format/schema.js";
import { prepareProbe, seqOfRevision } from "./seq-search.js";
import { SeqSet } from "../write/seq-set.js";

const keyBucket = Buffer.from("key");
const underscore = 0x5f;
const deletionMark = 0x74;
/** Short records are gathered and hashed together, in pieces of this size. */
const inputBytes = 65_536;
const gatheredBytesMax = 1024;
const revisionBytesMax = 18;
/** A scan reads about 1 MiB at a time. With one such read in each job, the thread would mostly wait for the next job. */
const scansPerAdvanceMax = 4;
const supersedersSql = "SELECT previous FROM history WHERE seq >= ? AND seq < ? AND previous <= ?";

/** HashKV of a store that holds nothing: the name of etcd's bucket alone. */
export function emptyHash(): number {
  return crc32c(keyBucket);
}

/**
 * One HashKV computation, in slices. Rows that come meanwhile are later than its revision; physical compaction must not go beyond
 * `request.compacted` until it is over.
 *
 * etcd skips records at or below the compaction revision that are not live at the hashed one. Here a row is live when no row up to
 * that revision supersedes it, which the first pass finds out from the `previous` of the rows since the last finished compaction.
 * @see storage.md sections 1.1 to 1.4 (etcd 3.7.1).
 */
export class Hasher {
  readonly #request: HashRequest;
  #scan: HistoryScan;
  #superseders: Statement;
  readonly #superseded = new SeqSet();
  /** The last place of the rows at or below the compaction revision; 0: all rows count. */
  readonly #compactedSeq: number;
  readonly #endSeq: number;
  readonly #keepSeq: number;
  #markSeq: number;
  #hashSeq = 1;
  #hash = emptyHash();
  readonly #input = Buffer.allocUnsafeSlow(inputBytes);
  #inputEnd = 0;

  constructor(db: Connection, request: HashRequest, end: { lastSeq: number; lastRevision: number; keyCount: number }) {
    this.#request = request;
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
    const probe = prepareProbe(db);
    const seqOf = (revision: number): number => seqOfRevision(end, revision, probe);
    const { upTo, compacted, finished } = request;
    this.#endSeq = seqOf(upTo + 1);
    this.#compactedSeq = compacted === undefined ? 0 : seqOf(compacted + 1) - 1;
    this.#markSeq = this.#compactedSeq === 0 ? this.#endSeq : finished === undefined ? 1 : seqOf(finished + 1);
    const keepsNothing = this.#compactedSeq > 0 && !this.#keepsSomething(db, end.keyCount, seqOf(upTo));
    // With an empty keep set etcd hashes whatever compaction has left, which is what is live at the compaction revision.
    this.#keepSeq = keepsNothing ? this.#compactedSeq + 1 : this.#endSeq;
  }

  /** Goes on in another file with the same rows. */
  reconnect(db: Connection): void {
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
  }

  /** Works on about `limit` rows. @returns the hash when it is known. */
  advance(limit: number): number | undefined {
    if (this.#markSeq < this.#keepSeq) {
      const to = Math.min(this.#markSeq + limit, this.#keepSeq);
      for (const seq of this.#superseders.all(this.#markSeq, to, this.#compactedSeq))
        this.#superseded.add(seq as number);
      this.#markSeq = to;
      return undefined;
    }
    for (let scans = 0, rows = 0; scans < scansPerAdvanceMax && rows < limit; scans++) {
      const scanned = this.#hashNext(limit - rows);
      if (scanned === 0) return this.#hash;
      rows += scanned;
    }
    return undefined;
  }

  /** @returns how many rows it has read. */
  #hashNext(limit: number): number {
    let rows = 0;
    for (const row of this.#scan.slice(this.#hashSeq, this.#endSeq, limit)) {
      rows++;
      this.#hashSeq = row.seq + 1;
      const isDropped =
        row.seq <= this.#compactedSeq && (row.kind === rowKind.deletion || this.#superseded.has(row.seq));
      if (!isDropped) this.#hashRow(row);
    }
    this.#hashInput();
    return rows;
  }

  /** A compressed record is not decompressed: its trailer has the CRC of the original. */
  #hashRow({ main, sub, kind, bytes, start, end }: ScannedRow): void {
    const input = this.#input;
    if (this.#inputEnd + revisionBytesMax + gatheredBytesMax > inputBytes) this.#hashInput();
    this.#inputEnd = writeRevision(input, this.#inputEnd, main, sub);
    if (kind === rowKind.deletion) input[this.#inputEnd++] = deletionMark;
    if (end - start === blankRecord.length) return; // its place counts, and it has no bytes
    if (isCompressedAt(bytes, end)) {
      this.#hashInput();
      const original = originalAt(bytes, end);
      this.#hash = combineCrc(this.#hash, original.crc, original.bytes);
    } else if (end - start > gatheredBytesMax) {
      this.#hashInput();
      this.#hash = crc32c(bytes.subarray(start, end), this.#hash);
    } else {
      input.set(bytes.subarray(start, end), this.#inputEnd);
      this.#inputEnd += end - start;
    }
  }

  #hashInput(): void {
    if (this.#inputEnd > 0) this.#hash = crc32c(this.#input.subarray(0, this.#inputEnd), this.#hash);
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
  return position + 17;
}
