import { AssertionError, type LeaseId, type WaitingSteps } from "@quorate/common";
import {
  AlarmRequest,
  AlarmType,
  CompactionRequest,
  DeleteRangeRequest,
  LeaseCheckpointRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  MembershippbClusterMemberAttrSetRequest as ClusterMemberAttrSetRequest,
  MembershippbClusterVersionSetRequest as ClusterVersionSetRequest,
  MembershippbDowngradeInfoSetRequest as DowngradeInfoSetRequest,
  PutRequest,
  TxnRequest,
} from "@quorate/proto";
import { LeaseWork, MigrationFinish, NamedValueChanges } from "@quorate/proto/internal";
import {
  checkDeletePermission,
  checkLeasePermission,
  checkPutPermission,
  checkTxnPermission,
} from "../checks/key-access.js";
import { checkPermission } from "../checks/traced-check.js";
import { txnCost } from "../state/quota.js";
import { type ApplyContext, type KvOutcome, type MemberState, reject } from "../state/replicated-state.js";
import { EntryField, type EntryView } from "../wire/entry-codec.js";
import { loggedDepthMax } from "../wire/normalize-message.js";
import { applyAuth, isAuthField } from "./apply-auth.js";
import {
  applyAlarm,
  applyClusterVersion,
  applyDowngrade,
  applyMemberAttributes,
  applyNamedValues,
} from "./apply-cluster.js";
import { applyLeaseCheckpoint, applyMigrationFinish, applyNothing, applyV2Request } from "./apply-etcd-entries.js";
import { applyCompaction, applyDeleteRange, applyPut, applyTxn } from "./apply-kv.js";
import { applyLeaseGrant, applyLeaseRevoke, applyLeaseWork } from "./apply-lease.js";

/** Requests that a corrupt cluster refuses. Alarms, membership and checkpoints go on. */
const rejectedWhenCorrupt: ReadonlySet<number> = new Set([
  EntryField.put,
  EntryField.deleteRange,
  EntryField.txn,
  EntryField.compaction,
  EntryField.leaseGrant,
  EntryField.leaseRevoke,
]);

/**
 * Applies one request from the log. The response and the state change are the same on every member. Alarms are checked
 * first, as in etcd. A request that may touch any number of keys returns a generator, which yields between slices of
 * work.
 * @throws AssertionError for an unknown request, because skipping it would let members diverge.
 */
export function applyRequest(
  state: MemberState,
  data: Uint8Array,
  view: EntryView,
  context: ApplyContext,
): KvOutcome | WaitingSteps<KvOutcome> {
  // During a migration from etcd, `waived` names the checks that the older etcd members skip for this entry.
  const checksAlarms = context.waived?.alarms !== true;
  if (checksAlarms && rejectedWhenCorrupt.has(view.field) && state.alarms.isActive(AlarmType.CORRUPT)) {
    return reject({ code: "server/corrupt" });
  }
  const hasSpace = !checksAlarms || !state.alarms.isActive(AlarmType.NOSPACE);
  // `view` locates the request within the entry's `data`, and its `field` is the kind of request.
  const { start, end } = view;
  const checksPermissions = state.auth.isEnabled && context.waived?.permissions !== true;
  switch (view.field) {
    case EntryField.put: {
      if (!hasSpace) return reject({ code: "server/no-space" });
      const request = PutRequest.decode(data, start, end);
      const fault = checksPermissions ? checkPermission(state, context, checkPutPermission, request) : undefined;
      return fault === undefined ? applyPut(state, request, context) : reject(fault);
    }
    case EntryField.deleteRange: {
      const request = DeleteRangeRequest.decode(data, start, end);
      const fault = checksPermissions ? checkPermission(state, context, checkDeletePermission, request) : undefined;
      return fault === undefined ? applyDeleteRange(state, request, context) : reject(fault);
    }
    case EntryField.txn: {
      const request = TxnRequest.decode(data, start, end, undefined, loggedDepthMax);
      if (!hasSpace && txnCost(request) > 0) return reject({ code: "server/no-space" });
      const fault = checksPermissions ? checkPermission(state, context, checkTxnPermission, request) : undefined;
      return fault === undefined ? applyTxn(state, request, context) : reject(fault);
    }
    case EntryField.compaction:
      return applyCompaction(state, CompactionRequest.decode(data, start, end), context);
    case EntryField.leaseGrant:
      if (!hasSpace) return reject({ code: "server/no-space" });
      return applyLeaseGrant(state, LeaseGrantRequest.decode(data, start, end), context);
    case EntryField.leaseRevoke: {
      const request = LeaseRevokeRequest.decode(data, start, end);
      const fault = checksPermissions
        ? checkPermission(state, context, checkLeasePermission, request.ID as LeaseId)
        : undefined;
      return fault === undefined ? applyLeaseRevoke(state, request, context) : reject(fault);
    }
    case EntryField.leaseWork:
      return applyLeaseWork(state, LeaseWork.decode(data, start, end), context);
    case EntryField.alarm:
      return applyAlarm(state, AlarmRequest.decode(data, start, end), context);
    case EntryField.clusterMemberAttrSet:
      return applyMemberAttributes(state, ClusterMemberAttrSetRequest.decode(data, start, end), context);
    case EntryField.clusterVersionSet:
      return applyClusterVersion(state, ClusterVersionSetRequest.decode(data, start, end), context);
    case EntryField.downgradeInfoSet:
      return applyDowngrade(state, DowngradeInfoSetRequest.decode(data, start, end), context);
    case EntryField.leaseCheckpoint:
      return applyLeaseCheckpoint(state, LeaseCheckpointRequest.decode(data, start, end), context);
    case EntryField.v2:
      return applyV2Request(state, data, context);
    case EntryField.range:
      return applyNothing(state, context);
    case EntryField.namedValues:
      return applyNamedValues(state, NamedValueChanges.decode(data, start, end), context);
    case EntryField.migrationFinish:
      return applyMigrationFinish(state, MigrationFinish.decode(data, start, end), context);
    default:
      if (isAuthField(view.field)) return applyAuth(state, data, view, context);
      throw new AssertionError(
        `broken invariant: every entry is known (field ${view.field} at index ${context.index})`,
      );
  }
}
