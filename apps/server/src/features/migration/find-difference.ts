// Older etcd releases apply some requests differently from 3.7.1, mostly by skipping a permission or space check. Each
// such case is an `EtcdDifference`. These functions detect whether a request hits one in the current state, both to
// reject it before it is proposed and to imitate the older release if it is in the log anyway.
import type { Identity } from "@quorate/auth";
import { isGrantable } from "@quorate/auth/internal";
import { type LeaseId, runSteps } from "@quorate/common";
import { type EtcdDifference, etcdDifference } from "@quorate/common/internal";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { AlarmType, type InternalRaftRequest, type RequestOp, type TxnRequest } from "@quorate/proto";
import {
  type ErrorDetail,
  rejectionOf,
  checkDeletePermission,
  checkLeasePermission,
  findRevisionError,
  checkTxnPermission,
  hasKeys,
  type MemberState,
  planTxn,
  txnCost,
  type TxnPlan,
  type WaivedChecks,
} from "@quorate/state-machine";
import type { AlarmOrder } from "./alarm-history.js";

/** A difference that a request hits, and the error of the releases that reject the request. */
export type FoundDifference = Readonly<{ difference: EtcdDifference; fault: ErrorDetail }>;

/** What decides a request's effect, besides the replicated state. */
export type Circumstances = AlarmOrder &
  Readonly<{
    /** Whether the older releases' behaviour must be assumed for this difference. */
    isOlder(difference: EtcdDifference): boolean;
    /** The request is not logged yet, so keys and leases may change before it is applied. */
    isProposal?: boolean;
  }>;

type Case = Circumstances & Readonly<{ state: MemberState; identity: Identity | undefined }>;

const noSpace: ErrorDetail = { code: "server/no-space" };

/** Finds out whether etcd releases disagree about the effect of a request on the present state. */
export function findDifference(
  state: MemberState,
  request: InternalRaftRequest,
  circumstances: Circumstances,
): FoundDifference | undefined {
  const identity = identityOf(request);
  const given = { ...circumstances, state, identity };
  const { put, deleteRange, txn, compaction, leaseGrant, leaseRevoke } = request;
  if (
    state.alarms.isActive(AlarmType.CORRUPT) &&
    (put ?? deleteRange ?? txn ?? compaction ?? leaseGrant ?? leaseRevoke)
  ) {
    const fault: ErrorDetail = { code: "server/corrupt" };
    // With both alarms their order decides, which a member that has restarted does not know.
    return isFull(state) ? found(given, etcdDifference.clearedAlarm, fault) : afterClearedAlarm(given, fault);
  }
  if (txn !== undefined) return ofTxn(given, txn);
  if ((put ?? leaseGrant) !== undefined) return isFull(state) ? afterClearedAlarm(given, noSpace) : undefined;
  if (deleteRange !== undefined)
    return uncheckedDuringAlarm(given, checkDeletePermission(state, identity, deleteRange));
  if (leaseRevoke !== undefined) return ofRevoke(given, leaseRevoke.ID as LeaseId);
  return ofAuthChange(given, request);
}

/** The checks that the older releases skip for a request. The remaining checks may still reject it. */
export function findWaivedChecks(
  state: MemberState,
  request: InternalRaftRequest,
  circumstances: Circumstances,
): WaivedChecks {
  const { isOlder, isAlarmHalfCleared, isCorruptOverridden } = circumstances;
  const { put, leaseGrant, txn } = request;
  // Clearing either alarm puts those releases back into their normal mode, which checks permissions.
  const isCleared = isAlarmHalfCleared && isOlder(etcdDifference.clearedAlarm);
  // NOSPACE after CORRUPT replaces that mode, and allows whatever needs no space.
  const isOverridden = isCorruptOverridden && isOlder(etcdDifference.clearedAlarm);
  const needsSpace = (put ?? leaseGrant) !== undefined || (txn !== undefined && txnCost(txn) > 0);
  const isCapped = isOverridden || (isFull(state) && !isCleared && !state.alarms.isActive(AlarmType.CORRUPT));
  const isFree = txn !== undefined && isOlder(etcdDifference.nestedNoSpace) && hasOnlyNestedPuts(txn);
  const given = { ...circumstances, state, identity: identityOf(request) };
  // The member that serves the client does check the permission to read, and Quorate follows that member.
  const unchecked = txn && findUncheckedPermission(given, txn);
  return {
    alarms: isCleared || (isCapped && isFree) || (isOverridden && !needsSpace),
    permissions:
      skipsPermissions(state, circumstances) ||
      (unchecked !== undefined && unchecked !== etcdDifference.txnReadPermission),
    grantRange: isOlder(etcdDifference.invalidGrant),
  };
}

