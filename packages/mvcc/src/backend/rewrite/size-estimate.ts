// Estimates the unused pages of the database: those that a rewrite into a new file would save beyond the free ones,
// because pages are partly empty.
import type { BackendSize } from "../jobs.js";
import type { MeasuredRows } from "./size-measurement.js";

/** A smaller file is cheap enough to measure again. */
const usedBytesMin = 16 * 1024 * 1024;
/** A net change is converted to pages with an error of up to a half, so it may be this share of the file at most. */
const changeShareMax = 0.05;
/** The approximate size of a history row in addition to its record. */
const rowOverheadBytes = 24;

/** Counters that describe a file's content. Only differences of `recordBytes` are meaningful. */
export type ContentCounters = Readonly<{
  recordBytes: number;
  historyRows: number;
  keys: number;
  bucketRows: number;
  lastRowId: number;
}>;

/**
 * Extrapolates the last `SizeMeasurement`, because a new one would read the whole file. As long as updates and compactions
 * replace rows by similar ones, a rewrite needs the same number of pages, however many the file uses. Similar rows must
 * also fill their pages equally well, because a few more bytes can leave space for one row per page instead of two.
 */
export class SizeEstimate {
  /** The pages that a rewrite needed at the first measurement, when the file had `#content`. */
  readonly #neededPages: number;
  readonly #content: ContentCounters;
  readonly #pagesPerByte: number;
  /**
   * The pages that the newer rows up to `#measuredRowId` need beyond what the same bytes needed in the first measurement.
   */
  #surplusPages = 0;
  #measuredRowId: number;

  /** @param size includes the unused space that was measured for `content`. */
  constructor({ pages, freePages, unusedPages = 0 }: BackendSize, content: ContentCounters, rows: MeasuredRows) {
    this.#pagesPerByte = rows.pages / Math.max(rows.bytes, 1);
    this.#measuredRowId = rows.lastRowId;
    this.#neededPages = pages - freePages - unusedPages;
    this.#content = content;
  }

  get measuredRowId(): number {
    return this.#measuredRowId;
  }

  /** Adds the measurement of the rows after `measuredRowId`. */
  add({ bytes, pages, lastRowId }: MeasuredRows): void {
    this.#surplusPages += pages - bytes * this.#pagesPerByte;
    this.#measuredRowId = lastRowId;
  }

  /**
   * @returns undefined if a new measurement is due, because the content has grown or shrunk, or every row may have been
   * replaced.
   */
  unusedPages({ pages, freePages, pageBytes }: BackendSize, now: ContentCounters): number | undefined {
    const [usedPages, then] = [pages - freePages, this.#content];
    const rows = now.historyRows - then.historyRows;
    const addedPages = (now.recordBytes - then.recordBytes + rows * rowOverheadBytes) / pageBytes;
    const changedRows = Math.max(
      Math.abs(rows),
      Math.abs(now.keys - then.keys),
      Math.abs(now.bucketRows - then.bucketRows),
    );
    const isSimilar =
      Math.abs(addedPages) + Math.abs(this.#surplusPages) <= changeShareMax * this.#neededPages &&
      changedRows <= changeShareMax * then.historyRows &&
      now.lastRowId - then.lastRowId <= then.historyRows;
    if (!isSimilar || usedPages * pageBytes < usedBytesMin) return undefined;
    return Math.max(0, Math.floor(usedPages - this.#neededPages - addedPages));
  }
}
