import { createHash } from "node:crypto";
import { AuthError, type AuthRecord, type AuthRevision } from "@quorate/auth";
import { hashPasswordSync, rootName } from "@quorate/auth/internal";
import { type LogIndex, assert } from "@quorate/common";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import {
  AuthenticateResponse,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  AuthRoleListResponse,
  AuthRoleRevokePermissionRequest,
  AuthStatusResponse,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGetResponse,
  AuthUserGrantRoleRequest,
  AuthUserListResponse,
  AuthUserRevokeRoleRequest,
  InternalAuthenticateRequest,
  Permission_Type,
} from "@quorate/proto";
import { type ApplyContext, headerAt, type MemberState, type Outcome, reject } from "../state/replicated-state.js";
import { grantsToWire, saveAuth } from "../state/stored-auth.js";
import { EntryField, type EntryView } from "../wire/entry-codec.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { beginTransaction } from "./apply-kv.js";

/** The result of an auth request: the records to persist, and the encoded response without its header. */
type AuthResult = Readonly<{ records?: readonly AuthRecord[]; payload?: Uint8Array }>;

const emptyBytes = new Uint8Array(0);

/** Auth requests that need no permission, or have their own check below. All others require the root role. */
const nonAdminFields: ReadonlySet<number> = new Set([
  EntryField.authStatus,
  EntryField.authenticate,
  EntryField.userGet,
  EntryField.roleGet,
]);

/** True for the requests that `applyAuth` carries out. */
export function isAuthField(field: number): boolean {
  return field >= EntryField.authEnable && field <= EntryField.roleRevokePermission;
}

/** Applies a request that reads or changes users, roles and permissions, or a login. */
export function applyAuth(state: MemberState, data: Uint8Array, view: EntryView, context: ApplyContext): Outcome {
  // During a migration from etcd, `waived` names the checks that the older etcd members skip for this entry.
  if (!nonAdminFields.has(view.field) && context.waived?.permissions !== true) {
    const authorize = () => state.auth.authorizeAdmin(context.identity);
    const trace = state.auth.isEnabled ? context.trace : undefined;
    const decision = (trace && state.authSpans?.permission(trace, authorize)) ?? authorize();
    if (decision.kind === "refused") return reject(decision.fault);
  }
  let result: AuthResult | Outcome;
  try {
    result = executeAuthRequest(state, data, view, context);
  } catch (error) {
    if (error instanceof AuthError) return reject(error.fault);
    throw error;
  }
  if ("kind" in result) return result;
  const txn = beginTransaction(state, context);
  saveAuth(state.mvcc, txn, result.records ?? []);
  const committed = txn.commit();
  const message = new MessageBuilder().raw(headerAt(state, committed.revision, context.term));
  return { kind: "done", response: message.raw(result.payload ?? emptyBytes).take(), committed };
}

function executeAuthRequest(
  state: MemberState,
  data: Uint8Array,
  view: EntryView,
  context: ApplyContext,
): AuthResult | Outcome {
  const { auth } = state;
  const { field, start, end } = view;
  switch (field) {
    case EntryField.authEnable:
      return { records: auth.enable() };
    case EntryField.authDisable:
      return { records: auth.disable() };
    case EntryField.authStatus:
      return {
        payload: AuthStatusResponse.encode({ enabled: auth.isEnabled, authRevision: BigInt(auth.revision) }),
      };
    case EntryField.authenticate:
      return logIn(state, InternalAuthenticateRequest.decode(data, start, end), view, context);
    case EntryField.userAdd: {
      const request = AuthUserAddRequest.decode(data, start, end);
      const hasNoPassword = request.options?.noPassword === true;
      return {
        records: auth.addUser(request.name, hasNoPassword ? undefined : passwordHashOf(state, request, context)),
      };
    }
    case EntryField.userDelete:
      return { records: auth.deleteUser(AuthUserDeleteRequest.decode(data, start, end).name) };
    case EntryField.userChangePassword: {
      const request = AuthUserChangePasswordRequest.decode(data, start, end);
      return { records: auth.changePassword(request.name, passwordHashOf(state, request, context)) };
    }
    case EntryField.userGrantRole: {
      const { user, role } = AuthUserGrantRoleRequest.decode(data, start, end);
      return { records: auth.grantRole(user, role) };
    }
    case EntryField.userRevokeRole: {
      const { name, role } = AuthUserRevokeRoleRequest.decode(data, start, end);
      return { records: auth.revokeRole(name, role) };
    }
    case EntryField.userGet:
      return getUser(state, AuthUserGetRequest.decode(data, start, end).name, context);
    case EntryField.userList:
      return { payload: AuthUserListResponse.encode({ users: [...auth.userNames()] }) };
    default:
      return executeRoleRequest(state, data, view, context);
  }
}