/** Whether an alarm has put the older releases into a mode that checks no permissions. */
function skipsPermissions(state: MemberState, { isOlder, isAlarmHalfCleared }: Circumstances): boolean {
  const isCleared = isAlarmHalfCleared && isOlder(etcdDifference.clearedAlarm);
  return hasAlarm(state) && !isCleared && isOlder(etcdDifference.noSpacePermission);
}

function identityOf({ header }: InternalRaftRequest): Identity | undefined {
  const { username: user = "", authRevision = 0n } = header ?? {};
  return authRevision === 0n ? undefined : ({ user, revision: Number(authRevision) } as Identity);
}

function ofTxn(given: Case, txn: TxnRequest): FoundDifference | undefined {
  const { state, identity } = given;
  const writes = (): boolean => (given.isProposal === true ? mayWrite(txn) : hasWrite(planOf(state, txn)));
  if (isFull(state) && txnCost(txn) > 0) {
    const nested = hasOnlyNestedPuts(txn) ? found(given, etcdDifference.nestedNoSpace, noSpace) : undefined;
    const difference = nested ?? afterClearedAlarm(given, noSpace);
    return difference && writes() ? difference : undefined;
  }
  const fault = state.auth.isEnabled ? checkTxnPermission(state, identity, txn) : undefined;
  if (fault !== undefined) {
    // The permission for a lease depends on its keys, which may change before a proposal is applied.
    const judged = given.isProposal === true ? mapOperations(txn, withoutPutOptions) : txn;
    const unchecked = findUncheckedPermission(given, judged);
    const difference = uncheckedDuringAlarm(given, fault) ?? (unchecked && { difference: unchecked, fault });
    return difference && writes() ? difference : undefined;
  }
  if (!given.isOlder(etcdDifference.txnRevision)) return undefined;
  if (revisionFaultOf(state, [...txn.success, ...txn.failure]) === undefined) return undefined;
  const plan = planOf(state, txn);
  const taken = hasWrite(plan) ? revisionFaultOf(state, plan.succeeded ? txn.success : txn.failure) : undefined;
  return found(given, etcdDifference.txnRevision, taken);
}

/**
 * Finds the difference that lets an older release permit the transaction, by removing in turn the parts that it does
 * not check.
 */
function findUncheckedPermission(given: Case, txn: TxnRequest): EtcdDifference | undefined {
  let checked = txn;
  for (const [difference, strip] of [
    [etcdDifference.nestedPermission, withoutNested],
    [etcdDifference.txnPutPermission, withoutPutOptions],
    [etcdDifference.txnReadPermission, withoutRange],
  ] as const) {
    if (!given.isOlder(difference)) continue;
    checked = mapOperations(checked, strip);
    if (checkTxnPermission(given.state, given.identity, checked) === undefined) return difference;
  }
  return undefined;
}

function ofRevoke(given: Case, lease: LeaseId): FoundDifference | undefined {
  const { state, identity } = given;
  const fault = checkLeasePermission(state, identity, lease);
  if (fault !== undefined) return uncheckedDuringAlarm(given, fault);
  const isOld = state.auth.isEnabled && identity !== undefined && identity.revision < state.auth.revision;
  if (!isOld || !hasKeys(state, lease)) return undefined;
  if (isFull(state) && given.isOlder(etcdDifference.noSpacePermission)) return undefined;
  return found(given, etcdDifference.rootRevoke, { code: "auth/old-revision" });
}

