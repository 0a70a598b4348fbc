import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { type Backoff, backoffMs } from "../clock.js";
import { commitTxn } from "../kv/txn.js";
import type { HeldLease } from "../lease/held-lease.js";
import { type Place, sessionOver, type WaitingLine } from "./queue.js";

const cleanupBackoff: Backoff = { firstMs: 100, maxMs: 5_000 };
const cleanupTimeoutMs = 5_000;
/** How long a request without a response is expected to be able to create the key. */
const lateRequestMs = 600_000;

/**
 * The key of one call of `lock` or `campaign`, from the first request that may create it until it is
 * certainly gone. No other call uses the key meanwhile, so calls that share a lease queue like any others.
 */
export class Claim {
  readonly #caller: Caller;
  readonly #line: WaitingLine;
  readonly #lease: HeldLease;
  readonly #key: string;
  /** The create revision of the key, while it is known to exist. */
  #revision: bigint | undefined;
  /** The number of requests that may have created the key unseen, or may still do so. */
  #uncertain = 0;
  #removing: Promise<bigint> | undefined;
  #isLeft = false;

  constructor(caller: Caller, line: WaitingLine, lease: HeldLease) {
    this.#caller = caller;
    this.#line = line;
    this.#lease = lease;
    const id = BigInt.asUintN(64, lease.id).toString(16);
    this.#key = id;
    for (let number = 2; lease.claimedKeys.has(this.#name); number += 1) this.#key = `${id}-${number}`;
    lease.claimedKeys.add(this.#name);
  }

  /** Creates the key, or adopts the one that an earlier process has left with this lease. */
  async enter(value: Uint8Array, signal: AbortSignal): Promise<Place & { readonly value: Uint8Array }> {
    const key = this.#key;
    const { op, compare } = this.#line.space;
    const answer = await commitTxn(
      this.#caller,
      { if: [compare.missing(key)], success: [op.put(key, value, { lease: this.#lease.id })], failure: [op.get(key)] },
      // A retry finds the key of the first attempt.
      { signal, retryWrites: "always", onUncertain: () => this.#uncertain++ },
    );
    const entry = answer.succeeded ? { createRevision: answer.header.revision, value } : answer.results[0];
    if (entry === undefined) throw sessionOver(key);
    if (!answer.succeeded && this.#uncertain > 0) this.#uncertain -= 1;
    this.#revision = entry.createRevision;
    return { key, createRevision: entry.createRevision, value: entry.value };
  }

  /**
   * Deletes the key. If that fails, or if the key may still appear, the work continues in the
   * background for as long as the lease is renewed. Safe to repeat.
   */
  async leave(): Promise<void> {
    try {
      await this.#remove();
    } finally {
      void this.#cleanUp();
    }
  }

  /** The key was deleted, or goes with its lease. The holder may never call `leave`. */
  lost(): void {
    if (!this.#lease.quietSignal.aborted) this.#revision = undefined;
    void this.#cleanUp();
  }

  /** Frees the name without deleting the key, which goes with its lease. */
  forget(): void {
    this.#uncertain = 0;
    this.#lease.claimedKeys.delete(this.#name);
  }

  get #name(): string {
    return Buffer.from(this.#line.space.keyBytes(this.#key)).toString("latin1");
  }

  async #cleanUp(): Promise<void> {
    if (this.#isLeft) return;
    this.#isLeft = true;
    const { clock, random } = this.#caller.ports;
    const signal = this.#lease.renewals;
    const untilMs = clock.nowMs() + lateRequestMs;
    let failures = 0;
    while ((this.#revision !== undefined || this.#uncertain > 0) && !signal.aborted) {
      try {
        const startRevision = (await this.#remove()) + 1n;
        const timeoutMs = untilMs - clock.nowMs();
        if (this.#uncertain === 0 || timeoutMs <= 0) break;
        await this.#line.waitForEvent(this.#key, { startRevision, only: "put", signal, timeoutMs });
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        await this.#caller.pause(backoffMs(cleanupBackoff, ++failures, random()), signal);
      }
    }
    this.forget();
  }

  /** Concurrent callers share one attempt, so that no creation is counted twice. */
  #remove(): Promise<bigint> {
    this.#removing ??= this.#removeOnce().finally(() => {
      this.#removing = undefined;
    });
    return this.#removing;
  }

  /** @returns a revision at which the key was absent, if it may still appear. */
  async #removeOnce(): Promise<bigint> {
    const { space } = this.#line;
    const key = this.#key;
    // Without a deadline, one lost response would block the lock for good.
    const { timeoutMs: clientMs } = this.#caller;
    const timeoutMs = Number.isFinite(clientMs) ? Math.max(clientMs, cleanupTimeoutMs) : cleanupTimeoutMs;
    for (;;) {
      if (this.#revision !== undefined) {
        // The condition keeps a delayed request from deleting the key of a later call.
        const txn = { if: [space.compare.createRevision(key, "=", this.#revision)], success: [space.op.delete(key)] };
        await commitTxn(this.#caller, txn, { retryWrites: "always", timeoutMs });
        this.#revision = undefined;
      }
      if (this.#uncertain === 0) return 0n;
      const { entries, header } = await space.read(key, { keysOnly: true, timeoutMs });
      if (entries[0] === undefined || this.#uncertain === 0) return header.revision;
      this.#revision = entries[0].createRevision;
      this.#uncertain -= 1;
    }
  }
}
