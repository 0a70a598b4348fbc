import type { Identity } from "@quorate/auth";
import type { LeaseId, LogIndex, SpanContext, Steps } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, TxnRequest } from "@quorate/proto";
import {
  checkPermission,
  EntryField,
  type ErrorDetail,
  rejectionOf,
  fieldOf,
  checkKeysPermission,
  checkLeaseKeysPermission,
  checkLeasePermission,
  checkTxnPermission,
  type MemberState,
  addIdentity,
  viewEntry,
} from "@quorate/state-machine";
import type { Caller, ClientQuestion, ToCore } from "../contract/core-link.js";
import type { Permission } from "../contract/rpc.js";
import { ifSampled } from "../tracing/sampled.js";

/** The caller's identity, which is undefined without credentials, or the error of an invalid token. */
export type Identified = { readonly identity: Identity | undefined } | { readonly fault: ErrorDetail };

const invalidToken: Identified = { fault: { code: "auth/invalid-token" } };
const anonymous: Identified = { identity: undefined };

/**
 * The one place that decides whether a client may make a request, whichever API it used. Permissions may change before
 * a write is applied, so the caller's identity is added to its entry ("signed", without cryptography), and apply checks
 * it again.
 */
export class Access {
  readonly #state: Pick<MemberState, "auth" | "mvcc" | "lessor" | "authSpans" | "compatibility">;
  readonly #permissionOf: (path: string) => Permission;

  constructor(
    state: Pick<MemberState, "auth" | "mvcc" | "lessor" | "authSpans" | "compatibility">,
    permissionOf: (path: string) => Permission,
  ) {
    this.#state = state;
    this.#permissionOf = permissionOf;
  }

  /** Whether authentication is enabled. While it is not, no permission is checked. */
  get isEnabled(): boolean {
    return this.#state.auth.isEnabled;
  }

  /** The auth revision, which grows with each change of users, roles or permissions. */
  get revision(): number {
    return this.#state.auth.revision;
  }

  /** A token takes precedence, even if it is invalid. Without one, the name in the client's certificate is used. */
  identify(caller: Caller, trace?: SpanContext): Identified {
    const { auth } = this.#state;
    if (caller.token !== undefined) {
      const identity = trace === undefined ? auth.identify(caller.token) : this.#identifyTraced(caller.token, trace);
      return identity === undefined ? invalidToken : { identity };
    }
    if (caller.certifiedName === undefined) return anonymous;
    return { identity: { user: caller.certifiedName, revision: auth.revision } };
  }

  /**
   * A token may be unknown here only because the entry that issued it is not applied yet. Returns that entry's index,
   * or undefined if the token can be judged now.
   */
  entryToAwait(caller: Caller, applied: LogIndex): LogIndex | undefined {
    const { auth, compatibility } = this.#state;
    if (caller.token === undefined || auth.identify(caller.token) !== undefined) return undefined;
    const named = auth.logIndexOfToken(caller.token);
    const index = named === undefined ? undefined : ((named + compatibility.tokenIndexOffset) as LogIndex);
    return index !== undefined && index > applied ? index : undefined;
  }

  /** Returns the error for a request that is not permitted. Call it only while `isEnabled`. */
  findRefusal(question: ClientQuestion): ErrorDetail | undefined {
    const { caller } = question;
    if (caller.isMember) return undefined;
    const trace = ifSampled(question.trace);
    const identified = this.identify(caller, trace);
    if ("fault" in identified) return identified.fault;
    if (trace !== undefined) return this.#findRefusalTraced(identified.identity, question, trace);
    return this.#findRefusalOf(identified.identity, question);
  }

  /** Checks a write, and adds the caller's identity to its entry. Call it only while `isEnabled`. */
  sign(entry: Uint8Array, caller: Caller, trace?: SpanContext): { entry: Uint8Array } | { fault: ErrorDetail } {
    const identified = this.identify(caller, ifSampled(trace));
    if ("fault" in identified) return identified;
    const { identity } = identified;
    const fault = this.#findEntryRefusal(identity, entry, ifSampled(trace));
    if (fault !== undefined) return { fault };
    return { entry: identity === undefined ? entry : addIdentity(entry, identity) };
  }

  /**
   * Returns a function that repeats the check of a request, if users, roles or permissions have changed since now.
   * @returns undefined if apply checks all that the request needs.
   */
  laterCheck(
    request: ClientQuestion | Extract<ToCore, { kind: "propose" }>,
  ): (() => ErrorDetail | undefined) | undefined {
    if (request.kind === "propose" && neededFor(request.entry) === undefined) return undefined;
    return this.#afterChange(request);
  }

