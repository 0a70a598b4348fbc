import { formatGoDuration, type Logger } from "@quorate/common";
import type { CpuLimit } from "../../ports/cpu-limit.js";
import type { RaftOptions } from "../contract/core-options.js";
import type { Progress } from "../contract/progress.js";

/** What waits for the disk: a write to the log, or committed entries for the database. */
export type StallCause = "log" | "database";

/** Clients are sent to other members when a stall has lasted this many election timeouts. */
const prolongedElections = 3;
/** The longest wait is remembered for this many election timeouts at least, and twice as many at most. */
const rememberedElections = 30;
/** What a tick counts while the process is throttled: the writing thread then probably waits for the CPU. */
const throttledTick = 1 / 8;

/** Counts the ticks for which work has been waiting while none of it was completed. */
class Wait {
  ticks = 0;
  /** The part of them that is blamed on the disk. */
  diskTicks = 0;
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
export class DiskStall {
  readonly #progress: Pick<Progress, "applied" | "backlog" | "steps">;
  readonly #options: Pick<RaftOptions, "heartbeatMs" | "electionTicks">;
  readonly #logger: Logger;
  readonly #cpuLimit: CpuLimit | undefined;
  readonly #log = new Wait();
  readonly #database = new Wait();
  #writesBegun = 0;
  #writesDone = 0;
  #isInstalling = false;
  #cause: StallCause | undefined;
  #ticks = 0;
  #longestTicks = { current: 0, previous: 0 };

  constructor(
    parts: { progress: Pick<Progress, "applied" | "backlog" | "steps"> },
    options: Pick<RaftOptions, "heartbeatMs" | "electionTicks">,
    ports: { logger: Logger; cpuLimit?: CpuLimit | undefined },
  ) {
    this.#progress = parts.progress;
    this.#options = options;
    this.#logger = ports.logger;
    this.#cpuLimit = ports.cpuLimit;
  }

  /** Undefined while the member is not stalled. */
  get cause(): StallCause | undefined {
    return this.#cause;
  }

  get isStalled(): boolean {
    return this.#cause !== undefined;
  }

  /** True when the stall has lasted so long that clients are better served by another member. */
  get isProlonged(): boolean {
    return this.isStalled && this.#waitTicks >= prolongedElections * this.#options.electionTicks;
  }

  /** How long the present wait has lasted, also when it is too short to be a stall. */
  get waitMs(): number {
    return this.#waitTicks * this.#options.heartbeatMs;
  }

  /** The longest recent wait. */
  get longestWaitMs(): number {
    return Math.max(this.#longestTicks.current, this.#longestTicks.previous) * this.#options.heartbeatMs;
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

  /** @returns true when a stall has begun or ended, or its cause has changed. */
  ticked(): boolean {
    const { electionTicks } = this.#options;
    const { applied, backlog, steps } = this.#progress;
    const waitedMs = this.waitMs;
    const weight = this.#cpuLimit?.isThrottled === true ? throttledTick : 1;
    this.#log.ticked(this.#writesDone, { isWaiting: this.#writesBegun > this.#writesDone, weight });
    this.#database.ticked(applied.index + steps, { isWaiting: backlog > 0 || this.#isInstalling, weight });
    this.#rememberLongest();
    const before = this.#cause;
    if (this.#log.diskTicks >= electionTicks) this.#cause = "log";
    else this.#cause = this.#database.diskTicks >= electionTicks ? "database" : undefined;
    if (this.#cause === before) return false;
    if (!this.isStalled) this.#logger.info("disk stall ended", { took: formatGoDuration(waitedMs) });
    else if (before === undefined) {
      const fields = { "waiting-for": this.#cause as StallCause, waited: formatGoDuration(this.waitMs) };
      this.#logger.warn("disk is stalled or full; this member cannot persist or apply", fields);
    }
    return true;
  }

  get #waitTicks(): number {
    return Math.max(this.#log.ticks, this.#database.ticks);
  }

  #rememberLongest(): void {
    this.#ticks += 1;
    if (this.#ticks % (rememberedElections * this.#options.electionTicks) === 0) {
      this.#longestTicks = { current: 0, previous: this.#longestTicks.current };
    }
    this.#longestTicks.current = Math.max(this.#longestTicks.current, this.#waitTicks);
  }
}
