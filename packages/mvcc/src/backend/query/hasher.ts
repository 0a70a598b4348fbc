import { crc32c, tableCrc32c } from "@quorate/common/internal/crc32c";
import type { Statement } from "better-sqlite3";
import type { HashRequest } from "../jobs.js";
import { blankRecord } from "../../record/record.js";
import { combineCrc } from "../format/crc.js";
import type { HashSummary, HashChunk } from "./hash-summary.js";
import { HistoryScan, type ScannedRow } from "./history-scan.js";
import { isCompressedAt, originalAt, plainCrcAt } from "../format/record-decoder.js";
import { type Connection, isBlankSql, rowKind } from "../format/schema.js";
import { prepareProbe, rowIdOfRevision } from "./row-id-search.js";
import { RowIdSet } from "../write/row-id-set.js";

const keyBucket = Buffer.from("key");
const revisionBytes = 17;
/**
 * The limit for one `advance`, which the store thread runs as one job. A scan reads about 1 MiB at a time, and with
 * only one such read in each job, the thread would mostly wait for the next job.
 */
const bytesPerAdvanceMax = 4 * 1024 * 1024;
/** Taking a chunk from the summary costs a fraction of reading a row. */
const chunksPerRow = 8;
/** To begin a read costs as much as this many rows. */
const rowsPerScan = 8;
/** Without a summary, a chunk is limited only so that its length fits into 32 bits. */
const chunkBytesMax = 2 ** 30;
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
 * A `HashSummary` holds the CRC of each chunk of consecutive rows from the previous compaction's hash. With one, only
 * newer rows and the chunks that have lost a row are read.
 */
export class Hasher {
  /** Complete once the hash is known. Absent if none was given, or if this hash can neither use nor continue it. */
  readonly summary: HashSummary | undefined;
  readonly #request: HashRequest;
  #scan: HistoryScan;
  #superseders: Statement;
  readonly #superseded: RowIdSet;
  /** The last row ID at or below the compaction revision. 0 means that all rows are hashed. */
  readonly #compactedRowId: number;
  readonly #endRowId: number;
  /** The first pass ends before this row ID. `#firstPassRowId` and `#hashRowId` are the next rows of the two passes. */
  readonly #keepSetEndRowId: number;
  #firstPassRowId: number;
  #hashRowId = 1;
  /** Rows are read up to just before this row ID. `#unchanged` is the chunk after them, whose CRC can be reused. */
  #readEndRowId = 1;
  #unchanged: HashChunk | undefined;
  /** An iterator over the superseded rows. `next` is the first one after the chunks taken so far. */
  #supersededCursor: { readonly rest: Generator<number, undefined>; next: number | undefined } | undefined;
  #hash = emptyHash();
  /** The chunk being hashed, which follows the rows in `#hash`. */
  readonly #chunk: HashChunk = { endRowId: 0, crc: 0, bytes: 0, isOutdated: false, isOneRow: false };
  /** The key of a record in etcd, with the mark that only a deletion has. */
  readonly #recordKey = Buffer.from(`${"\0".repeat(8)}_${"\0".repeat(8)}t`);
  readonly #recordKeyView = new DataView(this.#recordKey.buffer, this.#recordKey.byteOffset);

