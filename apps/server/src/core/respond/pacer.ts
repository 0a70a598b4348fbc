import type { Clock, Revision, Timer } from "@quorate/common";
import { MvccError } from "@quorate/mvcc";
import type { Turn } from "../../ports/turn.js";
import type { Fault } from "../../public-errors.js";
import { CostlyPlaces } from "./costly-places.js";
import type { ResponseMemory } from "./response-memory.js";

/** A response that is produced in steps. */
export interface PacedJob {
  /** The oldest revision that it keeps from physical compaction, if any. */
  readonly oldestRevision: Revision | undefined;
  /** True when a refusal now would leave the client with a plain error, and nothing applied. */
  readonly isRefusable: boolean;
  /** True when it needs one of the `CostlyPlaces` for its steps. */
  readonly isCostly?: boolean;
  step(): void;
  /** Ends it with an error, and releases what it holds. */
  abort(fault: Fault): void;
}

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
/** A costly response whose client takes nothing for this long lets another one go on. Under pressure: `criticalMsMax`. */
const placeIdleMsMax = 250;
/** A client that takes nothing for this long loses its response, if that delays a compaction. */
const stalledMsMax = 30_000;

type PacerPorts = Readonly<{ clock: Clock; turn: Turn; fatal: (error: Error) => void }>;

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
  readonly #places = new CostlyPlaces<PacedJob>();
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
      if (error instanceof MvccError) job.abort(error.fault);
      else this.#ports.fatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Runs the next step at a later turn. If it `sends`, it also waits for memory. */
  schedule(job: PacedJob, { sends }: { sends: boolean }): void {
    this.#stalled.delete(job);
    if (!this.mayGoOn(job)) {
      this.#places.wait(job, () => this.schedule(job, { sends }));
      this.#placesLook ??= this.#ports.clock.after(placeIdleMsMax, () => this.#freeIdlePlaces());
      return;
    }
    (sends ? this.#sending : this.#reading).add(job);
    this.#wake();
  }

  /** False for a costly job that has to wait for a place. It should hold nothing meanwhile. */
  mayGoOn(job: PacedJob): boolean {
    return job.isCostly !== true || this.#places.take(job);
  }

  /** The job is no longer costly. */
  leavePlace(job: PacedJob): void {
    this.#places.leave(job);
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
    this.#places.leave(job);
  }

  stop(): void {
    for (const job of [...this.#places.waiting, ...this.#reading, ...this.#sending, ...this.#stalled.keys()]) {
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
    const sinceMsMax = clock.monotonicMs() - (this.#memory.isUnderPressure ? criticalMsMax : placeIdleMsMax);
    for (const job of this.#places.holders) {
      if ((this.#stalled.get(job) ?? Number.POSITIVE_INFINITY) <= sinceMsMax) this.#places.leave(job);
    }
    this.#placesLook = this.#places.isContended ? clock.after(placeIdleMsMax, () => this.#freeIdlePlaces()) : undefined;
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
