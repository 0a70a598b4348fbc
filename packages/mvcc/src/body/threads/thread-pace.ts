import { restAfter } from "@quorate/common";

/** Shorter rests are added up: a timer is no finer. */
const restMsMin = 1;

/** Follows a `Pacing` in a worker thread, which can block. */
export class ThreadPace {
  readonly #pacing: SharedArrayBuffer | undefined;
  readonly #neverNotified = new Int32Array(new SharedArrayBuffer(4));
  #sliceFromMs = performance.now();
  #owedMs = 0;

  /** @param pacing the `memory` of a `Pacing`. Without one there is no rest. */
  constructor(pacing: SharedArrayBuffer | undefined) {
    this.#pacing = pacing;
  }

  /** A slice of work has ended. It began with the end of the last call. */
  rest(): void {
    if (this.#pacing === undefined) return;
    this.#owedMs += restAfter(this.#pacing, performance.now() - this.#sliceFromMs);
    if (this.#owedMs >= restMsMin) {
      Atomics.wait(this.#neverNotified, 0, 0, this.#owedMs);
      this.#owedMs = 0;
    }
    this.#sliceFromMs = performance.now();
  }

  /** Waits for something that is not work. */
  idle(wait: () => void): void {
    const fromMs = performance.now();
    wait();
    this.#sliceFromMs += performance.now() - fromMs;
  }
}
