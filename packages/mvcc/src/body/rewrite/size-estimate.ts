import type { BodySize } from "../jobs.js";
import type { SurveyedRows } from "./size-survey.js";

/** To survey a smaller file costs little. */
const usedBytesMin = 16 * 1024 * 1024;
/** A net change is converted to pages with an error of up to a half, so it may be this share of the file at most. */
const changeShareMax = 0.05;
/** What a row of the history takes beside its record, about. */
const rowOverheadBytes = 24;

/** What a file holds. `recordBytes` counts from an arbitrary start. */
export type Content = Readonly<{
  recordBytes: number;
  historyRows: number;
  keys: number;
  bucketRows: number;
  lastSeq: number;
}>;

/**
 * Carries the result of a survey forward, because a survey reads the whole file. While updates and compactions replace rows
 * by similar ones, a rewrite would need the same number of pages, however many the file uses.
 * Similar rows also fill their pages equally well: with a few more bytes, only one may fit a page instead of two.
 */
export class SizeEstimate {
  readonly #neededPages: number;
  readonly #content: Content;
  readonly #pagesPerByte: number;
  /** What the rows up to `#surveyedSeq` need beyond the pages of as many bytes of the earlier ones. */
  #surplusPages = 0;
  #surveyedSeq: number;

  /** @param size has the slack that was measured for `content`. */
  constructor({ pages, freePages, slackPages = 0 }: BodySize, content: Content, rows: SurveyedRows) {
    this.#pagesPerByte = rows.pages / Math.max(rows.bytes, 1);
    this.#surveyedSeq = rows.lastSeq;
    this.#neededPages = pages - freePages - slackPages;
    this.#content = content;
  }

  get surveyedSeq(): number {
    return this.#surveyedSeq;
  }

  /** Takes the rows that follow `surveyedSeq`. */
  add({ bytes, pages, lastSeq }: SurveyedRows): void {
    this.#surplusPages += pages - bytes * this.#pagesPerByte;
    this.#surveyedSeq = lastSeq;
  }

  /** @returns undefined when a survey is due: the content has grown or shrunk, or every row may have been replaced. */
  slackPages({ pages, freePages, pageBytes }: BodySize, now: Content): number | undefined {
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
      now.lastSeq - then.lastSeq <= then.historyRows;
    if (!isSimilar || usedPages * pageBytes < usedBytesMin) return undefined;
    return Math.max(0, Math.floor(usedPages - this.#neededPages - addedPages));
  }
}
