import type { AuthFault } from "@quorate/auth";
import { grpcCodes as Code } from "@quorate/common/internal";
import type { LeaseFault } from "@quorate/lease";
import type { MvccFault } from "@quorate/mvcc";
import type { RaftFault } from "@quorate/raft";
import type { ServerFault } from "./server-fault.js";

/** Every error with which a request can be rejected. */
export type Fault = MvccFault | LeaseFault | AuthFault | RaftFault | ServerFault;

type PublicError = Readonly<{ status: number; message: string }>;

/** An error for which etcd has no public gRPC error. Clients get its internal message with the status Unknown. */
const internalError = (message: string): PublicError => ({ status: Code.Unknown, message });

const userNameEmpty: PublicError = { status: Code.InvalidArgument, message: "etcdserver: user name is empty" };
const loginFailed: PublicError = {
  status: Code.InvalidArgument,
  message: "etcdserver: authentication failed, invalid user ID or password",
};
const invalidManagement: PublicError = {
  status: Code.InvalidArgument,
  message: "etcdserver: invalid auth management",
};

/**
 * The gRPC status and message for each error code. etcd's clients recognize errors by message, so those must not
 * change.
 */
export const publicErrors = {
  "server/empty-key": { status: Code.InvalidArgument, message: "etcdserver: key is not provided" },
  "server/key-not-found": { status: Code.InvalidArgument, message: "etcdserver: key not found" },
  "server/value-provided": { status: Code.InvalidArgument, message: "etcdserver: value is provided" },
  "server/lease-provided": { status: Code.InvalidArgument, message: "etcdserver: lease is provided" },
  "server/too-many-operations": {
    status: Code.InvalidArgument,
    message: "etcdserver: too many operations in txn request",
  },
  "server/duplicate-key": { status: Code.InvalidArgument, message: "etcdserver: duplicate key given in txn request" },
  "server/invalid-sort": { status: Code.InvalidArgument, message: "etcdserver: invalid sort option" },
  "server/range-stream-sort": {
    status: Code.Unimplemented,
    message: "RangeStream does not support custom sort orders",
  },
  "server/range-stream-filter": {
    status: Code.Unimplemented,
    message: "RangeStream does not support revision filters",
  },
  "server/no-space": { status: Code.ResourceExhausted, message: "etcdserver: mvcc: database space exceeded" },
  "server/quota-exceeded": { status: Code.ResourceExhausted, message: "quorate: quota exceeded" },
  "server/quota-not-found": { status: Code.NotFound, message: "quorate: no quota is set for this prefix" },
  "server/too-many-leases": {
    status: Code.ResourceExhausted,
    message: "etcdserver: too many leases for the memory of this member",
  },
  "server/downgrade-version-format": {
    status: Code.InvalidArgument,
    message: "etcdserver: wrong downgrade target version format",
  },
  "server/downgrade-target": {
    status: Code.InvalidArgument,
    message: "etcdserver: invalid downgrade target version",
  },
  "server/downgrade-without-version": {
    status: Code.FailedPrecondition,
    message: "etcdserver: cluster version not found during downgrade",
  },
  "server/downgrade-in-progress": {
    status: Code.FailedPrecondition,
    message: "etcdserver: cluster has a downgrade job in progress",
  },
  "server/unknown-method": { status: Code.Unknown, message: "etcdserver: unknown method" },
  "server/corrupt": { status: Code.DataLoss, message: "etcdserver: corrupt cluster" },
  "server/request-too-large": { status: Code.InvalidArgument, message: "etcdserver: request is too large" },
  "server/answer-too-large": {
    status: Code.ResourceExhausted,
    message: "grpc: trying to send message larger than max",
  },
  "server/response-lost": {
    status: Code.Unknown,
    message: "etcdserver: the request was applied, but its response could not be sent",
  },
  "server/deletion-exceeds-disk": {
    status: Code.ResourceExhausted,
    message:
      "etcdserver: not enough free disk space to delete so many keys at once; delete smaller ranges and compact after each, or add disk space",
  },
  "server/too-many-lease-keys": {
    status: Code.ResourceExhausted,
    message:
      "etcdserver: the lease has too many keys to list them; ask without keys, or read the keys with a range request",
  },
  "server/watch-interrupted": {
    status: Code.Unavailable,
    message: "etcdserver: a compaction interrupted the events of a large revision; watch again",
  },
  "server/too-many-requests": { status: Code.Unknown, message: "etcdserver: too many requests" },
  // The Go client repeats a write only after exactly this text.
  "server/try-another-member": { status: Code.Unavailable, message: "there is no connection available" },
  "server/no-leader": { status: Code.Unavailable, message: "etcdserver: no leader" },
  "server/not-caught-up": {
    status: Code.Unavailable,
    message:
      'quorate: this member serves no data until it has caught up with a quorum after its start; if the quorum is lost for good, stop the member, copy its data directory, start the copy on unused ports with --force-new-cluster, and run "quoratectl snapshot save" there',
  },
  "server/not-leader": { status: Code.FailedPrecondition, message: "etcdserver: not leader" },
  "server/leader-changed": { status: Code.Unavailable, message: "etcdserver: leader changed" },
  "server/bad-leader-transferee": { status: Code.FailedPrecondition, message: "etcdserver: bad leader transferee" },
  "server/timed-out": { status: Code.Unavailable, message: "etcdserver: request timed out" },
  "server/timed-out-leader-failed": {
    status: Code.Unavailable,
    message: "etcdserver: request timed out, possibly due to previous leader failure",
  },
  "server/timed-out-connection-lost": {
    status: Code.Unavailable,
    message: "etcdserver: request timed out, possibly due to connection lost",
  },
  "server/timed-out-apply": {
    status: Code.Unavailable,
    message: "etcdserver: request timed out, waiting for the applied index took too long",
  },
  "server/timed-out-transfer": internalError("etcdserver: request timed out, leader transfer took too long"),
  "server/deadline": { status: Code.DeadlineExceeded, message: "context deadline exceeded" },
  "server/unhealthy": { status: Code.Unavailable, message: "etcdserver: unhealthy cluster" },
  "server/stream-needs-login": {
    status: Code.Unavailable,
    message: "etcdserver: the stream has no valid auth token any more; authenticate and open a new stream",
  },
  "server/stopped": { status: Code.Unavailable, message: "etcdserver: server stopped" },
  "server/not-capable": { status: Code.FailedPrecondition, message: "etcdserver: not capable" },
  "server/learner": { status: Code.FailedPrecondition, message: "etcdserver: rpc not supported for learner" },
  "server/client-version": { status: Code.InvalidArgument, message: "etcdserver: invalid client api version" },
  "server/watch-canceled": { status: Code.Canceled, message: "etcdserver: watch canceled" },
  "server/unknown-trace": { status: Code.NotFound, message: "quorate: no member remembers this request" },
  "server/repair-refused": { status: Code.FailedPrecondition, message: "quorate: cannot repair member" },
  "server/bad-usage-request": { status: Code.InvalidArgument, message: "quorate: invalid usage request" },
  "server/no-backup": {
    status: Code.FailedPrecondition,
    message: "quorate: continuous backup is off: the member was started without --backup-url",
  },
  "server/no-uploader": {
    status: Code.FailedPrecondition,
    message: "quorate: no member uploads backups: there is no leader, or it was started without --backup-url",
  },
  "server/unknown-snapshot-format": {
    status: Code.InvalidArgument,
    message: "etcdserver: quorate-snapshot-format is etcd or sqlite",
  },
  "server/unknown-alarm-action": { status: Code.InvalidArgument, message: "etcdserver: unknown alarm action" },
  "server/malformed-request": {
    status: Code.Internal,
    message: "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data",
  },
  "server/member-not-found": { status: Code.NotFound, message: "etcdserver: member not found" },
  "server/member-removed": { status: Code.NotFound, message: "etcdserver: member not found" },
  "server/member-exists": { status: Code.FailedPrecondition, message: "etcdserver: member ID already exist" },
  "server/member-not-learner": {
    status: Code.FailedPrecondition,
    message: "etcdserver: can only promote a learner member",
  },
  "server/peer-url-exists": { status: Code.FailedPrecondition, message: "etcdserver: Peer URLs already exists" },
  "server/bad-member-urls": { status: Code.InvalidArgument, message: "etcdserver: given member URLs are invalid" },
  "server/third-voter": {
    status: Code.FailedPrecondition,
    message: 'quorate: a cluster with a witness cannot have a third voter; run "quoratectl witness remove" first',
  },
  "server/bad-value": { status: Code.InvalidArgument, message: "quorate: invalid setting or quota" },
  "server/change-refused": { status: Code.FailedPrecondition, message: "quorate: cannot change the setting or quota" },
  "server/witness-refused": { status: Code.FailedPrecondition, message: "quorate: cannot change the witness" },
  "server/too-many-learners": {
    status: Code.FailedPrecondition,
    message: "etcdserver: too many learner members in cluster",
  },
  "server/promote-at-leader": {
    status: Code.FailedPrecondition,
    message: "etcdserver: the etcd leader refused the forwarded promotion; send the request to the leader",
  },
  "server/learner-not-ready": {
    status: Code.FailedPrecondition,
    message: "etcdserver: can only promote a learner member which is in sync with leader",
  },
  "server/not-enough-started": internalError("etcdserver: re-configuration failed due to not enough started members"),
  "server/permission-not-given": { status: Code.InvalidArgument, message: "etcdserver: permission not given" },
  "auth/no-credentials": userNameEmpty,
  "auth/user-name-empty": userNameEmpty,
  "auth/invalid-token": { status: Code.Unauthenticated, message: "etcdserver: invalid auth token" },
  "auth/old-revision": { status: Code.InvalidArgument, message: "etcdserver: revision of auth store is old" },
  "auth/permission-denied": { status: Code.PermissionDenied, message: "etcdserver: permission denied" },
  "auth/not-enabled": { status: Code.FailedPrecondition, message: "etcdserver: authentication is not enabled" },
  "auth/login-failed": loginFailed,
  "auth/no-tokens": loginFailed,
  "auth/no-password-user": internalError("auth: authentication failed, password was given for no password user"),
  "auth/password-too-long": internalError("bcrypt: password length exceeds 72 bytes"),
  "auth/too-many-logins": internalError("etcdserver: too many requests"),
  "auth/bcrypt-failed": internalError(
    "bcrypt: the library has failed; check that @node-rs/bcrypt is installed for the system of this member",
  ),
  "auth/cannot-sign": internalError("auth: token signing attempted with verify-only key"),
  "auth/invalid-key": internalError("auth: invalid auth options"),
  "auth/user-exists": { status: Code.FailedPrecondition, message: "etcdserver: user name already exists" },
  "auth/user-not-found": { status: Code.FailedPrecondition, message: "etcdserver: user name not found" },
  "auth/role-name-empty": { status: Code.InvalidArgument, message: "etcdserver: role name is empty" },
  "auth/role-exists": { status: Code.FailedPrecondition, message: "etcdserver: role name already exists" },
  "auth/role-not-found": { status: Code.FailedPrecondition, message: "etcdserver: role name not found" },
  "auth/role-not-granted": {
    status: Code.FailedPrecondition,
    message: "etcdserver: role is not granted to the user",
  },
  "auth/permission-not-granted": {
    status: Code.FailedPrecondition,
    message: "etcdserver: permission is not granted to the role",
  },
  "auth/invalid-range": invalidManagement,
  "auth/root-protected": invalidManagement,
  "auth/root-user-missing": { status: Code.FailedPrecondition, message: "etcdserver: root user does not exist" },
  "auth/root-role-missing": {
    status: Code.FailedPrecondition,
    message: "etcdserver: root user does not have root role",
  },
  "server/migrating": {
    status: Code.FailedPrecondition,
    message: "quorate: not supported until the migration from etcd is finished",
  },
  "server/migration-not-ready": { status: Code.FailedPrecondition, message: "quorate: cannot finish the migration" },
  "server/session-expired": internalError("mutex: session is expired"),
  "server/election-no-leader": internalError("election: no leader"),
  "server/election-not-leader": internalError("election: not leader"),
  "server/leader-key-missing": internalError('"leader" field must be provided'),
  "lease/not-found": { status: Code.NotFound, message: "etcdserver: requested lease not found" },
  "lease/exists": { status: Code.FailedPrecondition, message: "etcdserver: lease already exists" },
  "lease/ttl-too-large": { status: Code.OutOfRange, message: "etcdserver: too large lease TTL" },
  "lease/not-primary": { status: Code.Unknown, message: "not a primary lessor" },
  "mvcc/compacted": { status: Code.OutOfRange, message: "etcdserver: mvcc: required revision has been compacted" },
  "mvcc/future-revision": {
    status: Code.OutOfRange,
    message: "etcdserver: mvcc: required revision is a future revision",
  },
  "mvcc/key-not-found": { status: Code.InvalidArgument, message: "etcdserver: key not found" },
  "mvcc/sort-too-large": {
    status: Code.ResourceExhausted,
    message:
      "etcdserver: the sorted result is too large for the member's memory limit; set a limit, request keys only or key order, or raise --memory-limit",
  },
  "mvcc/closed": { status: Code.Unavailable, message: "etcdserver: server stopped" },
  "mvcc/replaced": {
    status: Code.Unavailable,
    message: "etcdserver: the database was replaced by a snapshot from the leader",
  },
  "mvcc/cannot-open": internalError("mvcc: cannot open database"),
  "mvcc/foreign-file": internalError("mvcc: foreign file"),
  "mvcc/newer-format": internalError("mvcc: newer format"),
  "mvcc/corrupt": {
    status: Code.Unavailable,
    message:
      'quorate: the database of this member is corrupt; try another member, or restore a backup with "quorateutl snapshot restore" if none is intact',
  },
  "mvcc/bad-record": internalError("mvcc: bad record"),
  "mvcc/io": internalError("mvcc: input/output error"),
  "mvcc/no-space": internalError("mvcc: no space left on device"),
  "mvcc/too-much-pending": internalError("mvcc: the write buffer is full"),
  "mvcc/locked": internalError("mvcc: database is locked by another program"),
  "raft/proposal-dropped": internalError("raft proposal dropped"),
  "raft/conf-change-refused": internalError("raft proposal dropped"),
  "raft/read-dropped": { status: Code.Unavailable, message: "etcdserver: no leader" },
  "raft/not-leader": { status: Code.FailedPrecondition, message: "etcdserver: not leader" },
  "raft/step-unknown-peer": internalError("raft: cannot step as peer not found"),
  "raft/step-local": internalError("raft: cannot step raft local message"),
  "raft/invalid-conf-change": internalError("raft: invalid configuration change"),
  "raft/invalid-options": internalError("raft: invalid options"),
  "raft/malformed": internalError("raft: malformed data"),
  "raft/log-lost": internalError("raft: log is corrupted, truncated, or lost"),
  "raft/compacted": internalError("requested index is unavailable due to compaction"),
  "raft/unavailable": internalError("requested entry at index is unavailable"),
  "raft/snapshot-out-of-date": internalError("requested index is older than the existing snapshot"),
} satisfies Record<Fault["code"], PublicError>;

/** The gRPC status and message for an error. */
export function publicError(fault: Fault): PublicError {
  const error = publicErrors[fault.code];
  const hasReason =
    fault.code === "server/response-lost" ||
    fault.code === "server/quota-exceeded" ||
    fault.code === "server/quota-not-found" ||
    fault.code === "server/repair-refused" ||
    fault.code === "server/witness-refused" ||
    fault.code === "server/bad-value" ||
    fault.code === "server/change-refused" ||
    fault.code === "server/bad-usage-request" ||
    fault.code === "mvcc/corrupt" ||
    ((fault.code === "mvcc/no-space" || fault.code === "mvcc/io") && fault.isIncomplete === true) ||
    fault.code === "server/migrating" ||
    fault.code === "server/migration-not-ready";
  return hasReason ? { ...error, message: `${error.message}: ${fault.reason}` } : error;
}
