import { compareBytes } from "@quorate/common";
import { etcdDifference } from "@quorate/common/internal";
import { whyFatalToEtcd } from "@quorate/datadir";
import { parseUrls } from "@quorate/datadir/internal";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  InternalRaftRequest,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import {
  type Fault,
  loggedDepthMax,
  type MemberRequest,
  type MemberState,
  neverOutdatedAuthRevision,
} from "@quorate/state-machine";
import type { AlarmOrder } from "./alarm-history.js";
import { type ApplyConditions, findDifference, findRangeRevisionError } from "./find-difference.js";

const unsupported = (reason: string): Fault => ({ code: "server/migrating", reason });

/**
 * While a cluster migrates from etcd, keeps a client's request out of the log if it would crash an etcd member, or if
 * an etcd release of the cluster's version would apply it differently.
 * @returns the entry to propose. It is encoded again, since etcd's decoders reject or merge some
 *   encodings that Quorate's accept.
 */
export function screenEntry(
  state: MemberState,
  entry: Uint8Array,
  alarmOrder: AlarmOrder,
): Readonly<{ entry: Uint8Array } | { fault: Fault }> {
  const { compatibility, auth } = state;
  const request = InternalRaftRequest.decode(entry, 0, entry.length, undefined, loggedDepthMax);
  const usesOlderBehavior: ApplyConditions["usesOlderBehavior"] = (difference) =>
    compatibility.mayHaveOlderBehaviour(difference);
  const fault =
    findDifference(state, request, { ...alarmOrder, usesOlderBehavior, isProposal: true })?.fault ??
    findUnsafe(state, request);
  if (fault !== undefined) return { fault };
  const { header } = request;
  const isCurrent = header !== undefined && header.authRevision >= auth.revision;
  // An auth revision that is never outdated makes all releases apply the entry alike, even after an auth change.
  const ignoresAuthRevision = isCurrent && dependsOnAuthRevision(state, request);
  const adjusted = ignoresAuthRevision
    ? { ...request, header: { ...header, authRevision: BigInt(neverOutdatedAuthRevision) } }
    : request;
  const encoded = InternalRaftRequest.encode(adjusted);
  const fatal = whyFatalToEtcd(encoded, compatibility.etcdMinor ?? 4);
  return fatal === undefined ? { entry: encoded } : { fault: unsupported(fatal) };
}

/** @returns the error with which a membership change must be rejected during a migration, if any. */
export function screenMemberRequest(state: MemberState, request: MemberRequest): Fault | undefined {
  const { membership, compatibility } = state;
  // Each etcd member judges a second learner by its own flag, which is not known here.
  if (request.kind === "add" && request.isLearner && membership.list().some(({ isLearner }) => isLearner)) {
    return { code: "server/too-many-learners" };
  }
  if (request.kind !== "update") return undefined;
  // etcd does not trim what it finds in the log.
  const isPadded = request.peerURLs.some((url) => /\s/.test(url));
  if (isPadded || !("urls" in parseUrls(request.peerURLs))) return { code: "server/bad-member-urls" };
  if (
    membership.get(request.id)?.isLearner === true &&
    compatibility.mayHaveOlderBehaviour(etcdDifference.learnerUpdate)
  ) {
    return unsupported("changing a learner's peer URLs; remove the learner and add it again");
  }
  return undefined;
}

/** Whether etcd releases would disagree about the request if an auth change were applied before it. */
function dependsOnAuthRevision({ compatibility }: MemberState, { leaseRevoke, txn }: InternalRaftRequest): boolean {
  if (leaseRevoke !== undefined) return compatibility.mayHaveOlderBehaviour(etcdDifference.rootRevoke);
  if (txn === undefined || txn.compare.length > 0) return false;
  const kinds = [...txn.success, ...txn.failure].map(({ request }) => request?.kind);
  return kinds.includes("requestTxn") && compatibility.mayHaveOlderBehaviour(etcdDifference.nestedPermission);
}

/** Requests that are unsafe in some state, which may be reached before the entry is applied. */
function findUnsafe(state: MemberState, { alarm, txn, authRoleGrantPermission }: InternalRaftRequest) {
  if (
    alarm?.action === AlarmAction.ACTIVATE &&
    alarm.alarm !== AlarmType.NOSPACE &&
    alarm.alarm !== AlarmType.CORRUPT
  ) {
    return unsupported(`activating an alarm of type ${alarm.alarm}`);
  }
  // etcd 3.4 exits on a grant without a permission.
  if (authRoleGrantPermission !== undefined && authRoleGrantPermission.perm === undefined) {
    return { code: "server/permission-not-given" } as const;
  }
  if (txn === undefined) return undefined;
  if (putsIgnoringDeletedKey(txn)) {
    return unsupported(
      "a transaction that deletes from a key on and puts a later key with ignore_value or ignore_lease",
    );
  }
  if (!state.compatibility.mayHaveOlderBehaviour(etcdDifference.txnRevision)) return undefined;
  const branch = [txn.success, txn.failure].find(
    (operations) =>
      operations.some(({ request }) => request?.kind === "requestRange" && request.value.revision !== 0n) &&
      flatten(operations).some(({ request }) => request?.kind !== "requestRange"),
  );
  if (branch === undefined) return undefined;
  return (
    findRangeRevisionError(state, branch) ?? unsupported("a transaction that both writes and reads at a given revision")
  );
}

/**
 * Detects a put with ignore_value or ignore_lease after an open-ended deletion that covers its key. etcd's check for
 * overlapping operations misses this, and its apply then exits.
 */
function putsIgnoringDeletedKey({ success, failure }: TxnRequest): boolean {
  return [success, failure].some((branch) => {
    let from: Uint8Array | undefined;
    for (const { request } of flatten(branch)) {
      if (request?.kind === "requestDeleteRange") {
        const { key, rangeEnd } = request.value;
        const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
        if (isOpen && (from === undefined || compareBytes(key, from) < 0)) from = key;
      } else if (request?.kind === "requestPut" && (request.value.ignoreValue || request.value.ignoreLease)) {
        if (from !== undefined && compareBytes(request.value.key, from) >= 0) return true;
      }
    }
    return false;
  });
}

/** Replaces each nested transaction with the operations of both its branches. */
function flatten(operations: readonly RequestOp[]): RequestOp[] {
  return operations.flatMap((operation) =>
    operation.request?.kind === "requestTxn"
      ? flatten([...operation.request.value.success, ...operation.request.value.failure])
      : [operation],
  );
}
