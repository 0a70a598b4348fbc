import { ClientError } from "../client-error.js";
import type { HeldLease } from "../lease/held-lease.js";
import type { QueueKey, WaitQueue } from "./wait-queue.js";

/** The lease of the key. "own" means that it was granted for this lock alone, so nothing else reports its loss. */
type OwnershipLease = { readonly lease: HeldLease; readonly belongsTo: "own" | "caller" };

/**
 * Tracks a held lock or leadership until it is released, or lost with its lease or key. A loss aborts `signal`. If the
 * holder has never read `signal`, the loss is reported through the caller's lease, or else as an unhandled rejection.
 */
export class Ownership {
  readonly #controller = new AbortController();
  readonly #lease: HeldLease;
  readonly #belongsTo: OwnershipLease["belongsTo"];
  readonly #stopWatching: () => void;
  readonly #onLeaseLost = () => {
    this.#lose(this.#lease.endedSignal.reason as ClientError, this.#isLeaseLossHandled);
  };
  #isSignalObserved = false;
  #isEnded = false;

  constructor(
    waitQueue: WaitQueue,
    queueKey: QueueKey & { readonly acquiredRevision: bigint },
    { lease, belongsTo }: OwnershipLease,
    onLost: () => void,
  ) {
    this.#controller.signal.addEventListener("abort", onLost, { once: true });
    this.#lease = lease;
    this.#belongsTo = belongsTo;
    this.#stopWatching = waitQueue.watchForLoss(queueKey, queueKey.acquiredRevision, (error) => {
      if (this.#isEnded) return;
      const isLeaseLossHandled = this.#isLeaseLossHandled;
      this.#lose(error, isLeaseLossHandled);
      // `isGivenUp` means that the application has released or abandoned the lease.
      if (!isLeaseLossHandled || this.#isSignalObserved || lease.isGivenUp) return;
      // The holder listens only to its lease. Renewals end too, because nobody is expected to release a lost lease.
      const message = `lease ${lease.ownId.toString(16)} is lost with its lock or leadership: ${error.message}`;
      lease.lose(new ClientError({ code: "client/lease-lost", message, cause: error }), true, error);
    });
    lease.endedSignal.addEventListener("abort", this.#onLeaseLost, { once: true });
  }

  get signal(): AbortSignal {
    this.#isSignalObserved = true;
    return this.#controller.signal;
  }

  get isLost(): boolean {
    return this.#controller.signal.aborted;
  }

  /** Stops tracking, so that the intended deletion of the key is not reported as a loss. */
  end(): void {
    this.#isEnded = true;
    this.#stopWatching();
    this.#lease.endedSignal.removeEventListener("abort", this.#onLeaseLost);
  }

  get #isLeaseLossHandled(): boolean {
    return this.#belongsTo === "caller" && this.#lease.isLossHandled;
  }

  #lose(error: ClientError, isLossHandled: boolean): void {
    if (this.#isEnded) return;
    this.end();
    this.#controller.abort(error);
    // Closing the client is an intended loss.
    if (!isLossHandled && !this.#isSignalObserved && error.code !== "client/closed") void Promise.reject(error);
  }
}
