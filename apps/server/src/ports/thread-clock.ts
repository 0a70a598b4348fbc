import process from "node:process";
import { type Clock, RealClock, type Timer } from "@quorate/common";

/**
 * Where the monotonic clock of this thread begins, on the one that all threads share, in
 * milliseconds.
 */
export function clockOriginMs(): number {
  return Number(process.hrtime.bigint()) / 1e6 - performance.now();
}

/** The clock of another thread, whose monotonic times mean the same there and here. */
export class ThreadClock implements Clock {
  readonly #clock = new RealClock();
  readonly #aheadMs: number;

  /** @param originMs the other thread's `clockOriginMs()`. */
  constructor(originMs: number) {
    this.#aheadMs = clockOriginMs() - originMs;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs() + this.#aheadMs;
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  after(delayMs: number, run: () => void, precision?: "coarse"): Timer {
    return this.#clock.after(delayMs, run, precision);
  }
}
