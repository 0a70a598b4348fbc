import type { Clock, Timer } from "@quorate/common";
import { keptRowsMax, type LoadPeriod, sumOfPeriods, keepHeaviestRows } from "./load-period.js";

export const historySeconds = 900;
/** The last minute is kept with one period per second, and older load with one per step of `stepSeconds`. */
const recentSeconds = 60;
const stepSeconds = 10;

/** The load of the last 15 minutes. Seconds are counted from the member's start. */
export class LoadHistory {
  readonly #clock: Clock;
  readonly #take: () => LoadPeriod;
  readonly #startMs: number;
  /** The periods, keyed by their first second. Idle periods are left out. */
  readonly #periods = new Map<number, LoadPeriod>();
  /** The current second. */
  #second = 0;
  /** Periods before this second have been merged into steps. */
  #mergedUntil = 0;
  #timer: Timer | undefined;

  /** @param take returns the load since it was last called. */
  constructor(clock: Clock, take: () => LoadPeriod) {
    this.#clock = clock;
    this.#take = take;
    this.#startMs = clock.monotonicMs();
  }

  start(): void {
    const elapsedMs = this.#advance();
    this.#timer = this.#clock.after(Math.ceil(1000 - (elapsedMs % 1000)), () => this.start());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Adds to the current second. */
  add(period: LoadPeriod): void {
    if (period.clients.size > 0) this.#merge(this.#second, period);
  }

  /** The load in at least the `seconds` that ended `agoSeconds` ago, and the time that this covers. */
  window(
    { seconds, agoSeconds }: { seconds: number; agoSeconds: number },
    prefixesMax: number,
  ): { period: LoadPeriod; lengthMs: number } {
    const elapsedMs = this.#advance();
    const snapped = (second: number, round: (steps: number) => number): number =>
      Math.max(0, second < this.#mergedUntil ? round(second / stepSeconds) * stepSeconds : second);
    const from = snapped(this.#second - agoSeconds - seconds, Math.floor);
    const to = snapped(this.#second - agoSeconds + 1, Math.ceil);
    const periods = [...this.#periods].filter(([second]) => second >= from && second < to);
    return {
      period: sumOfPeriods(
        periods.map(([, period]) => period),
        prefixesMax,
      ),
      lengthMs: Math.min(elapsedMs, 1000 * to) - 1000 * from,
    };
  }

  /** The seconds of the last minute that had any load. */
  lastMinute(): { agoSeconds: number; period: LoadPeriod }[] {
    this.#advance();
    return [...this.#periods]
      .map(([second, period]) => ({ agoSeconds: this.#second - second, period }))
      .filter(({ agoSeconds }) => agoSeconds <= recentSeconds);
  }

  /** The clients' share of the time in each step, oldest first. The last step is still running. */
  timeline(): number[] {
    const steps = historySeconds / stepSeconds;
    const first = Math.floor(this.#second / stepSeconds) - steps + 1;
    const timesMs = new Array<number>(steps).fill(0);
    for (const [second, { total }] of this.#periods) {
      const at = Math.floor(second / stepSeconds) - first;
      if (at >= 0) timesMs[at] = (timesMs[at] as number) + total.timeMs;
    }
    return timesMs.map((ms, at) => ms / 1000 / (at < steps - 1 ? stepSeconds : 1 + (this.#second % stepSeconds)));
  }

  /** @returns the time since the start. */
  #advance(): number {
    this.add(this.#take());
    const elapsedMs = this.#clock.monotonicMs() - this.#startMs;
    this.#second = Math.floor(elapsedMs / 1000);
    const until = Math.floor((this.#second - recentSeconds) / stepSeconds) * stepSeconds;
    if (until > this.#mergedUntil) this.#mergeSteps(until);
    return elapsedMs;
  }

  #mergeSteps(until: number): void {
    this.#mergedUntil = until;
    for (const [second, period] of [...this.#periods]) {
      if (second < this.#second - historySeconds - stepSeconds) this.#periods.delete(second);
      else if (second < until && second % stepSeconds !== 0) {
        this.#periods.delete(second);
        this.#merge(second - (second % stepSeconds), period);
      }
    }
  }

  #merge(second: number, period: LoadPeriod): void {
    const present = this.#periods.get(second);
    this.#periods.set(
      second,
      keepHeaviestRows(sumOfPeriods(present === undefined ? [period] : [present, period], keptRowsMax)),
    );
  }
}
