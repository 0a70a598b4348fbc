import type { AuthSpans, AuthStore, Identity } from "@quorate/auth";
import type { ClusterId, LogIndex, MemberId, Revision, SpanContext, Term } from "@quorate/common";
import type { LeaseSpans, Lessor } from "@quorate/lease";
import type { Committed, Mvcc } from "@quorate/mvcc";
import type { Fault } from "../../public-errors.js";
import type { HeaderWriter } from "../wire/message-builder.js";
import type { AlarmTable } from "./alarm-table.js";
import type { Compatibility } from "./compatibility.js";
import type { Membership } from "./membership.js";
import { loadAuth } from "./stored-auth.js";
import { loadLeases } from "./stored-leases.js";

/** Everything apply changes, and what its answers need. */
export type MemberState = Readonly<{
  cluster: ClusterId;
  member: MemberId;
  mvcc: Mvcc;
  lessor: Lessor;
  auth: AuthStore;
  alarms: AlarmTable;
  membership: Membership;
  compatibility: Compatibility;
  headers: HeaderWriter;
  /** Bytes of records in the response to a transaction. It never affects what is written. */
  txnBytesMax?: number | undefined;
  /** Both are absent without tracing. */
  authSpans?: AuthSpans | undefined;
  leaseSpans?: LeaseSpans | undefined;
}>;

/**
 * What applying an entry needs besides the entry. Only `index`, `term` and `identity` may decide
 * anything that members must agree on.
 */
export type ApplyContext = Readonly<{
  index: LogIndex;
  term: Term;
  /** The moment at which the entry is applied here. */
  nowMs: number;
  /** Whether a caller at this member waits for the answer. If not, nothing is read for it. */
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
  /** Only for the restore of a backup: an entry that makes several revisions stops at this one. */
  revisionMax?: number | undefined;
}>;

/**
 * What applying an entry gave: the encoded response, and what changed in the store. A refusal is
 * the same on every member. `unanswerable` says why the caller cannot be given the response, though
 * the entry was applied.
 */
export type Outcome =
  | {
      kind: "done";
      reply: Uint8Array;
      committed: Committed | undefined;
      unanswerable?: Fault | undefined;
      /** Of a lease that was granted. */
      ttlSeconds?: number;
    }
  | { kind: "refused"; fault: Fault };

export const refuse = (fault: Fault): Outcome => ({ kind: "refused", fault });

/** Field 1 of an answer given now. */
export function headerAt(state: MemberState, revision: Revision, term: Term): Uint8Array {
  return state.headers.field(revision, term);
}

/** Fills the lease table from a database to which nothing was applied since it was opened. */
export function loadLessor(lessor: Lessor, mvcc: Mvcc): void {
  lessor.restore(loadLeases(mvcc));
  for (const { lease, key } of mvcc.attachments()) if (lessor.has(lease)) lessor.attach(lease, [key]);
}

/** A snapshot has replaced the database: everything that is kept in memory of it is read again. */
export function reloadState({ mvcc, lessor, auth, alarms, membership, compatibility }: MemberState): void {
  loadLessor(lessor, mvcc);
  auth.restore(loadAuth(mvcc));
  alarms.reload(mvcc);
  membership.reload(mvcc);
  compatibility.reload(mvcc);
}
