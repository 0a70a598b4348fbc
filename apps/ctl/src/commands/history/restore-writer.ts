import { ClientError } from "@quorate/client";
import type { Session } from "../../connection/session.js";
import { carryOut, type Step } from "./guarded-steps.js";
import type { LiveLeases } from "./live-leases.js";
import { isTooLarge } from "./request-size.js";
import { leaseEnded, objectionTo } from "./restore-plan.js";
import type { RestoreReport } from "./restore-report.js";

/** The target size of a transaction. Members accept 1.5 MiB by default, which a single value may need in full. */
const transactionBytes = 1024 * 1024;

export type WriterOptions = {
  readonly operationsMax: number;
  readonly isDry: boolean;
  readonly includesLeased: boolean;
  readonly timeoutMs: number;
};

type WriterParts = { readonly session: Session; readonly leases: LiveLeases; readonly report: RestoreReport };

/** Batches the writes of a restore into transactions, and reports the outcome for each key. */
export class RestoreWriter {
  readonly #options: WriterOptions;
  readonly #parts: WriterParts;
  /** Lowered when a member rejects a transaction for having too many operations. */
  #stepsMax: number;
  /** Writes whose leases have not been checked yet. They are looked up in one batch. */
  #unchecked: Step[] = [];
  #uncheckedBytes = 0;
  #steps: Step[] = [];
  #bytes = 0;

  constructor(options: WriterOptions, parts: WriterParts) {
    this.#options = options;
    this.#parts = parts;
    // Each write is a nested transaction, whose own operation counts against --max-txn-ops too.
    this.#stepsMax = options.operationsMax - 1;
  }

  /** @throws ClientError */
  async add(step: Step): Promise<void> {
    this.#unchecked.push(step);
    this.#uncheckedBytes += sizeOf(step);
    if (this.#unchecked.length >= this.#stepsMax || this.#uncheckedBytes > transactionBytes) await this.#check();
  }

  /** @throws ClientError */
  async finish(): Promise<void> {
    await this.#check();
    await this.#commitGathered();
  }

  async #check(): Promise<void> {
    const { leases, report } = this.#parts;
    const steps = this.#unchecked.splice(0);
    this.#uncheckedBytes = 0;
    await leases.lookUp(steps.map(wantedLease));
    const { includesLeased } = this.#options;
    for (const step of steps) {
      const objection = objectionTo(step, { includesLeased, isAlive: (lease) => leases.isAlive(lease) });
      if (objection !== undefined) {
        report.left(step.key, objection);
        continue;
      }
      if (step.needsOwnRevision) {
        await this.#commit([step]);
        continue;
      }
      const bytes = sizeOf(step);
      if (this.#steps.length >= this.#stepsMax || this.#bytes + bytes > transactionBytes) await this.#commitGathered();
      this.#steps.push(step);
      this.#bytes += bytes;
    }
  }

  async #commitGathered(): Promise<void> {
    this.#bytes = 0;
    await this.#commit(this.#steps.splice(0));
  }

  async #commit(steps: readonly Step[]): Promise<void> {
    if (steps.length === 0) return;
    const { session, report } = this.#parts;
    const { isDry, timeoutMs } = this.#options;
    let areDone: boolean[];
    try {
      areDone = isDry ? steps.map(() => true) : await carryOut(session, steps, timeoutMs);
    } catch (error) {
      return this.#recover(steps, error);
    }
    if (!isDry) report.committed();
    for (const [index, { key, put }] of steps.entries()) {
      if (areDone[index] === true) report.done(key, put === undefined ? "deleted" : "restored");
      else report.left(key, "it was modified concurrently");
    }
  }

  /**
   * Retries after a transaction was rejected, by splitting it if it was too large, or without the keys whose lease has
   * expired.
   */
  async #recover(steps: readonly Step[], error: unknown): Promise<void> {
    const { leases, report } = this.#parts;
    if (isTooLarge(error)) return this.#split(steps, error as ClientError);
    if (!(error instanceof ClientError)) throw error;
    if (error.mayHaveRun) for (const { key } of steps) report.unknown(key);
    if (error.code !== "etcd/lease-not-found") throw error;
    await leases.refresh(steps.map(wantedLease));
    const hasEnded = (step: Step) => wantedLease(step) !== 0n && !leases.isAlive(wantedLease(step));
    if (!steps.some(hasEnded)) throw error;
    for (const { key } of steps.filter(hasEnded)) report.left(key, leaseEnded);
    return this.#commit(steps.filter((step) => !hasEnded(step)));
  }

  async #split(steps: readonly Step[], error: ClientError): Promise<void> {
    const [only] = steps;
    if (steps.length === 1 && only !== undefined) {
      return this.#parts.report.left(only.key, `it does not fit into a transaction: ${error.message}`);
    }
    const half = Math.ceil(steps.length / 2);
    if (error.code === "etcd/too-many-operations") this.#stepsMax = Math.min(this.#stepsMax, half);
    await this.#commit(steps.slice(0, half));
    await this.#commit(steps.slice(half));
  }
}

function wantedLease({ put }: Step): bigint {
  return put?.lease ?? 0n;
}

/** The key is in the comparison and in the write. */
function sizeOf({ key, put }: Step): number {
  return 2 * key.length + (put?.value.length ?? 0);
}
