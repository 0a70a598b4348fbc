import type { Clock } from "@quorate/common";
import { encodeHardState, type HardState } from "@quorate/raft";
import type { Wal } from "@quorate/wal";

/**
 * How long a new commit index waits for an entry to share its WAL write, in milliseconds. A member without peers waits
 * longer, because it commits its whole log at startup anyway.
 */
const flushDelaysMs = { withPeers: 200, alone: 500 };

/**
 * Writes the commit index to the WAL lazily. Raft does not need it to be durable: a restarted member begins at the
 * stored index and learns of later commits again. So the index is written with the next entry, which saves one of the
 * two WAL writes per client write, or alone and unsynced if no entry comes.
 */
export class CommitIndexWriter {
  readonly #wal: Pick<Wal, "append">;
  readonly #clock: Clock;
  #pendingState: HardState | undefined;
  #dueMs = 0;
  #isTimerSet = false;
  #isStopped = false;

  constructor(wal: Pick<Wal, "append">, ports: { clock: Clock }) {
    this.#wal = wal;
    this.#clock = ports.clock;
  }

  /** Delays the write of a hard state in which only the commit index has changed. */
  postpone(state: HardState, { isAlone } = { isAlone: false }): void {
    const delayMs = isAlone ? flushDelaysMs.alone : flushDelaysMs.withPeers;
    if (this.#pendingState === undefined) this.#dueMs = this.#clock.monotonicMs() + delayMs;
    this.#pendingState = state;
    if (!this.#isTimerSet) this.#scheduleFlush(delayMs);
  }

  /** Returns the hard state to write with an entry now. A newer state supersedes the pending one. */
  takePending(newer: HardState | undefined): HardState | undefined {
    const state = newer ?? this.#pendingState;
    this.#pendingState = undefined;
    return state;
  }

  /**
   * Syncs the commit index of a membership change. Without it, a restart may wait for a quorum that no longer exists.
   */
  sync(): void {
    this.#write({ mustSync: true });
  }

  /** Writes the pending state. */
  stop(): void {
    this.#write();
    this.#isStopped = true;
  }

  #scheduleFlush(delayMs: number): void {
    this.#isTimerSet = true;
    const onTimer = (): void => {
      this.#isTimerSet = false;
      if (this.#pendingState === undefined) return;
      // The state that this timer was set for may have been written with an entry. A later state has a later deadline.
      const remainingMs = this.#dueMs - this.#clock.monotonicMs();
      if (remainingMs >= 1) this.#scheduleFlush(remainingMs);
      else this.#write();
    };
    this.#clock.after(delayMs, onTimer, "coarse");
  }

  #write({ mustSync } = { mustSync: false }): void {
    const state = this.takePending(undefined);
    if (state === undefined || this.#isStopped) return;
    this.#wal.append({ entries: [], mustSync, state: encodeHardState(state) }, () => {});
  }
}
