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
  type Fault,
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
export type FoundDifference = Readonly<{ difference: EtcdDifference; fault: Fault }>;

/** What decides a request's effect, besides the replicated state. */
export type ApplyConditions = AlarmOrder &
  Readonly<{
    /** Whether the older releases' behaviour must be assumed for this difference. */
    usesOlderBehavior(difference: EtcdDifference): boolean;
    /** The request is not logged yet, so keys and leases may change before it is applied. */
    isProposal?: boolean;
  }>;

type RequestContext = ApplyConditions & Readonly<{ state: MemberState; identity: Identity | undefined }>;

const noSpace: Fault = { code: "server/no-space" };

/** Finds out whether etcd releases disagree about the effect of a request on the present state. */
export function findDifference(
  state: MemberState,
  request: InternalRaftRequest,
  conditions: ApplyConditions,
): FoundDifference | undefined {
  const identity = identityOf(request);
  const context = { ...conditions, state, identity };
  const { put, deleteRange, txn, compaction, leaseGrant, leaseRevoke } = request;
  if (
    state.alarms.isActive(AlarmType.CORRUPT) &&
    (put ?? deleteRange ?? txn ?? compaction ?? leaseGrant ?? leaseRevoke)
  ) {
    const fault: Fault = { code: "server/corrupt" };
    // With both alarms their order decides, which a member that has restarted does not know.
    return hasNoSpaceAlarm(state)
      ? differenceIfOlder(context, etcdDifference.clearedAlarm, fault)
      : afterClearedAlarm(context, fault);
  }
  if (txn !== undefined) return findTxnDifference(context, txn);
  if ((put ?? leaseGrant) !== undefined)
    return hasNoSpaceAlarm(state) ? afterClearedAlarm(context, noSpace) : undefined;
  if (deleteRange !== undefined)
    return uncheckedDuringAlarm(context, checkDeletePermission(state, identity, deleteRange));
  if (leaseRevoke !== undefined) return findRevokeDifference(context, leaseRevoke.ID as LeaseId);
  return findAuthChangeDifference(context, request);
}

/** The checks that the older releases skip for a request. The remaining checks may still reject it. */
export function findWaivedChecks(
  state: MemberState,
  request: InternalRaftRequest,
  conditions: ApplyConditions,
): WaivedChecks {
  const { usesOlderBehavior, isAlarmHalfCleared, isCorruptOverridden } = conditions;
  const { put, leaseGrant, txn } = request;
  // Clearing either alarm puts those releases back into their normal mode, which checks permissions.
  const isCleared = isAlarmHalfCleared && usesOlderBehavior(etcdDifference.clearedAlarm);
  // NOSPACE after CORRUPT replaces that mode, and allows whatever needs no space.
  const isOverridden = isCorruptOverridden && usesOlderBehavior(etcdDifference.clearedAlarm);
  const needsSpace = (put ?? leaseGrant) !== undefined || (txn !== undefined && txnCost(txn) > 0);
  const isInNoSpaceMode =
    isOverridden || (hasNoSpaceAlarm(state) && !isCleared && !state.alarms.isActive(AlarmType.CORRUPT));
  const evadesSpaceCheck =
    txn !== undefined && usesOlderBehavior(etcdDifference.nestedNoSpace) && hasOnlyNestedPuts(txn);
  const context = { ...conditions, state, identity: identityOf(request) };
  // The member that serves the client does check the permission to read, and Quorate follows that member.
  const unchecked = txn && findUncheckedPermission(context, txn);
  return {
    alarms: isCleared || (isInNoSpaceMode && evadesSpaceCheck) || (isOverridden && !needsSpace),
    permissions:
      skipsPermissions(state, conditions) ||
      (unchecked !== undefined && unchecked !== etcdDifference.txnReadPermission),
    grantRange: usesOlderBehavior(etcdDifference.invalidGrant),
  };
}

/** Whether an alarm has put the older releases into a mode that checks no permissions. */
function skipsPermissions(state: MemberState, { usesOlderBehavior, isAlarmHalfCleared }: ApplyConditions): boolean {
  const isCleared = isAlarmHalfCleared && usesOlderBehavior(etcdDifference.clearedAlarm);
  return hasAlarm(state) && !isCleared && usesOlderBehavior(etcdDifference.noSpacePermission);
}

function identityOf({ header }: InternalRaftRequest): Identity | undefined {
  const { username: user = "", authRevision = 0n } = header ?? {};
  return authRevision === 0n ? undefined : ({ user, revision: Number(authRevision) } as Identity);
}

