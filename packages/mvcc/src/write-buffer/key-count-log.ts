import type { Revision } from "@quorate/common";
import { spanContains, type Latin1Span } from "../record/key-range.js";
import { countBefore } from "../record/count-before.js";

/** Limits on the number of entries and on the size of their keys. Beyond either, the older half is dropped. */
const entriesMax = 65_536;
const keyBytesMax = 4 * 1024 * 1024;

/**
 * The recent creations and deletions of keys. A count or range at a past revision starts from the current state and
 * undoes these changes. For a revision that this log no longer covers, they are read from the file instead.
 */
export class KeyCountLog {
  /** Three parallel arrays, oldest first. A change is 1 for a creation and -1 for a deletion. */
  #keys: string[] = [];
  #revisions: number[] = [];
  #changes: number[] = [];
  #keyBytes = 0;
  #since: Revision;

  /** @param since the store's revision. The log covers only later changes. */
  constructor(since: Revision) {
    this.#since = since;
  }

  /** True when every change after `revision` is remembered. */
  covers(revision: Revision): boolean {
    return revision >= this.#since;
  }

  /** How many keys were created or deleted after a revision that is covered. */
  sizeAfter(revision: Revision): number {
    return this.#keys.length - this.#firstAfter(revision);
  }

  push(key: string, revision: Revision, change: -1 | 1): void {
    this.#keys.push(key);
    this.#keyBytes += key.length;
    this.#revisions.push(revision);
    this.#changes.push(change);
  }

  /** Removes the last entry, for an abort. */
  pop(): void {
    this.#keyBytes -= this.#keys.pop()?.length ?? 0;
    this.#revisions.pop();
    this.#changes.pop();
  }

  /** Empties the log, which then covers only the changes after `since`. */
  restart(since: Revision): void {
    this.#since = since;
    this.#keys = [];
    this.#keyBytes = 0;
    this.#revisions = [];
    this.#changes = [];
  }

  /** Enforces the size limits. Call it only between transactions. */
  trim(): void {
    while (this.#keys.length > entriesMax || this.#keyBytes > keyBytesMax) {
      const half = Math.ceil(this.#keys.length / 2);
      this.#since = this.#revisions[half - 1] as Revision;
      this.#keys = this.#keys.slice(half);
      this.#keyBytes = this.#keys.reduce((sum, key) => sum + key.length, 0);
      this.#revisions = this.#revisions.slice(half);
      this.#changes = this.#changes.slice(half);
    }
  }

  /** How the number of keys in a span has changed after a revision. */
  changeAfter(span: Latin1Span, revision: Revision): number {
    let sum = 0;
    for (let i = this.#firstAfter(revision); i < this.#keys.length; i++) {
      if (spanContains(span, this.#keys[i] as string)) sum += this.#changes[i] as number;
    }
    return sum;
  }

  /** Keys of a span that were deleted after a revision, sorted, each once. */
  deletedAfter(span: Latin1Span, revision: Revision): string[] {
    const keys = new Set<string>();
    for (let i = this.#firstAfter(revision); i < this.#keys.length; i++) {
      const key = this.#keys[i] as string;
      if (this.#changes[i] === -1 && spanContains(span, key)) keys.add(key);
    }
    return [...keys].sort();
  }

  #firstAfter(revision: Revision): number {
    return countBefore(this.#revisions, (one) => one <= revision);
  }
}