  /** @param earlier the previous compaction's summary. It is consumed even if this hash never finishes. */
  constructor(
    db: Connection,
    request: HashRequest,
    end: { lastRowId: number; lastRevision: number; keyCount: number },
    earlier?: Readonly<{ summary: HashSummary; storeBytes: number }>,
  ) {
    this.#request = request;
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
    // The probe reads a row's revision, for the binary search from a revision to its first row ID.
    const probe = prepareProbe(db);
    const rowIdOf = (revision: number): number => rowIdOfRevision(end, revision, probe);
    const { upTo, compacted, finished } = request;
    this.#endRowId = rowIdOf(upTo + 1);
    this.#compactedRowId = compacted === undefined ? 0 : rowIdOf(compacted + 1) - 1;
    const isKeepSetEmpty = this.#compactedRowId > 0 && !this.#hasKeepSet(db, end.keyCount, rowIdOf(upTo));
    // With an empty keep set etcd hashes whatever compaction has left, which is what is live at the compaction revision.
    this.#keepSetEndRowId = isKeepSetEmpty ? this.#compactedRowId + 1 : this.#endRowId;
    this.summary = isKeepSetEmpty ? undefined : earlier?.summary;
    this.#superseded = (earlier && this.summary?.begin(upTo, earlier.storeBytes)) ?? new RowIdSet();
    const skipsFirstPass = this.#compactedRowId === 0 && this.summary === undefined;
    this.#firstPassRowId = skipsFirstPass ? this.#endRowId : finished === undefined ? 1 : rowIdOf(finished + 1);
  }

  /** Continues in another file with the same rows. */
  reconnect(db: Connection): void {
    this.#scan = new HistoryScan(db);
    this.#superseders = db.prepare(supersedersSql).pluck();
  }

