/** The size of the sliding window of batch numbers. An older number counts as seen. */
const windowSize = 65_536;
/** The most incarnations (runs of its process) of one member that have a window. */
const incarnationsMax = 4;
/** The most older incarnations that are remembered, so that their batches are dropped. */
const retiredMax = 16;

/**
 * Detects duplicate message batches from one peer, by its incarnation (one run of its process) and the batch number.
 * Raft tolerates duplicates except of a forwarded proposal, which would be applied twice, the second time after
 * writes that its client knows nothing of.
 *
 * Incarnation IDs are random, and the order of arrival does not show which of two is the later one:
 * 1. B sends a batch, which is delayed. B restarts.
 * 2. This member starts too, and receives a batch from B's new incarnation.
 * 3. The delayed batch arrives, the first here of the old incarnation.
 *
 * If that retired the new incarnation, B's batches would be dropped forever. So several incarnations stay valid.
 */
export class DuplicateFilter {
  /** The incarnation of the last batch received; 0 before the first. */
  incarnation = 0;
  #numbers = new SeenNumbers();
  /** The window of each incarnation, with the most recently active one last. */
  readonly #incarnations = new Map<number, SeenNumbers>();
  readonly #retired: number[] = [];

  /** Records a batch. @returns false if it is a duplicate, or comes from a retired incarnation. */
  accept(incarnation: number, number: number): boolean {
    if (incarnation !== this.incarnation && !this.#switchIncarnation(incarnation)) return false;
    return this.#numbers.accept(number);
  }

  #switchIncarnation(incarnation: number): boolean {
    if (this.#retired.includes(incarnation)) return false;
    const numbers = this.#incarnations.get(incarnation) ?? new SeenNumbers();
    this.#incarnations.delete(incarnation);
    this.#incarnations.set(incarnation, numbers);
    this.#numbers = numbers;
    this.incarnation = incarnation;
    const [oldest] = this.#incarnations.keys();
    if (this.#incarnations.size > incarnationsMax && oldest !== undefined) {
      this.#incarnations.delete(oldest);
      this.#retired.push(oldest);
      if (this.#retired.length > retiredMax) this.#retired.shift();
    }
    return true;
  }
}

/** A sliding window of the numbers that have arrived, in any order. */
class SeenNumbers {
  #highest = 0;
  readonly #seen = new Uint8Array(windowSize);

  accept(number: number): boolean {
    if (number <= this.#highest - windowSize) return false;
    if (number > this.#highest) {
      const from = Math.max(this.#highest + 1, number - windowSize + 1);
      for (let skipped = from; skipped < number; skipped++) this.#seen[skipped % windowSize] = 0;
      this.#highest = number;
    } else if (this.#seen[number % windowSize] === 1) return false;
    this.#seen[number % windowSize] = 1;
    return true;
  }
}
