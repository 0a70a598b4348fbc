import type { Logger, LogFields } from "@quorate/common";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  Permission_Type,
} from "@quorate/proto";
import { EntryField, type EntryView } from "@quorate/state-machine";

type AuthChangeLogFormat = Readonly<{
  message: string;
  /** Selects the fields to log. Requests also contain passwords and their hashes, which must never be logged. */
  fields?: (...request: [data: Uint8Array, start: number, end: number]) => LogFields;
}>;

const accessNames = Object.fromEntries(Object.entries(Permission_Type).map(([name, value]) => [value, name]));

const logFormats: Readonly<Record<number, AuthChangeLogFormat>> = {
  [EntryField.authEnable]: { message: "enabled authentication" },
  [EntryField.authDisable]: { message: "disabled authentication" },
  [EntryField.userAdd]: {
    message: "added a user",
    fields: (...request) => ({ "user-name": AuthUserAddRequest.decode(...request).name }),
  },
  [EntryField.userDelete]: {
    message: "deleted a user",
    fields: (...request) => ({ "user-name": AuthUserDeleteRequest.decode(...request).name }),
  },
  [EntryField.userChangePassword]: {
    message: "changed a password of a user",
    fields: (...request) => ({ "user-name": AuthUserChangePasswordRequest.decode(...request).name }),
  },
  [EntryField.userGrantRole]: {
    message: "granted a role to a user",
    fields: (...request) => {
      const { user, role } = AuthUserGrantRoleRequest.decode(...request);
      return { "user-name": user, "added-role-name": role };
    },
  },
  [EntryField.userRevokeRole]: {
    message: "revoked a role from a user",
    fields: (...request) => {
      const { name, role } = AuthUserRevokeRoleRequest.decode(...request);
      return { "user-name": name, "revoked-role-name": role };
    },
  },
  [EntryField.roleAdd]: {
    message: "created a role",
    fields: (...request) => ({ "role-name": AuthRoleAddRequest.decode(...request).name }),
  },
  [EntryField.roleDelete]: {
    message: "deleted a role",
    fields: (...request) => ({ "role-name": AuthRoleDeleteRequest.decode(...request).role }),
  },
  [EntryField.roleGrantPermission]: {
    message: "granted/updated a permission to a role",
    fields: (...request) => {
      const { name, perm } = AuthRoleGrantPermissionRequest.decode(...request);
      return { "role-name": name, "permission-name": accessNames[perm?.permType ?? 0], ...rangeFields(perm) };
    },
  },
  [EntryField.roleRevokePermission]: {
    message: "revoked a permission on range",
    fields: (...request) => {
      const revoked = AuthRoleRevokePermissionRequest.decode(...request);
      return { "role-name": revoked.role, ...rangeFields(revoked) };
    },
  },
};

/** Logs an applied change of users, roles or permissions, with etcd's messages. Read-only requests are ignored. */
export function logAuthChange(
  logger: Logger,
  data: Uint8Array,
  { field, start, end }: EntryView,
  requester: LogFields,
): void {
  const format = logFormats[field];
  if (format !== undefined) logger.info(format.message, { ...format.fields?.(data, start, end), ...requester });
}

function rangeFields(range: Readonly<{ key: Uint8Array; rangeEnd: Uint8Array }> | undefined): LogFields {
  return { key: textOf(range?.key), "range-end": textOf(range?.rangeEnd) };
}

function textOf(bytes: Uint8Array = new Uint8Array(0)): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
}
