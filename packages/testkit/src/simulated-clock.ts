import { assert, type Clock, type Timer } from "@quorate/common";

type PendingTimer = { dueMs: number; order: number; run: () => void; isCancelled: boolean };

/**
 * A clock that advances only on request. Timers fire in the order of their due times, and in the order of creation for
 * equal times. All pending promise callbacks run between two timers, so runs are deterministic.
 */
export class SimulatedClock implements Clock {
  #nowMs = 0;
  #wallMs: number;
  /** The sequence number of the next timer, which breaks ties between equal due times. */
  #order = 0;
  /** A binary min-heap. A cancelled timer is removed only when it reaches the top. */
  readonly #timers: PendingTimer[] = [];
  /** The number of cancelled timers that are still in the heap. */
  #cancelled = 0;

  /** @param options `wallMs` is what the wall clock shows at first; default 2026-01-01. */
  constructor(options: { wallMs?: number } = {}) {
    this.#wallMs = options.wallMs ?? 1_767_225_600_000;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#wallMs + this.#nowMs;
  }

  after(delayMs: number, run: () => void): Timer {
    const dueMs = this.#nowMs + Math.max(0, delayMs);
    const waiting: PendingTimer = { dueMs, order: this.#order++, run, isCancelled: false };
    this.#push(waiting);
    return {
      cancel: () => {
        if (waiting.isCancelled) return;
        waiting.isCancelled = true;
        this.#cancelled += 1;
      },
    };
  }

  /** The number of pending timers. */
  get timerCount(): number {
    return this.#timers.length - this.#cancelled;
  }

  /** Moves the wall clock forward, or back for a negative number. The monotonic clock is not affected. */
  jumpWall(byMs: number): void {
    this.#wallMs += byMs;
  }

  /** Advances the time and fires every timer that becomes due, including those created meanwhile. */
  async advance(byMs: number): Promise<void> {
    assert(byMs >= 0, "time does not go back");
    const untilMs = this.#nowMs + byMs;
    await settled();
    for (let next = this.#earliest(); next !== undefined && next.dueMs <= untilMs; next = this.#earliest()) {
      await this.#fire(next);
    }
    this.#nowMs = untilMs;
  }

  /** Advances to the next timer and fires it. @returns false if there is none. */
  async step(): Promise<boolean> {
    await settled();
    const next = this.#earliest();
    if (next === undefined) return false;
    await this.#fire(next);
    return true;
  }

  /**
   * Fires timers until `isDone` returns true.
   * @throws AssertionError if that takes more than `stepsMax` timers, or no timer is left.
   */
  async runUntil(isDone: () => boolean, options: { stepsMax?: number } = {}): Promise<void> {
    const stepsMax = options.stepsMax ?? 100_000;
    await settled();
    for (let steps = 0; !isDone(); steps++) {
      assert(steps < stepsMax, `the run is over within ${stepsMax} timers`);
      const hasFired = await this.step();
      assert(hasFired || isDone(), "there is a timer left that can end the run");
    }
  }

  /**
   * Returns a view of this clock that drifts.
   * @param options a `rate` of 1.01 runs 1% fast. `lateMs` returns the extra delay of each new timer.
   */
  seenBy(options: { rate: number; lateMs?: () => number }): Clock {
    const { rate } = options;
    return {
      monotonicMs: () => this.#nowMs * rate,
      wallMs: () => this.#wallMs + this.#nowMs * rate,
      after: (delayMs, run) => this.after(Math.max(0, delayMs) / rate + (options.lateMs?.() ?? 0), run),
    };
  }

  #earliest(): PendingTimer | undefined {
    for (let first = this.#timers[0]; first !== undefined; first = this.#timers[0]) {
      if (!first.isCancelled) return first;
      this.#removeFirst();
      this.#cancelled -= 1;
    }
    return undefined;
  }

  /** @param waiting the timer at the top of the heap. */
  async #fire(waiting: PendingTimer): Promise<void> {
    this.#removeFirst();
    // This makes a later `cancel` a no-op.
    waiting.isCancelled = true;
    this.#nowMs = Math.max(this.#nowMs, waiting.dueMs);
    waiting.run();
    await settled();
  }

  #push(waiting: PendingTimer): void {
    const heap = this.#timers;
    let at = heap.push(waiting) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isEarlier(waiting, heap[parent] as PendingTimer)) break;
      heap[at] = heap[parent] as PendingTimer;
      at = parent;
    }
    heap[at] = waiting;
  }

  #removeFirst(): void {
    const heap = this.#timers;
    const last = heap.pop() as PendingTimer;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      const right = child + 1;
      if (right < heap.length && isEarlier(heap[right] as PendingTimer, heap[child] as PendingTimer)) child = right;
      if (!isEarlier(heap[child] as PendingTimer, last)) break;
      heap[at] = heap[child] as PendingTimer;
      at = child;
    }
    heap[at] = last;
  }
}

function isEarlier(a: PendingTimer, b: PendingTimer): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}

/** Resolves after all pending promise callbacks have run. No simulated time passes. */
export function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
