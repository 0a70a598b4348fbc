import type { Clock, Revision, Timer, Wait } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import { MvccError } from "@quorate/mvcc";
import { isCorruptionError, type MemberStore } from "@quorate/mvcc/internal";
import type { CorePorts } from "../contract/core-options.js";
import type { Fault } from "@quorate/state-machine";
import type { Ticket } from "../schedule/fair-queue.js";
import type { WorkAccount, Queued, Scheduler } from "../schedule/scheduler.js";
import type { RequestWaits, ResponsePhase } from "../tracing/request-waits.js";
import { AdmissionSlots } from "./admission-slots.js";
import { describeClient } from "./describe-client.js";
import type { ResponseMemory } from "./response-memory.js";
import { SpillFile, type SpillRequest } from "./spill-file.js";

/** A response that is produced in steps. */
export interface PacedJob {
  /** The client and request to which the time of its steps is charged. */
  readonly account: WorkAccount;
  /** The oldest revision that it keeps from physical compaction, if any. */
  readonly oldestRevision: Revision | undefined;
  /** True if it can still be rejected cleanly: nothing has been sent, and its request has changed nothing. */
  readonly isRejectable: boolean;
  /** True when it holds megabytes between its steps: a sort, or a very large transaction. */
  readonly isCostly?: boolean;
  /** For a transaction that stays in memory between its steps: the number of its operations. */
  readonly operations?: number;
  /** For a watch response: how long its client has read nothing. */
  readonly stalledMs?: () => number;
  /**
   * The job has lost its admission slot, which is its permit to hold much memory, and must drop the state that it can
   * recompute.
   */
  suspend?(): void;
  /** How often it has been suspended after it had sent something. */
  readonly suspensions?: number;
  /**
   * The job's slow client delays a compaction. @returns true if the job moves its remaining bytes to a file, or is
   * still trying to.
   */
  spill?(open: (request: SpillRequest) => SpillFile): boolean;
  step(): void;
  /** Ends it with an error, and releases what it holds. */
  abort(fault: Fault): void;
}

/** More costly responses at a time would be no faster, since they share one thread. */
const costlyMax = 4;
/**
 * A transaction with more operations is costly. The smaller ones in progress have at most `operationsHeldMax` together.
 */
export const operationsCostlyFrom = 1000;
const operationsHeldMax = 16_000;
/** The minimum charge for a step, so that the budget also runs out under a simulated clock. */
const stepMsMin = 0.1;
/** While the memory for responses is full, it is polled this often. */
const retryMs = 5;
/**
 * Memory that stays full for this long is held by clients that have stopped reading. The other jobs then continue, and
 * the listener closes the connection that has stalled longest when it reaches its own limit.
 */
const fullMsMax = 1000;
/**
 * The same limit while the whole process is short of memory. Stalled connections are then closed, or else reads are
 * rejected.
 */
const criticalMsMax = 5000;
/**
 * A costly response whose client reads nothing for this long gives up its slot. It must then reread what it has sent,
 * so the time doubles with each suspension.
 */
const slotIdleMsMax = 250;

type PacerPorts = Readonly<{ clock: Clock }> & Pick<CorePorts, "fatal" | "onCorruption">;

/**
 * Paces large responses, so that they neither block the main thread nor exhaust memory. Each is a job that runs in
 * steps. Its next step goes to the scheduler once the client has read the previous chunk, memory is available and, for
 * a costly job, an admission slot is free. A job that waits for a slow client delays the compaction of its revision,
 * so it may be made to spill to a file, or be ended.
 */
export class ResponsePacer {
  readonly #memory: ResponseMemory;
  readonly #store: MemberStore;
  readonly #ports: PacerPorts;
  readonly #scheduler: Scheduler;
  readonly #waits: RequestWaits | undefined;
  /** Jobs whose next step is queued in the scheduler, and jobs whose next step waits for memory. */
  readonly #scheduled = new Map<PacedJob, Ticket<Queued>>();
  readonly #awaitingMemory = new Set<PacedJob>();
  /** Jobs that wait for a thread that reads from the database for them. */
  readonly #awaitingReader = new Set<PacedJob>();
  /** Jobs that wait for their clients, and since when. */
  readonly #awaitingClient = new Map<PacedJob, number>();
  readonly #costlySlots = new AdmissionSlots<PacedJob>(costlyMax, () => 1);
  readonly #transactionSlots = new AdmissionSlots<PacedJob>(operationsHeldMax, ({ operations = 0 }) => operations);
  #idleSlotTimer: Timer | undefined;
  #fullSinceMs: number | undefined;
  #memoryRetryTimer: Timer | undefined;
  /** Jobs that keep a revision from compaction while they wait, and the functions that release those holds. */
  readonly #revisionHolds = new Map<PacedJob, () => void>();

