import type { Clock, WaitingSteps } from "@quorate/common";
import { isDamage } from "@quorate/mvcc";
import type { Entry } from "@quorate/raft";
import type { Turn } from "../../ports/turn.js";

/**
 * How long applying may keep the thread, in milliseconds, and after how many entries the clock is
 * read.
 */
const sliceMs = 8;
const lookEvery = 64;

/** Applies the entries that the queue hands out, one after the other. */
export interface ApplyTarget {
  /** @returns the steps that are left of an entry which takes more than one. */
  apply(entry: Entry): WaitingSteps<void> | undefined;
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
 * Hands out committed entries to be applied, in order: in slices, so that ticks and reads stay on
 * time behind a long queue, and no faster than the store can take them.
 */
export class ApplyQueue {
  readonly #target: ApplyTarget;
  readonly #clock: Clock;
  readonly #turn: Turn;
  #queue: Entry[] = [];
  #next = 0;
  /** The steps of the entry at `#next`, once it has begun. */
  #steps: WaitingSteps<void> | undefined;
  #isWaiting = false;
  #isStopped = false;

  constructor(target: ApplyTarget, ports: { clock: Clock; turn: Turn }) {
    this.#target = target;
    this.#clock = ports.clock;
    this.#turn = ports.turn;
  }

  /** Entries that are committed and not yet applied. */
  get backlog(): number {
    return this.#queue.length - this.#next;
  }

  /** Takes a run of entries. They are applied now, unless earlier ones still wait. */
  push(entries: readonly Entry[]): void {
    if (this.backlog === 0) {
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
    const start = this.#clock.monotonicMs();
    let last: Entry | undefined;
    while (this.#next < this.#queue.length && (this.#steps !== undefined || this.#target.hasRoom())) {
      const entry = this.#queue[this.#next] as Entry;
      this.#steps ??= this.#target.apply(entry);
      if (this.#steps !== undefined && !this.#step(this.#steps)) break;
      last = entry;
      if (++this.#next % lookEvery === 0 && this.#clock.monotonicMs() - start >= sliceMs) break;
    }
    if (last !== undefined) this.#target.applied(last);
    if (this.#steps !== undefined) return;
    if (this.backlog === 0) {
      this.#queue = [];
      this.#next = 0;
      return;
    }
    this.#isWaiting = true;
    if (this.#target.hasRoom()) this.#turn(() => this.#work());
    else this.#target.onRoom(() => this.#work());
  }

  /** @returns true when the entry has been applied. Otherwise its next step has been arranged for. */
  #step(steps: WaitingSteps<void>): boolean {
    const step = steps.next();
    if (step.done === true) {
      this.#steps = undefined;
      return true;
    }
    this.#isWaiting = true;
    (step.value ?? this.#turn)(() => {
      if (this.#steps === steps) this.#work();
    });
    return false;
  }
}