function ofAuthChange(given: Case, request: InternalRaftRequest): FoundDifference | undefined {
  const { auth } = given.state;
  const { authRoleGrantPermission: grant } = request;
  const change =
    grant ??
    request.authDisable ??
    request.authUserAdd ??
    request.authUserDelete ??
    request.authUserChangePassword ??
    request.authUserGrantRole ??
    request.authUserRevokeRole ??
    request.authRoleAdd ??
    request.authRoleDelete ??
    request.authRoleRevokePermission;
  if (change === undefined) return undefined;
  const fault = rejectionOf(auth.authorizeAdmin(given.identity));
  if (fault !== undefined) return uncheckedDuringAlarm(given, fault);
  if (grant?.perm === undefined || auth.role(grant.name) === undefined) return undefined;
  if (isGrantable(keyRangeFromWire(grant.perm.key, grant.perm.rangeEnd))) return undefined;
  return found(given, etcdDifference.invalidGrant, { code: "auth/invalid-range" });
}

/** The first range among these operations that names a compacted or future revision. */
export function revisionFaultOf({ mvcc }: MemberState, operations: readonly RequestOp[]): ErrorDetail | undefined {
  for (const { request } of operations) {
    const fault = request?.kind === "requestRange" ? findRevisionError(mvcc, request.value) : undefined;
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function uncheckedDuringAlarm(given: Case, fault: ErrorDetail | undefined): FoundDifference | undefined {
  return hasAlarm(given.state) ? found(given, etcdDifference.noSpacePermission, fault) : undefined;
}

function afterClearedAlarm(given: Case, fault: ErrorDetail): FoundDifference | undefined {
  return given.isAlarmHalfCleared ? found(given, etcdDifference.clearedAlarm, fault) : undefined;
}

function found(given: Case, difference: EtcdDifference, fault: ErrorDetail | undefined): FoundDifference | undefined {
  return fault !== undefined && given.isOlder(difference) ? { difference, fault } : undefined;
}

const isFull = ({ alarms }: MemberState): boolean => alarms.isActive(AlarmType.NOSPACE);

const hasAlarm = (state: MemberState): boolean => isFull(state) || state.alarms.isActive(AlarmType.CORRUPT);

const hasOnlyNestedPuts = (txn: TxnRequest): boolean => txnCost(mapOperations(txn, withoutNested)) === 0;

function planOf({ mvcc }: MemberState, txn: TxnRequest): TxnPlan {
  const snapshot = mvcc.openSnapshot();
  try {
    return runSteps(planTxn(txn, snapshot));
  } finally {
    snapshot.close();
  }
}

function hasWrite({ steps }: TxnPlan): boolean {
  return steps.some(({ operation: { request }, nested }) =>
    nested === undefined ? request?.kind === "requestPut" || request?.kind === "requestDeleteRange" : hasWrite(nested),
  );
}

/** Whether any branch writes, at any depth. */
function mayWrite({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(({ request }) =>
    request?.kind === "requestTxn" ? mayWrite(request.value) : request?.kind !== "requestRange",
  );
}

function mapOperations(txn: TxnRequest, map: (operation: RequestOp) => RequestOp[]): TxnRequest {
  return { compare: txn.compare, success: txn.success.flatMap(map), failure: txn.failure.flatMap(map) };
}

const withoutNested = (operation: RequestOp): RequestOp[] =>
  operation.request?.kind === "requestTxn" ? [] : [operation];

const withoutRange = (operation: RequestOp): RequestOp[] =>
  operation.request?.kind === "requestRange" ? [] : [operation];

function withoutPutOptions({ request }: RequestOp): RequestOp[] {
  if (request?.kind !== "requestPut") return [{ request }];
  return [{ request: { kind: "requestPut", value: { ...request.value, prevKv: false, lease: 0n } } }];
}
