import { assert, type Revision, runSteps, type Steps } from "@quorate/common";
import type { RangeChunk, RangeCursor, Snapshot } from "../mvcc.js";
import type { KeyRange } from "../record/key-range.js";

/**
 * Reads a range in chunks at one revision. Each chunk is a separate read, so the store may change between them. A read
 * often returns more than was requested. The surplus is kept for the next chunk, since a revision is immutable.
 */
export class Cursor implements RangeCursor {
  readonly revision: Revision;
  readonly storeRevision: Revision;
  readonly count: number;
  readonly #snapshot: Snapshot;
  readonly #check: () => void;
  readonly #steps: Steps<unknown>;
  /** Records that have been read but not returned yet. */
  #ahead: Uint8Array[] = [];
  #returnedCount = 0;
  #isClosed = false;

  /** @param check throws when the store cannot be read any more. */
  constructor(snapshot: Snapshot, range: KeyRange, check: () => void) {
    const revision = snapshot.oldestRevision;
    this.revision = revision;
    this.storeRevision = snapshot.revision;
    this.#snapshot = snapshot;
    this.#check = check;
    this.count = runSteps(snapshot.range({ range, revision, countOnly: true }, () => {})).count;
    this.#steps = snapshot.range({ range, revision }, (records) => this.#ahead.push(...records));
  }

  next(limits: { maxRecords: number; maxBytes: number }): RangeChunk {
    assert(!this.#isClosed, "a cursor is read before it is closed");
    this.#check();
    let bytes = 0;
    let count = 0;
    while (this.#returnedCount + count < this.count && count < limits.maxRecords && bytes < limits.maxBytes) {
      const record = this.#ahead[count];
      if (record === undefined) {
        const isOver = this.#steps.next().done === true;
        assert(!isOver || count < this.#ahead.length, "a range has as many records as were counted");
        continue;
      }
      bytes += record.length;
      count++;
    }
    this.#returnedCount += count;
    return { records: this.#ahead.splice(0, count), done: this.#returnedCount === this.count };
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#ahead = [];
    this.#snapshot.close();
  }
}
