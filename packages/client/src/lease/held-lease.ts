import { invalidArgument } from "@quorate/common";
import { checked } from "../checks.js";
import type { CallOptions } from "../call-options.js";
import type { ClientError } from "../client-error.js";

/** What a held lease does with itself. */
export type HeldLeaseActions = {
  /** Ends the renewals. */
  readonly forget: () => void;
  readonly revoke: (options: CallOptions | undefined) => Promise<unknown>;
};

/**
 * A lease that this client keeps alive until it is released, or lost: it expired, was revoked, or no member could be reached for
 * its whole lifetime. A loss is loud. It aborts `signal` and calls `onLost`; if nobody has asked for either, it is an unhandled
 * rejection, which ends a Node process that does not say otherwise.
 */
export class HeldLease implements AsyncDisposable {
  readonly id: bigint;
  /** As it was granted. */
  readonly ttlSeconds: number;
  readonly #actions: HeldLeaseActions;
  readonly #onLost: ((error: ClientError) => void) | undefined;
  readonly #controller = new AbortController();
  #isWatched = false;
  #isGivenUp = false;
  #isOver = false;

  constructor(
    lease: { readonly id: bigint; readonly ttlSeconds: number },
    actions: HeldLeaseActions,
    onLost?: (error: ClientError) => void,
  ) {
    this.id = lease.id;
    this.ttlSeconds = lease.ttlSeconds;
    this.#actions = actions;
    this.#onLost = onLost;
  }

  /** Aborted when the lease is lost, with the error as its reason. Pass it to whatever must not outlive the lease. */
  get signal(): AbortSignal {
    this.#isWatched = true;
    return this.#controller.signal;
  }

  /** @internal The same signal, for what is built on a lease: its owner still has to hear of a loss. */
  get quietSignal(): AbortSignal {
    return this.#controller.signal;
  }

  /** @internal Whether its owner hears of a loss, or has given it up. */
  get isHeard(): boolean {
    return this.#isWatched || this.#isGivenUp || this.#onLost !== undefined;
  }

  get isLost(): boolean {
    return this.#controller.signal.aborted;
  }

  /** Revokes the lease and deletes its keys. Safe to repeat, also after a failure. @throws ClientError */
  async release(options?: CallOptions): Promise<void> {
    if (this.#isOver) return;
    this.#isGivenUp = true;
    this.#actions.forget();
    await this.#actions.revoke(options);
    this.#isOver = true;
  }

  /** Ends the renewals only: the keys go when the lease expires. */
  abandon(): void {
    this.#isGivenUp = true;
    this.#isOver = true;
    this.#actions.forget();
  }

  /** @internal */
  lose(error: ClientError): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#controller.abort(error);
    this.#onLost?.(error);
    // Who closes the client knows that its leases are not renewed any more.
    const isExpected = error.code === "client/closed" || this.isHeard;
    if (!isExpected) void Promise.reject(error);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/** Locks and elections need a lease that is being renewed, not an ID or the result of `grant`. */
export function checkHeld(lease: HeldLease): void {
  if (lease?.quietSignal !== undefined) return;
  checked("client/bad-option", () => invalidArgument("lease", "the result of leases.hold", lease));
}
