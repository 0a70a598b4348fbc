import { setTimeout as sleep } from "node:timers/promises";

const firstPauseMs = 200;
const pauseMaxMs = 5000;
/** A server that serves no request during this many pauses, about 30 s, is down and not merely busy. */
const idlePausesMax = 12;
/** About ten minutes. */
const pausesMax = 160;

type SdkError = Readonly<{ $metadata?: { httpStatusCode?: number } }>;

/** Repeats the requests of one store that its server throttles. The SDK gives up after three attempts within a second. */
export class Throttling {
  readonly #pause: (ms: number, signal: AbortSignal | undefined) => Promise<unknown>;
  /** Counts the successful requests of all callers, which show that the server is still up. */
  #successCount = 0;

  constructor(pause = (ms: number, signal: AbortSignal | undefined) => sleep(ms, undefined, { signal })) {
    this.#pause = pause;
  }

  async retryWhileThrottled<T>(request: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    // `idlePauses` counts the pauses since `#successCount` was last seen to change, to the value `served`.
    let [served, idlePauses] = [this.#successCount, 0];
    for (let pauses = 0; ; pauses++) {
      try {
        const result = await request();
        this.#successCount++;
        return result;
      } catch (error) {
        if (served !== this.#successCount) [served, idlePauses] = [this.#successCount, 0];
        const isThrottled = [429, 503].includes((error as SdkError).$metadata?.httpStatusCode ?? 0);
        if (!isThrottled || idlePauses++ === idlePausesMax || pauses === pausesMax) throw error;
      }
      await this.#pause(Math.min(firstPauseMs * 2 ** pauses, pauseMaxMs) * (0.5 + Math.random() / 2), signal);
    }
  }
}
