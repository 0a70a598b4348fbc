import type { CallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { type Backoff, backoffMs } from "../clock.js";
import { commitTxn } from "../kv/txn.js";
import type { HeldLease } from "../lease/held-lease.js";
import { detached } from "../tracing.js";
import { type Place, sessionOver, type WaitingLine } from "./queue.js";

const cleanupBackoff: Backoff = { firstMs: 100, maxMs: 5_000 };
const cleanupTimeoutMs = 5_000;
/** How long a request without a response is expected to be able to create the key. */
const lateRequestMs = 600_000;

type Entered = Place & { readonly value: Uint8Array };

/**
 * One call of `lock` or `campaign`, and its use of the owner key `NAME/LEASE`.
 *
 * Calls that share a lease use that key one after the other, and each creates it anew. So a lease never has a second
 * key in the queue, which a process that takes over the lease would neither adopt nor delete. A request without a
 * response may still create the key later, so such requests are counted, and the cleanup deletes the key if it appears.
 */
export class Claim {
  readonly #caller: Caller;
  readonly #line: WaitingLine;
  readonly #lease: HeldLease;
  readonly #key: string;
  /** This client's acquisitions of the key, oldest first. Only the first sends requests. */
  readonly #queue: Set<Claim>;
  /** Aborted when this acquisition becomes the first. */
  readonly #turn = new AbortController();
  /** Interrupts the cleanup's wait for a late request when another call needs the key. */
  #wanted: AbortController | undefined;
  /** The create revision of the key, while it is known to exist. */
  #revision: bigint | undefined;
  /** The number of requests that may have created the key unseen, or may still do so. */
  #uncertain = 0;
  #uncertainUntilMs = 0;
  #removing: Promise<bigint> | undefined;
  #isLeft = false;

  constructor(caller: Caller, line: WaitingLine, lease: HeldLease) {
    this.#caller = caller;
    this.#line = line;
    this.#lease = lease;
    this.#key = BigInt.asUintN(64, lease.id).toString(16);
    this.#queue = (lease.claimedKeys.get(this.#name) as Set<Claim> | undefined) ?? new Set();
    const [first] = this.#queue;
    lease.claimedKeys.set(this.#name, this.#queue.add(this));
    if (first === undefined) this.#turn.abort();
    else first.#wanted?.abort();
  }

  /** Whether another call with this lease holds the key or waits for it. */
  get hasRival(): boolean {
    return [...this.#queue].some((claim) => claim !== this && !claim.#isLeft);
  }

  /** Waits for the earlier calls with this lease. Then creates the key, or adopts that of an earlier process. */
  async enter(value: Uint8Array, signal: AbortSignal): Promise<Entered> {
    if (this.#turn.signal.aborted) return this.#create(value, signal);
    const either = AbortSignal.any([signal, this.#turn.signal]);
    while (!this.#turn.signal.aborted) {
      await this.#caller.pause(Number.POSITIVE_INFINITY, either);
      this.#caller.checkActive(signal);
    }
    // An unconfirmed deletion may still arrive, so the previous call's key must not be adopted.
    await this.#delete({ signal });
    return this.#create(value, signal).catch((error: unknown) => {
      throw error instanceof ClientError && error.code === "etcd/lease-not-found" ? sessionOver(this.#key) : error;
    });
  }

  async #create(value: Uint8Array, signal: AbortSignal): Promise<Entered> {
    const onUncertain = () => {
      this.#uncertain += 1;
      this.#uncertainUntilMs = this.#caller.ports.clock.nowMs() + lateRequestMs;
    };
    const key = this.#key;
    const { op, compare } = this.#line.space;
    const answer = await commitTxn(
      this.#caller,
      { if: [compare.missing(key)], success: [op.put(key, value, { lease: this.#lease.id })], failure: [op.get(key)] },
      // A retry finds the key of the first attempt.
      { signal, retryWrites: "always", onUncertain },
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
      void detached(() => this.#cleanUp());
    }
  }

  /** Called when the key was deleted or its lease was lost. It cleans up, because the holder may never call `leave`. */
  lost(): void {
    if (!this.#lease.quietSignal.aborted) this.#revision = undefined;
    void detached(() => this.#cleanUp());
  }

  /** Ends the acquisition without deleting the key. The next one inherits the pending cleanup. */
  forget(): void {
    if (!this.#queue.delete(this)) return;
    const [next] = this.#queue;
    if (next === undefined) this.#lease.claimedKeys.delete(this.#name);
    else if (this.#turn.signal.aborted) {
      next.#revision = this.#revision;
      next.#uncertain = this.#uncertain;
      next.#uncertainUntilMs = this.#uncertainUntilMs;
      next.#turn.abort();
    }
    this.#uncertain = 0;
  }

  get #name(): string {
    return Buffer.from(this.#line.space.keyBytes(this.#key)).toString("latin1");
  }

  async #cleanUp(): Promise<void> {
    if (this.#isLeft) return;
    this.#isLeft = true;
    const { clock, random } = this.#caller.ports;
    const signal = this.#lease.renewals;
    const expectsKey = () => this.#uncertain > 0 && this.#queue.size === 1;
    let failures = 0;
    while ((this.#revision !== undefined || expectsKey()) && !signal.aborted) {
      this.#wanted = new AbortController();
      try {
        const startRevision = (await this.#remove()) + 1n;
        const timeoutMs = this.#uncertainUntilMs - clock.nowMs();
        if (!expectsKey() || timeoutMs <= 0) break;
        const either = AbortSignal.any([signal, this.#wanted.signal]);
        await this.#line.waitForEvent(this.#key, { startRevision, only: "put", signal: either, timeoutMs });
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        if (error.code === "client/aborted") continue;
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
      await this.#delete({ timeoutMs });
      if (this.#uncertain === 0) return 0n;
      const { entries, header } = await space.read(key, { keysOnly: true, timeoutMs });
      if (entries[0] === undefined && this.#caller.ports.clock.nowMs() >= this.#uncertainUntilMs) this.#uncertain = 0;
      if (entries[0] === undefined || this.#uncertain === 0) return header.revision;
      this.#revision = entries[0].createRevision;
      this.#uncertain -= 1;
    }
  }

  async #delete(options: CallOptions): Promise<void> {
    if (this.#revision === undefined) return;
    const { compare, op } = this.#line.space;
    // The condition keeps a delayed request from deleting the key of a later call.
    const txn = { if: [compare.createRevision(this.#key, "=", this.#revision)], success: [op.delete(this.#key)] };
    await commitTxn(this.#caller, txn, { ...options, retryWrites: "always" });
    this.#revision = undefined;
  }
}
