import type { Clock } from "@quorate/common";

/** Demand becomes high when this many keys are read within a second. */
const keysMin = 2000;
const secondMs = 1000;
/** Demand becomes low again when fewer than `keysMin` keys are read within this time. */
const quietMs = 10_000;

/** Tracks whether the read rate is high. Only then is a read replica of the store worth its memory. */
export class ReadDemand {
  readonly #clock: Clock;
  readonly #over: () => void;
  #keys = 0;
  #sinceMs = 0;
  #isHigh = false;

  /** @param over is called when demand changes from high to low. */
  constructor(clock: Clock, over: () => void) {
    this.#clock = clock;
    this.#over = over;
  }

  get isHigh(): boolean {
    return this.#isHigh;
  }

  note(keys: number): void {
    this.#keys += keys;
    if (this.#isHigh) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs > secondMs) {
      this.#sinceMs = nowMs;
      this.#keys = keys;
    }
    if (this.#keys < keysMin) return;
    this.#isHigh = true;
    this.#lookLater();
  }

  #lookLater(): void {
    this.#keys = 0;
    this.#clock.after(quietMs, () => {
      if (this.#keys >= keysMin) return this.#lookLater();
      this.#isHigh = false;
      this.#over();
    });
  }
}
