import type { SpanContext, Steps } from "@quorate/common";
import type { Snapshot } from "@quorate/mvcc";
import type { TxnRequest } from "@quorate/proto";
import {
  countTxn,
  type Fault,
  findPlanError,
  RetainedTxn,
  type MemberState,
  type DeferredResponse,
  type ResponseWriter,
  writeTxnResponse,
} from "@quorate/state-machine";

/**
 * The response to a read-only transaction, which `write` encodes from a snapshot, yielding now and then so that other
 * work can run. It is a class rather than a closure because V8 gives each newly created generator function its own
 * prototype, which slows down its callers.
 */
export class ReadTxnBody extends RetainedTxn implements DeferredResponse {
  /** The parent of the spans of its ranges, while they are to be traced. */
  trace: SpanContext | undefined;
  readonly #state: MemberState;
  readonly #header: Uint8Array;
  /** A large response is encoded twice, but its operations must be counted in the metrics only once. */
  #isCounted = false;

  constructor(state: MemberState, request: TxnRequest, snapshot: Snapshot, header: Uint8Array) {
    super(request, snapshot);
    this.#state = state;
    this.#header = header;
  }

  *write(out: ResponseWriter): Steps<Fault | undefined> {
    const { snapshot } = this;
    // The plan holds the branch that each transaction takes. It is kept from the first encoding for the second.
    const plan = this.plan ?? (yield* this.chooseBranches());
    const fault = findPlanError(this.#state, snapshot, plan);
    if (fault === undefined && !this.#isCounted) countTxn(this.#state.operations, plan, "read");
    this.#isCounted = true;
    return fault ?? (yield* writeTxnResponse(out.raw(this.#header), { plan, snapshot, counts: [], trace: this.trace }));
  }
}
