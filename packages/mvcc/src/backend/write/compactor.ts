import type { Statement } from "better-sqlite3";
import { keyOf } from "../../record/record.js";
import { corruption, rowChecksumMismatch } from "../verify/corruption.js";
import { scannedLength } from "../query/large-records.js";
import { rowSqlOf } from "../format/row-checksums.js";
import { noSavings, type CompressionSavings, savingsSql } from "../format/compression-savings.js";
import { type Connection, formatOf, limitParameter, rowKind } from "../format/schema.js";
import { type HistoryEnd, prepareProbe, type RowProbe, rowIdOfRevision } from "../query/row-id-search.js";
import type { RemovalEstimate } from "../jobs.js";
import { RowIdSet } from "./row-id-set.js";

/**
 * One slice of a compaction to revision `to`. It resumes after `afterRowId` (0 at the start), and removes up to `rows`
 * rows.
 */
export type CompactionSlice = Readonly<{ from: number; to: number; afterRowId: number; rows: number }>;

/**
 * `found` is called with each obsolete row before that is removed. If the obsolete rows take at least
 * `rewriteBytesMin`, `advance` first returns a `removal` estimate, so that the caller can write a new file without them
 * instead.
 */
type CompactedFile = Readonly<{ rewriteBytesMin?: number | undefined; found?: (rowId: number) => void }>;

/** The approximate size of a row in addition to its record. */
const rowOverheadBytes = 24;
/** The approximate limit on the record bytes that one slice removes, because their space is freed page by page. */
const sliceBytesMax = 16 * 1024 * 1024;
/** Longer records are read one at a time, when their keys are needed. */
const shortBytesMax = 2048;
/** Scanning a row costs a fraction of removing one. */
const scannedPerRemoved = 4;
/** The maximum number of rows that one slice scans, regardless of the batch limit. */
const scannedRowsMax = 262_144;
/** Memory for the set of obsolete rows that is collected before any is removed. It suffices for 33 million changes. */
const foundBytesDefault = 4 * 1024 * 1024;

/**
 * Aggregates over the scanned rows: their number, last row ID and bytes, the rows that they supersede, whether all
 * match their checksums (`isSound`), and the rows with sparse index entries (`posts`). Lists are comma-separated.
 */
type ScanTotals = [
  count: number,
  last: number | null,
  bytes: number | null,
  previous: string | null,
  isSound: number | null,
  posts: string | null,
  supersedingBytes: number,
  supersedingLeafBytes: number,
];
/** A row with an entry in `versions`, the sparse index that has all deletions and every eighth version of a key. */
type SparseIndexedRow = [seq: number, main: number, kind: number, record: Uint8Array | null];

/** The progress of a compaction. */
type Progress = {
  readonly to: number;
  /** The last row that was scanned. */
  afterRowId: number;
  /** The scan has reached revision `to`. */
  isOver: boolean;
  /** The obsolete rows found so far. */
  found: RowIdSet;
  /** An iterator over `found` while those rows are being removed. `next` is the first that remains. */
  doomed: { readonly rest: Generator<number, undefined>; next: number | undefined } | undefined;
  /** The approximate size of a row. */
  averageBytes: number;
  /** As in `RemovalEstimate`, for `found`. */
  bytes: number;
  leafBytes: number;
};

const nothingFound = () => ({ found: new RowIdSet(), doomed: undefined, averageBytes: 0, bytes: 0, leafBytes: 0 });

/**
 * Removes the history rows that a compaction has made unreadable. It scans only the changes since the last finished
 * compaction, and removes the row that each supersedes. Every older row was live at that compaction, so only these
 * changes can have superseded it. Deletions are removed too, except that one at exactly the compaction revision stays
 * until the next compaction, for watchers that start there.
 *
 * Superseded rows are scattered over the table, and every page that a slice touches must be written. Many rows are
 * therefore collected first, and then removed in row ID order, page by page. In that order a row is removed before the
 * row that refers to it, so an interrupted compaction can start again.
 */
export class Compactor {
  readonly #path: string;
  readonly #scanTotals: Statement;
  readonly #sparseIndexedRows: Statement;
  readonly #record: Statement;
  readonly #probe: RowProbe;
  readonly #saved: Statement;
  readonly #removeRows: Statement;
  readonly #removeSparseIndexEntry: Statement;
  readonly #foundBytesMax: number;
  #progress: Progress | undefined;

  constructor(db: Connection, { foundBytesMax } = { foundBytesMax: foundBytesDefault }) {
    this.#foundBytesMax = foundBytesMax;
    const { matchesChecksum, size } = rowSqlOf(formatOf(db));
    this.#path = db.name;
    const pageBytes = db.pragma("page_size", { simple: true }) as number;
    const superseding = `iif(previous IS NOT NULL, bytes + ${rowOverheadBytes})`;
    // Rows beyond the revision are verified too, because corruption may make a row appear to be beyond it.
    this.#scanTotals = db
      .prepare(
        `SELECT count(seq), max(seq), sum(bytes), group_concat(previous), min(sound), group_concat(iif(kind <> ${rowKind.put}, seq)),
           total(${superseding}), total(min(${superseding}, ${pageBytes}))
         FROM (SELECT iif(main <= @to, seq) AS seq, iif(main <= @to, previous) AS previous,
                 iif(main <= @to, ${scannedLength}) AS bytes, kind, ${matchesChecksum} AS sound
               FROM history h WHERE h.seq > ? ORDER BY h.seq ${limitParameter})`,
      )
      .raw();
    this.#sparseIndexedRows = db
      .prepare(
        `SELECT seq, main, kind, CASE WHEN length(record) <= ${shortBytesMax} THEN record END
         FROM history WHERE seq IN (SELECT value FROM json_each(?))`,
      )
      .raw();
    this.#record = db.prepare("SELECT record FROM history WHERE seq = ?").pluck();
    this.#probe = prepareProbe(db);
    this.#saved = db
      .prepare(`SELECT total(octet_length(record)), ${savingsSql(size)} FROM history h WHERE seq >= ? AND seq <= ?`)
      .raw();
    this.#removeRows = db.prepare("DELETE FROM history WHERE seq >= ? AND seq <= ?");
    this.#removeSparseIndexEntry = db.prepare("DELETE FROM versions WHERE key = ? AND main = ? AND seq = ?");
  }