  #afterChange(request: ClientQuestion | Extract<ToCore, { kind: "propose" }>): () => ErrorDetail | undefined {
    const admittedAt = this.isEnabled ? this.revision : undefined;
    return () => {
      if (!this.isEnabled || this.revision === admittedAt) return undefined;
      if (request.kind !== "propose") return this.findRefusal(request);
      const identified = this.identify(request.caller);
      return "fault" in identified
        ? identified.fault
        : this.#findEntryRefusal(identified.identity, request.entry, undefined);
    };
  }

  /** Checks that the caller may read these keys, in a response that another member has built. */
  findKeysRefusal(caller: Caller, keys: Iterable<Uint8Array>): Steps<ErrorDetail | undefined> {
    return this.#checkEach(caller, keys, 2048, (identity, key) =>
      checkKeysPermission(this.#state.auth, identity, "read", [key]),
    );
  }

  /** May this caller read all keys of these leases? */
  findLeasesRefusal(caller: Caller, leases: Iterable<LeaseId>): Steps<ErrorDetail | undefined> {
    return this.#checkEach(caller, leases, 32, (identity, lease) =>
      checkLeaseKeysPermission(this.#state, identity, "read", lease),
    );
  }

  /** The caller is identified in the first step, so a later change of permissions rejects it as outdated. */
  *#checkEach<Item>(
    caller: Caller,
    items: Iterable<Item>,
    stepItems: number,
    check: (identity: Identity | undefined, item: Item) => ErrorDetail | undefined,
  ): Steps<ErrorDetail | undefined> {
    if (!this.isEnabled) return undefined;
    const identified = this.identify(caller);
    if ("fault" in identified) return identified.fault;
    if (this.#state.auth.authorizeAdmin(identified.identity).kind === "allowed") return undefined;
    let count = 0;
    for (const item of items) {
      const fault = check(identified.identity, item);
      if (fault !== undefined) return fault;
      if (++count % stepItems === 0) yield;
    }
    return undefined;
  }

  #identifyTraced(token: string, trace: SpanContext): Identity | undefined {
    const { auth, authSpans } = this.#state;
    return authSpans === undefined ? auth.identify(token) : authSpans.identify(trace, () => auth.identify(token));
  }

  #findRefusalTraced(
    identity: Identity | undefined,
    question: ClientQuestion,
    trace: SpanContext,
  ): ErrorDetail | undefined {
    return checkPermission(this.#state, { identity, trace }, () => this.#findRefusalOf(identity, question), question);
  }

  #findRefusalOf(identity: Identity | undefined, question: ClientQuestion): ErrorDetail | undefined {
    const { auth } = this.#state;
    switch (question.kind) {
      case "range":
      case "range-stream":
        return rejectionOf(auth.authorize(identity, "read", question.query.range));
      case "read-txn":
        // As in etcd, an outdated token is rejected even if the transaction names no key.
        if (identity !== undefined && identity.revision < auth.revision) return { code: "auth/old-revision" };
        return checkTxnPermission(this.#state, identity, TxnRequest.decode(question.request));
      case "lease-renew":
        return (
          rejectionOf(auth.authorizeAnyUser(identity)) ?? checkLeasePermission(this.#state, identity, question.lease)
        );
      case "lease-list": // each lease is checked as it is listed
      case "lease-time-to-live": // its keys are looked at in the answer, which may come from another member
      case "member-list":
        return rejectionOf(auth.authorizeAnyUser(identity));
      case "rpc":
        return findRoleRefusal(this.#state, identity, this.#permissionOf(question.path));
      case "downgrade":
      case "move-leader":
      case "member-change":
      case "set-password":
        return rejectionOf(auth.authorizeAdmin(identity));
      default:
        return assertNever(question, "question of a client");
    }
  }

  /**
   * Checks the role that a write needs before it is proposed. Permissions on keys, users and roles are checked at
   * apply.
   */
  #findEntryRefusal(
    identity: Identity | undefined,
    entry: Uint8Array,
    trace: SpanContext | undefined,
  ): ErrorDetail | undefined {
    const needed = neededFor(entry);
    return needed && checkPermission(this.#state, { identity, trace }, findRoleRefusal, needed);
  }
}

function findRoleRefusal(
  { auth }: Pick<MemberState, "auth">,
  identity: Identity | undefined,
  needed: "admin" | "user",
) {
  return rejectionOf(needed === "admin" ? auth.authorizeAdmin(identity) : auth.authorizeAnyUser(identity));
}

function neededFor(entry: Uint8Array): "admin" | "user" | undefined {
  switch (fieldOf(entry)) {
    case EntryField.compaction:
      return "admin";
    case EntryField.alarm: {
      const { start, end } = viewEntry(entry);
      const { action } = AlarmRequest.decode(entry, start, end);
      return action === AlarmAction.GET ? "user" : "admin";
    }
    case EntryField.leaseGrant:
    case EntryField.leaseRevoke:
      return "user";
    default:
      return undefined;
  }
}
