import { invalidArgument } from "@quorate/common/internal";
import { checkCallOptions, checked } from "../checks.js";
import type { CallOptions } from "../call-options.js";
import { ClientError } from "../client-error.js";

/** The operations that a `HeldLease` delegates to its client. */
export type HeldLeaseActions = {
  /** Ends the renewals. */
  readonly stopRenewing: () => void;
  readonly revoke: (options: CallOptions | undefined) => Promise<unknown>;
  /**
   * The keys that locks and elections use, each with its queue of calls. All leases of a client share the map, because
   * several objects can stand for one lease.
   */
  readonly ownerKeys?: Map<string, Set<unknown>>;
  /** Returns a signal that is aborted when the client stops renewing this ID, or undefined if it already has. */
  readonly renewals?: () => AbortSignal | undefined;
};

/**
 * A lease that this client keeps alive until it is released or lost. It is lost if it expires, is revoked, or no
 * renewal is confirmed for a whole TTL. A loss aborts `signal` and calls `onLost`. If the application uses neither, the
 * loss is an unhandled rejection, which by default ends a Node process. A lease that has been passed to `lock` or
 * `campaign` leaves that to them: they reject, or abort their own `signal`. When all of them have ended without a loss,
 * it reports its loss again if the application has read its `id`, because it may then hold other keys.
 */
export class HeldLease implements AsyncDisposable {
  /** @internal The ID. Using it does not count as putting keys of the application on the lease. */
  readonly ownId: bigint;
  /** The TTL that was granted. */
  readonly ttlSeconds: number;
  /** @internal The keys that calls of `lock` and `campaign` are using, each with its queue of calls. */
  readonly ownerKeys: Map<string, Set<unknown>>;
  readonly #ended = new AbortController();
  readonly #actions: HeldLeaseActions;
  readonly #onLost: ((error: ClientError) => void) | undefined;
  readonly #controller = new AbortController();
  #isSignalObserved = false;
  #isIdKnown: boolean;
  /** The calls of `lock` and `campaign` that have reported a loss, or would. Undefined before the first call. */
  #lockCalls: number | undefined;
  #isGivenUp = false;
  #isEnded = false;

  constructor(
    lease: { readonly id: bigint; readonly ttlSeconds: number; readonly isIdKnown?: boolean },
    actions: HeldLeaseActions,
    onLost?: (error: ClientError) => void,
  ) {
    this.ownId = lease.id;
    this.#isIdKnown = lease.isIdKnown ?? false;
    this.ttlSeconds = lease.ttlSeconds;
    this.#actions = actions;
    this.ownerKeys = actions.ownerKeys ?? new Map();
    this.#onLost = onLost;
  }

  /** Pass it as the `lease` of a put to attach the key. */
  get id(): bigint {
    this.#isIdKnown = true;
    return this.ownId;
  }

  /** Aborted when the lease is lost, with the error as its reason. Pass it to whatever must not outlive the lease. */
  get signal(): AbortSignal {
    this.#isSignalObserved = true;
    return this.#controller.signal;
  }

  /** @internal Aborted when the lease is lost or released. Using it does not count as handling a loss. */
  get endedSignal(): AbortSignal {
    return this.#ended.signal;
  }

  /** @internal Aborted when the client no longer renews this ID for any holder. */
  get renewals(): AbortSignal {
    return this.#actions.renewals?.() ?? AbortSignal.abort();
  }

  /** @internal Whether the application will be notified of a loss, or has given the lease up. */
  get isLossHandled(): boolean {
    return this.#isSignalObserved || this.#isGivenUp || this.#onLost !== undefined;
  }

  /**
   * @internal Leaves the report of a loss to a call of `lock` or `campaign`. That lasts beyond a failure, because an
   * outage can fail the call, or delete its key, before the lease is known to be lost.
   * @returns a function to call if the application ends the call without having learned of a loss. Safe to repeat.
   */
  useForLock(): () => void {
    this.#lockCalls = (this.#lockCalls ?? 0) + 1;
    let isEnded = false;
    return () => {
      if (!isEnded) (this.#lockCalls as number) -= 1;
      isEnded = true;
    };
  }

  /** @internal Whether it was released or abandoned. */
  get isGivenUp(): boolean {
    return this.#isGivenUp;
  }

  get isLost(): boolean {
    return this.#controller.signal.aborted;
  }

  /** Revokes the lease and deletes its keys. Safe to repeat, also after a failure. @throws ClientError */
  async release(options?: CallOptions): Promise<void> {
    if (this.#isEnded) return;
    checkCallOptions(options ?? {});
    this.#isGivenUp = true;
    this.#actions.stopRenewing();
    // Holders of locks must stop before the revocation lets their successors in.
    const message = `lease ${this.ownId.toString(16)} was released`;
    this.#ended.abort(new ClientError({ code: "client/lock-lost", message }));
    await this.#actions.revoke(options);
    this.#isEnded = true;
  }

  /** Ends the renewals only: the keys go when the lease expires. */
  abandon(): void {
    this.#isGivenUp = true;
    this.#isEnded = true;
    this.#actions.stopRenewing();
  }

  /**
   * @internal Reports that the lease is lost.
   * @param mayExist the server may still have the lease, so `release` still revokes it.
   * @param errorForLocks the error with which the locks and elections that use the lease end.
   */
  lose(error: ClientError, mayExist = false, errorForLocks = error): void {
    if (this.#isEnded) return;
    this.#actions.stopRenewing();
    if (mayExist) this.#isGivenUp = true;
    else this.#isEnded = true;
    this.#controller.abort(error);
    this.#ended.abort(errorForLocks);
    this.#onLost?.(error);
    const isLeftToLocks = this.#lockCalls !== undefined && (this.#lockCalls > 0 || !this.#isIdKnown);
    // Closing the client is an intended loss.
    const isExpected = error.code === "client/closed" || this.isLossHandled || isLeftToLocks;
    if (!isExpected) void Promise.reject(error);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/** Locks and elections need a lease that is being renewed, not an ID or the result of `grant`. */
export function checkHeld(lease: HeldLease): void {
  if (lease?.endedSignal !== undefined) return;
  checked("client/bad-option", () => invalidArgument("lease", "the result of leases.hold", lease));
}
