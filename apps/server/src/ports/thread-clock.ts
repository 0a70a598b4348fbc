import process from "node:process";
import { type Clock, RealClock, type Timer } from "@quorate/common";

/** The origin of this thread's monotonic clock, in milliseconds on the `hrtime` clock that all threads share. */
export function clockOriginMs(): number {
  return Number(process.hrtime.bigint()) / 1e6 - performance.now();
}

/** A clock whose monotonic times are comparable with those of another thread. */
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