function executeRoleRequest(
  state: MemberState,
  data: Uint8Array,
  view: EntryView,
  context: ApplyContext,
): AuthResult | Outcome {
  const { auth } = state;
  const { field, start, end } = view;
  switch (field) {
    case EntryField.roleAdd:
      return { records: auth.addRole(AuthRoleAddRequest.decode(data, start, end).name) };
    case EntryField.roleDelete:
      return { records: auth.deleteRole(AuthRoleDeleteRequest.decode(data, start, end).role) };
    case EntryField.roleGet:
      return getRole(state, AuthRoleGetRequest.decode(data, start, end).role, context);
    case EntryField.roleList:
      return { payload: AuthRoleListResponse.encode({ roles: [...auth.roleNames()] }) };
    case EntryField.roleGrantPermission: {
      const { name, perm } = AuthRoleGrantPermissionRequest.decode(data, start, end);
      if (perm === undefined) return reject({ code: "server/permission-not-given" });
      // The keys are copied, because a view would keep the whole entry in memory for as long as the role exists.
      const range = keyRangeFromWire(perm.key.slice(), perm.rangeEnd.slice());
      const keepsInvalid = context.waived?.grantRange === true;
      return { records: auth.grantPermission(name, { access: perm.permType, range }, { keepsInvalid }) };
    }
    default: {
      assert(field === EntryField.roleRevokePermission, `every request about users is known (field ${field})`);
      const { role, key, rangeEnd } = AuthRoleRevokePermissionRequest.decode(data, start, end);
      return { records: auth.revokePermission(role, keyRangeFromWire(key, rangeEnd)) };
    }
  }
}

/** Issues a token. The member that proposed the entry has already verified the password. */
function logIn(
  state: MemberState,
  request: InternalAuthenticateRequest,
  view: EntryView,
  context: ApplyContext,
): AuthResult {
  const { auth, compatibility } = state;
  // A token is needed only if a client waits here, or if every member must know it, as with simple tokens.
  if (context.isReplay || !(context.isAwaited || auth.replicatesLogins)) return {};
  const issue = (offset: number = compatibility.tokenIndexOffset) =>
    auth.login({
      user: request.name,
      // An entry from etcd has no auth revision. Its proposer compares the revisions after apply instead.
      revision: (view.authRevision as AuthRevision) || auth.revision,
      nonce: request.simpleToken,
      index: (context.index - offset) as LogIndex,
    });
  // etcd releases differ in the number that ends a simple token, so both are valid here.
  if (compatibility.isMigrating && auth.replicatesLogins) issue(1 - compatibility.tokenIndexOffset);
  const token = (context.trace && state.authSpans?.issue(context.trace, () => issue())) ?? issue();
  return { payload: AuthenticateResponse.encode({ token }) };
}

function getUser(state: MemberState, name: string, context: ApplyContext): AuthResult | Outcome {
  const decision = state.auth.authorizeUserView(context.identity, name);
  if (decision.kind === "refused") return reject(decision.fault);
  const user = state.auth.user(name);
  if (user === undefined) return reject({ code: "auth/user-not-found" });
  return { payload: AuthUserGetResponse.encode({ roles: [...user.roles] }) };
}

function getRole(state: MemberState, name: string, context: ApplyContext): AuthResult | Outcome {
  const decision = state.auth.authorizeRoleView(context.identity, name);
  if (decision.kind === "refused") return reject(decision.fault);
  const role = state.auth.role(name);
  if (role === undefined) return reject({ code: "auth/role-not-found" });
  // The root role has all permissions, regardless of its grants.
  const everything = { permType: Permission_Type.READWRITE, key: emptyBytes, rangeEnd: new Uint8Array(1) };
  return {
    payload: AuthRoleGetResponse.encode({ perm: name === rootName ? [everything] : grantsToWire(role.grants) }),
  };
}

/**
 * Returns the password hash of a request, which is base64-encoded in the log, as in etcd. Entries from etcd before 3.5
 * hold the plain password instead. That is hashed here, with a salt that is the same on every member.
 */
function passwordHashOf(
  { membership }: MemberState,
  { name, password, hashedPassword }: { name: string; password: string; hashedPassword: string },
  context: ApplyContext,
): string {
  // Only 3.4 makes the empty password a usable one.
  const isPlain = password !== "" || membership.clusterVersion === "3.4.0";
  if (hashedPassword !== "" || !isPlain) return Buffer.from(hashedPassword, "base64").toString();
  return hashLoggedPassword({ name, password }, context);
}

export function hashLoggedPassword(
  { name, password }: { name: string; password: string },
  { index, term }: Pick<ApplyContext, "index" | "term">,
): string {
  const salt = createHash("sha256").update(`${index} ${term} ${name}`).digest().subarray(0, 16);
  return hashPasswordSync(password, salt);
}
