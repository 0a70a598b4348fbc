import type { Fences } from "../body/format/fences.js";
import type { BodyReader } from "../body/query/reader.js";

/**
 * Verifies the number of keys in each fence when a read first depends on it. That finds what leaves
 * no corrupt entry behind: a page that has lost a write, or whose header or pointers are corrupt.
 * All methods throw "mvcc/corrupt".
 */
export class FenceChecks {
  readonly #fences: Fences;
  readonly #reader: BodyReader;
  /** The first keys of the fences that have been verified. */
  readonly #verified = new Set<string>();

  constructor(fences: Fences, reader: BodyReader) {
    this.#fences = fences;
    this.#reader = reader;
  }

  verify(place: number): void {
    const fences = this.#fences;
    const start = fences.keyAt(place);
    if (this.#verified.has(start)) return;
    const end = place + 1 < fences.length ? fences.keyAt(place + 1) : undefined;
    this.#reader.verifyCount({ start, end }, fences.countAt(place));
    // Fences that have been merged leave their keys behind.
    if (this.#verified.size > 2 * fences.length) this.#verified.clear();
    this.#verified.add(start);
  }

  /** Verifies the fences in which the first `rows` keys from `start` on, and before `end`, can lie. */
  verifyScan(start: string, end: string | undefined, rows: number): void {
    const fences = this.#fences;
    const first = fences.find(start);
    this.verify(first);
    for (let place = first + 1, passed = 0; place < fences.length && passed < rows; place++) {
      if (end !== undefined && fences.keyAt(place) >= end) return;
      this.verify(place);
      passed += fences.countAt(place);
    }
  }
}
