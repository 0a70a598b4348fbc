import type { Identity } from "@quorate/auth";
import type { LeaseId, LogIndex, SpanContext, Steps } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, TxnRequest } from "@quorate/proto";
import {
  checkPermission,
  EntryField,
  type Fault,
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
import type { Caller, ClientRequest, ToCore } from "../contract/core-link.js";
import type { Permission } from "../contract/rpc.js";
import { ifSampled } from "../tracing/sampled.js";

/** The caller's identity, which is undefined without credentials, or the error of an invalid token. */
export type IdentifyResult = { readonly identity: Identity | undefined } | { readonly fault: Fault };

const invalidToken: IdentifyResult = { fault: { code: "auth/invalid-token" } };
const anonymous: IdentifyResult = { identity: undefined };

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
  identify(caller: Caller, trace?: SpanContext): IdentifyResult {
    const { auth } = this.#state;
    if (caller.token !== undefined) {
      const identity = trace === undefined ? auth.identify(caller.token) : this.#identifyTraced(caller.token, trace);
      return identity === undefined ? invalidToken : { identity };
    }
    if (caller.certificateName === undefined) return anonymous;
    return { identity: { user: caller.certificateName, revision: auth.revision } };
  }

  /**
   * A token may be unknown here only because the entry that issued it is not applied yet. Returns that entry's index,
   * or undefined if the token can be judged now.
   */
  entryToAwait(caller: Caller, applied: LogIndex): LogIndex | undefined {
    const { auth, compatibility } = this.#state;
    if (caller.token === undefined || auth.identify(caller.token) !== undefined) return undefined;
    const tokenIndex = auth.logIndexOfToken(caller.token);
    // While the cluster migrates from etcd, a token may carry the index before that of its entry, as in etcd.
    const index = tokenIndex === undefined ? undefined : ((tokenIndex + compatibility.tokenIndexOffset) as LogIndex);
    return index !== undefined && index > applied ? index : undefined;
  }

  /** Returns the error for a request that is not permitted. Call it only while `isEnabled`. */
  findRejection(request: ClientRequest): Fault | undefined {
    const { caller } = request;
    if (caller.isMember) return undefined;
    const trace = ifSampled(request.trace);
    const identified = this.identify(caller, trace);
    if ("fault" in identified) return identified.fault;
    if (trace !== undefined) return this.#findRejectionTraced(identified.identity, request, trace);
    return this.#findRejectionOf(identified.identity, request);
  }

  /** Returns the error for a caller without the root role. Call it only while `isEnabled`. */
  findAdminRejection(caller: Caller, trace: SpanContext | undefined): Fault | undefined {
    const identified = this.identify(caller, trace);
    if ("fault" in identified) return identified.fault;
    return checkPermission(this.#state, { identity: identified.identity, trace }, findRoleRejection, "admin" as const);
  }

  /** Checks a write, and adds the caller's identity to its entry. Call it only while `isEnabled`. */
  sign(entry: Uint8Array, caller: Caller, trace?: SpanContext): { entry: Uint8Array } | { fault: Fault } {
    const identified = this.identify(caller, ifSampled(trace));
    if ("fault" in identified) return identified;
    const { identity } = identified;
    const fault = this.#findEntryRejection(identity, entry, ifSampled(trace));
    if (fault !== undefined) return { fault };
    return { entry: identity === undefined ? entry : addIdentity(entry, identity) };
  }

  /**
   * Returns a function that repeats the check of a request, if users, roles or permissions have changed since now.
   * @returns undefined if apply checks all that the request needs.
   */
  createRecheck(request: ClientRequest | Extract<ToCore, { kind: "propose" }>): (() => Fault | undefined) | undefined {
    if (request.kind === "propose" && requiredRoleOf(request.entry) === undefined) return undefined;
    return this.#recheckAfterChange(request);
  }

  #recheckAfterChange(request: ClientRequest | Extract<ToCore, { kind: "propose" }>): () => Fault | undefined {
    const admittedAtRevision = this.isEnabled ? this.revision : undefined;
    return () => {
      if (!this.isEnabled || this.revision === admittedAtRevision) return undefined;
      if (request.kind !== "propose") return this.findRejection(request);
      const trace = ifSampled(request.trace);
      const identified = this.identify(request.caller, trace);
      return "fault" in identified
        ? identified.fault
        : this.#findEntryRejection(identified.identity, request.entry, trace);
    };
  }

  /** Checks that the caller may read these keys, in a response that another member has built. */
  findKeysRejection(caller: Caller, keys: Iterable<Uint8Array>): Steps<Fault | undefined> {
    return this.#checkEach(caller, keys, 2048, (identity, key) =>
      checkKeysPermission(this.#state.auth, identity, "read", [key]),
    );
  }

  /** May this caller read all keys of these leases? */
  findLeasesRejection(caller: Caller, leases: Iterable<LeaseId>): Steps<Fault | undefined> {
    return this.#checkEach(caller, leases, 32, (identity, lease) =>
      checkLeaseKeysPermission(this.#state, identity, "read", lease),
    );
  }

  /**
   * Checks `stepItems` items in each step. The caller is identified in the first step, so a later change of permissions
   * rejects it as outdated.
   */
  *#checkEach<Item>(
    caller: Caller,
    items: Iterable<Item>,
    stepItems: number,
    check: (identity: Identity | undefined, item: Item) => Fault | undefined,
  ): Steps<Fault | undefined> {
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

  #findRejectionTraced(identity: Identity | undefined, request: ClientRequest, trace: SpanContext): Fault | undefined {
    return checkPermission(this.#state, { identity, trace }, () => this.#findRejectionOf(identity, request), request);
  }

  #findRejectionOf(identity: Identity | undefined, request: ClientRequest): Fault | undefined {
    const { auth } = this.#state;
    switch (request.kind) {
      case "range":
      case "range-stream":
        return rejectionOf(auth.authorize(identity, "read", request.query.range));
      case "read-txn":
        // As in etcd, an outdated token is rejected even if the transaction names no key.
        if (identity !== undefined && identity.revision < auth.revision) return { code: "auth/old-revision" };
        return checkTxnPermission(this.#state, identity, TxnRequest.decode(request.request));
      case "lease-renew":
        return (
          rejectionOf(auth.authorizeAnyUser(identity)) ?? checkLeasePermission(this.#state, identity, request.lease)
        );
      case "lease-list": // Each lease is checked as it is listed.
      case "lease-time-to-live": // Its keys are checked in the response, which may come from another member.
      case "member-list":
        return rejectionOf(auth.authorizeAnyUser(identity));
      case "rpc":
        return findRoleRejection(this.#state, identity, this.#permissionOf(request.path));
      case "downgrade":
      case "move-leader":
      case "member-change":
      case "set-password":
        return rejectionOf(auth.authorizeAdmin(identity));
      default:
        return assertNever(request, "question of a client");
    }
  }

  /**
   * Checks the role that a write needs before it is proposed. Permissions on keys, users and roles are checked at
   * apply.
   */
  #findEntryRejection(
    identity: Identity | undefined,
    entry: Uint8Array,
    trace: SpanContext | undefined,
  ): Fault | undefined {
    const requiredRole = requiredRoleOf(entry);
    return requiredRole && checkPermission(this.#state, { identity, trace }, findRoleRejection, requiredRole);
  }
}

function findRoleRejection(
  { auth }: Pick<MemberState, "auth">,
  identity: Identity | undefined,
  requiredRole: "admin" | "user",
) {
  return rejectionOf(requiredRole === "admin" ? auth.authorizeAdmin(identity) : auth.authorizeAnyUser(identity));
}

function requiredRoleOf(entry: Uint8Array): "admin" | "user" | undefined {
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
