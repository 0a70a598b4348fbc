import type { Clock } from "@quorate/common";
import { encodeHardState, type HardState } from "@quorate/raft";
import type { Wal } from "@quorate/wal";

/**
 * How long a new commit index waits for an entry to share its WAL write, in milliseconds. A member without peers waits
 * longer, because it commits its whole log at startup anyway.
 */
const patience = { withPeers: 20, alone: 500 };

/**
 * Writes the commit index to the WAL lazily. Raft does not need it to be durable: a restarted member begins at the
 * stored index and learns of later commits again. So the index is written with the next entry, which saves one of the
 * two WAL writes per client write, or alone and unsynced if no entry comes.
 */
export class CommitRecord {
  readonly #wal: Pick<Wal, "append">;
  readonly #clock: Clock;
  #waiting: HardState | undefined;
  #dueMs = 0;
  #isTimed = false;
  #isStopped = false;

  constructor(wal: Pick<Wal, "append">, ports: { clock: Clock }) {
    this.#wal = wal;
    this.#clock = ports.clock;
  }

  /** Delays the write of a hard state in which only the commit index has changed. */
  postpone(state: HardState, { isAlone } = { isAlone: false }): void {
    const patienceMs = isAlone ? patience.alone : patience.withPeers;
    if (this.#waiting === undefined) this.#dueMs = this.#clock.monotonicMs() + patienceMs;
    this.#waiting = state;
    if (!this.#isTimed) this.#lookAfter(patienceMs);
  }

  /** Returns the hard state to write with an entry now. A newer state supersedes the pending one. */
  take(newer: HardState | undefined): HardState | undefined {
    const state = newer ?? this.#waiting;
    this.#waiting = undefined;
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

  #lookAfter(delayMs: number): void {
    this.#isTimed = true;
    const look = (): void => {
      this.#isTimed = false;
      if (this.#waiting === undefined) return;
      // The state that this timer was set for may have been written with an entry. A later state has a later deadline.
      const restMs = this.#dueMs - this.#clock.monotonicMs();
      if (restMs >= 1) this.#lookAfter(restMs);
      else this.#write();
    };
    this.#clock.after(delayMs, look, "coarse");
  }

  #write({ mustSync } = { mustSync: false }): void {
    const state = this.take(undefined);
    if (state === undefined || this.#isStopped) return;
    this.#wal.append({ entries: [], mustSync, state: encodeHardState(state) }, () => {});
  }
}
