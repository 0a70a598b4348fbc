/** The size of the sliding window of batch numbers. An older number counts as seen. */
const windowSize = 65_536;
/** The most incarnations of one member that have a window. */
const livesMax = 4;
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
export class FrameWindow {
  /** The incarnation of the last batch received; 0 before the first. */
  life = 0;
  #numbers = new SeenNumbers();
  /** The window of each incarnation, with the most recently active one last. */
  readonly #lives = new Map<number, SeenNumbers>();
  readonly #retired: number[] = [];

  /** Records a batch. @returns false if it is a duplicate, or comes from a retired incarnation. */
  take(life: number, number: number): boolean {
    if (life !== this.life && !this.#changeTo(life)) return false;
    return this.#numbers.take(number);
  }

  #changeTo(life: number): boolean {
    if (this.#retired.includes(life)) return false;
    const numbers = this.#lives.get(life) ?? new SeenNumbers();
    this.#lives.delete(life);
    this.#lives.set(life, numbers);
    this.#numbers = numbers;
    this.life = life;
    const [oldest] = this.#lives.keys();
    if (this.#lives.size > livesMax && oldest !== undefined) {
      this.#lives.delete(oldest);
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

  take(number: number): boolean {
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
