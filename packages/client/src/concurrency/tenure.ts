import { ClientError } from "../client-error.js";
import type { HeldLease } from "../lease/held-lease.js";
import type { Place, WaitingLine } from "./queue.js";

/** What a place is held with. "own": the lease is the place's alone, and nobody else hears of its end. */
type TenureLease = { readonly lease: HeldLease; readonly belongsTo: "own" | "caller" };

/**
 * The time in which a place at the head of a line is held. It ends when it is given up, or is lost with its lease or its key. A loss
 * aborts `signal`. If nobody has asked for that, it is reported as a loss of the caller's lease, or else as an unhandled rejection.
 */
export class Tenure {
  readonly #controller = new AbortController();
  readonly #lease: HeldLease;
  readonly #belongsTo: TenureLease["belongsTo"];
  readonly #endGuard: () => void;
  readonly #onLeaseLost = () => {
    // A lease of the caller's tells of its loss itself.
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

  /** What happens to the place from here on is meant. */
  end(): void {
    this.#isOver = true;
    this.#endGuard();
    this.#lease.quietSignal.removeEventListener("abort", this.#onLeaseLost);
  }

  #lose(error: ClientError, isHeard: boolean): void {
    if (this.#isOver) return;
    this.end();
    this.#controller.abort(error);
    // Who closes the client knows that nothing is held any more.
    if (!isHeard && !this.#isWatched && error.code !== "client/closed") void Promise.reject(error);
  }
}
