import { assert, type Revision, type Steps } from "@quorate/common";
import type { SparseIndexPosition } from "../backend/query/index-boundary-checks.js";
import type { HistoryBatch, HistoryLimits, HistorySearch, HistorySearchLimits } from "../mvcc.js";
import { bytesFromLatin1, isEmptySpan, spanAfter, type Latin1Span } from "../record/key-range.js";
import { changesAt, collectBatch, type HistorySource } from "./history.js";

/** A row costs one more unit of work for each this many bytes, because its checksum is stored after its record. */
const bytesPerRow = 4096;
/** Versions in the write buffer that cost as much as one row of the database. */
const bufferedVersionsPerRow = 16;

/** `bounds` returns the store's current and compacted revisions, and throws if the store can no longer be read. */
type SearchHost = Omit<HistorySource, "bounds"> & Readonly<{ bounds(): HistorySource["bounds"] }>;

/**
 * Finds the changes of a key span through the indexes, so that a watcher of few keys need not scan the whole history.
 * Every history row is the latest of its key, has an entry in the sparse index `versions` (all deletions and every
 * eighth version), or is a few `previous` links away from such a row.
 *
 * A flush between two steps only moves a change from the write buffer to `latest`, and from there to a chain that
 * starts at a sparse index entry. The search looks in that order, so it may find a change twice but misses none.
 */
export class IndexSearch implements HistorySearch {
  /** The rows examined so far. */
  work = 0;
  /** The first revision that the search does not cover. */
  end: Revision;
  readonly #store: SearchHost;
  readonly #span: Latin1Span;
  readonly #from: Revision;
  readonly #limits: HistorySearchLimits;
  readonly #steps: Steps<boolean>;
  #state: ReturnType<HistorySearch["step"]> = "searching";
  /** Changes from `#firstRowId` on and before `#endRowId` are wanted. The end moves down when there are too many. */
  #firstRowId = 0;
  #endRowId = 0;
  #rowIds: number[] = [];
  #stepRows = 0;

  constructor(store: SearchHost, span: Latin1Span, from: Revision, limits: HistorySearchLimits) {
    this.#store = store;
    this.#span = span;
    this.#from = from;
    this.#limits = limits;
    this.end = (store.bounds().current + 1) as Revision;
    this.#steps = this.#search();
  }

