import type { Clock, Revision, Timer, Wait } from "@quorate/common";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { internalsOf, isDamage } from "@quorate/mvcc/internal";
import type { CorePorts } from "../contract/core-options.js";
import type { Fault } from "@quorate/state-machine";
import type { Ticket } from "../schedule/fair-queue.js";
import type { Account, Queued, Scheduler } from "../schedule/scheduler.js";
import { CostlyPlaces } from "./costly-places.js";
import { describeClient } from "./describe-client.js";
import type { ResponseMemory } from "./response-memory.js";
import { SpillFile, type SpillRequest } from "./spill-file.js";

/** A response that is produced in steps. */
export interface PacedJob {
  readonly account: Account;
  /** The oldest revision that it keeps from physical compaction, if any. */
  readonly oldestRevision: Revision | undefined;
  /** True when a refusal now would leave the client with a plain error, and nothing applied. */
  readonly isRefusable: boolean;
  /** True when it holds megabytes between its steps: a sort, or a very large transaction. */
  readonly isCostly?: boolean;
  /** Of a transaction that is held between its steps. */
  readonly operations?: number;
  /** Of a watch response: for how long its client has read nothing. */
  readonly stalledMs?: () => number;
  /** It has lost its place, and drops what it can work out again. */
  suspend?(): void;
  /** How often it has been suspended after it had sent something. */
  readonly suspensions?: number;
  /** Its client delays a compaction. @returns true if it moves its rest to a file, or is still trying to. */
  spill?(open: (request: SpillRequest) => SpillFile): boolean;
  step(): void;
  /** Ends it with an error, and releases what it holds. */
  abort(fault: Fault): void;
}

/** More costly responses at a time would be no faster, since they share one thread. */
const costlyMax = 4;
/** A transaction with more operations is costly. The smaller ones in progress have at most the second number together. */
export const operationsCostlyFrom = 1000;
const operationsHeldMax = 16_000;
/** A step counts at least this much, also under a simulated clock. */
const stepMsMin = 0.1;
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

type PacerPorts = Readonly<{ clock: Clock }> & Pick<CorePorts, "fatal" | "damaged">;

/** Hands the next step of a large response to the scheduler when there is memory for it. */
export class Pacer {
  readonly #memory: ResponseMemory;
  readonly #store: Mvcc;
  readonly #ports: PacerPorts;
  readonly #scheduler: Scheduler;
  /** Those whose next step is with the scheduler, and those whose next step waits for memory for a piece. */
  readonly #scheduled = new Map<PacedJob, Ticket<Queued>>();
  readonly #sending = new Set<PacedJob>();
  /** Those that wait for a reader thread. */
  readonly #fetching = new Set<PacedJob>();
  /** Those that wait for their clients, and since when. */
  readonly #stalled = new Map<PacedJob, number>();
  readonly #costly = new CostlyPlaces<PacedJob>(costlyMax, () => 1);
  readonly #transactions = new CostlyPlaces<PacedJob>(operationsHeldMax, ({ operations = 0 }) => operations);
  #placesLook: Timer | undefined;
  #fullSinceMs: number | undefined;
  #retry: Timer | undefined;
  /** Those that keep a revision from compaction at the pace of clients, and what releases their claims. */
  readonly #claims = new Map<PacedJob, () => void>();

