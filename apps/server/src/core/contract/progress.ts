import type { Clock, LogIndex, Timer } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import type { ErrorDetail } from "@quorate/state-machine";

type Wait = { readonly index: LogIndex; readonly timer: Timer; run(isApplied: boolean): void };

/** Tracks this member's commit and applied indexes, and the callers that wait for an index to be applied. */
export class Progress {
  /** The last entry that this member knows to be committed. */
  commit: LogIndex;
  /** The last entry that was applied. */
  applied: EntryId;
  /** Entries that are committed and wait to be applied. */
  backlog = 0;
  /** Counts the steps of large entries, so that a long apply is not mistaken for a stall. */
  steps = 0;
  /** Bytes that this member's own requests have added to the write buffer. `quotaUsage` lowers it after a flush. */
  ownBufferedBytes = 0;
  /**
   * Set once corruption keeps this member from applying entries. It still stores them, and votes. `refusesReads` means
   * that the state applied so far cannot be trusted either.
   */
  halt: Readonly<{ fault: ErrorDetail; refusesReads: boolean }> | undefined;
  /** A halted member has filled its memory with entries and dropped one, so it no longer contributes to a quorum. */
  isHaltedAndFull = false;
  readonly #clock: Clock;
  #waits: Wait[] = [];

  /** @param applied the last entry that the database contains. */
  constructor(applied: EntryId, ports: { clock: Clock }) {
    this.commit = applied.index;
    this.applied = applied;
    this.#clock = ports.clock;
  }

  /**
   * Waits until an entry is applied, but no longer than `timeoutMs`.
   * @param run is called once: immediately if the entry is already applied, and with false after a timeout.
   */
  whenApplied(index: LogIndex, timeoutMs: number, run: (isApplied: boolean) => void): void {
    if (this.applied.index >= index) return run(true);
    const timer = this.#clock.after(timeoutMs, () => {
      this.#waits = this.#waits.filter((other) => other.timer !== timer);
      run(false);
    });
    this.#waits.push({ index, timer, run });
  }

  /** Waits until everything is applied that this member knows to be committed now. */
  whenCaughtUp(timeoutMs: number, run: (isApplied: boolean) => void): void {
    this.whenApplied(this.commit, timeoutMs, run);
  }

  /** Calls the waiters whose entries have been applied. */
  tell(): void {
    if (this.#waits.length === 0) return;
    const { index } = this.applied;
    const over = this.#waits.filter((wait) => wait.index <= index);
    this.#waits = this.#waits.filter((wait) => wait.index > index);
    for (const { timer, run } of over) {
      timer.cancel();
      run(true);
    }
  }

  stop(): void {
    for (const { timer, run } of this.#waits.splice(0)) {
      timer.cancel();
      run(false);
    }
  }
}