function findTxnDifference(context: RequestContext, txn: TxnRequest): FoundDifference | undefined {
  const { state, identity } = context;
  const writes = (): boolean => (context.isProposal === true ? mayWrite(txn) : hasWrite(planOf(state, txn)));
  if (hasNoSpaceAlarm(state) && txnCost(txn) > 0) {
    const nested = hasOnlyNestedPuts(txn)
      ? differenceIfOlder(context, etcdDifference.nestedNoSpace, noSpace)
      : undefined;
    const difference = nested ?? afterClearedAlarm(context, noSpace);
    return difference && writes() ? difference : undefined;
  }
  const fault = state.auth.isEnabled ? checkTxnPermission(state, identity, txn) : undefined;
  if (fault !== undefined) {
    // The permission for a lease depends on its keys, which may change before a proposal is applied.
    const checkedTxn = context.isProposal === true ? mapOperations(txn, withoutPutOptions) : txn;
    const unchecked = findUncheckedPermission(context, checkedTxn);
    const difference = uncheckedDuringAlarm(context, fault) ?? (unchecked && { difference: unchecked, fault });
    return difference && writes() ? difference : undefined;
  }
  if (!context.usesOlderBehavior(etcdDifference.txnRevision)) return undefined;
  if (findRangeRevisionError(state, [...txn.success, ...txn.failure]) === undefined) return undefined;
  const plan = planOf(state, txn);
  // The error of a range in the branch that the transaction takes, if that branch also writes.
  const taken = hasWrite(plan) ? findRangeRevisionError(state, plan.succeeded ? txn.success : txn.failure) : undefined;
  return differenceIfOlder(context, etcdDifference.txnRevision, taken);
}

/**
 * Finds the difference that lets an older release permit the transaction, by removing in turn the parts that it does
 * not check.
 */
function findUncheckedPermission(context: RequestContext, txn: TxnRequest): EtcdDifference | undefined {
  let checked = txn;
  for (const [difference, strip] of [
    [etcdDifference.nestedPermission, withoutNested],
    [etcdDifference.txnPutPermission, withoutPutOptions],
    [etcdDifference.txnReadPermission, withoutRange],
  ] as const) {
    if (!context.usesOlderBehavior(difference)) continue;
    checked = mapOperations(checked, strip);
    if (checkTxnPermission(context.state, context.identity, checked) === undefined) return difference;
  }
  return undefined;
}

function findRevokeDifference(context: RequestContext, lease: LeaseId): FoundDifference | undefined {
  const { state, identity } = context;
  const fault = checkLeasePermission(state, identity, lease);
  if (fault !== undefined) return uncheckedDuringAlarm(context, fault);
  const isOld = state.auth.isEnabled && identity !== undefined && identity.revision < state.auth.revision;
  if (!isOld || !hasKeys(state, lease)) return undefined;
  if (hasNoSpaceAlarm(state) && context.usesOlderBehavior(etcdDifference.noSpacePermission)) return undefined;
  return differenceIfOlder(context, etcdDifference.rootRevoke, { code: "auth/old-revision" });
}

function findAuthChangeDifference(context: RequestContext, request: InternalRaftRequest): FoundDifference | undefined {
  const { auth } = context.state;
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
  const fault = rejectionOf(auth.authorizeAdmin(context.identity));
  if (fault !== undefined) return uncheckedDuringAlarm(context, fault);
  if (grant?.perm === undefined || auth.role(grant.name) === undefined) return undefined;
  if (isGrantable(keyRangeFromWire(grant.perm.key, grant.perm.rangeEnd))) return undefined;
  return differenceIfOlder(context, etcdDifference.invalidGrant, { code: "auth/invalid-range" });
}

/** The first range among these operations that names a compacted or future revision. */
export function findRangeRevisionError({ mvcc }: MemberState, operations: readonly RequestOp[]): Fault | undefined {
  for (const { request } of operations) {
    const fault = request?.kind === "requestRange" ? findRevisionError(mvcc, request.value) : undefined;
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/** The difference if a request is denied during an alarm, in which the older releases check no permissions. */
function uncheckedDuringAlarm(context: RequestContext, fault: Fault | undefined): FoundDifference | undefined {
  return hasAlarm(context.state) ? differenceIfOlder(context, etcdDifference.noSpacePermission, fault) : undefined;
}

/** The difference if one of two alarms has been cleared, after which the older releases ignore the other too. */
function afterClearedAlarm(context: RequestContext, fault: Fault): FoundDifference | undefined {
  return context.isAlarmHalfCleared ? differenceIfOlder(context, etcdDifference.clearedAlarm, fault) : undefined;
}

function differenceIfOlder(
  context: RequestContext,
  difference: EtcdDifference,
  fault: Fault | undefined,
): FoundDifference | undefined {
  return fault !== undefined && context.usesOlderBehavior(difference) ? { difference, fault } : undefined;
}

const hasNoSpaceAlarm = ({ alarms }: MemberState): boolean => alarms.isActive(AlarmType.NOSPACE);

const hasAlarm = (state: MemberState): boolean => hasNoSpaceAlarm(state) || state.alarms.isActive(AlarmType.CORRUPT);

const hasOnlyNestedPuts = (txn: TxnRequest): boolean => txnCost(mapOperations(txn, withoutNested)) === 0;

/** The branches and operations that the transaction would execute in the present state. */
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
