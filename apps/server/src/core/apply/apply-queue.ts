import type { Clock, WaitingSteps } from "@quorate/common";
import { isDamage } from "@quorate/mvcc/internal";
import type { Entry } from "@quorate/raft";
import type { Scheduler } from "../schedule/scheduler.js";

/** A step of a large entry counts at least this much, also under a simulated clock. */
const stepMsMin = 1;

type Budget = Pick<Scheduler, "mayApply" | "applied" | "continueApply">;

/** Applies the entries that the queue hands out, one after the other. */
export interface ApplyTarget {
  /** @returns the steps that are left of an entry which takes more than one. */
  apply(entry: Entry, nowMs: number): WaitingSteps<void> | undefined;
  /** An entry has been applied, and has had the thread for `ms` in all its steps. The queue was last empty `busyMs` ago. */
  finished(ms: number, nowMs: number, busyMs: number): void;
  /** False while the store's head is full: apply has to wait for the disk. */
  hasRoom(): boolean;
  /** Runs `run` once there may be room again. */
  onRoom(run: () => void): void;
  /** All entries up to this one have been applied. Called once for a run of entries. */
  applied(entry: Entry): void;
  /** An entry has met a corrupt record, and may be half applied. Nothing is applied afterwards. */
  damaged(error: Error): void;
}

/**
 * Hands out committed entries to be applied, in order: within the scheduler's budget,
 * and no faster than the store can take them.
 */
export class ApplyQueue {
  readonly #target: ApplyTarget;
  readonly #clock: Clock;
  readonly #budget: Budget;
  #queue: Entry[] = [];
  #next = 0;
  /** The steps of the entry at `#next`, once it has begun. */
  #steps: WaitingSteps<void> | undefined;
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

  /** Takes a run of entries. They are applied now, unless earlier ones still wait. */
  push(entries: readonly Entry[]): void {
    if (this.backlog === 0) {
      this.#busySinceMs = undefined;
      this.#queue = entries as Entry[];
      this.#next = 0;
    } else {
      this.#queue = this.#queue.slice(this.#next).concat(entries);
      this.#next = 0;
    }
    if (!this.#isWaiting) this.#work();
  }

  /** Forgets the entries that are not applied yet. One that has begun is taken back. */
  drop(): void {
    this.#abandon();
    this.#queue = [];
    this.#next = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#abandon();
  }

  #abandon(): void {
    const steps = this.#steps;
    if (steps === undefined) return;
    this.#steps = undefined;
    this.#entryMs = 0;
    this.#isWaiting = false;
    steps.return();
  }

  /** Raft has to keep running after corruption, so that a leader can hand over. */
  #work(): void {
    try {
      this.#applySlice();
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#isStopped = true;
      this.#target.damaged(error as Error);
    }
  }

  #applySlice(): void {
    this.#isWaiting = false;
    if (this.#isStopped) return;
    let nowMs = this.#clock.monotonicMs();
    this.#busySinceMs ??= nowMs;
    const busySinceMs = this.#busySinceMs;
    let last: Entry | undefined;
    // An entry that was waiting may have been committed by the store, and nothing may see that before its last step.
    let mustStep = this.#steps !== undefined;
    while (this.backlog > 0 && !this.#isWaiting && (mustStep || this.#budget.mayApply) && this.#hasRoom) {
      mustStep = false;
      const entry = this.#queue[this.#next] as Entry;
      this.#steps ??= this.#target.apply(entry, nowMs);
      const isDone = this.#steps === undefined || this.#step(this.#steps);
      const startMs = nowMs;
      nowMs = this.#clock.monotonicMs();
      this.#entryMs += nowMs - startMs;
      this.#budget.applied(Math.max(nowMs - startMs, isDone ? 0 : stepMsMin));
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
      if (this.#hasRoom) this.#budget.continueApply(this.#resumption());
      else this.#target.onRoom(this.#resumption());
    }
    if (last !== undefined) this.#target.applied(last);
  }

  get #hasRoom(): boolean {
    return this.#steps !== undefined || this.#target.hasRoom();
  }

  /** @returns true when the entry has been applied. If its next step has to wait, that has been arranged for. */
  #step(steps: WaitingSteps<void>): boolean {
    const step = steps.next();
    if (step.done === true) this.#steps = undefined;
    else if (step.value !== undefined) {
      this.#isWaiting = true;
      step.value(this.#resumption());
    }
    return step.done === true;
  }

  /** Continues, unless the entry that has begun is abandoned meanwhile. */
  #resumption(): () => void {
    const steps = this.#steps;
    return () => {
      if (this.#steps === steps) this.#work();
    };
  }
}