  step(): ReturnType<HistorySearch["step"]> {
    // A compaction also removes the sparse index entries of its own revision, although that revision's deletions
    // remain.
    if (this.#from <= (this.#store.bounds().compacted ?? 0)) this.#state = "abandoned";
    if (this.#state !== "searching") return this.#state;
    this.#stepRows = 0;
    const step = this.#steps.next();
    if (step.done === true) this.#state = step.value && this.end > this.#from ? "found" : "abandoned";
    else if (this.work > this.#workMax) this.#state = "abandoned";
    return this.#state;
  }

  read(from: Revision, limits: Omit<HistoryLimits, "range">): HistoryBatch {
    assert(this.step() === "found" && from >= this.#from && from < this.end, "a search is read where it has looked");
    const firstRowId = from === this.#from ? this.#firstRowId : this.#store.view.rowIdOf(from);
    const rowIds = this.#rowIds.filter((rowId) => rowId >= firstRowId);
    return collectBatch(changesAt(this.#store, rowIds, this.#span), (this.end - 1) as Revision, limits);
  }

  get #workMax(): number {
    return this.#limits.workMax(this.#endRowId - this.#firstRowId);
  }

  /** @returns false when the span has too many keys. */
  *#search(): Steps<boolean> {
    const { writeBuffer, view } = this.#store;
    if (isEmptySpan(this.#span)) return true;
    this.#firstRowId = this.#store.view.rowIdOf(this.#from);
    this.#endRowId = this.#store.view.rowIdOf(this.end);
    if (this.#workMax <= 0 || view.backend.count(this.#span) > this.#workMax) return false;
    yield* writeBuffer.indexBacklog();
    for (let rest = this.#searchBuffer(this.#span); rest !== undefined; rest = this.#searchBuffer(rest)) yield;
    if (this.#firstRowId <= view.backend.lastRowId) {
      yield* this.#searchLatest();
      yield* this.#searchSparseIndex();
    }
    this.#sortAndTruncate();
    return true;
  }

  /** @returns what is left of the span. */
  #searchBuffer(span: Latin1Span): Latin1Span | undefined {
    const { writeBuffer } = this.#store;
    for (const { keyLatin1 } of writeBuffer.walk(span, undefined)) {
      let versions = 0;
      for (const memtable of writeBuffer.memtables) {
        const rowIds: number[] = [];
        for (let at = memtable.newest(keyLatin1); at !== undefined && at.rowId >= this.#firstRowId; at = at.older) {
          if (at.rowId < this.#endRowId) rowIds.push(at.rowId);
        }
        for (const rowId of rowIds.reverse()) this.#add(rowId);
        versions += rowIds.length;
      }
      if (this.#spend(1 + versions / bufferedVersionsPerRow, 0)) return spanAfter(span, keyLatin1);
    }
    return undefined;
  }

  *#searchLatest(): Steps<void> {
    const { backend } = this.#store.view;
    for (let rest: Latin1Span | undefined = this.#span; rest !== undefined;) {
      const keys = backend.keys(rest, this.#limits.stepRows);
      const updated: number[] = [];
      rest = undefined;
      for (const { key, rowId, version } of keys) {
        if (version === 1) this.#add(rowId);
        else updated.push(rowId);
        if (!this.#spend(1, key.length)) continue;
        rest = spanAfter(this.#span, key);
        break;
      }
      for (const rowId of updated) yield* this.#followLinks(rowId);
      if (rest !== undefined) yield;
    }
  }

  *#searchSparseIndex(): Steps<void> {
    const { start, end } = this.#span;
    const endKey = end === undefined ? undefined : bytesFromLatin1(end);
    for (let after: SparseIndexPosition = { key: bytesFromLatin1(start), revision: this.#from, rowId: 0 }; ;) {
      const sparseIndexEntry = this.#store.reader.nextSparseIndexEntry(after, endKey);
      if (sparseIndexEntry === undefined) return;
      const { key, revision, rowId } = sparseIndexEntry;
      if (revision < this.#from) after = { key, revision: this.#from, rowId: 0 };
      else {
        yield* this.#followLinks(rowId);
        after = rowId < this.#endRowId ? sparseIndexEntry : { key, revision: Number.MAX_SAFE_INTEGER, rowId: 0 };
      }
      if (this.#spend(1, key.length)) yield;
    }
  }

  /** Adds a row and the older rows of its key, back to the previous one with a sparse index entry. */
  *#followLinks(newest: number): Steps<void> {
    const { reader, view } = this.#store;
    for (let rowId = newest; rowId >= this.#firstRowId;) {
      const row = reader.row(rowId);
      if (row === undefined) throw reader.missingRowsError(rowId - 1);
      if (row.hasSparseIndexEntry && rowId !== newest) return;
      this.#add(rowId);
      rowId = row.previous;
      if (this.#spend(1, view.backend.averageRecordBytes)) yield;
    }
  }

  /** @returns true when the step is over. */
  #spend(rows: number, bytes: number): boolean {
    this.work += rows;
    this.#stepRows += rows + bytes / bytesPerRow;
    return this.#stepRows >= this.#limits.stepRows;
  }

  #add(rowId: number): void {
    if (rowId < this.#firstRowId || rowId >= this.#endRowId) return;
    if (this.#rowIds.push(rowId) > 2 * this.#limits.changesMax) this.#sortAndTruncate();
  }

  /**
   * Sorts and deduplicates the row IDs. If there are more than `changesMax`, the search ends before the first excess
   * one.
   */
  #sortAndTruncate(): void {
    const { writeBuffer, reader } = this.#store;
    const sorted = new Float64Array(this.#rowIds).sort();
    this.#rowIds = [];
    for (const rowId of sorted) {
      if (rowId === this.#rowIds.at(-1)) continue;
      if (this.#rowIds.length < this.#limits.changesMax) {
        this.#rowIds.push(rowId);
        continue;
      }
      const row = writeBuffer.change(rowId) ?? reader.row(rowId);
      if (row === undefined) throw reader.missingRowsError(rowId - 1);
      this.#endRowId = rowId;
      this.end = row.revision as Revision;
      return;
    }
  }
}
