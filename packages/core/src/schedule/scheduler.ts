import type { Clock } from "@quorate/common";
import type { Turn, WorkTime } from "../contract/process-ports.js";
import type { ToCore } from "../contract/core-link.js";
import type { SchedulingOptions } from "../contract/core-options.js";
import { FairQueue, type Ticket } from "./fair-queue.js";
import type { Flow } from "./flows.js";

/** The flow (the requests of one user on one connection) and the request to which the time of some work is charged. */
export type WorkAccount = Readonly<{ flow: Flow; request: ToCore | undefined }>;

/** A short unit of client work. */
export interface Task extends WorkAccount {
  /** It is charged at least this much. For work that continues after `run` has returned. */
  readonly costMsMin?: number | undefined;
  run(): void;
}

/**
 * The queues of one connection, which share its time equally. So a get overtakes the large ranges on its own
 * connection, and ranges that have started finish while more arrive. "input" parses requests, "key" is a single-key
 * read, "step" continues a large response or a watch catch-up, and "request" is any other request except a watch's.
 */
export type QueueKind = "input" | "key" | "request" | "step" | "watch";

export type Queued = Readonly<{ task: Task; sinceMs: number }>;

/** The fraction of the budget that a client, a connection or a queue gets before the next one is served. */
const quantumShare = 1 / 16;
/** The minimum charge for a task, so that the budget also runs out under a simulated clock. */
const taskMsMin = 0.001;
/** When apply has used up the budget, clients still get this part of its time. */
const clientShareMin = 0.25;
/** One socket read can hold 2,000 requests. With this many tasks queued, connections add theirs a few at a time. */
const longQueueTasks = 4096;
/**
 * Apply may use this many budgets per iteration, because every write and linearizable read waits for it. On a busy CPU,
 * one preemption would use up a single budget.
 */
const applyBudgets = 4;

/**
 * Divides the main thread among apply and clients, with one budget per event loop iteration. Raft's messages and
 * ticks, lease renewals and probes do not queue here, so they wait for a few budgets at most.
 *
 * Apply draws on the budget first. Client work runs at once while there is budget and nobody waits; otherwise it
 * runs at the end of this or a later iteration, in fair order. contributing/decisions/0055-fair-scheduling.md has the reasons.
 */
export class Scheduler {
  /** Called with all time that is charged to an account, several times for each request. */
  onWork: ((account: WorkAccount, ms: number) => void) | undefined = undefined;
  /**
   * Writes that wait elsewhere count toward the bound of the queue. In a thread that only serves client sockets, so do
   * reads.
   */
  writes: Pick<FairQueue<unknown>, "size" | "sizeOf"> = new FairQueue(1);
  /**
   * Converts elapsed time to the time that a client is charged. Budgets count elapsed time, since they bound how long
   * Raft waits.
   */
  readonly workTime: WorkTime;
  readonly #options: SchedulingOptions;
  readonly #clock: Clock;
  readonly #atIterationEnd: Turn;
  readonly #recordWait: (account: WorkAccount, sinceMs: number, nowMs: number) => void;
  readonly #queue: FairQueue<Queued>;
  /** Input of connections that have too much work queued already. */
  #blockedInput: Task[] = [];
  #resumeApply: (() => void) | undefined;
  /** Time spent since the budget was last renewed. */
  #clientMs = 0;
  #applyMs = 0;
  /** The account of the running task, and the time since which it has not been charged. */
  #current: WorkAccount | undefined;
  #sinceMs = 0;
  #isIterationEndScheduled = false;
  /** The time charged since the last task was taken from the queue. */
  #chargedMs = 0;
  /** A connection was accepted in this iteration. Queued tasks then do not run before `#acceptUntilMs`. */
  #hasAccepted = false;
  #acceptUntilMs = 0;

  /** @param ports `recordWait` is called when a task leaves the queue. */
  constructor(
    options: SchedulingOptions,
    ports: {
      clock: Clock;
      turn: Turn;
      workTime?: WorkTime | undefined;
      recordWait(account: WorkAccount, sinceMs: number, nowMs: number): void;
    },
  ) {
    this.#options = options;
    this.workTime = ports.workTime ?? ((elapsedMs) => elapsedMs);
    this.#queue = new FairQueue(options.budgetMs * quantumShare);
    this.#clock = ports.clock;
    this.#atIterationEnd = ports.turn;
    this.#recordWait = ports.recordWait;
  }

  /** Tasks that wait. */
  get size(): number {
    return this.#queue.size;
  }

  /** Tasks and writes that wait. */
  get backlog(): number {
    return this.#queue.size + this.writes.size;
  }

