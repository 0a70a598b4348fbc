import type { LeaseId } from "@quorate/common";
import { translateV2Request } from "@quorate/datadir/internal";
import {
  type LeaseCheckpointRequest,
  MembershippbClusterMemberAttrSetRequest as ClusterMemberAttrSetRequest,
  MigrationFinishResponse,
} from "@quorate/proto";
import type { MigrationFinish } from "@quorate/proto/internal";
import { type ApplyContext, headerAt, type MemberState, type Outcome, reject } from "../state/replicated-state.js";
import { saveLease } from "../state/stored-leases.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { applyClusterVersion, applyMemberAttributes } from "./apply-cluster.js";
import { beginTransaction } from "./apply-kv.js";

const emptyBytes = new Uint8Array(0);

/** Applies a request of etcd's v2 API. Only member attributes and the cluster version have an effect. */
export function applyV2Request(state: MemberState, data: Uint8Array, context: ApplyContext): Outcome {
  const request = translateV2Request(data);
  const { clusterVersionSet, clusterMemberAttrSet } = typeof request === "object" ? request : {};
  if (clusterVersionSet !== undefined) return applyClusterVersion(state, clusterVersionSet, context);
  if (clusterMemberAttrSet === undefined) return applyNothing(state, context);
  return applyMemberAttributes(state, ClusterMemberAttrSetRequest.create(clusterMemberAttrSet), context);
}

/** Applies an entry of etcd's that changes no state. */
export function applyNothing(state: MemberState, context: ApplyContext): Outcome {
  return { kind: "done", response: emptyBytes, committed: beginTransaction(state, context).commit() };
}

/** Stores the remaining TTLs of leases, as etcd writes them. Unknown leases are skipped, and 0 clears. */
export function applyLeaseCheckpoint(
  state: MemberState,
  { checkpoints }: LeaseCheckpointRequest,
  context: ApplyContext,
): Outcome {
  const txn = beginTransaction(state, context);
  for (const { ID, remainingTTL } of checkpoints) {
    const record = state.lessor.checkpoint(ID as LeaseId, Number(remainingTTL));
    if (record !== undefined) saveLease(txn, record);
  }
  return { kind: "done", response: emptyBytes, committed: txn.commit() };
}

/**
 * Ends the migration, the period in which etcd may be a member, unless a member was added after the proposer found all
 * to be Quorate.
 */
export function applyMigrationFinish(state: MemberState, { members }: MigrationFinish, context: ApplyContext): Outcome {
  const { compatibility, membership } = state;
  const alreadyFinished = compatibility.isFinished;
  const added = membership.list().find(({ id }) => !members.includes(id));
  if (added !== undefined && !alreadyFinished) {
    return reject({ code: "server/migration-not-ready", reason: `member ${added.id.toString(16)} was just added` });
  }
  const txn = beginTransaction(state, context);
  compatibility.finish(txn);
  const committed = txn.commit();
  const response = new MessageBuilder().raw(headerAt(state, committed.revision, context.term));
  return {
    kind: "done",
    response: response.raw(MigrationFinishResponse.encode({ alreadyFinished })).take(),
    committed,
  };
}
