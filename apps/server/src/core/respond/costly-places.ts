/** More would be no faster, since they share one thread. */
const placesMax = 4;

/**
 * Admits a few responses at a time of those that hold megabytes between their steps however small
 * their pieces are: sorts, and transactions of many operations. The others wait in order of arrival.
 */
export class CostlyPlaces<Job> {
  readonly #holders = new Set<Job>();
  readonly #waiting = new Map<Job, () => void>();

  get isContended(): boolean {
    return this.#waiting.size > 0;
  }

  /** A copy of the jobs that have places. */
  get holders(): Job[] {
    return [...this.#holders];
  }

  get waiting(): Iterable<Job> {
    return this.#waiting.keys();
  }

  /** @returns true when the job has a place, which it keeps until it leaves. */
  take(job: Job): boolean {
    if (this.#holders.size < placesMax) this.#holders.add(job);
    return this.#holders.has(job);
  }

  /** `admitted` is called when the job has been given a place. */
  wait(job: Job, admitted: () => void): void {
    this.#waiting.set(job, admitted);
  }

  leave(job: Job): void {
    this.#waiting.delete(job);
    if (!this.#holders.delete(job)) return;
    const [next] = this.#waiting;
    if (next === undefined) return;
    this.#waiting.delete(next[0]);
    this.#holders.add(next[0]);
    next[1]();
  }
}
