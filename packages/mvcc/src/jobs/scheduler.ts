import type { Clock } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import { type FailurePolicy, failurePolicies, failureKindOf } from "../backend/failures.js";
import type { Backend, BackendJob, BackendResult } from "../backend/jobs.js";
import type { MvccError } from "../mvcc-error.js";

/** Long-running work, such as a compaction or hash, that is divided into short jobs (slices) between the flushes. */
export interface BackgroundTask {
  /** The next slice, or undefined while the task must wait. It is then responsible for waking the scheduler. */
  nextJob(): BackendJob | undefined;
  /** Handles a slice's result. @returns true if the task has finished. */
  handleResult(result: BackendResult): boolean;
  /**
   * Called when a slice has failed and is not retried. @returns true if the task continues without that part of its
   * work.
   */
  skip?(): boolean;
  /** The task is aborted, and must reject its waiters with `error`. */
  fail(error: Error): void;
}

/** A single job with its callbacks. After `failed`, nothing of the job was written, and it may be submitted again. */
export type Work = Readonly<{
  job: BackendJob;
  done: (result: BackendResult) => void;
  failed: (error: MvccError) => void;
}>;

/** Returns the flush or checkpoint that is due, if any. */
export type UrgentWork = () => Work | undefined;

/** The scheduler's callbacks into the store. */
export interface SchedulerListener {
  /** Called after each successful job, before the job's own callback. */
  changed(result: BackendResult, kind: BackendJob["kind"]): void;
  /** Called for a failed job that is retried or abandoned. @returns the error for the job's waiters. */
  failed(kind: BackendJob["kind"], policy: FailurePolicy, cause: Error): MvccError;
  /** After this failure the store cannot go on. */
  fatal(error: Error): void;
}

/** Maintenance jobs, for which at most an operator waits. `Pacing` determines the pauses between them. */
// "survey" measures the unused space in the file's pages, and "pack" rewrites rows to close it.
const pacedJobs: ReadonlySet<BackendJob["kind"]> = new Set([
  "compact",
  "vacuum",
  "pack",
  "rewrite",
  "survey",
  "usage",
  "hash",
  "convert",
]);
/** Shorter pauses are accumulated, because timers have no finer resolution. */
const pauseMsMin = 2;

/** The delay before a failed job is retried. */
const retryMs = 1000;

/**
 * Decides which job the store thread runs next. SQLite has a single writer, so only one job runs at a time, and long
 * work must be divided into slices. Urgent work (flushes, checkpoints) alternates with background slices, so that
 * neither starves. Background tasks take turns among themselves.
 */
export class Scheduler {
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #urgent: UrgentWork;
  readonly #listener: SchedulerListener;
  readonly #tasks: BackgroundTask[] = [];
  /** No job starts during this pause after a failure. */
  readonly #retryPause = new Pause(this);
  #isBusy = false;
  #isDispatching = false;
  #isStopped = false;
  /** True if the last job was urgent work, so a background slice comes next. */
  #wasUrgent = false;
  #afterJob: (() => void)[] = [];
  /** Jobs that precede all others. While the backend is reserved, only these run. */
  #submitted: Work[] = [];
  #isReserved = false;
  #isPaused = false;
  readonly #pacing: Pacing | undefined;
  /** During a pacing pause, urgent work starts but background slices do not. */
  #isPacingPause = false;
  /** The pause that the pacing has asked for and that has not been taken yet. */
  #owedPauseMs = 0;

  constructor(
    backend: Backend,
    ports: { clock: Clock; pacing?: Pacing | undefined },
    urgent: UrgentWork,
    listener: SchedulerListener,
  ) {
    this.#backend = backend;
    this.#listener = listener;
    this.#clock = ports.clock;
    this.#pacing = ports.pacing;
    this.#urgent = urgent;
  }

  add(task: BackgroundTask): void {
    this.#tasks.push(task);
    this.dispatch();
  }

  /** Adds a task that runs until `isLast` returns true. `isLast` sees each result before any other job starts. */
  runUntil(nextJob: BackgroundTask["nextJob"], isLast: BackgroundTask["handleResult"]): Promise<BackendResult> {
    return new Promise((resolve, fail) => {
      const handleResult = (result: BackendResult): boolean => {
        const isOver = isLast(result);
        if (isOver) resolve(result);
        return isOver;
      };
      this.add({ nextJob, handleResult, fail });
    });
  }

  /** Until `release`, only submitted jobs start, because the backend keeps a transaction open between them. */
  reserve(): void {
    this.#isReserved = true;
  }

  submit(work: Work): void {
    this.#submitted.push(work);
    this.dispatch();
  }

  /** Ends the reservation, and drops submitted jobs that have not started. @param last runs before any other job. */
  release(last: Work): void {
    this.#isReserved = false;
    this.#submitted = [];
    this.submit(last);
  }

