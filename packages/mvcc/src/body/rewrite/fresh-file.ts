import type { BodyJob, BodySize } from "../jobs.js";

/** After later writes of this share of its rows or pages, a file may have enough unused space for a defragmentation. */
export const changedShareMax = 0.05;

/** Knows whether the file is still as a compaction's rewrite has left it: compact, and without removed data. */
export class FreshFile {
  #written: BodySize | undefined;

  rewritten(size: BodySize): void {
    this.#written = size;
  }

  /** Call it before each job. These remove or replace bytes in place, which only a rewrite erases. */
  noteJob(job: BodyJob): void {
    const changesBuckets = job.kind === "flush" && job.bucketChanges.length > 0;
    if (changesBuckets || job.kind === "compact" || job.kind === "convert") this.#written = undefined;
  }

  /** True at most once, so that a repeated defragmentation does write a new file. */
  take({ lastSeq, pages, freePages }: BodySize): boolean {
    const written = this.#written;
    this.#written = undefined;
    return (
      written !== undefined &&
      lastSeq - written.lastSeq <= changedShareMax * written.historyRows &&
      pages - written.pages + freePages <= changedShareMax * written.pages
    );
  }
}
