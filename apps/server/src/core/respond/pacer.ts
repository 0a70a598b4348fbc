import type { Clock, Revision, Timer } from "@quorate/common";
import { MvccError, isDamage } from "@quorate/mvcc";
import type { CorePorts } from "../contract/core-options.js";
import type { Fault } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import { CostlyPlaces } from "./costly-places.js";
import type { ResponseMemory } from "./response-memory.js";

/** A response that is produced in steps. */
export interface PacedJob {
  /** The oldest revision that it keeps from physical compaction, if any. */
  readonly oldestRevision: Revision | undefined;
  /** True when a refusal now would leave the client with a plain error, and nothing applied. */
  readonly isRefusable: boolean;
  /** True when it holds megabytes between its steps: a sort, or a very large transaction. */
  readonly isCostly?: boolean;
  /** Of a transaction that is held between its steps. */
  readonly operations?: number;
  /** It has lost its place, and drops what it can work out again. */
  suspend?(): void;
  /** How often it has been suspended after it had sent something. */
  readonly suspensions?: number;
  step(): void;
  /** Ends it with an error, and releases what it holds. */
  abort(fault: Fault): void;
}

/** More costly responses at a time would be no faster, since they share one thread. */
const costlyMax = 4;
/** A transaction with more operations is costly. The smaller ones in progress have at most the second number together. */
export const operationsCostlyFrom = 1000;
const operationsHeldMax = 16_000;
/** Steps that run before other work gets the thread. */
const stepsPerTurn = 4;
/** While memory for responses is full, it is looked at again this often. */
const retryMs = 5;
/**
 * Memory that stays full for this long is held by clients that have stopped reading. The others then
 * go on, and the listener drops the connection that has stalled longest when it reaches its own bound.
 */
const fullMsMax = 1000;
/** The same while the whole process is short of memory. Stalled connections are dropped then, or else reads refused. */
const criticalMsMax = 5000;
/** A costly response whose client takes nothing for this long lets another one go on. It has to read again what it has sent, so this doubles each time. */
const placeIdleMsMax = 250;
/** A client that takes nothing for this long loses its response, if that delays a compaction. */
const stalledMsMax = 30_000;

type PacerPorts = Readonly<{ clock: Clock; turn: Turn }> & Pick<CorePorts, "fatal" | "damaged">;

/** Runs the steps of all large responses in turn, so that each delays other work by one step at most. */
export class Pacer {
  readonly #memory: ResponseMemory;
  readonly #store: Readonly<{ compactedRevision: Revision | undefined }>;
  readonly #ports: PacerPorts;
  /** Those whose next step sends nothing, and those whose next step needs memory for a piece. */
  readonly #reading = new Set<PacedJob>();
  readonly #sending = new Set<PacedJob>();
  /** Those that wait for their clients, and since when. */
  readonly #stalled = new Map<PacedJob, number>();
  readonly #costly = new CostlyPlaces<PacedJob>(costlyMax, () => 1);
  readonly #transactions = new CostlyPlaces<PacedJob>(operationsHeldMax, ({ operations = 0 }) => operations);
  #placesLook: Timer | undefined;
  #isDue = false;
  #fullSinceMs: number | undefined;
  #retry: Timer | undefined;
  #sweep: Timer | undefined;

  constructor(
    parts: { memory: ResponseMemory; mvcc: Readonly<{ compactedRevision: Revision | undefined }> },
    ports: PacerPorts,
  ) {
    this.#memory = parts.memory;
    this.#store = parts.mvcc;
    this.#ports = ports;
  }

