import { ClientError } from "../client-error.js";
import type { HeldLease } from "../lease/held-lease.js";
import type { Place, WaitingLine } from "./queue.js";

/** The lease of the key. "own" means that it was granted for this lock alone, so nothing else reports its loss. */
type TenureLease = { readonly lease: HeldLease; readonly belongsTo: "own" | "caller" };

/**
 * Tracks a held lock or leadership until it is released, or lost with its lease or key. A loss aborts `signal`. If the
 * holder has never read `signal`, the loss is reported through the caller's lease, or else as an unhandled rejection.
 */
export class Tenure {
  readonly #controller = new AbortController();
  readonly #lease: HeldLease;
  readonly #belongsTo: TenureLease["belongsTo"];
  readonly #endGuard: () => void;
  readonly #onLeaseLost = () => {
    // The caller's lease reports its own loss.
    this.#lose(this.#lease.quietSignal.reason as ClientError, this.#belongsTo === "caller");
  };
  #isWatched = false;
  #isOver = false;

  constructor(
    line: WaitingLine,
    place: Place & { readonly since: bigint },
    { lease, belongsTo }: TenureLease,
    onLost: () => void,
  ) {
    this.#controller.signal.addEventListener("abort", onLost, { once: true });
    this.#lease = lease;
    this.#belongsTo = belongsTo;
    this.#endGuard = line.guard(place, place.since, (error) => {
      if (this.#isOver) return;
      const isLeaseHeard = belongsTo === "caller" && lease.isHeard;
      this.#lose(error, isLeaseHeard);
      if (!isLeaseHeard || this.#isWatched || lease.isGivenUp) return;
      // The holder listens only to its lease. Renewals end too, because nobody is expected to release a lost lease.
      const message = `lease ${lease.id.toString(16)} is lost with its lock or leadership: ${error.message}`;
      lease.lose(new ClientError({ code: "client/lease-lost", message, cause: error }), true, error);
    });
    lease.quietSignal.addEventListener("abort", this.#onLeaseLost, { once: true });
  }

  get signal(): AbortSignal {
    this.#isWatched = true;
    return this.#controller.signal;
  }

  /** Stops tracking, so that the intended deletion of the key is not reported as a loss. */
  end(): void {
    this.#isOver = true;
    this.#endGuard();
    this.#lease.quietSignal.removeEventListener("abort", this.#onLeaseLost);
  }

  #lose(error: ClientError, isHeard: boolean): void {
    if (this.#isOver) return;
    this.end();
    this.#controller.abort(error);
    // Closing the client is an intended loss.
    if (!isHeard && !this.#isWatched && error.code !== "client/closed") void Promise.reject(error);
  }
}
