import type { LeaseId, LogIndex } from "@quorate/common";
import { LeaseError } from "@quorate/lease";
import type { WriteTransaction } from "@quorate/mvcc";
import type { LeaseGrantRequest, LeaseRevokeRequest, LeaseWork } from "@quorate/proto";
import { type ApplyContext, headerAt, type MemberState, type Outcome, refuse } from "../state/replicated-state.js";
import { saveLease, removeStoredLease } from "../state/stored-leases.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { beginTransaction } from "./apply-kv.js";

const builder = new MessageBuilder();
const nothing = new Uint8Array(0);

/** Grants a lease. The front has chosen the id. */
export function applyLeaseGrant(state: MemberState, request: LeaseGrantRequest, context: ApplyContext): Outcome {
  const lease = { id: request.ID as LeaseId, ttlSeconds: Number(request.TTL), grantedAt: context.index };
  return refusable(() => {
    const grant = () => state.lessor.grant(lease, context.nowMs);
    const granted = (context.trace && state.leaseSpans?.grant(context.trace, lease.id, grant)) ?? grant();
    const txn = beginTransaction(state, context);
    saveLease(txn, granted);
    const committed = txn.commit();
    builder
      .raw(headerAt(state, committed.revision, context.term))
      .wide(2, request.ID)
      .number(3, granted.ttlSeconds);
    return { kind: "done", reply: builder.take(), committed, ttlSeconds: granted.ttlSeconds };
  });
}

/** Ends a lease and deletes its keys, in key order, at one revision. */
export function applyLeaseRevoke(state: MemberState, request: LeaseRevokeRequest, context: ApplyContext): Outcome {
  const id = request.ID as LeaseId;
  return refusable(() => {
    const { keys } = revoke(state, id, context);
    const txn = beginTransaction(state, context);
    deleteLease(txn, id, keys);
    const committed = txn.commit();
    return { kind: "done", reply: builder.raw(headerAt(state, committed.revision, context.term)).take(), committed };
  });
}

/**
 * Carries out what a leader's clock asks for: ends many overdue leases by one entry, each at a
 * revision of its own as if it had been revoked alone, and writes down how long others still have,
 * so that neither a restart nor a new leader gives them their whole time again.
 *
 * An entry of an earlier leader has no effect: the leader since has promised its leases more time.
 * Nor has it any on a lease that was revoked and granted anew after the leader looked. Both are the
 * same on every member.
 */
export function applyLeaseWork(state: MemberState, work: LeaseWork, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  if (Number(work.term) === context.term) {
    const seen = Number(work.seenIndex) as LogIndex;
    for (const ID of work.expired) {
      if (context.revisionMax !== undefined && txn.revision > context.revisionMax) break;
      const id = ID as LeaseId;
      if (state.lessor.isStale(id, seen)) continue;
      const { keys } = revoke(state, id, context);
      deleteLease(txn, id, keys);
      if (keys.length > 0) txn.nextRevision();
    }
    for (const { ID, remainingTTL } of work.checkpoints) {
      const id = ID as LeaseId;
      if (state.lessor.isStale(id, seen)) continue;
      const record = state.lessor.checkpoint(id, remainingTTL === 0n ? undefined : Number(remainingTTL));
      if (record !== undefined) saveLease(txn, record);
    }
  }
  const committed = txn.commit();
  return { kind: "done", reply: nothing, committed };
}

function revoke({ lessor, leaseSpans }: MemberState, id: LeaseId, { trace }: ApplyContext) {
  return (trace && leaseSpans?.revoke(trace, id, () => lessor.revoke(id))) ?? lessor.revoke(id);
}

function refusable(apply: () => Outcome): Outcome {
  try {
    return apply();
  } catch (error) {
    if (error instanceof LeaseError) return refuse(error.fault);
    throw error;
  }
}

function deleteLease(txn: WriteTransaction, id: LeaseId, keys: readonly Uint8Array[]): void {
  for (const key of keys) txn.deleteRange({ kind: "key", key }, { wantPrevious: false });
  removeStoredLease(txn, id);
}
