export { isAuthField } from "./apply/apply-auth.js";
export { applyConfChange, applyToMembership } from "./apply/apply-conf-change.js";
// `hasKeys` says whether any key is attached to a lease.
export { hasKeys } from "./apply/apply-lease.js";
export { applyRequest } from "./apply/apply-request.js";
// A `RetainedTxn` is a transaction that is kept until its response has been sent.
export { RetainedTxn } from "./apply/retained-txn.js";
export { countTxn } from "./apply/count-txn.js";
export { openTxnSnapshot, planTxn, type TxnPlan } from "./apply/txn-plan.js";
export { writeTxnResponse } from "./apply/txn-response.js";
export { findPlanError, findRevisionError } from "./apply/txn-validate.js";
export {
  rejectionOf,
  checkDeletePermission,
  checkKeysPermission,
  checkLeaseKeysPermission,
  checkLeasePermission,
  checkTxnPermission,
} from "./checks/key-access.js";
export {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkRangeStream,
  checkTxn,
  isReadOnly,
  isSerializable,
  newestRevisionOf,
  txnMessagesMax,
} from "./checks/kv-checks.js";
export { checkPermission } from "./checks/traced-check.js";
export { type Fault, publicError, publicErrors } from "./public-errors.js";
export type { ServerFault } from "./server-fault.js";
export { AlarmTable } from "./state/alarm-table.js";
export { EtcdCompatibility, type EtcdFacts, type StoredMigration } from "./state/etcd-compatibility.js";
export { loadConfState } from "./state/conf-state-json.js";
export { EtcdDeviationLog } from "./state/etcd-deviation-log.js";
export {
  decodeMemberChanges,
  encodeMemberChange,
  findMemberChangeError,
  addsThirdVoter,
  findWitnessError,
  type MemberChange,
  type MemberRequest,
} from "./state/member-change.js";
export { Membership, memberToWire, type WitnessAddress } from "./state/membership.js";
export { type NamedValue, NamedValues, type ValueKind } from "./state/named-values.js";
export { loadAuth } from "./state/stored-auth.js";
export { loadLeases } from "./state/stored-leases.js";
export { type MigrationFault, MigrationStop } from "./state/migration-stop.js";
export { databaseBytesOf, leaseGrantCost, putCost, putOverheadBytes, txnCost } from "./state/quota.js";
export {
  type ApplyContext,
  type EtcdApplyOverrides,
  type KvOutcome,
  loadState,
  type MemberState,
  type Outcome,
  reject,
  reloadState,
  type WaivedChecks,
} from "./state/replicated-state.js";
export { encodeDowngradeResponse } from "./wire/downgrade-response.js";
export {
  encodeEntry,
  EntryField,
  type EntryView,
  fieldOf,
  type RequestId,
  addIdentity,
  identityOfEntry,
  twoPow32,
  viewEntry,
} from "./wire/entry-codec.js";
export { encodeMigrationFinish, encodeV2Attributes, neverOutdatedAuthRevision } from "./wire/etcd-entries.js";
export { rangeQueryFromWire, requestedRevision } from "./wire/from-wire.js";
export { MessageBuilder } from "./wire/message-builder.js";
export { decodeLeniently, loggedDepthMax, normalizeMessage } from "./wire/normalize-message.js";
export { encodeRangeResponse, lengthOf, writeRange } from "./wire/range-response.js";
export { type DeferredResponse, ResponseWriter } from "./wire/response-writer.js";
export { withoutCredentials } from "./apply/without-credentials.js";
