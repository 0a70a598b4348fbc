import type { Clock } from "@quorate/common";

/** After a compaction has waited this long for copies, no further copy begins before it. */
const starvedMs = 60_000;
/** A copy waits at most this long, whatever the copies before it and the compaction do. */
const turnMsMax = 300_000;

/** Keeps copies that overlap each other from postponing a compaction for ever. */
export class RewriteTurns {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #refusedSinceMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A compaction has had to wait for a copy. */
  refused(): void {
    this.#refusedSinceMs ??= this.#clock.monotonicMs();
  }

  /** A compaction has finished. */
  finished(): void {
    this.#refusedSinceMs = undefined;
    for (const begin of this.#waiting) begin();
  }

  /** Resolves when a new copy may begin, or `signal` aborts. */
  async awaitTurn(signal: AbortSignal): Promise<void> {
    const sinceMs = this.#refusedSinceMs;
    if (sinceMs === undefined || this.#clock.monotonicMs() - sinceMs < starvedMs || signal.aborted) return;
    await new Promise<void>((resolve) => {
      const begin = (): void => {
        timer.cancel();
        signal.removeEventListener("abort", begin);
        this.#waiting.delete(begin);
        resolve();
      };
      // A compaction that cannot finish, as on a full disk, must not delay every later copy as well.
      const timer = this.#clock.after(turnMsMax, () => this.finished());
      signal.addEventListener("abort", begin);
      this.#waiting.add(begin);
    });
  }
}