  get isQueueLong(): boolean {
    return this.backlog >= Math.min(longQueueTasks, this.#options.queuedMax);
  }

  /** True when new client work need not queue. */
  get canRunNow(): boolean {
    return this.#queue.size === 0 && this.#hasClientBudget;
  }

  /** True for a flow that has more than a few tasks in a queue that is full. */
  isFlooding(flow: Flow): boolean {
    const { queuedMax, flowQueuedMin } = this.#options;
    return this.backlog >= queuedMax && this.#queue.sizeOf(flow) + this.writes.sizeOf(flow) > flowQueuedMin;
  }

  /** Runs a task regardless of the budget, and charges its time. A nested task is charged separately. */
  runNow(task: Task): void {
    const outer = this.#current;
    this.#switchTo(task, 0);
    try {
      task.run();
    } finally {
      this.#switchTo(outer, task.costMsMin ?? taskMsMin);
    }
  }

  /** The time, to within the current task. Cheaper than the clock. */
  get recentMs(): number {
    return this.#current === undefined ? this.#clock.monotonicMs() : this.#sinceMs;
  }

  /** Runs a task when its flow is due, and never before this call returns. */
  enqueue(queueKind: QueueKind, task: Task): Ticket<Queued> {
    this.#scheduleIterationEnd();
    return this.#queue.push(task.flow, queueKind, { task, sinceMs: this.#clock.monotonicMs() });
  }

  /** As `enqueue`, for a task that reads more requests. It waits while its flow floods the queue. */
  enqueueInput(task: Task): void {
    if (this.isFlooding(task.flow)) this.#blockedInput.push(task);
    else this.enqueue("input", task);
  }

  /**
   * Node accepts only one connection per iteration. So while more arrive, queued tasks pause for one budget after each
   * run, which keeps the iterations short.
   */
  connectionAccepted(): void {
    this.#hasAccepted = true;
  }

  /** Fewer writes wait now. */
  writesDequeued(): void {
    if (this.#blockedInput.length > 0) this.#scheduleIterationEnd();
  }

  cancel(ticket: Ticket<Queued>): void {
    this.#queue.remove(ticket);
    this.#recordWait(ticket.item.task, ticket.item.sinceMs, this.#clock.monotonicMs());
  }

  get mayApply(): boolean {
    return this.#applyMs < applyBudgets * this.#options.budgetMs;
  }

  /** Counts time that apply has spent. */
  chargeApply(ms: number): void {
    this.#applyMs += ms;
    if (this.#current !== undefined) this.#sinceMs = Math.min(this.#sinceMs + ms, this.#clock.monotonicMs());
    this.#renewSoon();
  }

  /** Continues apply before any queued task, once it has budget. It replaces an earlier such request. */
  continueApply(resume: () => void): void {
    this.#resumeApply = resume;
    this.#scheduleIterationEnd();
  }

  get #hasClientBudget(): boolean {
    return this.#clientMs < Math.max(this.#options.budgetMs - this.#applyMs, this.#clientMsMin);
  }

  get #clientMsMin(): number {
    const { budgetMs } = this.#options;
    return Math.min(budgetMs, clientShareMin * Math.max(budgetMs, this.#applyMs));
  }

  #switchTo(next: WorkAccount | undefined, msMin: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#current !== undefined) this.#charge(this.#current, nowMs, msMin);
    this.#current = next;
    this.#sinceMs = nowMs;
  }

  #charge(account: WorkAccount, untilMs: number, msMin: number): void {
    const elapsedMs = Math.max(untilMs - this.#sinceMs, 0);
    const ms = Math.max(this.workTime(elapsedMs), msMin);
    this.#clientMs += Math.max(elapsedMs, msMin);
    this.#chargedMs += ms;
    this.onWork?.(account, ms);
    this.#renewSoon();
  }

  /** A callback in every iteration would slow a single client, so small amounts add up over several. */
  #renewSoon(): void {
    if (this.#clientMs + this.#applyMs >= this.#options.budgetMs / 4) this.#scheduleIterationEnd();
  }

  #scheduleIterationEnd(): void {
    if (this.#isIterationEndScheduled) return;
    this.#isIterationEndScheduled = true;
    this.#atIterationEnd(this.#endIteration);
  }

  readonly #endIteration = (): void => {
    try {
      const resumeApply = this.#resumeApply;
      if (resumeApply !== undefined && this.mayApply) {
        this.#resumeApply = undefined;
        resumeApply();
      }
      if (!this.#hasAccepted || this.#clock.monotonicMs() >= this.#acceptUntilMs) this.#runQueued();
    } finally {
      this.#hasAccepted = false;
      this.#clientMs = 0;
      this.#applyMs = 0;
      this.#isIterationEndScheduled = false;
      if (this.#blockedInput.length > 0) for (const task of this.#blockedInput.splice(0)) this.enqueueInput(task);
      if (this.#queue.size > 0 || this.#resumeApply !== undefined) this.#scheduleIterationEnd();
    }
  };

  /** The queue gets its minimum even when work that does not queue has used the whole budget. */
  #runQueued(): void {
    const guaranteedUntilMs = this.#clientMs + this.#clientMsMin;
    for (let ticket = this.#queue.peek(); ticket !== undefined; ticket = this.#queue.peek()) {
      if (this.#clientMs >= guaranteedUntilMs && !this.#hasClientBudget) return;
      const { task, sinceMs } = ticket.item;
      this.#chargedMs = 0;
      this.#queue.remove(ticket);
      this.#recordWait(task, sinceMs, this.#clock.monotonicMs());
      this.runNow(task);
      this.#queue.charge(ticket, this.#chargedMs);
      this.#acceptUntilMs = this.#sinceMs + this.#options.budgetMs;
    }
  }
}
