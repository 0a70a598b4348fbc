import type { Clock, Timer } from "./clock.js";

/** The longest delay that `setTimeout` accepts. A longer one needs several timeouts. */
const delayMsMax = 2 ** 31 - 1;

/** How long a coarse timer waits for another one: a little more than the default interval of Raft's ticks. */
const coarseDelayMsMax = 110;
/** Node's timers count whole milliseconds and often fire early. From this delay on, waiting one more is cheaper than waking twice. */
const paddedFromMs = 50;

type CoarseTimer = Readonly<{ dueMs: number; run(): void }>;

/** The wall time at which `performance.now()` was 0. All clocks of a thread share it, so that their times are in order. */
let timeOriginMs: number | undefined;

/** The machine's clock. */
export class RealClock implements Clock {
  readonly #monotonicMs: () => number;
  readonly #coarse = new Set<CoarseTimer>();
  /** When the earliest coarse timer is due. `#fallback` runs it if no precise timer fires in time. */
  #coarseDueMs = Number.POSITIVE_INFINITY;
  #fallback: Timer | undefined;

  /** @param monotonicMs lets short-lived programs avoid `performance`, which Node takes time to load on first use. */
  constructor(monotonicMs: () => number = () => performance.now()) {
    this.#monotonicMs = monotonicMs;
  }

  monotonicMs(): number {
    return this.#monotonicMs();
  }

  /**
   * `Date.now()` gives the millisecond, and the monotonic clock the fraction. When they disagree, as they do after the
   * wall clock was set, the origin moves by the least amount that makes them agree.
   */
  wallMs(): number {
    timeOriginMs ??= performance.timeOrigin;
    const earliestMs = Date.now();
    const steadyMs = timeOriginMs + performance.now();
    if (steadyMs >= earliestMs && steadyMs < earliestMs + 1) return steadyMs;
    // The thread may have been suspended between the two readings.
    const nowMs = Math.max(earliestMs, Math.min(steadyMs, Date.now() + 0.999));
    timeOriginMs += nowMs - steadyMs;
    return nowMs;
  }

  after(delayMs: number, run: () => void, precision?: "coarse"): Timer {
    if (precision === "coarse") return this.#afterCoarse(delayMs, run);
    const dueMs = this.#monotonicMs() + delayMs;
    let isCancelled = false;
    const fire = (): void => {
      const nowMs = this.#monotonicMs();
      if (nowMs < dueMs) {
        timer = setTimeout(fire, Math.min(dueMs - nowMs, delayMsMax));
        return;
      }
      // Coarse timers run first, so those that repeat at this timer's interval are due again when it is.
      if (this.#coarseDueMs < nowMs) this.#runCoarse(nowMs);
      if (!isCancelled) run();
    };
    const waitMs = delayMs >= paddedFromMs ? Math.ceil(delayMs) + 1 : Math.max(delayMs, 0);
    let timer = setTimeout(fire, Math.min(waitMs, delayMsMax));
    return {
      cancel: () => {
        isCancelled = true;
        clearTimeout(timer);
      },
    };
  }

  #afterCoarse(delayMs: number, run: () => void): Timer {
    const timer = { dueMs: this.#monotonicMs() + Math.max(delayMs, 0), run };
    this.#coarse.add(timer);
    if (timer.dueMs < this.#coarseDueMs) this.#scheduleCoarseFallback();
    return {
      cancel: () => {
        if (this.#coarse.delete(timer) && timer.dueMs === this.#coarseDueMs) this.#scheduleCoarseFallback();
      },
    };
  }

  #runCoarse(nowMs: number): void {
    this.#coarseDueMs = Number.NEGATIVE_INFINITY; // The fallback is set once, after all have run.
    try {
      for (const timer of this.#coarse) if (timer.dueMs < nowMs && this.#coarse.delete(timer)) timer.run();
    } finally {
      this.#scheduleCoarseFallback();
    }
  }

  #scheduleCoarseFallback(): void {
    this.#fallback?.cancel();
    this.#coarseDueMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#coarse) this.#coarseDueMs = Math.min(this.#coarseDueMs, dueMs);
    if (this.#coarse.size > 0)
      this.#fallback = this.after(this.#coarseDueMs + coarseDelayMsMax - this.#monotonicMs(), () => {});
  }
}
