/**
 * Admits responses that hold memory between their steps however small their pieces are, up to a total
 * weight. The others wait in order of arrival.
 */
export class CostlyPlaces<Job> {
  readonly #weightMax: number;
  readonly #weightOf: (job: Job) => number;
  readonly #holders = new Set<Job>();
  readonly #waiting = new Map<Job, () => void>();
  #weight = 0;

  /** @param weightOf is the same for a job each time, and at most `weightMax`. */
  constructor(weightMax: number, weightOf: (job: Job) => number) {
    this.#weightMax = weightMax;
    this.#weightOf = weightOf;
  }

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
    return this.#holders.has(job) || (!this.isContended && this.#admit(job));
  }

  /** `admitted` is called when the job has been given a place. */
  wait(job: Job, admitted: () => void): void {
    this.#waiting.set(job, admitted);
  }

  leave(job: Job): void {
    if (this.#holders.delete(job)) this.#weight -= this.#weightOf(job);
    else if (!this.#waiting.delete(job)) return;
    for (const [next, admitted] of this.#waiting) {
      if (!this.#admit(next)) return;
      this.#waiting.delete(next);
      admitted();
    }
  }

  #admit(job: Job): boolean {
    const weight = this.#weight + this.#weightOf(job);
    if (weight > this.#weightMax) return false;
    this.#weight = weight;
    this.#holders.add(job);
    return true;
  }
}