  constructor(
    dependencies: {
      memory: ResponseMemory;
      scheduler: Scheduler;
      mvcc: MemberStore;
      waits: RequestWaits | undefined;
    },
    ports: PacerPorts,
  ) {
    this.#memory = dependencies.memory;
    this.#scheduler = dependencies.scheduler;
    this.#store = dependencies.mvcc;
    this.#waits = dependencies.waits;
    this.#ports = ports;
  }

  /** Runs a step now. An error of the store ends the job. */
  run(job: PacedJob): void {
    try {
      job.step();
    } catch (error) {
      if (isCorruptionError(error)) this.#ports.onCorruption?.(error as Error);
      if (error instanceof MvccError) job.abort(error.fault);
      else this.#ports.fatal(toError(error));
    }
  }

  /** Queues the job's next step in the scheduler. If that step `sends`, it also waits for memory. */
  schedule(job: PacedJob, { sends }: { sends: boolean }): void {
    this.#awaitingClient.delete(job);
    const mayProceed = this.acquireSlot(job);
    if (!mayProceed || job.isCostly === true) {
      this.#idleSlotTimer ??= this.#ports.clock.after(slotIdleMsMax, () => this.#freeIdleSlots());
    }
    if (!mayProceed) {
      this.#trace(job, "slot");
      this.#holdRevision(job);
      (job.isCostly === true ? this.#costlySlots : this.#transactionSlots).wait(job, () =>
        this.schedule(job, { sends }),
      );
      return;
    }
    this.#enqueue(job, sends);
  }

