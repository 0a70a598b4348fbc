import type { Clock, Pacing } from "@quorate/common";
import { type Consequence, consequences, failureKindOf } from "../body/failures.js";
import type { Body, BodyJob, BodyResult } from "../body/jobs.js";
import type { MvccError } from "../mvcc-error.js";

/** Work that goes on in slices beside the flushes: a compaction, a hash, a backup. */
export interface BackgroundTask {
  /** The next slice, or undefined while it has to wait (it wakes the scheduler itself then). */
  nextJob(): BodyJob | undefined;
  /** Takes a slice's result. True: the task is over. */
  take(result: BodyResult): boolean;
  /** Its slice was refused. True: it goes on without that part of its work. */
  skip?(): boolean;
  /** It will not go on: whoever waits for it is told why. */
  fail(error: Error): void;
}

/** A job of the store's own, with what follows it. `failed`: nothing of it was written, and the same work may be asked for again. */
export type Work = Readonly<{ job: BodyJob; done: (result: BodyResult) => void; failed: (error: MvccError) => void }>;

/** The work that comes first: whatever the store wants done now. */
export type UrgentWork = () => Work | undefined;

/** What the scheduler tells the store. */
export interface SchedulerListener {
  /** Runs after each job, before its own result is taken. */
  changed(result: BodyResult, kind: BodyJob["kind"]): void;
  /** A job has failed, and is tried again after a moment or given up. @returns what those are told who wait for it. */
  failed(kind: BodyJob["kind"], consequence: Consequence, cause: Error): MvccError;
  /** After this failure the store cannot go on. */
  fatal(error: Error): void;
}

/** Jobs that nobody's request waits for, or only an operator's. They rest as `Pacing` says. */
const pacedJobs: ReadonlySet<BodyJob["kind"]> = new Set([
  "compact",
  "vacuum",
  "pack",
  "rewrite",
  "survey",
  "usage",
  "hash",
  "convert",
]);
/** Shorter rests are added up: a timer is no finer. */
const restMsMin = 2;

/** Work that has failed and is to be done all the same is tried again after this. */
const retryMs = 1000;

/**
 * Decides what the body does next; one job at a time. Urgent work (flushes, checkpoints) and background slices take turns when
 * there is both, so that neither starves.
 */
export class Scheduler {
  readonly #body: Body;
  readonly #clock: Clock;
  readonly #urgent: UrgentWork;
  readonly #listener: SchedulerListener;
  readonly #tasks: BackgroundTask[] = [];
  /** Nothing that writes is tried before the moment has passed. */
  readonly #retryPause = new Pause(this);
  #isBusy = false;
  #isPumping = false;
  #isStopped = false;
  #wasUrgent = false;
  #afterJob: (() => void)[] = [];
  /** Work that comes before all other. While the body is reserved, there is no other. */
  #submitted: Work[] = [];
  #isReserved = false;
  #isPaused = false;
  readonly #pacing: Pacing | undefined;
  /** No slice starts during a rest; urgent work does. */
  #isSliceResting = false;
  #owedRestMs = 0;

  constructor(
    body: Body,
    ports: { clock: Clock; pacing?: Pacing | undefined },
    urgent: UrgentWork,
    listener: SchedulerListener,
  ) {
    this.#body = body;
    this.#listener = listener;
    this.#clock = ports.clock;
    this.#pacing = ports.pacing;
    this.#urgent = urgent;
  }

  add(task: BackgroundTask): void {
    this.#tasks.push(task);
    this.pump();
  }

  /** Adds a task that runs until `isLast` accepts a result, which it does before any other job starts. */
  runUntil(nextJob: BackgroundTask["nextJob"], isLast: BackgroundTask["take"]): Promise<BodyResult> {
    return new Promise((resolve, fail) => {
      const take = (result: BodyResult): boolean => {
        const isOver = isLast(result);
        if (isOver) resolve(result);
        return isOver;
      };
      this.add({ nextJob, take, fail });
    });
  }

  /** From now until `release`, only submitted work is started: the body has a transaction open between its jobs. */
  reserve(): void {
    this.#isReserved = true;
  }

  submit(work: Work): void {
    this.#submitted.push(work);
    this.pump();
  }

