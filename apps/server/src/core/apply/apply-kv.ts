import type { LeaseId, Revision } from "@quorate/common";
import { keyRangeFromWire, MvccError, type WriteTransaction } from "@quorate/mvcc";
import type { CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest } from "@quorate/proto";
import { type ApplyContext, headerAt, type MemberState, type Outcome, refuse } from "../state/replicated-state.js";
import { clampedRevision, requestedLease } from "../wire/from-wire.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { LeaseAttachments } from "./lease-attachments.js";
import { answerBytesMax, executePlan, tooLargeFault } from "./txn-execute.js";
import { planTxn } from "./txn-plan.js";
import { findPlanFault, findPutFault } from "./txn-validate.js";

const builder = new MessageBuilder();
const nothing = new Uint8Array(0);

/** Puts one key. */
export function applyPut(state: MemberState, request: PutRequest, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  const fault = findPutFault(state, txn, request);
  if (fault !== undefined) {
    txn.abort();
    return refuse(fault);
  }
  const lease: LeaseId | undefined | "keep" = request.ignoreLease ? "keep" : requestedLease(request.lease);
  const put = txn.put({ key: request.key, value: request.ignoreValue ? "keep" : request.value, lease });
  const previous = request.prevKv && context.isAwaited ? put.previous : undefined; // read only when asked for, and only before the commit
  const committed = txn.commit();
  if (lease !== "keep" && (lease !== undefined || put.previousLease !== undefined)) {
    const attachments = new LeaseAttachments();
    attachments.moved(request.key, put.previousLease, lease);
    attachments.carryOut(state.lessor);
  }
  const header = headerAt(state, committed.revision, context.term);
  // Without a previous value the answer is the header alone. Its bytes are never written to again,
  // so they can be shared.
  const reply = previous === undefined ? header : builder.raw(header).bytes(2, previous).take();
  return { kind: "done", reply, committed };
}

/** Deletes the keys of a range. */
export function applyDeleteRange(state: MemberState, request: DeleteRangeRequest, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  const range = keyRangeFromWire(request.key, request.rangeEnd);
  const wantPrevious = request.prevKv && context.isAwaited;
  const previousBytesMax = state.txnBytesMax ?? answerBytesMax;
  const result = txn.deleteRange(range, { wantPrevious, previousBytesMax });
  const committed = txn.commit();
  const attachments = new LeaseAttachments();
  attachments.deleted(result.leases);
  attachments.carryOut(state.lessor);
  let bytes = 0;
  for (const record of result.previous) bytes += record.length;
  if (bytes >= previousBytesMax) {
    return { kind: "done", reply: nothing, committed, unanswerable: tooLargeFault(state) };
  }
  builder.raw(headerAt(state, committed.revision, context.term)).number(2, result.deleted);
  for (const record of result.previous) builder.bytes(3, record);
  return { kind: "done", reply: builder.take(), committed };
}

/** Runs a transaction: chooses its branches, checks them whole, and only then writes. */
export function applyTxn(state: MemberState, request: TxnRequest, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  const plan = planTxn(request, txn);
  const fault = findPlanFault(state, txn, plan);
  const executed = fault === undefined ? executePlan(state, txn, plan, context) : { fault };
  if (executed.fault !== undefined) {
    txn.abort();
    return refuse(executed.fault);
  }
  const committed = txn.commit();
  executed.attachments.carryOut(state.lessor);
  if (executed.body === undefined) {
    return { kind: "done", reply: nothing, committed, unanswerable: tooLargeFault(state) };
  }
  builder.raw(headerAt(state, committed.revision, context.term)).raw(executed.body);
  return { kind: "done", reply: builder.take(), committed };
}

/** Forgets the values that were superseded up to a revision. Their space is freed later. */
export function applyCompaction(state: MemberState, request: CompactionRequest, context: ApplyContext): Outcome {
  const requested = clampedRevision(request.revision);
  const compacted = state.mvcc.compactedRevision ?? (0 as Revision);
  if (requested < 0) return refuse({ code: "mvcc/compacted", requested, compacted });
  const txn = beginTransaction(state, context);
  try {
    txn.compact(requested);
  } catch (error) {
    txn.abort();
    if (error instanceof MvccError) return refuse(error.fault);
    throw error;
  }
  const committed = txn.commit();
  return { kind: "done", reply: builder.raw(headerAt(state, committed.revision, context.term)).take(), committed };
}

/** Begins the writes of an entry. The flush that brings them to disk links to the entry's trace. */
export function beginTransaction(state: MemberState, context: ApplyContext): WriteTransaction {
  return state.mvcc.begin({ index: context.index, term: context.term }, context.trace);
}