  /** Runs a step now. An error of the store ends the job. */
  run(job: PacedJob): void {
    try {
      job.step();
    } catch (error) {
      if (isDamage(error)) this.#ports.damaged?.(error as Error);
      if (error instanceof MvccError) job.abort(error.fault);
      else this.#ports.fatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Runs the next step at a later turn. If it `sends`, it also waits for memory. */
  schedule(job: PacedJob, { sends }: { sends: boolean }): void {
    this.#stalled.delete(job);
    const mayGoOn = this.mayGoOn(job);
    if (!mayGoOn || job.isCostly === true) {
      this.#placesLook ??= this.#ports.clock.after(placeIdleMsMax, () => this.#freeIdlePlaces());
    }
    if (!mayGoOn) {
      (job.isCostly === true ? this.#costly : this.#transactions).wait(job, () => this.schedule(job, { sends }));
      return;
    }
    (sends ? this.#sending : this.#reading).add(job);
    this.#wake();
  }

  /** False for a job that has to wait for a place. It should hold nothing meanwhile. */
  mayGoOn(job: PacedJob): boolean {
    if (job.isCostly !== true) return !job.operations || this.#transactions.take(job);
    this.#transactions.leave(job);
    return this.#costly.take(job);
  }

  /** The job holds nothing that needs a place. */
  leavePlace(job: PacedJob): void {
    this.#costly.leave(job);
    this.#transactions.leave(job);
  }

  /** The job goes on when its client has taken what was sent. */
  awaitClient(job: PacedJob): void {
    this.#stalled.set(job, this.#ports.clock.monotonicMs());
    this.#sweep ??= this.#ports.clock.after(stalledMsMax / 6, () => this.#endStalled());
  }

  /** The job has ended. */
  forget(job: PacedJob): void {
    this.#reading.delete(job);
    this.#sending.delete(job);
    this.#stalled.delete(job);
    this.leavePlace(job);
  }

  stop(): void {
    const waiting = [...this.#costly.waiting, ...this.#transactions.waiting];
    for (const job of [...waiting, ...this.#reading, ...this.#sending, ...this.#stalled.keys()]) {
      job.abort({ code: "server/stopped" });
    }
    this.#placesLook?.cancel();
    this.#retry?.cancel();
    this.#sweep?.cancel();
  }

  #wake(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.turn(() => this.#work());
  }

  #work(): void {
    this.#isDue = false;
    this.#runSome(this.#sending, () => this.#maySend());
    this.#runSome(this.#reading, () => true);
    if (this.#sending.size === 0 && !this.#memory.isFull) this.#fullSinceMs = undefined;
    if (this.#reading.size > 0 || (this.#sending.size > 0 && this.#maySend())) this.#wake();
    else if (this.#sending.size > 0) {
      this.#retry ??= this.#ports.clock.after(retryMs, () => {
        this.#retry = undefined;
        this.#wake();
      });
    }
  }

  /** A job that schedules itself again goes to the end, and gets no second step in this turn. */
  #runSome(jobs: Set<PacedJob>, mayRun: () => boolean): void {
    let left = Math.min(jobs.size, stepsPerTurn);
    for (const job of jobs) {
      if (left-- === 0 || !mayRun()) return;
      if (jobs.delete(job)) this.run(job);
    }
  }

  #maySend(): boolean {
    if (!this.#memory.isFull) {
      this.#fullSinceMs = undefined;
      return true;
    }
    const nowMs = this.#ports.clock.monotonicMs();
    this.#fullSinceMs ??= nowMs;
    const waitedMs = nowMs - this.#fullSinceMs;
    if (!this.#memory.isCritical) return waitedMs >= fullMsMax;
    if (!this.#memory.dropStalled(criticalMsMax) && waitedMs >= criticalMsMax + fullMsMax) {
      for (const job of this.#sending) if (job.isRefusable) job.abort({ code: "server/too-many-requests" });
    }
    return false;
  }

  #freeIdlePlaces(): void {
    const { clock } = this.#ports;
    const pools = [this.#costly, this.#transactions];
    // A sort that is at work has only the memory that the idle ones leave it.
    const isSorting = this.#costly.holders.some((job) => !this.#stalled.has(job));
    for (const places of pools) {
      for (const job of places.isContended || (isSorting && places === this.#costly) ? places.holders : []) {
        const idleMs = clock.monotonicMs() - (this.#stalled.get(job) ?? Number.POSITIVE_INFINITY);
        if (idleMs < Math.min(placeIdleMsMax * 2 ** (job.suspensions ?? 0), criticalMsMax)) continue;
        job.suspend?.();
        places.leave(job);
      }
    }
    const isContended = pools.some((places) => places.isContended);
    this.#placesLook = isContended ? clock.after(placeIdleMsMax, () => this.#freeIdlePlaces()) : undefined;
  }

  #endStalled(): void {
    const { clock } = this.#ports;
    const compacted = this.#store.compactedRevision;
    for (const [job, sinceMs] of this.#stalled) {
      const { oldestRevision } = job;
      if (compacted === undefined || oldestRevision === undefined || oldestRevision >= compacted) continue;
      if (clock.monotonicMs() - sinceMs >= stalledMsMax) {
        job.abort({ code: "mvcc/compacted", requested: oldestRevision, compacted });
      }
    }
    this.#sweep = this.#stalled.size === 0 ? undefined : clock.after(stalledMsMax / 6, () => this.#endStalled());
  }
}
