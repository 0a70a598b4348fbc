import { findPasswordError } from "@quorate/auth/internal";
import type { PasswordChange } from "@quorate/core/contract";
import {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthenticateRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleListRequest,
  AuthRoleRevokePermissionRequest,
  AuthStatusRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGrantRoleRequest,
  AuthUserListRequest,
  AuthUserRevokeRoleRequest,
} from "@quorate/proto";
import { EntryField } from "@quorate/state-machine";
import type { UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import { propose } from "./kv-service.js";
import type { Routes } from "./failover/rejectable-routes.js";

const service = "/etcdserverpb.Auth/";

/** Methods whose requests are proposed to Raft unchanged. That includes the reads, which makes them linearizable. */
const proposedMethods = [
  ["AuthEnable", EntryField.authEnable, AuthEnableRequest],
  ["AuthDisable", EntryField.authDisable, AuthDisableRequest],
  ["AuthStatus", EntryField.authStatus, AuthStatusRequest],
  ["UserDelete", EntryField.userDelete, AuthUserDeleteRequest],
  ["UserGet", EntryField.userGet, AuthUserGetRequest],
  ["UserList", EntryField.userList, AuthUserListRequest],
  ["UserGrantRole", EntryField.userGrantRole, AuthUserGrantRoleRequest],
  ["UserRevokeRole", EntryField.userRevokeRole, AuthUserRevokeRoleRequest],
  ["RoleAdd", EntryField.roleAdd, AuthRoleAddRequest],
  ["RoleDelete", EntryField.roleDelete, AuthRoleDeleteRequest],
  ["RoleGet", EntryField.roleGet, AuthRoleGetRequest],
  ["RoleList", EntryField.roleList, AuthRoleListRequest],
  ["RoleGrantPermission", EntryField.roleGrantPermission, AuthRoleGrantPermissionRequest],
  ["RoleRevokePermission", EntryField.roleRevokePermission, AuthRoleRevokePermissionRequest],
] as const;

/** Registers the Auth service: users, roles, permissions and logins. */
export function registerAuth(services: Routes, api: ApiLayer): void {
  for (const [method, field, codec] of proposedMethods) {
    services.unary(`${service}${method}`, (call, encodedRequest) => {
      if (decodeRequest<unknown>(call, codec, encodedRequest) !== undefined) propose(api, call, field, encodedRequest);
    });
  }
  services.unary(`${service}Authenticate`, (call, encodedRequest) => {
    const request = decodeRequest(call, AuthenticateRequest, encodedRequest);
    if (request === undefined) return;
    const serial = registerCancellable(api, call);
    const trace = call.span?.spanContext();
    api.link.send({
      kind: "login",
      serial,
      caller: callerOf(api, call),
      user: request.name,
      password: request.password,
      trace,
    });
  });
  services.unary(`${service}UserAdd`, (call, encodedRequest) => {
    const request = decodeRequest(call, AuthUserAddRequest, encodedRequest);
    if (request === undefined) return;
    const password = request.options?.noPassword === true ? undefined : request.password;
    setPassword(api, call, { kind: "add-user", user: request.name, password });
  });
  services.unary(`${service}UserChangePassword`, (call, encodedRequest) => {
    const request = decodeRequest(call, AuthUserChangePasswordRequest, encodedRequest);
    if (request === undefined) return;
    const { name: user, password, hashedPassword } = request;
    // etcd reports this error while applying. Here the hash never reaches the log, which etcd members may share.
    if (password === "" && !isBase64(hashedPassword)) return api.fail(call, { code: "auth/no-password-user" });
    setPassword(api, call, { kind: "change-password", user, password, hashedPassword });
  });
}

/** Whether Go's standard decoder accepts the text. */
function isBase64(text: string): boolean {
  const joined = text.replace(/[\r\n]/g, "");
  return joined.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(joined);
}

/** Passwords are hashed before anything goes into the log. As in etcd, their length is checked before the caller. */
function setPassword(api: ApiLayer, call: UnaryCall, change: PasswordChange): void {
  const fault = findPasswordError(change.password ?? "");
  if (fault !== undefined) return api.fail(call, fault);
  api.link.send({
    kind: "set-password",
    serial: registerCancellable(api, call),
    caller: callerOf(api, call),
    change,
    trace: call.span?.spanContext(),
  });
}

/**
 * Password hashing has a queue, so the call gets no server timeout. A cancelled call is removed from the queue.
 * @returns the request ID (`serial`).
 */
function registerCancellable(api: ApiLayer, call: UnaryCall): number {
  const serial = api.registerWithoutTimeout(call);
  call.onCancel(() => api.cancel(serial));
  return serial;
}
