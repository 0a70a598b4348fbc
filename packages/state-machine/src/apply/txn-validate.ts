import type { Revision } from "@quorate/common";
import type { Snapshot } from "@quorate/mvcc";
import type { PutRequest, RangeRequest } from "@quorate/proto";
import type { Fault } from "../public-errors.js";
import type { MemberState } from "../state/replicated-state.js";
import { clampedRevision, requestedLease } from "../wire/from-wire.js";
import type { TxnPlan } from "./txn-plan.js";

/** The bounds of the revisions that can be read. */
type Revisions = Pick<MemberState["mvcc"], "revision" | "compactedRevision">;

/**
 * Validates the operations of the chosen branches in order, before anything is written.
 * @returns the first error.
 */
export function findPlanError(state: Pick<MemberState, "lessor">, txn: Snapshot, plan: TxnPlan): Fault | undefined {
  for (const { operation, nested } of plan.steps) {
    const request = operation.request;
    let fault: Fault | undefined;
    if (request?.kind === "requestRange") fault = findRevisionError(txn, request.value);
    else if (request?.kind === "requestPut") fault = findPutError(state, txn, request.value);
    else if (nested !== undefined) fault = findPlanError(state, txn, nested);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/** A put's lease must exist, and so must its key if it sets `ignoreValue` or `ignoreLease`. */
export function findPutError(
  state: Pick<MemberState, "lessor">,
  txn: Pick<Snapshot, "getMeta">,
  request: PutRequest,
): Fault | undefined {
  const lease = requestedLease(request.lease);
  if (lease !== undefined && !state.lessor.has(lease)) return { code: "lease/not-found", id: lease };
  if ((request.ignoreValue || request.ignoreLease) && txn.getMeta(request.key) === undefined) {
    return { code: "server/key-not-found" };
  }
  return undefined;
}

/** What etcd takes for the compacted revision before the first compaction. */
const neverCompacted = -1 as Revision;

/** Rejects a future or compacted revision. As in etcd, a negative revision is compared with the compacted one too. */
export function findRevisionError(store: Revisions, request: Pick<RangeRequest, "revision">): Fault | undefined {
  if (request.revision === 0n) return undefined;
  const requested = clampedRevision(request.revision);
  if (requested > store.revision) return { code: "mvcc/future-revision", requested, current: store.revision };
  const compacted = store.compactedRevision ?? neverCompacted;
  if (requested < compacted) return { code: "mvcc/compacted", requested, compacted };
  return undefined;
}
