import type { BackendJob, BackendSize } from "../jobs.js";

/** After later writes of this share of its rows or pages, a file may have enough unused space for a defragmentation. */
export const changedShareMax = 0.05;

/**
 * Tracks whether the database is still as a compaction left it that copied the remaining rows into a new file: compact,
 * and without remnants of removed data. A defragmentation can then be skipped.
 */
export class FreshFile {
  /** The file's size right after that compaction. Undefined once the file no longer counts as fresh. */
  #written: BackendSize | undefined;

  rewritten(size: BackendSize): void {
    this.#written = size;
  }

  /**
   * Call it before each job. Some jobs remove or replace data in place, which leaves remnants that only a rewrite
   * erases.
   */
  beforeJob(job: BackendJob): void {
    const changesBuckets = job.kind === "flush" && job.bucketChanges.length > 0;
    if (changesBuckets || job.kind === "compact" || job.kind === "convert") this.#written = undefined;
  }

  /**
   * Whether the file is still compact. Returns true at most once, so that a repeated defragmentation does write a new
   * file.
   */
  takeIsCompact({ lastRowId, pages, freePages }: BackendSize): boolean {
    const written = this.#written;
    this.#written = undefined;
    return (
      written !== undefined &&
      lastRowId - written.lastRowId <= changedShareMax * written.historyRows &&
      pages - written.pages + freePages <= changedShareMax * written.pages
    );
  }
}
