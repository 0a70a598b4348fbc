import type { Clock } from "@quorate/common";
import { encodeHardState, type HardState } from "@quorate/raft";
import type { Wal } from "@quorate/wal";

/** How long a commit index waits for an entry to be written with it, in milliseconds. A member without peers commits its whole log at a start anyway. */
const patience = { withPeers: 20, alone: 500 };

/**
 * Writes down how far the log is committed. Nobody waits for that, and it is not synced: a start begins there, but finds out by itself what came later.
 * So it goes along with the next entry, which spares each write of a client one of its two writes to the log, or goes alone when there is none.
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

  /** Only the commit index of this state is new. */
  postpone(state: HardState, { isAlone } = { isAlone: false }): void {
    const patienceMs = isAlone ? patience.alone : patience.withPeers;
    if (this.#waiting === undefined) this.#dueMs = this.#clock.monotonicMs() + patienceMs;
    this.#waiting = state;
    if (!this.#isTimed) this.#lookAfter(patienceMs);
  }

  /** What waits, to be written with an entry now. A newer state stands for it, too. */
  take(newer: HardState | undefined): HardState | undefined {
    const state = newer ?? this.#waiting;
    this.#waiting = undefined;
    return state;
  }

  /** A change of members is committed. A start that does not know this may wait for a quorum that no longer exists. */
  sync(): void {
    this.#write({ mustSync: true });
  }

  /** Writes what still waits. */
  stop(): void {
    this.#write();
    this.#isStopped = true;
  }

  #lookAfter(delayMs: number): void {
    this.#isTimed = true;
    const look = (): void => {
      this.#isTimed = false;
      if (this.#waiting === undefined) return;
      // The state that this timer was set for may have gone with an entry: a later one has its own time.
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
