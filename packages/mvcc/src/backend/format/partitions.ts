/** The number of keys that a partition gets in a split. */
export const partitionKeysTarget = 256;
/** A partition with more keys is split. */
export const partitionKeysMax = 512;
/** A partition with fewer keys is merged into the previous one, if they fit together. */
export const partitionKeysMin = 64;

/** Replaces `remove` partitions from index `at` on. */
export type PartitionSplice = Readonly<{
  at: number;
  remove: number;
  insert: readonly Readonly<{ key: string; count: number }>[];
}>;

/**
 * How a flush changed the partitions. Apply `counts` first, as `[index, count, index, count, ...]`, and then the
 * splices in order.
 */
export type PartitionEdits = Readonly<{
  counts: Float64Array;
  splices: readonly PartitionSplice[];
  /** The indexes, before the splices, of all partitions that the flush wrote into. */
  touched: Float64Array;
}>;

/**
 * Divides the key space into consecutive partitions of a few hundred keys, each with its start key and key count. Every
 * range response includes a count, for which SQLite would have to scan the whole range. With partitions, a count is a
 * sum plus two short scans. They are also the unit of the block cache. The first one starts at the empty key. Keys are
 * latin1 strings.
 */
export class Partitions {
  readonly #keys: string[];
  readonly #counts: number[];
  /** The prefix sums of `#counts`, which are computed on demand. */
  #sums: Float64Array | undefined;

  constructor(rows: readonly Readonly<{ key: string; count: number }>[]) {
    this.#keys = rows.map((row) => row.key);
    this.#counts = rows.map((row) => row.count);
  }

  get length(): number {
    return this.#keys.length;
  }

  /** Number of all keys. */
  get total(): number {
    return this.sum(0, this.length);
  }

  keyAt(index: number): string {
    return this.#keys[index] as string;
  }

  countAt(index: number): number {
    return this.#counts[index] as number;
  }

  /** The index of the partition that contains a key. The search starts at index `from`. */
  find(key: string, from = 0): number {
    let low = from;
    let high = this.#keys.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#keys[middle] as string) <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The number of keys in the partitions [from, to). */
  sum(from: number, to: number): number {
    if (this.#sums === undefined) {
      const sums = new Float64Array(this.#counts.length + 1);
      for (let i = 0; i < this.#counts.length; i++) sums[i + 1] = (sums[i] as number) + (this.#counts[i] as number);
      this.#sums = sums;
    }
    return (this.#sums[to] as number) - (this.#sums[from] as number);
  }

  setCount(index: number, count: number): void {
    this.#counts[index] = count;
    this.#sums = undefined;
  }

  splice(splice: PartitionSplice): void {
    this.#keys.splice(splice.at, splice.remove, ...splice.insert.map((row) => row.key));
    this.#counts.splice(splice.at, splice.remove, ...splice.insert.map((row) => row.count));
    this.#sums = undefined;
  }

  apply(edits: PartitionEdits): void {
    for (let i = 0; i < edits.counts.length; i += 2)
      this.setCount(edits.counts[i] as number, edits.counts[i + 1] as number);
    for (const splice of edits.splices) this.splice(splice);
  }
}