  /** No job starts until the returned function is called. */
  pause(): () => void {
    this.#isPaused = true;
    return () => {
      this.#isPaused = false;
      this.dispatch();
    };
  }

  /** Calls `run` after a delay, and then looks for work. */
  after(delayMs: number, run: () => void): void {
    this.#clock.after(delayMs, () => {
      run();
      this.dispatch();
    });
  }

  /** Charges `workMs` of background work, and delays the next slice as long as the pacing requires. */
  pauseAfter(workMs: number): void {
    this.#owedPauseMs += this.#pacing?.restMs(workMs) ?? 0;
    if (this.#isPacingPause || this.#owedPauseMs < pauseMsMin) return;
    this.#isPacingPause = true;
    this.after(this.#owedPauseMs, () => {
      this.#isPacingPause = false;
      this.pauseAfter(0);
    });
    this.#owedPauseMs = 0;
  }

  /** Starts the next job, unless one is running. */
  dispatch(): void {
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    while (!this.#isBusy && !this.#isStopped && this.#startOne());
    this.#isDispatching = false;
  }

  /** Resolves when the running job has succeeded or failed. */
  async afterRunningJob(): Promise<void> {
    if (this.#isBusy) await new Promise<void>((resolve) => this.#afterJob.push(resolve));
  }

  /** Starts no more jobs, and waits for the running one. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.afterRunningJob();
  }

  /** Called when the backend has failed, so the running job will never complete. */
  fail(error: Error): void {
    this.#isStopped = true;
    this.#endJob();
    this.failTasks(error);
  }

  /** Aborts all background tasks. */
  failTasks(error: Error): void {
    for (const task of this.#tasks.splice(0)) task.fail(error);
  }

  #startOne(): boolean {
    if (this.#retryPause.isActive || this.#isPaused) return false;
    const submitted = this.#submitted.shift();
    if (submitted !== undefined) this.#run(submitted.job, submitted.done, submitted.failed);
    if (submitted !== undefined || this.#isReserved) return submitted !== undefined;
    if (this.#wasUrgent && this.#startSlice()) return true;
    const urgent = this.#urgent();
    if (urgent !== undefined) {
      // A write-back sends dirty pages to the disk in small steps. No slice may run between it and its checkpoint,
      // because the checkpoint's sync would write that slice's pages all at once.
      this.#wasUrgent = urgent.job.kind !== "write-back";
      this.#run(urgent.job, urgent.done, urgent.failed);
      return true;
    }
    return this.#startSlice();
  }

  /** Starts a slice of the first ready task, and moves that task to the end of the queue. */
  #startSlice(): boolean {
    if (this.#isPacingPause) return false;
    for (const task of this.#tasks) {
      const job = task.nextJob();
      if (job === undefined) continue;
      this.#tasks.push(...this.#tasks.splice(this.#tasks.indexOf(task), 1));
      this.#runSlice(task, job);
      return true;
    }
    return false;
  }

  #runSlice(task: BackgroundTask, job: BackendJob): void {
    this.#wasUrgent = false;
    const done = (result: BackendResult): void => {
      if (pacedJobs.has(job.kind)) this.pauseAfter(result.workMs);
      if (!this.#tasks.includes(task)) return; // The task was aborted while its job ran.
      // `handleResult` may add another task, which must not start before `handleResult` has returned.
      const wasDispatching = this.#isDispatching;
      this.#isDispatching = true;
      const isOver = task.handleResult(result);
      this.#isDispatching = wasDispatching;
      if (isOver) this.#tasks.splice(this.#tasks.indexOf(task), 1);
    };
    this.#run(job, done, (error, policy) => {
      if (policy === "again") return; // The task will return the same slice again.
      if (task.skip?.() === true) return;
      const index = this.#tasks.indexOf(task);
      if (index !== -1) this.#tasks.splice(index, 1);
      task.fail(error);
    });
  }

  #run(
    job: BackendJob,
    done: (result: BackendResult) => void,
    failed: (error: MvccError, policy: FailurePolicy) => void,
  ): void {
    this.#isBusy = true;
    const succeeded = (result: BackendResult): void => {
      this.#endJob();
      this.#listener.changed(result, job.kind);
      done(result);
      this.dispatch();
    };
    this.#backend.run(job, succeeded, (cause) => {
      const policy = failurePolicies[job.kind][failureKindOf(cause)];
      if (policy === "stop") return this.#listener.fatal(cause);
      this.#endJob();
      if (policy === "again") this.#retryPause.begin(retryMs);
      failed(this.#listener.failed(job.kind, policy, cause), policy);
      this.dispatch();
    });
  }

  #endJob(): void {
    this.#isBusy = false;
    for (const run of this.#afterJob.splice(0)) run();
  }
}

/** A task's wait between two of its slices. */
export class Pause {
  isActive = false;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  begin(delayMs: number): void {
    if (delayMs <= 0) return;
    this.isActive = true;
    this.#scheduler.after(delayMs, () => {
      this.isActive = false;
    });
  }
}