  /** Like `schedule`, after `wait` has called back. */
  scheduleAfter(wait: Wait, job: PacedJob, next: { sends: boolean }): void {
    this.#awaitingReader.add(job);
    this.#trace(job, "disk");
    wait(() => {
      if (this.#awaitingReader.delete(job)) this.schedule(job, next);
    });
  }

  /**
   * Acquires the admission slot that a job needs, if any. @returns false if the job has to wait, during which it should
   * hold no memory.
   */
  acquireSlot(job: PacedJob): boolean {
    if (job.isCostly !== true) return !job.operations || this.#transactionSlots.tryAcquire(job);
    this.#transactionSlots.release(job);
    return this.#costlySlots.tryAcquire(job);
  }

  /** The job no longer holds memory that needs an admission slot. */
  releaseSlot(job: PacedJob): void {
    this.#costlySlots.release(job);
    this.#transactionSlots.release(job);
  }

  /** The job continues when its client has read what was sent. */
  awaitClient(job: PacedJob): void {
    this.#trace(job, "client");
    this.#awaitingClient.set(job, this.#ports.clock.monotonicMs());
    this.#holdRevision(job);
  }

  /** The job reads nothing more from the store. */
  releaseRevision(job: PacedJob): void {
    if (this.#revisionHolds.size === 0) return;
    this.#revisionHolds.get(job)?.();
    this.#revisionHolds.delete(job);
  }

  /** The job has ended. */
  forget(job: PacedJob): void {
    const ticket = this.#scheduled.size === 0 ? undefined : this.#scheduled.get(job);
    if (ticket !== undefined) this.#scheduler.cancel(ticket);
    this.#scheduled.delete(job);
    this.#awaitingReader.delete(job);
    this.#awaitingMemory.delete(job);
    this.#awaitingClient.delete(job);
    this.releaseSlot(job);
    this.releaseRevision(job);
  }

  stop(): void {
    const waiting = [...this.#costlySlots.waiting, ...this.#transactionSlots.waiting, ...this.#awaitingReader];
    for (const job of [
      ...waiting,
      ...this.#scheduled.keys(),
      ...this.#awaitingMemory,
      ...this.#awaitingClient.keys(),
    ]) {
      job.abort({ code: "server/stopped" });
    }
    this.#idleSlotTimer?.cancel();
    this.#memoryRetryTimer?.cancel();
  }

  #trace(job: PacedJob, phase: ResponsePhase): void {
    if (this.#waits?.isIdle !== false) return;
    const { request } = job.account;
    if (request !== undefined && "serial" in request) this.#waits.responding(request.serial, phase);
  }

  #enqueue(job: PacedJob, sends: boolean): void {
    if (this.#scheduled.has(job) || this.#awaitingMemory.has(job)) return;
    this.#trace(job, "queue");
    const run = (): void => {
      const mayRun = !sends || this.#maySend();
      // `#maySend` may have closed this job's connection to free memory.
      if (!this.#scheduled.delete(job)) return;
      this.#trace(job, mayRun ? "work" : "memory");
      if (mayRun) return this.run(job);
      this.#awaitingMemory.add(job);
      this.#awaitMemory();
    };
    const { flow, request } = job.account;
    this.#scheduled.set(job, this.#scheduler.enqueue("step", { flow, request, costMsMin: stepMsMin, run }));
  }

  /**
   * Polls until memory is no longer full, even without waiting jobs, so that a later shortage is timed from its own
   * start.
   */
  #awaitMemory(): void {
    this.#memoryRetryTimer ??= this.#ports.clock.after(retryMs, () => {
      this.#memoryRetryTimer = undefined;
      if (!this.#memory.isFull) this.#fullSinceMs = undefined;
      if (this.#awaitingMemory.size > 0 && this.#maySend()) {
        for (const job of [...this.#awaitingMemory]) if (this.#awaitingMemory.delete(job)) this.#enqueue(job, true);
      }
      if (this.#fullSinceMs !== undefined) this.#awaitMemory();
    });
  }

  /**
   * Whether a job may send another chunk now. If memory stays critical, it closes a stalled connection or rejects
   * reads.
   */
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
      for (const job of this.#awaitingMemory) if (job.isRejectable) job.abort({ code: "server/too-many-requests" });
    }
    return false;
  }

  /** Suspends the jobs whose clients have stopped reading, if other jobs need their slots or their memory. */
  #freeIdleSlots(): void {
    const { clock } = this.#ports;
    const pools = [this.#costlySlots, this.#transactionSlots];
    // A running sort gets only the memory that the idle ones leave.
    const isSorting = this.#costlySlots.holders.some((job) => !this.#awaitingClient.has(job));
    for (const slots of pools) {
      for (const job of slots.isContended || (isSorting && slots === this.#costlySlots) ? slots.holders : []) {
        const idleMs = clock.monotonicMs() - (this.#awaitingClient.get(job) ?? Number.POSITIVE_INFINITY);
        if (idleMs < Math.min(slotIdleMsMax * 2 ** (job.suspensions ?? 0), criticalMsMax)) continue;
        job.suspend?.();
        slots.release(job);
      }
    }
    const isContended = pools.some((slots) => slots.isContended);
    this.#idleSlotTimer = isContended ? clock.after(slotIdleMsMax, () => this.#freeIdleSlots()) : undefined;
  }

  /**
   * Makes a job spill to a file, and also the jobs whose slot it waits for. @returns false if it still depends on a
   * slow client.
   */
  #decoupleFromClients(job: PacedJob): boolean {
    const isDecoupled = (candidate: PacedJob): boolean =>
      candidate.spill?.(
        (request) => new SpillFile(this.#store, { ...request, client: describeClient(candidate.account.flow) }),
      ) === true || !(this.#awaitingClient.has(candidate) || this.#awaitingMemory.has(candidate));
    if (!isDecoupled(job)) return false;
    if (
      [this.#scheduled, this.#awaitingReader, this.#awaitingClient, this.#awaitingMemory].some((jobs) => jobs.has(job))
    )
      return true;
    return (job.isCostly === true ? this.#costlySlots : this.#transactionSlots).holders.filter(isDecoupled).length > 0;
  }

  /**
   * Registers the job's revision and client with `store.owner`, which arbitrates the uses of the database file and
   * limits how long a compaction waits for the job.
   */
  #holdRevision(job: PacedJob): void {
    const revision = job.oldestRevision;
    if (revision === undefined || this.#revisionHolds.has(job)) return;
    const client = describeClient(job.account.flow);
    // "spill" asks the job to move its remaining bytes to a file. "end" means that the compaction waits no longer.
    const onPressure = (pressure: "spill" | "end"): void => {
      if (this.#decoupleFromClients(job) || pressure === "spill") return;
      job.abort({ code: "mvcc/compacted", requested: revision, compacted: this.#store.compactedRevision ?? revision });
    };
    this.#revisionHolds.set(
      job,
      this.#store.owner.hold({
        kind: "reader",
        purpose: "client",
        client,
        revision,
        applyPressure: onPressure,
        stalledMs: job.stalledMs,
      }),
    );
  }
}
