import type { Clock, Timer } from "./clock.js";

/** The longest delay a timer of Node's takes; a longer one is waited for in pieces. */
const delayMsMax = 2 ** 31 - 1;

/** The wall time at which `performance.now()` was 0. All clocks of a thread share it, so that their times are in order. */
let originMs: number | undefined;

/** The machine's clock. */
export class RealClock implements Clock {
  readonly #monotonicMs: () => number;

  /** @param monotonicMs for programs that are over before `performance`, which Node loads when it is first used, is worth its time. */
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
    originMs ??= performance.timeOrigin;
    const earliestMs = Date.now();
    const steadyMs = originMs + performance.now();
    if (steadyMs >= earliestMs && steadyMs < earliestMs + 1) return steadyMs;
    // The thread may have been suspended between the two readings.
    const nowMs = Math.max(earliestMs, Math.min(steadyMs, Date.now() + 0.999));
    originMs += nowMs - steadyMs;
    return nowMs;
  }

  after(delayMs: number, run: () => void): Timer {
    const nowMs = this.#monotonicMs;
    const dueMs = nowMs() + delayMs;
    let timer = setTimeout(ring, Math.min(Math.max(delayMs, 0), delayMsMax));
    function ring(): void {
      // Node counts from the beginning of the turn of its loop in which the timer was set, so it can ring too early.
      const restMs = dueMs - nowMs();
      if (restMs > 0) timer = setTimeout(ring, Math.min(restMs, delayMsMax));
      else run();
    }
    return { cancel: () => clearTimeout(timer) };
  }
}
