import { compareBytes, type LeaseId, type Revision } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import {
  bytesFromLatin1,
  latin1FromBytes,
  latin1FromSlice,
  spanContains,
  type Latin1Span,
} from "../../record/key-range.js";
import type { Attachment, KeyVolume } from "../../mvcc.js";
import type { Block } from "../../record/block.js";
import { type KeyState, isBlank, keyLatin1Of, keyOf, modRevisionOf } from "../../record/record.js";
import { decoderOf } from "../format/backend-state.js";
import { corruption, rowChecksumMismatch } from "../verify/corruption.js";
import { IndexBoundaryChecks, type Neighbours, type SparseIndexPosition } from "./index-boundary-checks.js";
import { isPlaceholder, rowIdOfPlaceholder } from "./large-records.js";
import { NumberList } from "./number-list.js";
import { type Chunk, ChunkReader, type ChunkRequest } from "./chunk-reader.js";
import { prepareReads, type ReadStatements, type SpanStatement } from "./read-statements.js";
import type { DecodeOptions, RecordDecoder } from "../format/record-decoder.js";
import type { LatestColumns } from "../format/row-checksums.js";
import { type Connection, formatOf, rowKind } from "../format/schema.js";

/**
 * One row of the history, without its record. `previous` is the row of the same key that it supersedes, or 0. The
 * sparse index, which serves reads at old revisions, has all deletions and every eighth version of a key.
 */
export type BackendRow = Readonly<{
  rowId: number;
  revision: number;
  isDeletion: boolean;
  hasSparseIndexEntry: boolean;
  previous: number;
}>;

/** A key with its metadata, but without its value. */
export type BackendKey = Readonly<{
  key: string;
  rowId: number;
  createRevision: number;
  modRevision: number;
  version: number;
  lease: LeaseId | undefined;
}>;

/** A row of the history. A large record is represented by a placeholder: see `BackendReader.resolvePlaceholder`. */
export type HistoryRow = Readonly<{
  rowId: number;
  main: number;
  sub: number;
  isDeletion: boolean;
  /** The row that it supersedes; 0: none. */
  previous: number;
  record: Uint8Array;
}>;

/** The result of a key scan: the concatenated keys, their comma-separated metadata, and their number. */
type KeysRow = [bytes: Uint8Array | null, numbers: string | null, count: number];

/** SQLite skips this many rows in the time of one lookup. */
const skippedRowsPerLookup = 16;
const nothing = Buffer.alloc(0);
const keysOnly: DecodeOptions = { lengthsOnly: true };

/**
 * Runs the SQL for reads, on a snapshot of the SQLite backend as of the last confirmed flush. A read transaction stays
 * open between two `refresh` calls. A point read therefore takes no locks (1 to 3 instead of 4 to 10 microseconds), and
 * the snapshot ends exactly where the write buffer, with the unflushed changes in memory, begins.
 *
 * The file is not memory-mapped, because an unreadable sector in a mapping would kill the process.
 * Every result has been verified; otherwise the method throws "mvcc/corrupt".
 */
export class BackendReader {
  /** Bytes of all records that were read one at a time. A scan reads some that it does not return. */
  recordBytesRead = 0;
  /** Statements that looked up one row, and rows that were read in key order. Readers size their steps by them. */
  lookups = 0;
  scannedRows = 0;
  #db: Connection;
  #sql: ReadStatements;
  #boundaries: IndexBoundaryChecks;
  /** The verified neighbours of the last key that was absent. Ascending creations fall between the same two. */
  #gap: Neighbours | undefined;
  /** The last key that `meta` looked up was absent, so the next one is probably a creation too. */
  #wasAbsent = false;
  #chunks: ChunkReader | undefined;
  readonly #decoder: RecordDecoder;

  constructor(db: Connection) {
    this.#db = db;
    this.#sql = prepareReads(db);
    this.#decoder = decoderOf(db);
    this.#boundaries = new IndexBoundaryChecks(db, this.#decoder);
    this.#begin();
  }

  /** Moves to a new snapshot with everything that has been committed. */
  refresh(): void {
    this.rest();
    this.#begin();
  }

