/**
 * The clock by which leases age: the caller's monotonic time, minus the periods in which no lease could be renewed. It
 * never runs faster than the caller's clock, so it never expires a lease early.
 */
export class PausableClock {
  #gapMaxMs: number;
  #lastCallMs = Number.POSITIVE_INFINITY;
  /** The total time of all pauses and suspensions so far. */
  #skippedMs = 0;
  #isSuspended = false;

  /** @param gapMaxMs a longer gap between two calls means that the process was paused. */
  constructor(gapMaxMs: number) {
    this.#gapMaxMs = gapMaxMs;
  }

  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  limitGaps(gapMaxMs: number): void {
    this.#gapMaxMs = Math.min(this.#gapMaxMs, gapMaxMs);
  }

  /** Converts the caller's current time to lease time. */
  at(nowMs: number): number {
    const gapMs = nowMs - this.#lastCallMs;
    if (gapMs > 0 && (this.#isSuspended || gapMs > this.#gapMaxMs)) this.#skippedMs += gapMs;
    this.#lastCallMs = nowMs;
    return nowMs - this.#skippedMs;
  }

  /** Stops the time, or lets it run again. */
  setSuspended(nowMs: number, { isSuspended }: { isSuspended: boolean }): void {
    this.at(nowMs);
    this.#isSuspended = isSuspended;
  }
}
