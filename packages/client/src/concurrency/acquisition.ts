import type { CallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { type Backoff, backoffMs } from "../clock.js";
import { commitTxn } from "../kv/txn.js";
import type { HeldLease } from "../lease/held-lease.js";
import { detached } from "../tracing.js";
import { type QueueKey, lockLostError, type WaitQueue } from "./wait-queue.js";

const cleanupBackoff: Backoff = { firstMs: 100, maxMs: 5_000 };
const cleanupTimeoutMs = 5_000;
/** How long a request without a response is expected to be able to create the key. */
const lateRequestMs = 600_000;

type CreatedKey = QueueKey & { readonly value: Uint8Array };

/**
 * One call of `lock` or `campaign`, and its use of the owner key `NAME/LEASE`.
 *
 * Calls that share a lease use that key one after the other, and each creates it anew. So a lease never has a second
 * key in the queue, which a process that takes over the lease would neither adopt nor delete. A request without a
 * response may still create the key later, so such requests are counted, and the cleanup deletes the key if it appears.
 */
export class Acquisition {
  readonly #caller: Caller;
  readonly #waitQueue: WaitQueue;
  readonly #lease: HeldLease;
  readonly #key: string;
  /** This client's acquisitions of the key, oldest first. Only the first sends requests. */
  readonly #acquisitions: Set<Acquisition>;
  /** Aborted when this acquisition becomes the first. */
  readonly #becameFirst = new AbortController();
  /** Interrupts the cleanup's wait for a late request when another call needs the key. */
  #cleanupInterrupt: AbortController | undefined;
  /** The create revision of the key, while it is known to exist. */
  #revision: bigint | undefined;
  /** The number of requests that may have created the key unseen, or may still do so. */
  #uncertainCreates = 0;
  /** Until when one of those requests is expected to be able to create the key. */
  #uncertainUntilMs = 0;
  #removing: Promise<bigint> | undefined;
  /** A restore has left the key in the store, although it does not stand for this call any more. */
  #isStray = false;
  /** The call has released the key or given up, and only its cleanup remains. */
  #hasLeft = false;

  constructor(caller: Caller, waitQueue: WaitQueue, lease: HeldLease) {
    this.#caller = caller;
    this.#waitQueue = waitQueue;
    this.#lease = lease;
    this.#key = BigInt.asUintN(64, lease.ownId).toString(16);
    this.#acquisitions = (lease.ownerKeys.get(this.#name) as Set<Acquisition> | undefined) ?? new Set();
    const [first] = this.#acquisitions;
    lease.ownerKeys.set(this.#name, this.#acquisitions.add(this));
    if (first === undefined) this.#becameFirst.abort();
    else first.#cleanupInterrupt?.abort();
  }

  /** Whether another call with this lease holds the key or waits for it. */
  get hasOtherAcquisition(): boolean {
    return [...this.#acquisitions].some((acquisition) => acquisition !== this && !acquisition.#hasLeft);
  }

  /** Waits for the earlier calls with this lease. Then creates the key, or adopts that of an earlier process. */
  async enter(value: Uint8Array, signal: AbortSignal): Promise<CreatedKey> {
    if (this.#becameFirst.signal.aborted) return this.#create(value, signal);
    const either = AbortSignal.any([signal, this.#becameFirst.signal]);
    while (!this.#becameFirst.signal.aborted) {
      await this.#caller.pause(Number.POSITIVE_INFINITY, either);
      this.#caller.checkActive(signal);
    }
    // An unconfirmed deletion may still arrive, so the previous call's key must not be adopted.
    await this.#delete({ signal });
    return this.#create(value, signal).catch((error: unknown) => {
      throw error instanceof ClientError && error.code === "etcd/lease-not-found" ? lockLostError(this.#key) : error;
    });
  }

  async #create(value: Uint8Array, signal: AbortSignal): Promise<CreatedKey> {
    const onUncertain = () => {
      this.#uncertainCreates += 1;
      this.#uncertainUntilMs = this.#caller.ports.clock.nowMs() + lateRequestMs;
    };
    const key = this.#key;
    const { op, compare } = this.#waitQueue.keyspace;
    const response = await commitTxn(
      this.#caller,
      {
        if: [compare.missing(key)],
        success: [op.put(key, value, { lease: this.#lease.ownId })],
        failure: [op.get(key)],
      },
      // A retry finds the key of the first attempt.
      { signal, retryWrites: "always", onUncertain },
    );
    const entry = response.succeeded ? { createRevision: response.header.revision, value } : response.results[0];
    if (entry === undefined) throw lockLostError(key);
    if (!response.succeeded && this.#uncertainCreates > 0) this.#uncertainCreates -= 1;
    this.#revision = entry.createRevision;
    const onStray = (createRevision: bigint) => {
      this.#revision = createRevision;
      this.#isStray = true;
    };
    return { key, createRevision: entry.createRevision, value: entry.value, onStray };
  }

  /**
   * Deletes the key. If that fails, or if the key may still appear, the work continues in the
   * background for as long as the lease is renewed. Safe to repeat.
   */
  async leave(): Promise<void> {
    try {
      await this.#remove();
    } finally {
      // `detached` runs the cleanup outside the caller's trace.
      void detached(() => this.#cleanUp());
    }
  }

  /** Called when the key was deleted or its lease was lost. It cleans up, because the holder may never call `leave`. */
  onLost(): void {
    if (!this.#lease.endedSignal.aborted && !this.#isStray) this.#revision = undefined;
    void detached(() => this.#cleanUp());
  }

  /** Ends the acquisition without deleting the key. The next one inherits the pending cleanup. */
  detach(): void {
    if (!this.#acquisitions.delete(this)) return;
    const [next] = this.#acquisitions;
    if (next === undefined) this.#lease.ownerKeys.delete(this.#name);
    else if (this.#becameFirst.signal.aborted) {
      next.#revision = this.#revision;
      next.#uncertainCreates = this.#uncertainCreates;
      next.#uncertainUntilMs = this.#uncertainUntilMs;
      next.#becameFirst.abort();
    }
    this.#uncertainCreates = 0;
  }

  get #name(): string {
    return Buffer.from(this.#waitQueue.keyspace.keyBytes(this.#key)).toString("latin1");
  }

  async #cleanUp(): Promise<void> {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    const { clock, random } = this.#caller.ports;
    // This signal is aborted when the client stops renewing the lease, whose expiry then deletes the key.
    const signal = this.#lease.renewals;
    const expectsKey = () => this.#uncertainCreates > 0 && this.#acquisitions.size === 1;
    let failures = 0;
    while ((this.#revision !== undefined || expectsKey()) && !signal.aborted) {
      this.#cleanupInterrupt = new AbortController();
      try {
        const startRevision = (await this.#remove()) + 1n;
        const timeoutMs = this.#uncertainUntilMs - clock.nowMs();
        if (!expectsKey() || timeoutMs <= 0) break;
        const either = AbortSignal.any([signal, this.#cleanupInterrupt.signal]);
        await this.#waitQueue.waitForEvent(this.#key, { startRevision, only: "put", signal: either, timeoutMs });
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        if (error.code === "client/aborted") continue;
        await this.#caller.pause(backoffMs(cleanupBackoff, ++failures, random()), signal);
      }
    }
    this.detach();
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
    const { keyspace } = this.#waitQueue;
    const key = this.#key;
    // Without a deadline, one lost response would block the lock for good.
    const { timeoutMs: clientMs } = this.#caller;
    const timeoutMs = Number.isFinite(clientMs) ? Math.max(clientMs, cleanupTimeoutMs) : cleanupTimeoutMs;
    for (;;) {
      await this.#delete({ timeoutMs });
      if (this.#uncertainCreates === 0) return 0n;
      const { entries, header } = await keyspace.read(key, { keysOnly: true, timeoutMs });
      if (entries[0] === undefined && this.#caller.ports.clock.nowMs() >= this.#uncertainUntilMs)
        this.#uncertainCreates = 0;
      if (entries[0] === undefined || this.#uncertainCreates === 0) return header.revision;
      this.#revision = entries[0].createRevision;
      this.#uncertainCreates -= 1;
    }
  }

  async #delete(options: CallOptions): Promise<void> {
    if (this.#revision === undefined) return;
    const { compare, op } = this.#waitQueue.keyspace;
    // The condition keeps a delayed request from deleting the key of a later call.
    const txn = { if: [compare.createRevision(this.#key, "=", this.#revision)], success: [op.delete(this.#key)] };
    await commitTxn(this.#caller, txn, { ...options, retryWrites: "always" });
    this.#revision = undefined;
  }
}