  /** Works on about `limit` rows. @returns the hash when it is known. */
  advance(limit: number): number | undefined {
    if (this.#firstPassRowId < this.#keepSetEndRowId) {
      const to = Math.min(this.#firstPassRowId + limit, this.#keepSetEndRowId);
      // A summary also needs to know which of the newer rows the compaction removes.
      const lastRowId = this.summary === undefined ? this.#compactedRowId : this.#endRowId;
      for (const rowId of this.#superseders.all(this.#firstPassRowId, to, lastRowId))
        this.#superseded.add(rowId as number);
      this.#firstPassRowId = to;
      return undefined;
    }
    for (const work = { rows: 0, bytes: 0 }; work.rows < limit && work.bytes < bytesPerAdvanceMax;) {
      if (this.#unchanged === undefined && this.#takeOldChunk()) work.rows += 1 / chunksPerRow;
      else if (this.#hashRowId < this.#readEndRowId) this.#hashNext(work, Math.ceil(limit - work.rows));
      else {
        this.#endChunk();
        if (this.#unchanged === undefined) {
          this.summary?.end();
          return this.#hash;
        }
        this.#append(this.#unchanged);
        this.#hashRowId = this.#readEndRowId = this.#unchanged.endRowId;
        this.#unchanged = undefined;
      }
    }
    return undefined;
  }

  /**
   * Takes the summary's next chunk, and adds its rows to those to read unless it is unchanged. @returns false after the
   * last.
   */
  #takeOldChunk(): boolean {
    const chunk = this.summary?.takePrevious();
    if (chunk === undefined) {
      this.#readEndRowId = this.#endRowId;
      return false;
    }
    if (!this.#hasSupersededRowBefore(chunk.endRowId) && !chunk.isOutdated) this.#unchanged = chunk;
    else if (chunk.isOneRow && this.#superseded.has(chunk.endRowId - 1) && this.#hashRowId === this.#readEndRowId) {
      // The chunk's only row is gone. It is skipped only if no read is pending, because splitting a read costs more.
      this.#hashRowId = this.#readEndRowId = Math.min(chunk.endRowId, this.#endRowId);
    } else this.#readEndRowId = Math.min(chunk.endRowId, this.#endRowId);
    return true;
  }

  /** Whether a row between the previous call's `endRowId` and this one is superseded. */
  #hasSupersededRowBefore(endRowId: number): boolean {
    if (this.#supersededCursor === undefined) {
      const rest = this.#superseded.ascending();
      this.#supersededCursor = { rest, next: rest.next().value };
    }
    const lost = this.#supersededCursor;
    const first = lost.next;
    while (lost.next !== undefined && lost.next < endRowId) lost.next = lost.rest.next().value;
    return lost.next !== first;
  }

  #hashNext(work: { rows: number; bytes: number }, limit: number): void {
    const fromRowId = this.#hashRowId;
    for (const row of this.#scan.slice(fromRowId, this.#readEndRowId, limit)) {
      work.rows++;
      work.bytes += row.end - row.start;
      this.#hashRowId = row.rowId + 1;
      const isDead = row.kind === rowKind.deletion || this.#superseded.has(row.rowId);
      if (isDead && row.rowId <= this.#compactedRowId) continue;
      this.#hashRow(row);
      // The compaction removes this row, so the next hash cannot reuse the chunk's CRC.
      this.#chunk.isOutdated ||= isDead;
    }
    if (this.#hashRowId === fromRowId) this.#hashRowId = this.#readEndRowId;
    work.rows += rowsPerScan;
  }

  /** A record is neither decompressed nor read again: its trailer gives the CRC of the original. */
  #hashRow({ rowId, main, sub, kind, bytes, start, end }: ScannedRow): void {
    const chunk = this.#chunk;
    // A blank record stands for a revision that etcd stored with an empty record, so only the revision is hashed.
    const isBlank = end - start === blankRecord.length;
    const original = !isBlank && isCompressedAt(bytes, end) ? originalAt(bytes, end) : undefined;
    const keyBytes = revisionBytes + Number(kind === rowKind.deletion);
    const recordBytes = isBlank ? 0 : (original?.bytes ?? end - start);
    const rowBytes = keyBytes + recordBytes;
    if (!(this.summary?.fits(chunk.bytes + rowBytes) ?? chunk.bytes + rowBytes <= chunkBytesMax)) this.#endChunk();
    chunk.isOneRow = chunk.bytes === 0;
    chunk.bytes += rowBytes;
    chunk.endRowId = rowId + 1;
    writeRevision(this.#recordKeyView, main, sub);
    chunk.crc = tableCrc32c(this.#recordKey, 0, keyBytes, chunk.crc);
    if (isBlank) return;
    const crc = original?.crc ?? plainCrcAt(bytes, end);
    chunk.crc =
      crc === undefined ? crc32c(bytes.subarray(start, end), chunk.crc) : combineCrc(chunk.crc, crc, recordBytes);
  }

  #endChunk(): void {
    const chunk = this.#chunk;
    if (chunk.bytes === 0) return;
    this.#append(chunk);
    chunk.crc = chunk.bytes = 0;
    chunk.isOutdated = false;
  }

  #append(chunk: Readonly<HashChunk>): void {
    this.#hash = combineCrc(this.#hash, chunk.crc, chunk.bytes);
    this.summary?.add(chunk);
  }

  /** True when the keep set is not empty: a key is live at the revision, or the compaction keeps a deletion made at it. */
  #hasKeepSet(db: Connection, keyCountNow: number, firstRowIdOfRevision: number): boolean {
    const change = db
      .prepare(
        `SELECT coalesce(sum(CASE WHEN kind = ${rowKind.deletion} THEN -1 WHEN previous IS NULL THEN 1 ELSE 0 END), 0)
         FROM history WHERE seq >= ?`,
      )
      .pluck();
    if (keyCountNow - (change.get(this.#endRowId) as number) > 0) return true;
    // etcd counts a blank record, which is a revision stored without key or value, as a live key.
    if (db.prepare(`SELECT 1 FROM history WHERE seq <= ? AND ${isBlankSql} LIMIT 1`).get(this.#compactedRowId))
      return true;
    if (!this.#request.isCompaction) return false;
    const deletion = db.prepare(
      `SELECT 1 FROM history WHERE seq >= ? AND seq < ? AND kind = ${rowKind.deletion} LIMIT 1`,
    );
    return deletion.get(firstRowIdOfRevision, this.#endRowId) !== undefined;
  }
}

/** Writes the main and the sub revision, 8 bytes big endian each, around the underscore. */
function writeRevision(out: DataView, main: number, sub: number): void {
  out.setUint32(0, main / 0x100000000);
  out.setUint32(4, main);
  out.setUint32(9, sub / 0x100000000);
  out.setUint32(13, sub);
}
