import type { Clock, LogIndex, Timer } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import type { Fault } from "@quorate/state-machine";

type Waiter = { readonly index: LogIndex; readonly timer: Timer; callback(isApplied: boolean): void };

/** Tracks this member's commit and applied indexes, and the callers that wait for an index to be applied. */
export class ApplyProgress {
  /** The last entry that this member knows to be committed. */
  commit: LogIndex;
  /** The last entry that was applied. */
  applied: EntryId;
  /** Entries that are committed and wait to be applied. */
  backlog = 0;
  /** Counts the steps in which large entries are applied, so that a long apply is not mistaken for a disk stall. */
  applySteps = 0;
  /**
   * Bytes that this member's own requests have added to the store's unflushed changes (its write buffer). They count
   * against the quota. `quotaUsage` caps this number at the buffer's size, so it falls after a flush.
   */
  ownBufferedBytes = 0;
  /**
   * Set once corruption keeps this member from applying entries. It still stores them, and votes. `rejectsReads` means
   * that the state applied so far cannot be trusted either.
   */
  halt: Readonly<{ fault: Fault; rejectsReads: boolean }> | undefined;
  /** A halted member has filled its memory with entries and dropped one, so it no longer contributes to a quorum. */
  isHaltedAndFull = false;
  readonly #clock: Clock;
  #waiters: Waiter[] = [];

  /** @param applied the last entry that the database contains. */
  constructor(applied: EntryId, ports: { clock: Clock }) {
    this.commit = applied.index;
    this.applied = applied;
    this.#clock = ports.clock;
  }

  /**
   * Waits until an entry is applied, but no longer than `timeoutMs`.
   * @param callback is called once: immediately if the entry is already applied, and with false after a timeout.
   */
  whenApplied(index: LogIndex, timeoutMs: number, callback: (isApplied: boolean) => void): void {
    if (this.applied.index >= index) return callback(true);
    const timer = this.#clock.after(timeoutMs, () => {
      this.#waiters = this.#waiters.filter((other) => other.timer !== timer);
      callback(false);
    });
    this.#waiters.push({ index, timer, callback });
  }

  /** Waits until everything is applied that this member knows to be committed now. */
  whenCaughtUp(timeoutMs: number, callback: (isApplied: boolean) => void): void {
    this.whenApplied(this.commit, timeoutMs, callback);
  }

  /** Calls the waiters whose entries have been applied. */
  notifyWaiters(): void {
    if (this.#waiters.length === 0) return;
    const { index } = this.applied;
    const satisfied = this.#waiters.filter((waiter) => waiter.index <= index);
    this.#waiters = this.#waiters.filter((waiter) => waiter.index > index);
    for (const { timer, callback } of satisfied) {
      timer.cancel();
      callback(true);
    }
  }

  stop(): void {
    for (const { timer, callback } of this.#waiters.splice(0)) {
      timer.cancel();
      callback(false);
    }
  }
}
