import type { Fences } from "../body/format/fences.js";
import type { BodyReader } from "../body/query/reader.js";

/**
 * Compares a key partition's stored count with its actual keys when a read first depends on it. Checksums cannot detect
 * a missing entry, as after a lost page write or a corrupt page header or pointer; the count does.
 * All methods throw "mvcc/corrupt".
 */
export class FenceChecks {
  readonly #fences: Fences;
  readonly #reader: BodyReader;
  /** The start keys of the partitions that have been verified. */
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
    // Merged partitions leave stale entries in the set.
    if (this.#verified.size > 2 * fences.length) this.#verified.clear();
    this.#verified.add(start);
  }

  /** Verifies the partitions that can contain the first `rows` keys in [start, end). */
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