  /** The obsolete rows. They are available only after the slice that finishes the scan, and before the next one. */
  rowsToRemove(to: number): RowIdSet | undefined {
    const progress = this.#progress;
    return progress?.to === to && progress.isOver && progress.doomed === undefined ? progress.found : undefined;
  }

  /**
   * Does one slice. Call it in a transaction. If that fails, continue with a new compactor, which starts over.
   * @returns `afterRowId` for the next slice, which is undefined once the compaction has finished.
   */
  advance(
    slice: CompactionSlice,
    end: HistoryEnd,
    file: CompactedFile,
  ): {
    afterRowId: number | undefined;
    rows: number;
    removed: number;
    bytes: number;
    savings: CompressionSavings;
    removal?: RemovalEstimate;
  } {
    const progress = this.#progressOf(slice, end);
    let [rows, removedTotals] = [0, { removed: 0, bytes: 0, savings: noSavings }];
    if (progress.doomed === undefined) {
      if (!progress.isOver) {
        rows = this.#findObsolete(progress, Math.min(slice.rows * scannedPerRemoved, scannedRowsMax), file);
        const mayRewrite = progress.isOver && progress.leafBytes >= (file.rewriteBytesMin ?? Number.POSITIVE_INFINITY);
        const removal = mayRewrite && {
          bytes: progress.bytes,
          leafBytes: progress.leafBytes,
          runs: progress.found.countRuns(),
        };
        if (removal) return { afterRowId: progress.afterRowId, rows, removal, ...removedTotals };
      }
      if (progress.isOver || progress.found.bytes >= this.#foundBytesMax) {
        const rest = progress.found.ascending();
        progress.doomed = { rest, next: rest.next().value };
      }
    }
    if (progress.doomed !== undefined) removedTotals = this.#remove(progress, progress.doomed, slice.rows);
    const isDone = progress.isOver && progress.doomed === undefined;
    if (isDone) this.#progress = undefined;
    return { afterRowId: isDone ? undefined : progress.afterRowId, rows, ...removedTotals };
  }

  #progressOf(slice: CompactionSlice, end: HistoryEnd): Progress {
    const progress = this.#progress;
    if (progress !== undefined && progress.to === slice.to && progress.afterRowId === slice.afterRowId) return progress;
    const afterRowId = this.#firstRowId(slice.from, end) - 1;
    this.#progress = { to: slice.to, afterRowId, isOver: false, ...nothingFound() };
    return this.#progress;
  }

  /** Scans for obsolete rows, and removes sparse index entries. @returns the number of rows scanned. */
  #findObsolete(progress: Progress, limit: number, file: CompactedFile): number {
    const [count, last, bytes, previous, matchesChecksums, sparseIndexed, foundBytes, leafBytes] = this.#scanTotals.get(
      progress.afterRowId,
      limit,
      {
        to: progress.to,
      },
    ) as ScanTotals;
    if (matchesChecksums === 0) throw corruption(this.#path, rowChecksumMismatch);
    progress.isOver = count < limit;
    if (last === null) return 0;
    const add = (rowId: number): void => {
      progress.found.add(rowId);
      file.found?.(rowId);
    };
    if (previous !== null) for (const rowId of previous.split(",")) add(Number(rowId));
    for (const [rowId, main, kind, record] of this.#sparseIndexedRows.all(
      `[${sparseIndexed ?? ""}]`,
    ) as SparseIndexedRow[]) {
      if (kind === rowKind.deletion && main < progress.to) add(rowId);
      this.#removeSparseIndexEntry.run(keyOf(record ?? (this.#record.get(rowId) as Uint8Array)), main, rowId);
    }
    progress.afterRowId = last;
    progress.bytes += foundBytes;
    progress.leafBytes += leafBytes;
    progress.averageBytes = Math.max(progress.averageBytes, (bytes ?? 0) / count);
    return count;
  }

  /**
   * Removes the next obsolete rows. @returns how many still existed, their record bytes, and the change in compression
   * savings.
   */
  #remove(progress: Progress, doomed: NonNullable<Progress["doomed"]>, limit: number) {
    let left = Math.max(1, Math.min(limit, Math.floor(sliceBytesMax / Math.max(progress.averageBytes, 1))));
    let [removed, bytes, savedBytes, extremeSavedBytes] = [0, 0, 0, 0];
    while (doomed.next !== undefined && left > 0) {
      const first = doomed.next;
      let end = first;
      for (; doomed.next === end && left > 0; end++, left--) doomed.next = doomed.rest.next().value;
      const [stored, saved, extreme] = this.#saved.get(first, end - 1) as [number, number, number];
      bytes += stored;
      savedBytes -= saved;
      extremeSavedBytes -= extreme;
      removed += this.#removeRows.run(first, end - 1).changes;
    }
    if (doomed.next === undefined) Object.assign(progress, nothingFound());
    return { removed, bytes, savings: { savedBytes, extremeSavedBytes } };
  }

  #firstRowId(revision: number, end: HistoryEnd): number {
    return rowIdOfRevision(end, revision, this.#probe);
  }
}
