import { FairQueue, type Ticket } from "../schedule/fair-queue.js";
import type { WorkAccount } from "../schedule/scheduler.js";

type Waiter<Job> = Readonly<{ job: Job; admitted: () => void }>;

/**
 * A weighted semaphore for large responses (jobs) that are built in steps and hold memory in between, however small
 * their chunks are, such as sorts. Jobs beyond the total weight wait, and are admitted fairly by client.
 */
export class AdmissionSlots<Job extends Readonly<{ account: WorkAccount }>> {
  readonly #weightMax: number;
  readonly #weightOf: (job: Job) => number;
  readonly #holders = new Set<Job>();
  readonly #waiting = new Map<Job, Ticket<Waiter<Job>>>();
  readonly #queue = new FairQueue<Waiter<Job>>(1);
  #weight = 0;

  /** @param weightOf is the same for a job each time, and at most `weightMax`. */
  constructor(weightMax: number, weightOf: (job: Job) => number) {
    this.#weightMax = weightMax;
    this.#weightOf = weightOf;
  }

  get isContended(): boolean {
    return this.#waiting.size > 0;
  }

  /** A copy of the jobs that hold slots. */
  get holders(): Job[] {
    return [...this.#holders];
  }

  get waiting(): Iterable<Job> {
    return this.#waiting.keys();
  }

  /** @returns true if the job has a slot, which it keeps until `release`. */
  tryAcquire(job: Job): boolean {
    return this.#holders.has(job) || (!this.isContended && this.#admit(job));
  }

  /** `admitted` is called when the job has been given a slot. */
  wait(job: Job, admitted: () => void): void {
    this.#stopWaiting(job);
    this.#waiting.set(job, this.#queue.push(job.account.flow, 0, { job, admitted }));
  }

  release(job: Job): void {
    if (this.#holders.delete(job)) this.#weight -= this.#weightOf(job);
    else if (!this.#stopWaiting(job)) return;
    for (let next = this.#queue.peek(); next !== undefined; next = this.#queue.peek()) {
      if (!this.#admit(next.item.job)) return;
      this.#stopWaiting(next.item.job);
      this.#queue.charge(next, 1);
      next.item.admitted();
    }
  }

  #stopWaiting(job: Job): boolean {
    const ticket = this.#waiting.get(job);
    if (ticket !== undefined) this.#queue.remove(ticket);
    return this.#waiting.delete(job);
  }

  #admit(job: Job): boolean {
    const weight = this.#weight + this.#weightOf(job);
    if (weight > this.#weightMax) return false;
    this.#weight = weight;
    this.#holders.add(job);
    return true;
  }
}
