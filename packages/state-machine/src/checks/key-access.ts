import type { Decision, Identity } from "@quorate/auth";
import type { LeaseId } from "@quorate/common";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from "@quorate/proto";
import type { Fault } from "../public-errors.js";
import type { MemberState } from "../state/replicated-state.js";
import { requestedLease } from "../wire/from-wire.js";

/** The state that permission checks read. */
type PermissionState = Pick<MemberState, "auth" | "lessor" | "mvcc">;

/**
 * A put needs write permission for its key, and read permission if it requests the previous value. With a lease, it
 * also needs write permission for every key of that lease, because those keys expire together.
 */
export function checkPutPermission(
  state: PermissionState,
  identity: Identity | undefined,
  request: PutRequest,
): Fault | undefined {
  const range = { kind: "key", key: request.key } as const;
  const lease = requestedLease(request.lease);
  return (
    rejectionOf(state.auth.authorize(identity, "write", range)) ??
    (lease === undefined ? undefined : checkLeasePermission(state, identity, lease)) ??
    (request.prevKv ? rejectionOf(state.auth.authorize(identity, "read", range)) : undefined)
  );
}

export function checkDeletePermission(
  { auth }: Pick<PermissionState, "auth">,
  identity: Identity | undefined,
  request: DeleteRangeRequest,
): Fault | undefined {
  const range = keyRangeFromWire(request.key, request.rangeEnd);
  return (
    rejectionOf(auth.authorize(identity, "write", range)) ??
    (request.prevKv ? rejectionOf(auth.authorize(identity, "read", range)) : undefined)
  );
}

/**
 * Checks the permissions for both branches of a transaction, at every depth. Checking only the chosen branch would
 * reveal something about keys that the user may not read.
 */
export function checkTxnPermission(
  state: PermissionState,
  identity: Identity | undefined,
  request: TxnRequest,
): Fault | undefined {
  for (const { key, rangeEnd } of request.compare) {
    const fault = rejectionOf(state.auth.authorize(identity, "read", keyRangeFromWire(key, rangeEnd)));
    if (fault !== undefined) return fault;
  }
  for (const branch of [request.success, request.failure]) {
    for (const operation of branch) {
      const fault = checkOperationPermission(state, identity, operation);
      if (fault !== undefined) return fault;
    }
  }
  return undefined;
}

function checkOperationPermission(
  state: PermissionState,
  identity: Identity | undefined,
  { request }: RequestOp,
): Fault | undefined {
  switch (request?.kind) {
    case "requestRange": {
      const range = keyRangeFromWire(request.value.key, request.value.rangeEnd);
      return rejectionOf(state.auth.authorize(identity, "read", range));
    }
    case "requestPut":
      return checkPutPermission(state, identity, request.value);
    case "requestDeleteRange":
      return checkDeletePermission(state, identity, request.value);
    case "requestTxn":
      return checkTxnPermission(state, identity, request.value);
    case undefined:
      return undefined; // it names no key, and is refused as malformed elsewhere
  }
}

/** Requires write permission for every key that is attached to a lease. An unknown lease has no keys. */
export function checkLeasePermission(
  state: PermissionState,
  identity: Identity | undefined,
  lease: LeaseId,
): Fault | undefined {
  if (state.auth.authorizeAdmin(identity).kind === "allowed") return undefined;
  return checkLeaseKeysPermission(state, identity, "write", lease);
}

/** Looks for a key of the lease in each gap between the user's permissions, so the number of its keys does not matter. */
export function checkLeaseKeysPermission(
  { auth, lessor, mvcc }: PermissionState,
  identity: Identity | undefined,
  access: "read" | "write",
  lease: LeaseId,
): Fault | undefined {
  if (!lessor.has(lease)) return undefined;
  for (let from: Uint8Array | undefined = new Uint8Array(0); from !== undefined;) {
    const [key] = mvcc.leasedKeys(lease, from);
    if (key === undefined) return undefined;
    const fault = checkKeysPermission(auth, identity, access, [key]);
    if (fault !== undefined) return fault;
    from = auth.firstDeniedKey(identity, access, key);
  }
  return undefined;
}

/** May this user read, or write, each of these keys? */
export function checkKeysPermission(
  auth: MemberState["auth"],
  identity: Identity | undefined,
  access: "read" | "write",
  keys: Iterable<Uint8Array>,
): Fault | undefined {
  for (const key of keys) {
    const fault = rejectionOf(auth.authorize(identity, access, { kind: "key", key }));
    if (fault !== undefined) return fault;
  }
  return undefined;
}

export function rejectionOf(decision: Decision): Fault | undefined {
  return decision.kind === "allowed" ? undefined : decision.fault;
}
