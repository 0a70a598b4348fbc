import type { Revision } from "@quorate/common";
import { spanHas, type TextSpan } from "../record/key-range.js";
import { countBefore } from "../record/count-before.js";

/** Entries and bytes of their keys that are remembered at most; the older half goes when there are more. */
const entriesMax = 65_536;
const keyBytesMax = 4 * 1024 * 1024;

/**
 * The latest comings and goings of keys, in memory: what a count or a list at a recent revision needs to be corrected by. Older
 * revisions are read from the file.
 */
export class CountLog {
  #keys: string[] = [];
  #revisions: number[] = [];
  #changes: number[] = [];
  #keyBytes = 0;
  #since: Revision;

  /** @param since the store's revision: nothing before is known. */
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

  /** Takes the last one back. */
  pop(): void {
    this.#keyBytes -= this.#keys.pop()?.length ?? 0;
    this.#revisions.pop();
    this.#changes.pop();
  }

  /** Nothing is known from here on but what comes after `since`. */
  restart(since: Revision): void {
    this.#since = since;
    this.#keys = [];
    this.#keyBytes = 0;
    this.#revisions = [];
    this.#changes = [];
  }

  /** Call it between transactions. */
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
  changeAfter(span: TextSpan, revision: Revision): number {
    let sum = 0;
    for (let i = this.#firstAfter(revision); i < this.#keys.length; i++) {
      if (spanHas(span, this.#keys[i] as string)) sum += this.#changes[i] as number;
    }
    return sum;
  }

  /** Keys of a span that were deleted after a revision, sorted, each once. */
  deletedAfter(span: TextSpan, revision: Revision): string[] {
    const keys = new Set<string>();
    for (let i = this.#firstAfter(revision); i < this.#keys.length; i++) {
      const key = this.#keys[i] as string;
      if (this.#changes[i] === -1 && spanHas(span, key)) keys.add(key);
    }
    return [...keys].sort();
  }

  #firstAfter(revision: Revision): number {
    return countBefore(this.#revisions, (one) => one <= revision);
  }
}
