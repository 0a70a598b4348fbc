const burst = 100;
const refillMs = 1000;

/**
 * Limits the warnings about slow requests to a burst, and then to one a second. In a backlog every
 * request is slow, and a line for each would take the CPU time that is needed to drain it.
 */
export class WarningBudget {
  /** When the token bucket will be full again. */
  #fullAtMs = Number.NEGATIVE_INFINITY;
  #lastMs = Number.NEGATIVE_INFINITY;

  /** @param isThrottled a process at its CPU limit gets no burst. @returns true if a line may be written. */
  take(nowMs: number, isThrottled: boolean): boolean {
    if (isThrottled && nowMs - this.#lastMs < refillMs) return false;
    const fullAtMs = Math.max(this.#fullAtMs, nowMs) + refillMs;
    if (fullAtMs - nowMs > burst * refillMs) return false;
    this.#fullAtMs = fullAtMs;
    this.#lastMs = nowMs;
    return true;
  }
}
