import type { Clock, Timer } from "@quorate/common";

/** How a member's clock differs from true time. */
export type ClockFaults = Readonly<{
  /** The clock's speed: 1.01 runs 1% fast. */
  rate: number;
  /** How far the wall clock is ahead of true time. */
  wallSkewMs: number;
}>;

export const accurateClock: ClockFaults = { rate: 1, wallSkewMs: 0 };

/**
 * One run of a member's process, from its start to its stop or crash. All timers, disk callbacks and messages reach
 * the process through `enter`, which queues them while it is paused and drops them once it has ended.
 */
export class SimulatedIncarnation {
  readonly clock: Clock;
  /** Handles an exception that the process throws. Returns false if it should fail the simulation. */
  onUncaught: (error: unknown) => boolean = () => false;
  readonly #base: Clock;
  #faults: ClockFaults;
  /** The functions that were queued during a pause. Undefined while the process is not paused. */
  #waiting: (() => void)[] | undefined;
  #hasEnded = false;

  /** @param startMs the initial value of the process's monotonic clock. */
  constructor(base: Clock, options: { clockFaults: ClockFaults; startMs: number }) {
    this.#base = base;
    this.#faults = options.clockFaults;
    const createdMs = base.monotonicMs();
    const { startMs } = options;
    this.clock = {
      monotonicMs: () => startMs + (base.monotonicMs() - createdMs) * this.#faults.rate,
      wallMs: () => Math.round(base.wallMs() + this.#faults.wallSkewMs),
      after: (delayMs, run) => this.#after(delayMs, run),
    };
  }

  get isOver(): boolean {
    return this.#hasEnded;
  }

  get isPaused(): boolean {
    return this.#waiting !== undefined;
  }

  /** Moves the wall clock of this process. The monotonic clock is not affected. */
  jumpWall(byMs: number): void {
    this.#faults = { ...this.#faults, wallSkewMs: this.#faults.wallSkewMs + byMs };
  }

  /** Runs a function in the process. It is queued during a pause, and dropped if the process has ended. */
  enter(run: () => void): void {
    if (this.#hasEnded) return;
    try {
      if (this.#waiting === undefined) run();
      else this.#waiting.push(run);
    } catch (error) {
      if (!this.onUncaught(error)) throw error;
    }
  }

  /** Pauses the process, like SIGSTOP. The rest of the simulation continues. */
  pause(): void {
    if (!this.#hasEnded) this.#waiting ??= [];
  }

  /** Resumes the process, and delivers the queued events in order. */
  wake(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const run of waiting) this.#base.after(0, () => this.enter(run));
  }

  end(): void {
    this.#hasEnded = true;
    this.#waiting = undefined;
  }

  #after(delayMs: number, run: () => void): Timer {
    let isCancelled = false;
    const timer = this.#base.after(Math.max(0, delayMs) / this.#faults.rate, () => {
      this.enter(() => {
        if (!isCancelled) run();
      });
    });
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
}
