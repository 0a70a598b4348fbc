import type { Steps } from "@quorate/common";
import type { Snapshot } from "@quorate/mvcc";
import { TxnRequest } from "@quorate/proto";
import { planTxn, sizeOfTxn, type TxnPlan } from "./txn-plan.js";

/**
 * A transaction that is retained until its response has been sent. While the response waits, `release` replaces the
 * decoded request with its encoding, which takes about a thirtieth of the memory.
 */
export class RetainedTxn {
  /** A read view of the store before the transaction. Writes can be replayed on it without changing the store. */
  readonly snapshot: Snapshot;
  /** The number of operations and comparisons, in both branches and at all depths. */
  readonly operations: number;
  /** Undefined until `chooseBranches` has run, and again after `release`. */
  protected plan: TxnPlan | undefined;
  #request: TxnRequest | undefined;
  #encoded: Uint8Array | undefined;

  constructor(request: TxnRequest, snapshot: Snapshot, plan?: TxnPlan) {
    this.snapshot = snapshot;
    this.operations = sizeOfTxn(request);
    this.plan = plan;
    this.#request = request;
  }

  /** Frees what `chooseBranches` can recompute, including the writes that were replayed on the snapshot. */
  release(): void {
    this.#encoded ??= TxnRequest.encode(this.#request as TxnRequest);
    this.#request = undefined;
    this.plan = undefined;
    this.snapshot.discardWrites();
  }

  /** Chooses the branches, which are the same each time. */
  protected *chooseBranches(): Steps<TxnPlan> {
    this.snapshot.discardWrites();
    this.#request ??= TxnRequest.decode(this.#encoded as Uint8Array);
    this.plan = yield* planTxn(this.#request, this.snapshot);
    return this.plan;
  }
}
