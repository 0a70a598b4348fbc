import { parseJsonText } from "@quorate/common/internal";
import type { Statement } from "better-sqlite3";
import { keyOf } from "../../record/record.js";
import { advanceStamp, readMeta, readState, stateNames, writeMeta } from "../format/backend-state.js";
import { inconsistency } from "../verify/corruption.js";
import { createFileLike, fileBytes, removeFile, syncFile } from "../file/files.js";
import { HistoryScan } from "../query/history-scan.js";
import type { BackendState } from "../jobs.js";
import { scannedLength } from "../query/large-records.js";
import { LeaseIndexCopy } from "./lease-index-copy.js";
import { type Connection, formatOf, limitParameter, openForCopy, rowKind } from "../format/schema.js";
import { sliceBytes, sliceRows, takeSlice } from "./rewrite-slices.js";
import type { MeasuredRows } from "./size-measurement.js";
import { isCompressedAt, originalAt } from "../format/record-decoder.js";
import { trailer } from "../format/record-encoder.js";
import { addSavings, noSavings } from "../format/compression-savings.js";
import type { RowIdSet } from "../write/row-id-set.js";
import { writeUnusedPages } from "../format/unused-pages.js";
import { type ByteRange, stepLimits, stepsOfRange } from "../file/write-back.js";
import { WritableFile } from "../file/writable-file.js";
import { LatestScan } from "../verify/latest-scan.js";

const cacheBytes = 4 * 1024 * 1024;
/** A slice also takes the changes that were written since the last one, up to this many. No flush has more. */
const extraRowsMax = 250_000;
/** The approximate size of a history row's integer columns. */
const rowNumberBytes = 20;
const noKey = Buffer.alloc(0);
/**
 * Rows are listed, copied and verified in batches that stay in SQLite's caches meanwhile, and mostly fit into one of
 * the small writes to the disk (`stepLimits`).
 */
const batchBytes = 768 * 1024;

/**
 * The history rows that the new file omits, because a compaction has made them obsolete. Their entries in the sparse
 * index of old versions, table `versions`, must have been removed already.
 */
export type OmittedRows = Pick<RowIdSet, "has">;

type SparseIndexEntry = [key: Uint8Array, main: number, seq: number];

/**
 * Copies the database into a new, compact file, each table in its own order, while flushes continue between the slices.
 *
 * No history row may be removed or rewritten meanwhile. The indexes are copied first, so they miss concurrent writes.
 * The history follows, and for each change that is newer than the start, the index rows of its key are copied again.
 * Rows are verified, and keep their checksums.
 */
export class Rewrite {
  readonly path: string;
  readonly #source: Connection;
  readonly #copy: Connection;
  /** The source's counters when the rewrite began. */
  readonly #start: BackendState;
  readonly #scan: HistoryScan;
  readonly #sql: ReturnType<typeof prepareStatements>;
  readonly #leases: LeaseIndexCopy;
  readonly #indexSlices: Generator<void>;
  readonly #file: WritableFile;
  readonly #omitted: OmittedRows | undefined;
  #syncedBytes = 0;
  /** The range at the end of the file that the disk is writing while the next batch is copied. */
  #writingRange: ByteRange = [0, 0];
  #batchRows = 64;
  /** The file's size before the history was copied, and the record bytes copied since. */
  #indexEnd = 0;
  #recordBytes = 0;
  /** The compression savings of the copied rows. */
  #savings = noSavings;
  /** The last row of the history that was copied or omitted. */
  #copiedRowId = 0;
  /** The end of the history when `catchUp` last ran. */
  #seenRowId: number | undefined;
  /**
   * Counts for the copy. `sparseIndexEntries` is the number of sparse index entries minus the number that the history requires.
   */
  readonly #counts = { keys: 0, rows: 0, omitted: 0, sparseIndexEntries: 0 };

