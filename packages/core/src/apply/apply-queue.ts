import type { Clock, WaitingSteps } from "@quorate/common";
import { isCorruptionError } from "@quorate/mvcc/internal";
import type { Entry } from "@quorate/raft";
import type { Scheduler } from "../schedule/scheduler.js";

/** The minimum charge for a step of a large entry, so that the budget also runs out under a simulated clock. */
const stepMsMin = 1;

type Budget = Pick<Scheduler, "mayApply" | "chargeApply" | "continueApply">;

/** Applies the entries of the queue, one at a time. */
export interface ApplyTarget {
  /** @returns the remaining steps of a large entry, between which other work runs. Undefined if the entry is done. */
  apply(entry: Entry, nowMs: number): WaitingSteps<void> | undefined;
  /** An entry has been applied, and its steps took `ms` in total. The queue was last empty `busyMs` ago. */
  finished(ms: number, nowMs: number, busyMs: number): void;
  /**
   * False while the store's buffer of unflushed changes (write buffer) is full, so that apply has to wait for a flush.
   */
  hasBufferSpace(): boolean;
  /** Calls `run` once the write buffer may have space again. */
  onBufferSpace(run: () => void): void;
  /** All entries up to this one have been applied. Called once for each batch of entries. */
  applied(entry: Entry): void;
  /** An entry has read a corrupt record, and may be half applied. No later entry is applied. */
  onCorruption(error: Error): void;
}

/**
 * Queues committed entries and applies them in order, within the scheduler's time budget and no faster than the store
 * can flush them.
 */
export class ApplyQueue {
  readonly #target: ApplyTarget;
  readonly #clock: Clock;
  readonly #budget: Budget;
  #queue: Entry[] = [];
  #next = 0;
  /** The steps of the entry at `#next`, once it has begun. */
  #steps: WaitingSteps<void> | undefined;
  /** The time that the steps of the current entry have taken so far. */
  #entryMs = 0;
  #busySinceMs: number | undefined;
  #isWaiting = false;
  #isStopped = false;

  constructor(target: ApplyTarget, budget: Budget, ports: { clock: Clock }) {
    this.#target = target;
    this.#clock = ports.clock;
    this.#budget = budget;
  }

  /** Entries that are committed and not yet applied. */
  get backlog(): number {
    return this.#queue.length - this.#next;
  }

  /** Queues a batch of entries. They are applied immediately, unless earlier ones still wait. */
  push(entries: readonly Entry[]): void {
    if (this.backlog === 0) {
      this.#busySinceMs = undefined;
      this.#queue = entries as Entry[];
      this.#next = 0;
    } else {
      this.#queue = this.#queue.slice(this.#next).concat(entries);
      this.#next = 0;
    }
    if (!this.#isWaiting) this.#applyGuarded();
  }

  /** Discards the entries that are not applied yet. One that is partly applied is rolled back. */
  discardPending(): void {
    this.#abandon();
    this.#queue = [];
    this.#next = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#abandon();
  }

  /** Rolls back the entry that is partly applied, if there is one. */
  #abandon(): void {
    const steps = this.#steps;
    if (steps === undefined) return;
    this.#steps = undefined;
    this.#entryMs = 0;
    this.#isWaiting = false;
    steps.return();
  }

  /** Raft has to keep running after corruption, so that a leader can hand over. */
  #applyGuarded(): void {
    try {
      this.#applySlice();
    } catch (error) {
      if (!isCorruptionError(error)) throw error;
      this.#isStopped = true;
      this.#target.onCorruption(error as Error);
    }
  }

  #applySlice(): void {
    this.#isWaiting = false;
    if (this.#isStopped) return;
    let nowMs = this.#clock.monotonicMs();
    this.#busySinceMs ??= nowMs;
    const busySinceMs = this.#busySinceMs;
    let last: Entry | undefined;
    // If an entry is partly applied, the store may have committed its changes during the wait. No request may see them
    // before the entry's last step, so the next step runs even without budget.
    let mustStep = this.#steps !== undefined;
    while (this.backlog > 0 && !this.#isWaiting && (mustStep || this.#budget.mayApply) && this.#hasBufferSpace) {
      mustStep = false;
      const entry = this.#queue[this.#next] as Entry;
      this.#steps ??= this.#target.apply(entry, nowMs);
      const isDone = this.#steps === undefined || this.#step(this.#steps);
      const startMs = nowMs;
      nowMs = this.#clock.monotonicMs();
      this.#entryMs += nowMs - startMs;
      this.#budget.chargeApply(Math.max(nowMs - startMs, isDone ? 0 : stepMsMin));
      if (!isDone) continue;
      this.#target.finished(this.#entryMs, nowMs, nowMs - busySinceMs);
      this.#entryMs = 0;
      this.#next++;
      last = entry;
    }
    if (this.backlog === 0) {
      this.#queue = [];
      this.#next = 0;
    } else if (!this.#isWaiting) {
      this.#isWaiting = true;
      if (this.#hasBufferSpace) this.#budget.continueApply(this.#resumeCallback());
      else this.#target.onBufferSpace(this.#resumeCallback());
    }
    if (last !== undefined) this.#target.applied(last);
  }

  get #hasBufferSpace(): boolean {
    return this.#steps !== undefined || this.#target.hasBufferSpace();
  }

  /** Runs one step, and arranges to resume if the next one has to wait. @returns true if the entry is fully applied. */
  #step(steps: WaitingSteps<void>): boolean {
    const step = steps.next();
    if (step.done === true) this.#steps = undefined;
    else if (step.value !== undefined) {
      this.#isWaiting = true;
      step.value(this.#resumeCallback());
    }
    return step.done === true;
  }

  /** Returns a callback that resumes apply, unless the current entry has been abandoned by then. */
  #resumeCallback(): () => void {
    const steps = this.#steps;
    return () => {
      if (this.#steps === steps) this.#applyGuarded();
    };
  }
}
