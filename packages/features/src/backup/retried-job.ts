import type { Clock, Timer } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";

/** @param onProgress restarts the time limit. */
type Work = (signal: AbortSignal, onProgress: () => void) => Promise<void>;

type JobOptions = Readonly<{
  /** An attempt is aborted after this long without progress. */
  timeoutMs: number;
  /** The delay after a failure doubles from the first value to the second. */
  retryMs: readonly [first: number, max: number];
  /** Called for each failure, and with undefined for the first success after one. */
  report(error: string | undefined, isRepeated: boolean): void;
}>;

/** Runs one attempt at a time, with a time limit, and delays the next one after a failure. */
export class RetriedJob {
  /** Why the last attempt failed. */
  error: string | undefined;
  /** Resolves when the current attempt has ended. */
  running: Promise<void> | undefined;
  readonly #options: JobOptions;
  readonly #clock: Clock;
  #abort: AbortController | undefined;
  #delayMs = 0;
  #dueMs = 0;
  #isStopped = false;

  constructor(options: JobOptions, ports: { clock: Clock }) {
    this.#options = options;
    this.#clock = ports.clock;
  }

  /**
   * Does nothing during an attempt or a retry delay. @returns a promise for the end of the attempt, if it starts one.
   */
  attempt(work: Work): Promise<void> | undefined {
    if (this.running !== undefined || this.#isStopped || this.#clock.monotonicMs() < this.#dueMs) return undefined;
    this.running = this.#run(work).finally(() => {
      this.running = undefined;
    });
    return this.running;
  }

  /** Lets the next attempt start at once. */
  skipDelay(): void {
    this.#delayMs = 0;
    this.#dueMs = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#abort?.abort();
  }

  async #run(work: Work): Promise<void> {
    const { timeoutMs, retryMs, report } = this.#options;
    const abort = new AbortController();
    this.#abort = abort;
    let timer: Timer | undefined;
    const onProgress = (): void => {
      timer?.cancel();
      if (abort.signal.aborted) return;
      timer = this.#clock.after(timeoutMs, () => {
        abort.abort(new Error(`the backup target has not responded for ${formatGoDuration(timeoutMs)}`));
      });
    };
    const before = this.error;
    try {
      onProgress();
      await work(abort.signal, onProgress);
      this.error = undefined;
      this.skipDelay();
      if (before !== undefined) report(undefined, false);
    } catch (error) {
      // A failed backup never stops the member, which keeps serving and reports the error.
      if (this.#isStopped) return;
      this.error = (error as Error).message;
      this.#delayMs = Math.min(Math.max(retryMs[0], this.#delayMs * 2), retryMs[1]);
      this.#dueMs = this.#clock.monotonicMs() + this.#delayMs;
      // Two errors that differ only in their paths count as a repetition.
      report(this.error, this.error.replace(/\S*\/\S*/g, "") === before?.replace(/\S*\/\S*/g, ""));
    } finally {
      abort.abort();
      timer?.cancel();
    }
  }
}
