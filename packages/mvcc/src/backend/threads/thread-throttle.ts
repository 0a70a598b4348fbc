import { pauseMsAfter } from "@quorate/common/internal";

/** Shorter pauses are accumulated, because timers have no finer resolution. */
const pauseMsMin = 1;

/**
 * Throttles background work in a worker thread by blocking between its slices. A `Pacing` in shared memory determines
 * the length of the pauses.
 */
export class ThreadThrottle {
  readonly #pacing: SharedArrayBuffer | undefined;
  readonly #neverNotified = new Int32Array(new SharedArrayBuffer(4));
  #sliceFromMs = performance.now();
  /** The pause that the pacing has asked for and that has not been taken yet. */
  #owedMs = 0;

  /** @param pacing the `memory` of a `Pacing`. Without one there are no pauses. */
  constructor(pacing: SharedArrayBuffer | undefined) {
    this.#pacing = pacing;
  }

  /** Pauses as long as the work since the previous call requires. */
  pause(): void {
    if (this.#pacing === undefined) return;
    this.#owedMs += pauseMsAfter(this.#pacing, performance.now() - this.#sliceFromMs);
    if (this.#owedMs >= pauseMsMin) {
      Atomics.wait(this.#neverNotified, 0, 0, this.#owedMs);
      this.#owedMs = 0;
    }
    this.#sliceFromMs = performance.now();
  }

  /** Runs a blocking wait whose time does not count as work. */
  idle(wait: () => void): void {
    const fromMs = performance.now();
    wait();
    this.#sliceFromMs += performance.now() - fromMs;
  }
}
