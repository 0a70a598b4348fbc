import type { LeaseId, LogIndex, Term, WaitingSteps } from "@quorate/common";
import { type LeaseEntry, LeaseError } from "@quorate/lease";
import type { Write } from "@quorate/mvcc";
import type { LeaseGrantRequest, LeaseRevokeRequest } from "@quorate/proto";
import type { LeaseWork } from "@quorate/proto/internal";
import { type ApplyContext, headerAt, type MemberState, type Outcome, reject } from "../state/replicated-state.js";
import { removeLeaseWrite, saveLeaseWrite, saveLease } from "../state/stored-leases.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { beginTransaction, write } from "./apply-kv.js";

const builder = new MessageBuilder();
const emptyBytes = new Uint8Array(0);

/** Grants a lease. The API layer has chosen the ID before proposing the entry. */
export function applyLeaseGrant(state: MemberState, request: LeaseGrantRequest, context: ApplyContext): Outcome {
  const lease = { id: request.ID as LeaseId, ttlSeconds: Number(request.TTL), grantedAt: context.index };
  return catchLeaseError(() => {
    const grant = () => state.lessor.grant(lease, context.nowMs);
    const granted = (context.trace && state.leaseSpans?.grant(context.trace, lease.id, grant)) ?? grant();
    const txn = beginTransaction(state, context);
    saveLease(txn, granted);
    const committed = txn.commit();
    builder
      .raw(headerAt(state, committed.revision, context.term))
      .int64(2, request.ID)
      .number(3, granted.ttlSeconds);
    return { kind: "done", response: builder.take(), committed, ttlSeconds: granted.ttlSeconds };
  });
}

/** Ends a lease and deletes its keys, in key order, at one revision. */
export function* applyLeaseRevoke(
  state: MemberState,
  request: LeaseRevokeRequest,
  context: ApplyContext,
): WaitingSteps<Outcome> {
  const id = request.ID as LeaseId;
  // `counts` has the number of keys that each write has changed. The first write deletes the lease's keys.
  const written = state.lessor.has(id) ? yield* write(state, revocationWrites(id), context) : undefined;
  return catchLeaseError(() => {
    revoke(state, id, written?.counts[0] ?? 0, context); // refuses a lease that is unknown
    const response = builder.raw(headerAt(state, state.mvcc.revision, context.term)).take();
    return { kind: "done", response, committed: written?.committed };
  });
}

/**
 * Applies the leader's periodic batch of lease expirations and checkpoints. Each expired lease gets its own revision,
 * as if it had been revoked alone. A checkpoint stores a remaining TTL, so that neither a restart nor a new leader
 * resets the lease to its full TTL.
 */
export function* applyLeaseWork(state: MemberState, work: LeaseWork, context: ApplyContext): WaitingSteps<Outcome> {
  const writes: Write[] = [];
  /** For each expired lease, the index in `writes` of the deletion of its keys. */
  const expiredWriteIndexes = new Map<LeaseId, number>();
  // The leader made the batch at an earlier state. Only the parts that still hold are applied.
  const { expired, checkpoints } = state.lessor.validWork(entryOf(work), context.term);
  // `revisionMax` is set by a point-in-time restore, which may stop in the middle of this entry.
  let revisionsLeft = (context.revisionMax ?? Number.POSITIVE_INFINITY) - state.mvcc.revision;
  for (const id of expired) {
    if (revisionsLeft <= 0) break;
    expiredWriteIndexes.set(id, writes.length);
    writes.push(...revocationWrites(id));
    if (context.revisionMax !== undefined && hasKeys(state, id)) revisionsLeft--;
  }
  for (const { id, remainingTtlSeconds } of checkpoints) {
    const record = expiredWriteIndexes.has(id) ? undefined : state.lessor.checkpoint(id, remainingTtlSeconds);
    if (record !== undefined) writes.push(saveLeaseWrite(record));
  }
  const { committed, counts } = yield* write(state, writes, context);
  for (const [id, at] of expiredWriteIndexes) revoke(state, id, counts[at] as number, context);
  return { kind: "done", response: emptyBytes, committed };
}

/** Converts the batch from its wire form. `seenIndex` is the leader's applied index when it made the batch. */
function entryOf({ expired, checkpoints, term, seenIndex }: LeaseWork): LeaseEntry {
  return {
    expired: expired as readonly bigint[] as readonly LeaseId[],
    checkpoints: checkpoints.map(({ ID, remainingTTL }) => ({
      id: ID as LeaseId,
      remainingTtlSeconds: Number(remainingTTL),
    })),
    term: Number(term) as Term,
    appliedIndex: Number(seenIndex) as LogIndex,
  };
}

/** True when any key is attached to a lease. */
export function hasKeys({ mvcc }: Pick<MemberState, "mvcc">, id: LeaseId): boolean {
  const [first] = mvcc.leasedKeys(id);
  return first !== undefined;
}

function revocationWrites(id: LeaseId): Write[] {
  return [{ kind: "delete-leased", lease: id }, removeLeaseWrite(id), { kind: "next-revision" }];
}

/** The lease leaves the table when its keys have left the store, so that clients see both at once. */
function revoke(
  { lessor, leaseSpans, operations }: MemberState,
  id: LeaseId,
  keyCount: number,
  { trace }: ApplyContext,
): void {
  // Counts the keys as deletes in etcd's metrics.
  operations.add(0, 0, keyCount);
  const end = () => lessor.revoke(id, keyCount);
  if (trace === undefined || leaseSpans === undefined) end();
  else leaseSpans.revoke(trace, id, end, keyCount);
}

function catchLeaseError(apply: () => Outcome): Outcome {
  try {
    return apply();
  } catch (error) {
    if (error instanceof LeaseError) return reject(error.fault);
    throw error;
  }
}