  constructor(
    parts: {
      memory: ResponseMemory;
      scheduler: Scheduler;
      mvcc: Mvcc;
    },
    ports: PacerPorts,
  ) {
    this.#memory = parts.memory;
    this.#scheduler = parts.scheduler;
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

  /** Runs the next step when its client is due. If it `sends`, it also waits for memory. */
  schedule(job: PacedJob, { sends }: { sends: boolean }): void {
    this.#stalled.delete(job);
    const mayGoOn = this.mayGoOn(job);
    if (!mayGoOn || job.isCostly === true) {
      this.#placesLook ??= this.#ports.clock.after(placeIdleMsMax, () => this.#freeIdlePlaces());
    }
    if (!mayGoOn) {
      this.#claimRevision(job);
      (job.isCostly === true ? this.#costly : this.#transactions).wait(job, () => this.schedule(job, { sends }));
      return;
    }
    this.#enqueue(job, sends);
  }

  /** As `schedule`, once a reader thread has delivered. */
  scheduleAfter(wait: Wait, job: PacedJob, next: { sends: boolean }): void {
    this.#fetching.add(job);
    wait(() => {
      if (this.#fetching.delete(job)) this.schedule(job, next);
    });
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
    this.#claimRevision(job);
  }

  /** The job reads nothing more from the store. */
  releaseRevision(job: PacedJob): void {
    if (this.#claims.size === 0) return;
    this.#claims.get(job)?.();
    this.#claims.delete(job);
  }

  /** The job has ended. */
  forget(job: PacedJob): void {
    const ticket = this.#scheduled.size === 0 ? undefined : this.#scheduled.get(job);
    if (ticket !== undefined) this.#scheduler.cancel(ticket);
    this.#scheduled.delete(job);
    this.#fetching.delete(job);
    this.#sending.delete(job);
    this.#stalled.delete(job);
    this.leavePlace(job);
    this.releaseRevision(job);
  }

  stop(): void {
    const waiting = [...this.#costly.waiting, ...this.#transactions.waiting, ...this.#fetching];
    for (const job of [...waiting, ...this.#scheduled.keys(), ...this.#sending, ...this.#stalled.keys()]) {
      job.abort({ code: "server/stopped" });
    }
    this.#placesLook?.cancel();
    this.#retry?.cancel();
  }

  #enqueue(job: PacedJob, sends: boolean): void {
    if (this.#scheduled.has(job) || this.#sending.has(job)) return;
    const run = (): void => {
      const mayRun = !sends || this.#maySend();
      // Looking for memory can drop this job's connection.
      if (!this.#scheduled.delete(job)) return;
      if (mayRun) return this.run(job);
      this.#sending.add(job);
      this.#awaitMemory();
    };
    const { flow, request } = job.account;
    this.#scheduled.set(job, this.#scheduler.enqueue("step", { flow, request, costMsMin: stepMsMin, run }));
  }

  /** It keeps looking while memory is full, so that a later shortage does not count as a continuation of this one. */
  #awaitMemory(): void {
    this.#retry ??= this.#ports.clock.after(retryMs, () => {
      this.#retry = undefined;
      if (!this.#memory.isFull) this.#fullSinceMs = undefined;
      if (this.#sending.size > 0 && this.#maySend()) {
        for (const job of [...this.#sending]) if (this.#sending.delete(job)) this.#enqueue(job, true);
      }
      if (this.#fullSinceMs !== undefined) this.#awaitMemory();
    });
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

  /** Has a job spill, and those whose place it waits for. @returns false if it still depends on a client's pace. */
  #freeFromClients(job: PacedJob): boolean {
    const isFree = (one: PacedJob): boolean =>
      one.spill?.((request) => new SpillFile(this.#store, { ...request, client: describeClient(one.account.flow) })) ===
        true || !(this.#stalled.has(one) || this.#sending.has(one));
    if (!isFree(job)) return false;
    if ([this.#scheduled, this.#fetching, this.#stalled, this.#sending].some((jobs) => jobs.has(job))) return true;
    return (job.isCostly === true ? this.#costly : this.#transactions).holders.filter(isFree).length > 0;
  }

  /** Tells the owner of the database file whose job this is, so that it can bound the delay of a compaction. */
  #claimRevision(job: PacedJob): void {
    const revision = job.oldestRevision;
    if (revision === undefined || this.#claims.has(job)) return;
    const client = describeClient(job.account.flow);
    const press = (pressure: "spill" | "end"): void => {
      if (this.#freeFromClients(job) || pressure === "spill") return;
      job.abort({ code: "mvcc/compacted", requested: revision, compacted: this.#store.compactedRevision ?? revision });
    };
    this.#claims.set(
      job,
      internalsOf(this.#store).owner.hold({
        kind: "reader",
        purpose: "client",
        client,
        revision,
        press,
        stalledMs: job.stalledMs,
      }),
    );
  }
}