  /** Switches to another file with the same content, and closes the old one. */
  reconnect(db: Connection): void {
    const [sql, boundaries] = [prepareReads(db), new IndexBoundaryChecks(db, this.#decoder)];
    this.#db.close();
    [this.#db, this.#sql, this.#boundaries] = [db, sql, boundaries];
    this.#chunks = undefined;
    this.#begin();
  }

  /** Releases the snapshot until the next `refresh`. */
  rest(): void {
    // SQLite refuses to commit a transaction in which a read has met a corrupt page.
    if (this.#db.inTransaction) this.#db.exec("ROLLBACK");
  }

  /** The last row ID in the file, and the revision of the last applied compaction. */
  bounds(): { lastRowId: number; compacted: Revision | undefined } {
    const [lastRowId, compactedPlusOne] = this.#sql.bounds.get() as [number | null, number | null];
    return {
      lastRowId: lastRowId ?? 0,
      compacted: compactedPlusOne ? ((compactedPlusOne - 1) as Revision) : undefined,
    };
  }

  /** Frees SQLite's page cache. */
  releasePages(): void {
    this.#db.pragma("shrink_memory");
  }

  /** The keys that are attached to a lease, ordered by lease. */
  *attachments(): IterableIterator<Attachment> {
    const sql = "SELECT lease, key FROM latest INDEXED BY leased WHERE lease IS NOT NULL ORDER BY lease, key";
    for (const row of this.#db.prepare(sql).raw().safeIntegers().iterate()) {
      const [lease, key] = row as [LeaseId, Uint8Array];
      yield { lease, key };
    }
  }

  close(): void {
    this.#db.close();
  }

  /** The latest metadata of a key, without its value. Undefined if the key does not exist. */
  meta(key: Uint8Array): KeyState | undefined {
    this.lookups++;
    if (this.#isInGap(key)) return undefined;
    if (this.#wasAbsent) {
      // The neighbours show whether the key exists, which saves a creation the search for the key itself.
      this.#gap = this.#boundaries.verifyKeys(key, 0);
      if (this.#isInGap(key)) return undefined;
      this.#wasAbsent = false;
      const { after } = this.#gap;
      if (after !== undefined && equalBytes(after.key, key)) return foundKeyOf(after);
    }
    const row = this.#sql.meta.get(key) as [number, Revision, Revision, number, number, number | null] | undefined;
    this.#wasAbsent = row === undefined;
    if (row === undefined) return this.#verifyMiss(key);
    const lease = row[4] === 1 ? (this.#sql.lease.get(key) as LeaseId) : undefined;
    const numbers = { rowId: row[0], modRevision: row[1], createRevision: row[2], version: row[3], lease };
    this.#boundaries.verifyEntry(key, 0, key.length, numbers, row[5]);
    return foundKeyOf(numbers);
  }

  /** The record of a row that is known to be there. */
  record(rowId: number, options?: DecodeOptions): Uint8Array {
    this.lookups++;
    const stored = this.#sql.record.get(rowId);
    if (!(stored instanceof Uint8Array)) throw corruption(this.#db.name, "an index names a record that is missing");
    const record = this.#decoder.decode(stored, options);
    this.recordBytesRead += record.length;
    return record;
  }

  /** As `record`, for a row that an index without checksums has named for a key. */
  recordOf(key: Uint8Array, rowId: number): Uint8Array {
    const record = this.record(rowId);
    if (!equalBytes(keyOf(record), key)) throw corruption(this.#db.name, "an index names another key's record", key);
    return record;
  }

  /** True while the file may hold records without checksums. */
  get acceptsUnchecked(): boolean {
    return this.#decoder.acceptsUnchecked;
  }

  /** Performs a reader thread's request on this connection. */
  readChunk(request: ChunkRequest): Chunk {
    this.#chunks ??= new ChunkReader(this.#db);
    return this.#chunks.read(request, this);
  }

  /** Checks a record against the index entry that has led to it. */
  verifyLocated(record: Uint8Array, { key, modRevision }: Pick<BackendKey, "key" | "modRevision">): void {
    if (keyLatin1Of(record) === key && modRevisionOf(record) === modRevision) return;
    throw corruption(this.#db.name, "an index names another record", bytesFromLatin1(key));
  }

  row(rowId: number): BackendRow | undefined {
    this.lookups++;
    const row = this.#sql.row.get(rowId) as [number, number, number, number] | undefined;
    if (row === undefined) return undefined;
    if (row[3] === 0) throw corruption(this.#db.name, rowChecksumMismatch);
    return {
      rowId,
      revision: row[0],
      isDeletion: row[1] === rowKind.deletion,
      hasSparseIndexEntry: row[1] !== rowKind.put,
      previous: row[2],
    };
  }

  /** Up to `limit` records of the latest state, in key order. Large ones are placeholders: see `resolvePlaceholder`. */
  latest(span: Latin1Span, limit: number): Block {
    const block = this.#decoder.decodeAll(runSpan(this.#sql.latest, span, limit) as Uint8Array | null);
    this.scannedRows += block.length;
    this.#verifyScan(span, block.length);
    return this.#inSpan(block, span);
  }

  /** The latest records of a span that were written after `rowId`, in key order, and how many others there are. */
  changedSince(span: Latin1Span, rowId: number): { changed: Block; unchanged: number } {
    const start = bytesFromLatin1(span.start);
    const { bounded, open } = this.#sql.changedSince;
    const row = span.end === undefined ? open.get(rowId, start) : bounded.get(rowId, start, bytesFromLatin1(span.end));
    const [bytes, unchanged] = row as [Uint8Array | null, number];
    const changed = this.#inSpan(this.#decoder.decodeAll(bytes), span);
    this.#verifyScan(span, changed.length + unchanged);
    return { changed, unchanged };
  }

  /** Resolves a placeholder to its large record. Other records are returned unchanged. */
  resolvePlaceholder(record: Uint8Array): Uint8Array {
    return isPlaceholder(record) ? this.record(rowIdOfPlaceholder(record)) : record;
  }

  /** The latest record of a key. */
  latestOf(key: Uint8Array): Uint8Array | undefined {
    this.lookups++;
    if (this.#isInGap(key)) return undefined;
    const stored = this.#sql.latestOne.get(key);
    if (stored === undefined) return this.#verifyMiss(key);
    const record = stored instanceof Uint8Array && stored[0] !== 0 ? this.#decoder.decode(stored) : nothing;
    if (!equalBytes(keyOf(record), key)) throw corruption(this.#db.name, "a key has lost its value", key);
    return record;
  }

  /** Up to `limit` keys of the latest state with their metadata, in key order. Long keys are read lazily. */
  keys(span: Latin1Span, limit: number): Generator<BackendKey> {
    const row = runSpan(this.#sql.keys, span, limit) as KeysRow;
    this.#verifyScan(span, row[2]);
    return this.#splitKeys(row, span);
  }

  /** As `keys`: those from `start` on that are attached to a lease. */
  leasedKeys(lease: LeaseId, start: string, limit: number): Generator<BackendKey> {
    const row = this.#sql.leasedKeys.get(lease, bytesFromLatin1(start), limit) as KeysRow;
    this.#boundaries.verifyLeasedKeys(lease, bytesFromLatin1(start), row[2]);
    return this.#splitKeys(row, { start, end: undefined });
  }

  *#splitKeys([bytes, text]: KeysRow, span: Latin1Span): Generator<BackendKey> {
    if (bytes === null || text === null) return;
    const numbers = new NumberList(text);
    for (let at = 0; !numbers.isOver;) {
      const size = numbers.number();
      const rowId = numbers.number();
      const source = size > 0 ? bytes : keyOf(this.record(rowId));
      const start = size > 0 ? at : 0;
      const end = size > 0 ? at + size : source.length;
      const found = {
        key: latin1FromSlice(source, start, end),
        rowId,
        createRevision: numbers.number(),
        modRevision: numbers.number(),
        version: numbers.number(),
        lease: numbers.lease(),
      };
      this.#boundaries.verifyEntry(source, start, end, found, numbers.numberOrNull());
      if (!spanContains(span, found.key))
        throw corruption(this.#db.name, "keys are out of order", source.subarray(start, end));
      this.scannedRows++;
      yield found;
      at += size;
    }
  }

  /** Counts by scanning, so use it only for short spans. */
  count(span: Latin1Span): number {
    const count = runSpan(this.#sql.count, span) as number;
    this.#verifyScan(span, count);
    // An entry at either end may have been counted only because its key is corrupt.
    if (count > 0)
      for (const offset of [0, count - 1]) this.#boundaries.verifyKeyAt(bytesFromLatin1(span.start), offset);
    return count;
  }

  /** Verifies that a span has `count` keys. It skips entries instead of comparing their keys, which can be long. */
  verifyCount(span: Latin1Span, count: number): void {
    const isInSpan = (offset: number): boolean => {
      const key = this.#boundaries.verifyKeyAt(bytesFromLatin1(span.start), offset);
      return key !== undefined && spanContains(span, latin1FromBytes(key));
    };
    if ((count === 0 || isInSpan(count - 1)) && !isInSpan(count)) return;
    throw corruption(this.#db.name, "the index of keys has lost or gained entries");
  }

  #verifyScan(span: Latin1Span, rows: number): void {
    this.#boundaries.verifyKeys(bytesFromLatin1(span.start), rows);
  }

  /** Verifies that a key is absent, after a search has not found it. */
  #verifyMiss(key: Uint8Array): undefined {
    this.#gap = this.#boundaries.verifyKeys(key, 0);
    return undefined;
  }

  /** True if the key lies between the two index entries of `#gap`, and is therefore absent. */
  #isInGap(key: Uint8Array): boolean {
    if (this.#gap === undefined) return false;
    const { before, after } = this.#gap;
    return (
      (before === undefined || compareBytes(before.key, key) < 0) &&
      (after === undefined || compareBytes(key, after.key) < 0)
    );
  }

  /** The number of keys in a span, and their total length. */
  volume(span: Latin1Span): KeyVolume {
    return volumeOf(runSpan(this.#sql.volume, span));
  }

  leaseVolume(lease: LeaseId): KeyVolume {
    return volumeOf(this.#sql.leaseVolume.get(lease));
  }

  /** The row ID in the key's first sparse index entry after a revision. */
  sparseIndexEntryAfter(key: Uint8Array, revision: number): number | undefined {
    this.lookups++;
    const row = this.#sql.sparseIndexEntry.get(key, revision) as [number, number] | undefined;
    return row === undefined ? undefined : this.#verifiedSparseIndexEntry(key, row[0], row[1]);
  }

  /** Verifies that `sparseIndexEntryAfter` has not missed an entry. */
  verifySparseIndexEntryAfter(key: Uint8Array, revision: number): void {
    this.lookups += 2;
    this.#boundaries.verifySparseIndex({ key, revision: revision + 1, rowId: 0 });
  }

  /**
   * The first key of the span with a sparse index entry after a revision, and the row ID in its first such entry.
   * @param after the revision, and the first row ID after it. One corrupt number cannot hide an entry from both
   * conditions.
   */
  nextInSparseIndex(
    span: Latin1Span,
    after: Readonly<{ revision: number; rowId: number }>,
  ): { key: string; rowId: number } | undefined {
    this.lookups++;
    this.verifySparseIndexEntryAfter(bytesFromLatin1(span.start), -1);
    const row = runSpan(this.#sql.nextInSparseIndex, span, after.revision, after.rowId);
    if (row === undefined) return undefined;
    const found = this.#boundaries.verifiedSparseIndexEntry(row);
    const key = latin1FromBytes(found.key);
    return spanContains(span, key) ? { key, rowId: found.rowId } : undefined;
  }

  /** The key of the sparse index entry that follows the first `rows` entries of a span. */
  sparseIndexKeyAfter(span: Latin1Span, rows: number): string | undefined {
    const key = runSpan(this.#sql.sparseIndexKeyAfter, span, rows);
    if (key === undefined) return undefined;
    this.lookups += rows / skippedRowsPerLookup;
    if (key instanceof Uint8Array && spanContains(span, latin1FromBytes(key))) return latin1FromBytes(key);
    throw corruption(this.#db.name, "the index of old versions is out of order");
  }

  /** The sparse index entry that follows a position, if its key is below `end`. */
  nextSparseIndexEntry(
    { key, revision, rowId }: SparseIndexPosition,
    end: Uint8Array | undefined,
  ): SparseIndexPosition | undefined {
    const next = this.#boundaries.verifySparseIndex({ key, revision, rowId: rowId + 1 });
    if (next === undefined) return undefined;
    const order = compareBytes(next.key, key) || next.revision - revision || next.rowId - rowId;
    if (order <= 0) throw corruption(this.#db.name, "the index of old versions is out of order", key);
    return end === undefined || compareBytes(next.key, end) < 0 ? next : undefined;
  }

  /**
   * Sparse index entries have no checksums. Instead, an entry after the compacted revision must refer to a row of the
   * same revision.
   */
  #verifiedSparseIndexEntry(key: Uint8Array, rowId: number, matches: number): number {
    if (matches === 1) return rowId;
    throw corruption(this.#db.name, "the index of old versions differs from the history", key);
  }

  /** A corrupt key in `latest` can lead to a record outside the span that was read. */
  verifyInSpan(record: Uint8Array, span: Latin1Span): void {
    if (isPlaceholder(record) || spanContains(span, keyLatin1Of(record))) return;
    throw corruption(this.#db.name, "an index entry differs from its record's key", keyOf(record));
  }

  /** The error for rows that are missing from the history after `rowId`. */
  missingRowsError(rowId: number): Error {
    return corruption(this.#db.name, `the history lacks the change after number ${rowId}`);
  }

  /**
   * Verifies that a block lies within a span. Its records are in key order, so checking the first and last suffices.
   */
  #inSpan(block: Block, span: Latin1Span): Block {
    if (block.length === 0) return block;
    for (const index of [0, block.length - 1]) this.verifyInSpan(block.record(index), span);
    return block;
  }

  /** Up to `limit` rows of the history from `rowId` on. */
  history(rowId: number, limit: number, options?: DecodeOptions): HistoryRow[] {
    return this.#historyRows(this.#sql.history.get(rowId, limit), limit, options);
  }

  /** The rows of the history with these ascending numbers, which an index has named. */
  historyAt(rowIds: readonly number[], options?: DecodeOptions): HistoryRow[] {
    const rows = this.#historyRows(
      this.#sql.historyAt.get(JSON.stringify(rowIds), rowIds.length),
      rowIds.length,
      options,
    );
    const lost = rowIds.find((rowId, i) => rows[i]?.rowId !== rowId);
    if (lost !== undefined) throw this.missingRowsError(lost - 1);
    return rows;
  }

  #historyRows(joined: unknown, limit: number, options: DecodeOptions | undefined): HistoryRow[] {
    const [bytes, text] = joined as [Uint8Array | null, string | null];
    if (bytes === null || text === null) return [];
    const rowTexts = text.split(";");
    return this.#decoder
      .decodeAll(bytes, options)
      .records(0, limit)
      .map((record, i) => {
        const [at, main, sub, kind, previous] = (rowTexts[i] as string).split(",");
        return {
          rowId: Number(at),
          main: Number(main),
          sub: Number(sub),
          isDeletion: Number(kind) === rowKind.deletion,
          previous: Number(previous),
          record,
        };
      });
  }

  /** The rows from `first` to `last` that created (1) or deleted (-1) a key. Large records are read lazily. */
  *countChanges(first: number, last: number): Generator<{ key: string; change: number }> {
    const [bytes, kinds] = this.#sql.changes.get(first, last) as [Uint8Array | null, string | null];
    const records = this.#decoder.decodeAll(bytes, keysOnly).records(0, Number.POSITIVE_INFINITY);
    for (const [i, joined] of records.entries()) {
      const record = isPlaceholder(joined) ? this.record(rowIdOfPlaceholder(joined), keysOnly) : joined;
      const isDeletion = Number((kinds as string)[i * 2]) === rowKind.deletion;
      // A blank record is a revision from etcd without a key, so it creates none.
      yield { key: keyLatin1Of(record), change: isDeletion ? -1 : isBlank(record) ? 0 : 1 };
    }
  }

  /** The row ID and revision of the first row at or after `rowId`. */
  probeRevision(rowId: number): { rowId: number; main: number } | undefined {
    return this.#sql.probeRevision(rowId);
  }

  #begin(): void {
    this.#gap = undefined;
    this.#db.exec("BEGIN");
    // A transaction sees the state of its first read, so it reads something now.
    this.#sql.meta.get(nothing);
    if (!this.#decoder.acceptsUnchecked) return;
    if (this.#sql.format !== formatOf(this.#db)) {
      [this.#sql, this.#boundaries] = [prepareReads(this.#db), new IndexBoundaryChecks(this.#db, this.#decoder)];
    }
    this.#decoder.acceptsUnchecked = this.#sql.format === 1 || Boolean(this.#sql.unconverted.get());
  }
}

function runSpan(statement: SpanStatement, span: Latin1Span, ...rest: number[]): unknown {
  const start = bytesFromLatin1(span.start);
  if (span.end === undefined) return statement.open.get(start, ...rest);
  return statement.bounded.get(start, bytesFromLatin1(span.end), ...rest);
}

function volumeOf(row: unknown): KeyVolume {
  const [keys, bytes] = row as [number, number];
  return { keys, bytes };
}

function foundKeyOf({ rowId, modRevision, createRevision, version, lease }: LatestColumns): KeyState {
  return { rowId, revision: modRevision, createRevision, version, lease } as KeyState;
}
