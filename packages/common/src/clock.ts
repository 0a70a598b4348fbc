/** A pending timer. */
export interface Timer {
  /** Cancels the timer. Does nothing if it has already fired. */
  cancel(): void;
}

/** The source of time. A simulated clock may jump, drift and fire timers late, but never fires them early. */
export interface Clock {
  /** Milliseconds since an arbitrary start, with fractions; never goes back. For every duration and timeout. */
  monotonicMs(): number;
  /** Milliseconds since the Unix epoch; may jump either way. For people to read, never for a decision. */
  wallMs(): number;
  /**
   * Runs `run` once, no earlier than `delayMs` from now.
   * @param precision a `coarse` timer may wait about 100 ms longer, to share a wake-up with another timer.
   */
  after(delayMs: number, run: () => void, precision?: "coarse"): Timer;
}

/** Randomness. The simulated one is drawn from the seed of the run. */
export interface Random {
  /** A uniformly distributed integer from `min` to `max`, inclusive. */
  integer(min: number, max: number): number;
  /** `length` bytes. */
  bytes(length: number): Uint8Array;
}
