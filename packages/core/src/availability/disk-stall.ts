import type { Stall, StallCause } from "../contract/stall.js";
import { thresholds } from "../contract/thresholds.js";
import type { Emit } from "./action.js";
import type { Facts } from "./facts.js";
import type { Timing } from "./timing.js";

/** Counts the ticks for which work has been waiting while none of it was completed. */
class StallCounter {
  ticks = 0;
  /** The part of those ticks that is attributed to the disk rather than to CPU throttling. */
  diskTicks = 0;
  /** The count of completed work at the last tick, or -1 if nothing was waiting then. */
  #completed = -1;

  ticked(completed: number, { isWaiting, weight }: { isWaiting: boolean; weight: number }): void {
    this.ticks = isWaiting && completed === this.#completed ? this.ticks + 1 : 0;
    this.diskTicks = this.ticks > 0 ? this.diskTicks + weight : 0;
    this.#completed = isWaiting ? completed : -1;
  }
}

/**
 * Notices that this member cannot persist or apply: the log or apply has had work and has made no
 * progress for an election timeout. A disk that hangs and a disk that is full look the same here.
 * It counts ticks, so a pause of the whole process is not blamed on the disk.
 */
export class DiskStall implements Stall {
  readonly #timing: Timing;
  readonly #emit: Emit;
  readonly #log = new StallCounter();
  readonly #database = new StallCounter();
  #writesBegun = 0;
  #writesDone = 0;
  #isInstalling = false;
  #cause: StallCause | undefined;
  /** The ticks since the current interval began. `#longestTicks` has the longest wait in it and in the previous one. */
  #ticks = 0;
  #longestTicks = { current: 0, previous: 0 };

  constructor(timing: Timing, emit: Emit) {
    this.#timing = timing;
    this.#emit = emit;
  }

  get cause(): StallCause | undefined {
    return this.#cause;
  }

  get isStalled(): boolean {
    return this.#cause !== undefined;
  }

  /** From stage 2 the member fails requests as if it had no leader. In stage 3 any healthy member may take over from it. */
  get stage(): 0 | 1 | 2 | 3 {
    if (!this.isStalled) return 0;
    const elections = this.#waitTicks / this.#timing.electionTicks;
    if (elections >= thresholds.disk.lastStage) return 3;
    return elections >= thresholds.service.noLeader ? 2 : 1;
  }

  get waitMs(): number {
    return this.#waitTicks * this.#timing.heartbeatMs;
  }

  /** True before the wait counts as a stall, because the other members decide on a new leader sooner than that. */
  get isLogOverdue(): boolean {
    return this.#log.diskTicks >= thresholds.time.brief * this.#timing.electionTicks;
  }

  get longestWaitMs(): number {
    return Math.max(this.#longestTicks.current, this.#longestTicks.previous) * this.#timing.heartbeatMs;
  }

  writeBegun(): void {
    this.#writesBegun += 1;
  }

  writeDone(): void {
    this.#writesDone += 1;
  }

  /** Nothing is applied while a snapshot replaces the database. */
  installing({ isInstalling }: { isInstalling: boolean }): void {
    this.#isInstalling = isInstalling;
  }

  ticked({ apply, cpu }: Pick<Facts, "apply" | "cpu">): void {
    const { electionTicks } = this.#timing;
    const waitedMs = this.waitMs;
    const weight = cpu.isThrottled ? thresholds.disk.throttledShare : 1;
    this.#log.ticked(this.#writesDone, { isWaiting: this.#writesBegun > this.#writesDone, weight });
    this.#database.ticked(apply.index + apply.steps, { isWaiting: apply.backlog > 0 || this.#isInstalling, weight });
    this.#rememberLongest();
    const previous = this.#cause;
    if (this.#log.diskTicks >= electionTicks) this.#cause = "log";
    else this.#cause = this.#database.diskTicks >= electionTicks ? "database" : undefined;
    const waitMs = this.isStalled ? this.waitMs : waitedMs;
    if (this.#cause !== previous) this.#emit({ kind: "stall-changed", cause: this.#cause, previous, waitMs });
    if (this.stage >= 2) this.#emit({ kind: "fail-waiting-reads" });
  }

  get #waitTicks(): number {
    return Math.max(this.#log.ticks, this.#database.ticks);
  }

  #rememberLongest(): void {
    if (++this.#ticks >= thresholds.disk.memory * this.#timing.electionTicks) {
      this.#ticks = 0;
      this.#longestTicks = { current: 0, previous: this.#longestTicks.current };
    }
    this.#longestTicks.current = Math.max(this.#longestTicks.current, this.#waitTicks);
  }
}
