import type { AuthSpans, AuthStore, Identity } from "@quorate/auth";
import type { ClusterId, LogIndex, MemberId, Revision, SpanContext, Term } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import type { LeaseSpans, Lessor } from "@quorate/lease";
import type { Committed, LargeCommit, ReadMemory, WriteOptions } from "@quorate/mvcc";
import type { MemberStore } from "@quorate/mvcc/internal";
import type { Fault } from "../public-errors.js";
import { HeaderWriter } from "../wire/message-builder.js";
import type { DeferredResponse } from "../wire/response-writer.js";
import { AlarmTable } from "./alarm-table.js";
import { EtcdCompatibility, type StoredMigration } from "./etcd-compatibility.js";
import { Membership } from "./membership.js";
import { NamedValues } from "./named-values.js";
import { OperationCounts } from "./operation-counts.js";
import { restoreAuth } from "./stored-auth.js";
import { loadLeases } from "./stored-leases.js";

/** The replicated state that apply changes, and the helpers that it needs for responses. */
export type MemberState = Readonly<{
  cluster: ClusterId;
  member: MemberId;
  mvcc: MemberStore;
  lessor: Lessor;
  auth: AuthStore;
  alarms: AlarmTable;
  /** The cluster's settings and quotas. */
  namedValues: NamedValues;
  membership: Membership;
  /** What this member must do differently while the cluster migrates from etcd. */
  compatibility: EtcdCompatibility;
  headers: HeaderWriter;
  /** Counts store operations for etcd's metrics. */
  operations: OperationCounts;
  /** Create the tracing spans of auth and lease operations. Both are absent without tracing. */
  authSpans?: AuthSpans | undefined;
  leaseSpans?: LeaseSpans | undefined;
}>;

/**
 * The checks that are skipped for an entry, because the cluster's older etcd release would not reject it. `grantRange`
 * is the validation of a granted permission's key range.
 */
export type WaivedChecks = Readonly<{ alarms: boolean; permissions: boolean; grantRange: boolean }>;

/**
 * How a member of a cluster that is migrating from etcd deviates from etcd 3.7.1 for one entry, to keep the same state
 * as the older etcd members.
 */
export type EtcdApplyOverrides = Readonly<{
  rejection?: Fault;
  waived?: WaivedChecks;
  /** Raises the learner limit for this entry. */
  extraLearners?: number;
  /** Replaces the entry's bytes, which only etcd's decoder accepts. */
  data?: Uint8Array;
}>;

/**
 * What applying an entry needs besides the entry. Only `index`, `term`, `identity` and `waived` may
 * decide anything that members must agree on.
 */
export type ApplyContext = Readonly<{
  index: LogIndex;
  term: Term;
  /** The moment at which the entry is applied here. */
  nowMs: number;
  /** Whether a client of this member waits for the response. If not, no data is read for the response. */
  isAwaited: boolean;
  /** The user who made the entry; undefined without credentials, and while authorization is off. */
  identity: Identity | undefined;
  /**
   * The entry was in the log when this member started. The tokens of logins in it are not valid any
   * more.
   */
  isReplay: boolean;
  /**
   * The span of the apply, when the request is traced: the parent of the spans of the store, of
   * leases and of permission checks.
   */
  trace?: SpanContext | undefined;
  /** The memory budget for reading the response. */
  memory?: ReadMemory | undefined;
  /** Receives the changes in parts, if the entry makes too many to return them in its outcome. */
  onPart?: WriteOptions["onPart"];
  /** The checks to skip for this entry. Set only during a migration from etcd. */
  waived?: WaivedChecks | undefined;
  /** Only for the restore of a backup: an entry that makes several revisions stops at this one. */
  revisionMax?: number | undefined;
}>;

/**
 * The result of applying an entry: the encoded response and the store's changes, or a rejection, which is the same on
 * every member.
 */
export type Outcome<ApplyResponse = Uint8Array> =
  | {
      kind: "done";
      response: ApplyResponse;
      committed: Committed | LargeCommit | undefined;
      /** The TTL of the lease, if the entry granted one. */
      ttlSeconds?: number;
    }
  | { kind: "refused"; fault: Fault };

/**
 * A response of unknown size is read afterwards, from the revision before the entry, so that neither
 * its size nor its client has any effect on apply.
 */
export type KvOutcome = Outcome<Uint8Array | DeferredResponse>;

export const reject = (fault: Fault): Outcome => ({ kind: "refused", fault });

/** The encoded `ResponseHeader`, as field 1 of a response. */
export function headerAt(state: MemberState, revision: Revision, term: Term): Uint8Array {
  return state.headers.field(revision, term);
}

/** The state at startup that does not come from the database. */
type StartupState = Readonly<{
  /** The members to assume until the log has named them. */
  knownMembers?: readonly MemberRecord[] | undefined;
  /** The members that `--force-new-cluster` removes. */
  forceRemoved?: readonly MemberId[];
  /** This member's persisted record of a migration from etcd, if it takes part in one. */
  migration?: StoredMigration | undefined;
}>;

/** Reads the state from the database, and fills the empty `lessor` and `auth`. */
export function loadState(
  parts: Omit<MemberState, "alarms" | "namedValues" | "membership" | "compatibility" | "headers" | "operations">,
  { knownMembers, forceRemoved = [], migration }: StartupState = {},
): MemberState {
  const { cluster, member, mvcc, lessor, auth } = parts;
  lessor.restore(loadLeases(mvcc));
  restoreAuth(auth, mvcc);
  const membership = new Membership(cluster, mvcc, knownMembers);
  membership.forceRemove(forceRemoved);
  return {
    ...parts,
    alarms: new AlarmTable(mvcc),
    namedValues: new NamedValues(mvcc),
    membership,
    compatibility: new EtcdCompatibility(membership, mvcc, migration),
    headers: new HeaderWriter(cluster, member),
    operations: new OperationCounts(),
  };
}

/** A snapshot has replaced the database: everything that is kept in memory of it is read again. */
export function reloadState({ mvcc, lessor, auth, alarms, namedValues, membership, compatibility }: MemberState): void {
  lessor.restore(loadLeases(mvcc));
  restoreAuth(auth, mvcc);
  alarms.reload(mvcc);
  membership.reload(mvcc);
  compatibility.reload(mvcc);
  namedValues.reload(mvcc);
}
