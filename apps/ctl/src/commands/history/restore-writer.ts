import { ClientError } from "@quorate/client";
import type { Session } from "../../connection/session.js";
import { executeWrites, type ConditionalWrite } from "./conditional-writes.js";
import type { LiveLeases } from "./live-leases.js";
import { isTooLarge } from "./request-size.js";
import { leaseEnded, modifiedConcurrently, skipReasonFor } from "./restore-plan.js";
import type { RestoreReport } from "./restore-report.js";

/** The target size of a transaction. Members accept 1.5 MiB by default, which a single value may need in full. */
const transactionBytes = 1024 * 1024;

export type WriterOptions = {
  readonly operationsMax: number;
  readonly isDryRun: boolean;
  /** --include-leased: also delete, create, attach and detach the keys of live leases. */
  readonly includesLeased: boolean;
  readonly timeoutMs: number;
};

type WriterDependencies = {
  readonly session: Session;
  readonly leases: LiveLeases;
  readonly report: RestoreReport;
  /** No transaction begins after this is aborted. */
  readonly interrupted: AbortSignal;
};

/** Takes the writes of a restore. They are all done and reported when `finish` returns. */
export interface Writer {
  /** The revisions that the restore has created. */
  readonly revisions: ReadonlySet<bigint>;
  add(write: ConditionalWrite): Promise<void>;
  finish(): Promise<void>;
}

/** Batches the writes of a restore into transactions, and reports the outcome for each key. */
export class RestoreWriter implements Writer {
  readonly revisions = new Set<bigint>();
  readonly #options: WriterOptions;
  readonly #dependencies: WriterDependencies;
  /** Lowered when a member rejects a transaction for having too many operations. */
  #writesMax: number;
  /** Writes whose leases have not been checked yet. They are looked up in one batch. */
  #unchecked: ConditionalWrite[] = [];
  #uncheckedBytes = 0;
  /** The checked writes for the next transaction. `#bytes` is their size. */
  #writes: ConditionalWrite[] = [];
  #bytes = 0;

  constructor(options: WriterOptions, dependencies: WriterDependencies) {
    this.#options = options;
    this.#dependencies = dependencies;
    // Each write is a nested transaction, whose own operation counts against --max-txn-ops too.
    this.#writesMax = options.operationsMax - 1;
  }

  /** @throws ClientError */
  async add(write: ConditionalWrite): Promise<void> {
    this.#unchecked.push(write);
    this.#uncheckedBytes += sizeOf(write);
    if (this.#unchecked.length >= this.#writesMax || this.#uncheckedBytes > transactionBytes) await this.#check();
  }

  /** @throws ClientError */
  async finish(): Promise<void> {
    await this.#check();
    await this.#commitBatch();
  }

  /** Looks up the leases of the unchecked writes, and then skips, commits or batches each write. */
  async #check(): Promise<void> {
    const { leases, report } = this.#dependencies;
    const writes = this.#unchecked.splice(0);
    this.#uncheckedBytes = 0;
    await leases.lookUp(writes.map(wantedLease));
    const { includesLeased } = this.#options;
    for (const write of writes) {
      const skipReason = skipReasonFor(write, { includesLeased, isAlive: (lease) => leases.isAlive(lease) });
      if (skipReason !== undefined) {
        report.skipped(write.key, skipReason);
        continue;
      }
      if (write.needsOwnRevision) {
        await this.#commit([write]);
        continue;
      }
      const bytes = sizeOf(write);
      if (this.#writes.length >= this.#writesMax || this.#bytes + bytes > transactionBytes) await this.#commitBatch();
      this.#writes.push(write);
      this.#bytes += bytes;
    }
  }

  async #commitBatch(): Promise<void> {
    this.#bytes = 0;
    await this.#commit(this.#writes.splice(0));
  }

  async #commit(writes: readonly ConditionalWrite[]): Promise<void> {
    if (writes.length === 0) return;
    const { session, report, interrupted } = this.#dependencies;
    const { isDryRun, timeoutMs } = this.#options;
    interrupted.throwIfAborted();
    let areDone = writes.map(() => true);
    if (!isDryRun) {
      try {
        const outcome = await report.during(writes, executeWrites(session, writes, timeoutMs));
        areDone = outcome.areDone;
        if (outcome.revision !== undefined) this.revisions.add(outcome.revision);
      } catch (error) {
        return this.#recover(writes, error);
      }
      report.committed({ hasChangedKeys: areDone.includes(true) });
    }
    for (const [index, { key, put }] of writes.entries()) {
      if (areDone[index] === true) report.done(key, put === undefined ? "deleted" : "restored");
      else report.skipped(key, modifiedConcurrently);
    }
  }

  /**
   * Retries after a transaction was rejected, by splitting it if it was too large, or without the keys whose lease has
   * expired.
   */
  async #recover(writes: readonly ConditionalWrite[], error: unknown): Promise<void> {
    const { leases, report } = this.#dependencies;
    if (isTooLarge(error)) return this.#split(writes, error as ClientError);
    if (!(error instanceof ClientError)) throw error;
    if (error.mayHaveRun) for (const { key } of writes) report.unknown(key);
    if (error.code !== "etcd/lease-not-found") throw error;
    await leases.refresh(writes.map(wantedLease));
    const hasEnded = (write: ConditionalWrite) => wantedLease(write) !== 0n && !leases.isAlive(wantedLease(write));
    if (!writes.some(hasEnded)) throw error;
    for (const { key } of writes.filter(hasEnded)) report.skipped(key, leaseEnded);
    return this.#commit(writes.filter((write) => !hasEnded(write)));
  }

  async #split(writes: readonly ConditionalWrite[], error: ClientError): Promise<void> {
    const [only] = writes;
    if (writes.length === 1 && only !== undefined) {
      return this.#dependencies.report.skipped(only.key, `it does not fit into a transaction: ${error.message}`);
    }
    const half = Math.ceil(writes.length / 2);
    if (error.code === "etcd/too-many-operations") this.#writesMax = Math.min(this.#writesMax, half);
    await this.#commit(writes.slice(0, half));
    await this.#commit(writes.slice(half));
  }
}

function wantedLease({ put }: ConditionalWrite): bigint {
  return put?.lease ?? 0n;
}

/** The approximate size of a write in a request. The key counts twice, because the comparison contains it too. */
function sizeOf({ key, put }: ConditionalWrite): number {
  return 2 * key.length + (put?.value.length ?? 0);
}
