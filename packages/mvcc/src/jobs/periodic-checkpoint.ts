import type { Clock, Timer } from "@quorate/common";

type Parts = Readonly<{
  clock: Clock;
  /** Whether a backup is reading an older state of the database. */
  isCopying: () => boolean;
  /** Called when a step has become due. */
  wake: () => void;
}>;

/**
 * Requests a flush and a checkpoint soon after changes, at most once per interval. A flush reaches only SQLite's log.
 * The checkpoint updates the database file itself, so that a copy of that file alone is recent.
 */
export class PeriodicCheckpoint {
  readonly #intervalMs: number | undefined;
  readonly #parts: Parts;
  #next: "flush" | "checkpoint" | undefined;
  #lastMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #isStopped = false;

  /** @param intervalMs undefined disables periodic checkpoints. */
  constructor(intervalMs: number | undefined, parts: Parts) {
    this.#intervalMs = intervalMs;
    this.#parts = parts;
  }

  /** The step that is due. */
  get next(): "flush" | "checkpoint" | undefined {
    return this.#next;
  }

  /** Whether a change made now would come less than an interval after the last checkpoint. */
  get isRecent(): boolean {
    return this.#parts.clock.monotonicMs() < this.#lastMs + (this.#intervalMs ?? 0);
  }

  /** A flush has ended, or there is nothing to flush. */
  flushed(): void {
    if (this.#next === undefined) this.schedule();
    else this.#next = "checkpoint";
  }

  /** Called when any checkpoint begins, periodic or not. */
  checkpointing(): void {
    this.#cancel();
    this.#lastMs = this.#parts.clock.monotonicMs();
  }

  /** Schedules the next checkpoint, because the database file lacks flushed changes. */
  schedule(): void {
    if (this.#intervalMs === undefined || this.#timer !== undefined || this.#isStopped) return;
    const { clock, isCopying, wake } = this.#parts;
    this.#timer = clock.after(Math.max(0, this.#lastMs + this.#intervalMs - clock.monotonicMs()), () => {
      this.#timer = undefined;
      if (isCopying()) {
        // A checkpoint would stop at the backup's state, and leave the file with pages of two states.
        this.#lastMs = clock.monotonicMs();
        return this.schedule();
      }
      this.#next = "flush";
      wake();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#next = undefined;
  }
}
