import type { Clock } from "@quorate/common";

/** Demand becomes high when this many keys are read within a second. */
const keysMin = 2000;
const secondMs = 1000;
/** Demand becomes low again when fewer than `keysMin` keys are read within this time. */
const quietMs = 10_000;

/** Tracks whether the read rate is high. Only then is a read replica of the store worth its memory. */
export class ReadDemand {
  readonly #clock: Clock;
  readonly #onQuiet: () => void;
  /** The keys that were read in the current period: one second while demand is low, and `quietMs` while it is high. */
  #keys = 0;
  #sinceMs = 0;
  #isHigh = false;

  /** @param onQuiet is called when demand changes from high to low. */
  constructor(clock: Clock, onQuiet: () => void) {
    this.#clock = clock;
    this.#onQuiet = onQuiet;
  }

  get isHigh(): boolean {
    return this.#isHigh;
  }

  record(keys: number): void {
    this.#keys += keys;
    if (this.#isHigh) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs > secondMs) {
      this.#sinceMs = nowMs;
      this.#keys = keys;
    }
    if (this.#keys < keysMin) return;
    this.#isHigh = true;
    this.#scheduleQuietCheck();
  }

  #scheduleQuietCheck(): void {
    this.#keys = 0;
    this.#clock.after(quietMs, () => {
      if (this.#keys >= keysMin) return this.#scheduleQuietCheck();
      this.#isHigh = false;
      this.#onQuiet();
    });
  }
}