  /** @param paths `from` is the file that `source` has open. */
  constructor(source: Connection, paths: Readonly<{ from: string; to: string }>, omitted?: OmittedRows) {
    this.#omitted = omitted;
    this.path = paths.to;
    this.#source = source;
    this.#start = readState(source);
    const shape = { format: formatOf(source), pageBytes: source.pragma("page_size", { simple: true }) as number };
    let copy: Connection | undefined;
    try {
      createFileLike(paths.to, paths.from);
      copy = openForCopy({ path: paths.to, cacheBytes, ...shape });
      // A journal would take memory, and the file is discarded after any failure.
      copy.unsafeMode(true).exec("PRAGMA journal_mode = OFF").unsafeMode(false);
      copy.prepare("ATTACH ? AS source").run(paths.from);
      copy.pragma(`source.cache_size = -${cacheBytes / 1024}`);
      this.#scan = new HistoryScan(copy, source);
      this.#leases = new LeaseIndexCopy(source, copy);
      this.#sql = prepareStatements(source, copy);
      this.#file = new WritableFile(paths.to);
    } catch (error) {
      copy?.close();
      removeFile(paths.to);
      throw error;
    }
    this.#copy = copy;
    this.#indexSlices = this.#copyIndexes();
  }

  /** Copies one slice. @returns true when the copy has everything that was there at the start. */
  advance(): boolean {
    return this.#inTransaction(() => {
      if (this.#indexSlices.next().done !== true) return false;
      return this.#copyHistory(0) || this.#copiedRowId >= this.#start.lastRowId;
    });
  }

  /** Call it after `advance`. Copies later changes faster than they arrive. @returns true if none is left. */
  catchUp(): boolean {
    const { lastRowId } = readState(this.#source);
    const added = lastRowId - (this.#seenRowId ?? lastRowId);
    this.#seenRowId = lastRowId;
    return this.#inTransaction(() => this.#copyHistory(Math.min(added, extraRowsMax)));
  }

  /** Completes, syncs and closes the file. Nothing may have been written since `catchUp` returned true. */
  finish(): void {
    const copy = this.#copy;
    this.#inTransaction(() => {
      // The side tables and the key counts ("fences") are small, so they are copied at once.
      for (const table of ["bucket", "fences"]) {
        copy.exec(`DELETE FROM main.${table}; INSERT OR FAIL INTO main.${table} SELECT * FROM source.${table}`);
      }
      this.#writeMeta();
      writeUnusedPages(copy, 0);
    });
    copy.exec("DETACH source");
    this.#verifyCounts();
    this.#leases.finish();
    // Done later, this would need a rollback journal, and a kill would leave one that read-only tools cannot use.
    copy.pragma("journal_mode = WAL");
    copy.close();
    this.#file.sync();
    this.#file.close();
    syncFile(this.path);
  }

  /** Call it after `finish`. The size of the new file's history, as a `SizeMeasurement` would measure it. */
  copiedRows(pageBytes: number): MeasuredRows {
    const bytes = this.#recordBytes + this.#counts.rows * rowNumberBytes;
    return { bytes, pages: (this.#writingRange[1] - this.#indexEnd) / pageBytes, lastRowId: this.#copiedRowId };
  }

  discard(): void {
    this.#copy.close();
    this.#file.close();
    for (const suffix of ["", "-wal", "-shm"]) removeFile(this.path + suffix);
  }

  #inTransaction<T>(run: () => T): T {
    try {
      this.#copy.exec("BEGIN");
      const result = run();
      this.#commit();
      return result;
    } catch (error) {
      if (!String((error as { code?: unknown }).code).startsWith("SQLITE_CONSTRAINT")) throw error;
      throw inconsistency(this.#source.name, `a row is repeated or has a wrong type: ${(error as Error).message}`);
    }
  }

  /**
   * Waits for the previous batch's write-back only now, before the commit writes more pages, so that it overlaps with
   * copying.
   */
  #commit(): void {
    const [file, [from, to]] = [this.#file, this.#writingRange];
    if (from < to) file.writeBack([this.#writingRange]);
    if (to - this.#syncedBytes >= sliceBytes) {
      file.sync();
      this.#syncedBytes = to;
    }
    this.#copy.exec("COMMIT");
    const end = fileBytes(this.path);
    this.#writingRange = [Math.max(to, end - stepLimits.bytes), end];
    file.writeBack(stepsOfRange([to, this.#writingRange[0]]));
    if (to < end) file.writeBack([this.#writingRange], "start");
  }

  #writeMeta(): void {
    const meta = readMeta(this.#source);
    if (this.#counts.omitted > 0) {
      meta
        .set(stateNames.historyRows, this.#counts.rows)
        .set(stateNames.savedBytes, this.#savings.savedBytes)
        .set(stateNames.extremeSavedBytes, this.#savings.extremeSavedBytes);
    }
    writeMeta(this.#copy, advanceStamp(meta, this.#writingRange[1]), formatOf(this.#source));
  }

  *#copyIndexes(): Generator<void> {
    yield* this.#copyLatest();
    yield* this.#leases.copySlices();
    yield* this.#copySparseIndex();
    this.#indexEnd = this.#writingRange[1];
  }

  /** Stops at the key that is greatest when it starts, so that it does not chase ascending writes. */
  *#copyLatest(): Generator<void> {
    const scan = new LatestScan(this.#source, {
      needsChecksums: !this.#scan.decoder.acceptsUnchecked,
      checksLinks: false,
      lastKey: this.#source.prepare("SELECT max(key) FROM latest").pluck().get(),
    });
    for (; ; yield) {
      const from = scan.after;
      const count = scan.advance(sliceRows, sliceBytes);
      if (count === 0) break;
      this.#counts.keys += this.#sql.copyLatest.run(from, count).changes;
    }
    this.#leases.countLeasedKeys(scan.leasedKeys);
  }

  *#copySparseIndex(): Generator<void> {
    const { sparseIndexEntries, copySparseIndexEntries } = this.#sql;
    const last = this.#source.prepare("SELECT max(key) FROM versions").pluck().get();
    const { lastRowId, compactedPlusOne } = this.#start;
    for (let after: SparseIndexEntry = [noKey, 0, 0]; ; yield) {
      const from = after;
      const count = takeSlice(
        sparseIndexEntries.iterate(...from, last, lastRowId, sliceRows),
        (row: SparseIndexEntry) => {
          if (row[1] >= compactedPlusOne) this.#counts.sparseIndexEntries++;
          after = row;
        },
      );
      if (count === 0) return;
      copySparseIndexEntries.run(...from, lastRowId, count);
    }
  }

  /** Copies a slice, after `extraRows` rows that do not count for it. @returns true at the end of the history. */
  #copyHistory(extraRows: number): boolean {
    for (let [rows, bytes] = [-extraRows, 0]; rows < sliceRows && bytes < sliceBytes;) {
      const after = this.#copiedRowId;
      const batch = this.#copyBatch();
      if (batch.rows === 0) return true;
      this.#verifyCopied(after);
      rows += batch.rows;
      this.#recordBytes += batch.copiedBytes;
      if (rows > 0) bytes += batch.copiedBytes;
      if (batch.copiedBytes < batchBytes / 2 || bytes >= sliceBytes) continue;
      this.#commit();
      this.#copy.exec("BEGIN");
    }
    return false;
  }

  /** Copies the next rows, each run between two omitted ones with one statement. */
  #copyBatch(): Readonly<{ rows: number; copiedBytes: number }> {
    const { listHistory, copyHistory } = this.#sql;
    const listed = listHistory.get(this.#copiedRowId, this.#batchRows) as [string, string];
    const [rowIds, lengths] = listed.map((list) => parseJsonText(list)) as [number[], number[]];
    let [rows, bytes, copiedBytes, runAfter] = [0, 0, 0, this.#copiedRowId];
    const copyRun = (): void => {
      if (this.#copiedRowId > runAfter) this.#counts.rows += copyHistory.run(runAfter, this.#copiedRowId).changes;
    };
    for (; rows < rowIds.length && copiedBytes < batchBytes; rows++) {
      const [rowId, length] = [rowIds[rows] as number, lengths[rows] as number];
      if (rowId <= this.#copiedRowId)
        throw inconsistency(this.#source.name, "the rows of the history are out of order");
      bytes += length;
      if (this.#omitted?.has(rowId) === true) {
        copyRun();
        runAfter = rowId;
        this.#counts.omitted++;
      } else copiedBytes += length;
      this.#copiedRowId = rowId;
    }
    copyRun();
    if (rows > 0) this.#batchRows = Math.min(sliceRows, Math.ceil((rows * batchBytes) / bytes));
    return { rows, copiedBytes };
  }

  /** Reads the rows back from the new file, and copies the index rows of those that are newer than the start. */
  #verifyCopied(afterRowId: number): void {
    const { lastRowId, compactedPlusOne } = this.#start;
    for (let [before, after] = [-1, afterRowId]; after > before;) {
      before = after;
      for (const row of this.#scan.slice(after + 1, Number.MAX_SAFE_INTEGER, sliceRows)) {
        const { bytes, start, end } = row;
        after = row.rowId;
        if (isCompressedAt(bytes, end)) {
          this.#savings = addSavings(
            this.#savings,
            originalAt(bytes, end).bytes,
            end - start + trailer.compressedBytes,
          );
        }
        if (row.kind !== rowKind.put && row.main >= compactedPlusOne) this.#counts.sparseIndexEntries--;
        if (row.rowId > lastRowId) this.#copyIndexRows(keyOf(bytes.subarray(start, end)), row);
      }
    }
  }

  #copyIndexRows(key: Uint8Array, row: Readonly<{ rowId: number; main: number; kind: number }>): void {
    const { copyKey, removeKey, copySparseIndexEntry } = this.#sql;
    this.#leases.remove(key);
    this.#counts.keys -= removeKey.run(key).changes;
    this.#counts.keys += copyKey.run(key).changes;
    this.#leases.add(key);
    if (row.kind !== rowKind.put)
      this.#counts.sparseIndexEntries += copySparseIndexEntry.run(key, row.main, row.rowId).changes;
  }

  /** A corrupt page can hide rows from a scan. They would be lost for good with the old file. */
  #verifyCounts(): void {
    const { keys, sparseIndexEntries } = this.#counts;
    const rows = this.#counts.rows + this.#counts.omitted;
    const { name } = this.#source;
    const counted = this.#source.prepare("SELECT total(count) FROM fences").pluck().get();
    if (keys !== counted) throw inconsistency(name, `there are ${keys} keys, and ${counted} are counted`);
    const { historyRows } = readState(this.#source);
    if (rows !== historyRows) throw inconsistency(name, `there are ${rows} changes, and ${historyRows} are counted`);
    if (sparseIndexEntries !== 0) throw inconsistency(name, "the index of old versions has lost or gained entries");
  }
}

function prepareStatements(source: Connection, copy: Connection) {
  const insert = (table: string, rows: string): Statement =>
    copy.prepare(`INSERT OR FAIL INTO main.${table} SELECT * FROM source.${table} WHERE ${rows}`);
  const [afterSparseIndexEntry, sparseIndexOrder] = [
    "(key, main, seq) > (?, ?, ?)",
    `ORDER BY key, main, seq ${limitParameter}`,
  ];
  return {
    sparseIndexEntries: source
      .prepare(
        `SELECT key, main, seq FROM versions WHERE ${afterSparseIndexEntry} AND key <= ? AND seq <= ? ${sparseIndexOrder}`,
      )
      .raw(),
    copyLatest: insert("latest", `key > ? ORDER BY key ${limitParameter}`),
    copySparseIndexEntries: insert("versions", `${afterSparseIndexEntry} AND seq <= ? ${sparseIndexOrder}`),
    listHistory: copy
      .prepare(
        `SELECT json_group_array(seq), json_group_array(bytes)
         FROM (SELECT seq, ${scannedLength} AS bytes FROM source.history WHERE seq > ? ORDER BY seq ${limitParameter})`,
      )
      .raw(),
    copyHistory: insert("history", "seq > ? AND seq <= ?"),
    removeKey: copy.prepare("DELETE FROM main.latest WHERE key = ?"),
    copyKey: insert("latest", "key = ?"),
    copySparseIndexEntry: insert("versions", "key = ? AND main = ? AND seq = ?"),
  };
}
