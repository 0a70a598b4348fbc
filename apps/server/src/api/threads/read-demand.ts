import type { Clock } from "@quorate/common";

/** So many keys have to be read within a second. */
const keysMin = 2000;
const secondMs = 1000;
/** Fewer than that in so long, and it is over. */
const quietMs = 10_000;

/** Knows whether much is being read: a mirror of the store is worth its memory only then. */
export class ReadDemand {
  readonly #clock: Clock;
  readonly #over: () => void;
  #keys = 0;
  #sinceMs = 0;
  #isHigh = false;

  /** @param over is told when much was read, and little since. */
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
