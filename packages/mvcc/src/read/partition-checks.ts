import type { Partitions } from "../backend/format/partitions.js";
import type { BackendReader } from "../backend/query/reader.js";

/**
 * Compares the stored count of a key partition, a range of up to 512 keys, with its actual keys when a read first
 * depends on it. Checksums cannot detect a missing entry, as after a lost page write or a corrupt page header or
 * pointer; the count does.
 * All methods throw "mvcc/corrupt".
 */
export class PartitionChecks {
  readonly #partitions: Partitions;
  readonly #reader: BackendReader;
  /** The start keys of the partitions that have been verified. */
  readonly #verified = new Set<string>();

  constructor(partitions: Partitions, reader: BackendReader) {
    this.#partitions = partitions;
    this.#reader = reader;
  }

  verify(partitionIndex: number): void {
    const partitions = this.#partitions;
    const start = partitions.keyAt(partitionIndex);
    if (this.#verified.has(start)) return;
    const end = partitionIndex + 1 < partitions.length ? partitions.keyAt(partitionIndex + 1) : undefined;
    this.#reader.verifyCount({ start, end }, partitions.countAt(partitionIndex));
    // Merged partitions leave stale entries in the set.
    if (this.#verified.size > 2 * partitions.length) this.#verified.clear();
    this.#verified.add(start);
  }

  /** Verifies the partitions that can contain the first `rows` keys in [start, end). */
  verifyScan(start: string, end: string | undefined, rows: number): void {
    const partitions = this.#partitions;
    const first = partitions.find(start);
    this.verify(first);
    for (
      let partitionIndex = first + 1, passed = 0;
      partitionIndex < partitions.length && passed < rows;
      partitionIndex++
    ) {
      if (end !== undefined && partitions.keyAt(partitionIndex) >= end) return;
      this.verify(partitionIndex);
      passed += partitions.countAt(partitionIndex);
    }
  }
}
