export { isAuthField } from "./apply/apply-auth.js";
export { applyConfChange, applyToTable } from "./apply/apply-conf-change.js";
export { hasKeys } from "./apply/apply-lease.js";
export { applyRequest } from "./apply/apply-request.js";
export { HeldTxn } from "./apply/held-txn.js";
export { countTxn } from "./apply/count-txn.js";
export { openTxnSnapshot, planTxn, type TxnPlan } from "./apply/txn-plan.js";
export { writeTxnResponse } from "./apply/txn-response.js";
export { findPlanFault, findRevisionFault } from "./apply/txn-validate.js";
export {
  faultOf,
  findDeleteRefusal,
  findKeysRefusal,
  findLeaseKeysRefusal,
  findLeaseRefusal,
  findTxnRefusal,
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
export { Compatibility, type EtcdFacts, type StoredMigration } from "./state/compatibility.js";
export { loadConfState } from "./state/conf-state-json.js";
export { DepartureLog } from "./state/departure-log.js";
export {
  decodeMemberChanges,
  encodeMemberChange,
  findMemberFault,
  addsThirdVoter,
  findWitnessFault,
  type MemberChange,
  type MemberRequest,
} from "./state/member-change.js";
export { Membership, memberToWire, type WitnessAddress } from "./state/membership.js";
export { loadAuth } from "./state/stored-auth.js";
export { loadLeases } from "./state/stored-leases.js";
export { type MigrationFault, MigrationStop } from "./state/migration-stop.js";
export { databaseBytesOf, leaseGrantCost, putCost, putOverheadBytes, txnCost } from "./state/quota.js";
export {
  type ApplyContext,
  type EtcdRuling,
  type KvOutcome,
  loadState,
  type MemberState,
  type Outcome,
  refuse,
  reloadState,
  type WaivedChecks,
} from "./state/replicated-state.js";
export { encodeDowngradeAnswer } from "./wire/downgrade-answer.js";
export {
  encodeEntry,
  EntryField,
  type EntryView,
  fieldOf,
  type RequestId,
  signEntry,
  signerOf,
  two32,
  viewEntry,
} from "./wire/entry-codec.js";
export { encodeMigrationFinish, encodeV2Attributes, timelessRevision } from "./wire/etcd-entries.js";
export { rangeQueryFromWire, requestedRevision } from "./wire/from-wire.js";
export { MessageBuilder } from "./wire/message-builder.js";
export { decodeLeniently, loggedDepthMax, normalizeMessage } from "./wire/normalize-message.js";
export { encodeRangeReply, lengthOf, writeRange } from "./wire/range-reply.js";
export { type ResponseBody, ResponseWriter } from "./wire/response-writer.js";
export { withoutCredentials } from "./apply/without-credentials.js";
