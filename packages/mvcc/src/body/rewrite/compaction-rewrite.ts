import type { Removal } from "../write/compactor.js";
import { type BodySize, inUseBytesOf, type RewriteState } from "../jobs.js";
import type { Rewriter } from "./rewriter.js";
import type { Connection } from "../format/schema.js";

/**
 * Removing a page of rows in place costs about as much as copying this many pages. SQLite also changes the page's
 * neighbors, writes each to its log and to the database, and the latter writes are scattered.
 */
const inPlaceCost = 5;
/**
 * A rewrite frees nothing before its end, while removal in place lets new writes reuse pages. So the file may grow
 * toward its quota by this share of the removed bytes at most.
 */
const growthShareMax = 0.25;
/** How often a reader of an older state may keep the new file from replacing the old one. */
const busyRetriesMax = 20;

/**
 * Lets a compaction copy the rows that stay into a new file, when that is cheaper than removing the others.
 * Each compaction gets one attempt. Whatever is in its way ends it, and the rows are then removed in place.
 */
export class CompactionRewrite {
  readonly #rewriter: Rewriter;
  #attemptedTo: number | undefined;
  /** Defined while the rewriter works for a compaction, or holds the file that it has replaced. */
  #state: RewriteState["kind"] | undefined;
  #busyRetries = 0;
  #pagesMax = 0;

  constructor(rewriter: Rewriter) {
    this.#rewriter = rewriter;
  }

  /** Does the next slice. @returns undefined when the rows have to be removed in place. */
  advance(
    file: Readonly<{ db: Connection; size: BodySize; replace: () => RewriteState }>,
    removal: Removal,
    bytesMin: number,
  ): RewriteState | undefined {
    const { db, size } = file;
    if (this.#attemptedTo !== removal.to) {
      this.#attemptedTo = removal.to;
      this.end();
      const keptBytes = inUseBytesOf(size) - removal.bytes;
      const pays = bytesMin === 0 || (removal.leafBytes >= bytesMin && keptBytes <= inPlaceCost * removal.leafBytes);
      // A conversion changes rows between the slices.
      if (!pays || !size.isConverted) return undefined;
      this.#rewriter.end();
      this.#state = "copying";
      this.#busyRetries = 0;
      this.#pagesMax = size.pages + (growthShareMax * removal.bytes) / size.pageBytes;
    }
    if (this.#state === undefined || this.#busyRetries > busyRetriesMax) return undefined;
    if (bytesMin > 0 && size.pages > this.#pagesMax) return undefined;
    const state = this.#state === "copying" ? this.#rewriter.advance(db, size, removal.rows) : file.replace();
    if (state.kind === "busy") this.#busyRetries++;
    this.#state = ["no-space", "mount-point", "failed"].includes(state.kind) ? undefined : state.kind;
    return state;
  }

  /** Frees the space of the unfinished file, or of the replaced one. It leaves a defragmentation alone. */
  end(): void {
    if (this.#state !== undefined) this.#rewriter.end();
    this.#state = undefined;
  }
}