  /** Drops submitted work that has not started. @param last runs before any other work does. */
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
      this.pump();
    };
  }

  /** Runs something after a pause, and looks for work then. */
  after(delayMs: number, run: () => void): void {
    this.#clock.after(delayMs, () => {
      run();
      this.pump();
    });
  }

  /** Background work took so long: the next slice waits as long as the pacing asks for. */
  restAfter(workMs: number): void {
    this.#owedRestMs += this.#pacing?.restMs(workMs) ?? 0;
    if (this.#isSliceResting || this.#owedRestMs < restMsMin) return;
    this.#isSliceResting = true;
    this.after(this.#owedRestMs, () => {
      this.#isSliceResting = false;
      this.restAfter(0);
    });
    this.#owedRestMs = 0;
  }

  /** Starts what can be started. */
  pump(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (!this.#isBusy && !this.#isStopped && this.#startOne());
    this.#isPumping = false;
  }

  /** Resolves when the job that runs now has ended, however it does. */
  async afterRunningJob(): Promise<void> {
    if (this.#isBusy) await new Promise<void>((resolve) => this.#afterJob.push(resolve));
  }

  /** Starts nothing any more and waits for the job that runs. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.afterRunningJob();
  }

  /** The body is gone: the job that runs will never answer. */
  fail(error: Error): void {
    this.#isStopped = true;
    this.#endJob();
    this.failTasks(error);
  }

  /** Gives up all that goes on in slices. */
  failTasks(error: Error): void {
    for (const task of this.#tasks.splice(0)) task.fail(error);
  }

  #startOne(): boolean {
    if (this.#retryPause.isOn || this.#isPaused) return false;
    const submitted = this.#submitted.shift();
    if (submitted !== undefined) this.#run(submitted.job, submitted.done, submitted.failed);
    if (submitted !== undefined || this.#isReserved) return submitted !== undefined;
    if (this.#wasUrgent && this.#startSlice()) return true;
    const urgent = this.#urgent();
    if (urgent !== undefined) {
      // A write-back takes no turn: a slice between it and its checkpoint would be written unpaced.
      this.#wasUrgent = urgent.job.kind !== "write-back";
      this.#run(urgent.job, urgent.done, urgent.failed);
      return true;
    }
    return this.#startSlice();
  }

  /** Starts a slice of the first task that is ready, which goes to the end of the line. */
  #startSlice(): boolean {
    if (this.#isSliceResting) return false;
    for (const task of this.#tasks) {
      const job = task.nextJob();
      if (job === undefined) continue;
      this.#tasks.push(...this.#tasks.splice(this.#tasks.indexOf(task), 1));
      this.#runSlice(task, job);
      return true;
    }
    return false;
  }

  #runSlice(task: BackgroundTask, job: BodyJob): void {
    this.#wasUrgent = false;
    const done = (result: BodyResult): void => {
      if (pacedJobs.has(job.kind)) this.restAfter(result.workMs);
      if (!this.#tasks.includes(task)) return; // It was given up while its job ran.
      // A task may add another one. Nothing starts before this one's result has been taken.
      const wasPumping = this.#isPumping;
      this.#isPumping = true;
      const isOver = task.take(result);
      this.#isPumping = wasPumping;
      if (isOver) this.#tasks.splice(this.#tasks.indexOf(task), 1);
    };
    this.#run(job, done, (error, consequence) => {
      if (consequence === "again") return; // the task offers the same slice once more
      if (task.skip?.() === true) return;
      const place = this.#tasks.indexOf(task);
      if (place !== -1) this.#tasks.splice(place, 1);
      task.fail(error);
    });
  }

  #run(
    job: BodyJob,
    done: (result: BodyResult) => void,
    failed: (error: MvccError, consequence: Consequence) => void,
  ): void {
    this.#isBusy = true;
    const succeeded = (result: BodyResult): void => {
      this.#endJob();
      this.#listener.changed(result, job.kind);
      done(result);
      this.pump();
    };
    this.#body.run(job, succeeded, (cause) => {
      const consequence = consequences[job.kind][failureKindOf(cause)];
      if (consequence === "stop") return this.#listener.fatal(cause);
      this.#endJob();
      if (consequence === "again") this.#retryPause.begin(retryMs);
      failed(this.#listener.failed(job.kind, consequence, cause), consequence);
      this.pump();
    });
  }

  #endJob(): void {
    this.#isBusy = false;
    for (const run of this.#afterJob.splice(0)) run();
  }
}

/** A task's wait between two of its slices. */
export class Pause {
  isOn = false;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  begin(delayMs: number): void {
    if (delayMs <= 0) return;
    this.isOn = true;
    this.#scheduler.after(delayMs, () => {
      this.isOn = false;
    });
  }
}
