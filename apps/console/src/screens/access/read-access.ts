import { permissionDenied, RejectionError } from "../../member/gateway.js";
import type { WirePermission } from "../../member/messages.js";
import { type Permission, permissionOf } from "../../member/permissions.js";

/** A user and the names of its roles. */
export type User = Readonly<{ name: string; roles: readonly string[] }>;
export type Role = Readonly<{ name: string; permissions: readonly Permission[] }>;

export type Access = Readonly<{
  isAuthEnabled: boolean;
  users: readonly User[];
  roles: readonly Role[];
  /** False if the current user may not list the other users. */
  isComplete: boolean;
}>;

type CallApi = <Response>(path: string, request: unknown) => Promise<Response>;
type RoleResponse = { perm?: readonly WirePermission[] };

/** Reads all users and roles or, without permission for that, only the current user and its roles. */
export async function readAccess(call: CallApi, self: string | undefined): Promise<Access> {
  const { enabled: isAuthEnabled = false } = await call<{ enabled?: boolean }>("auth/status", {}).catch(ifDenied);
  const rolesNamed = (names: readonly string[]): Promise<Role[]> =>
    Promise.all(
      names.map(async (name) => {
        const { perm = [] } = await call<RoleResponse>("auth/role/get", { role: name });
        return { name, permissions: perm.map((one) => permissionOf(name, one)) };
      }),
    );
  const userNamed = async (name: string): Promise<User> => {
    const { roles = [] } = await call<{ roles?: string[] }>("auth/user/get", { name });
    return { name, roles };
  };
  try {
    const { users = [] } = await call<{ users?: string[] }>("auth/user/list", {});
    const { roles = [] } = await call<{ roles?: string[] }>("auth/role/list", {});
    return {
      isAuthEnabled,
      users: await Promise.all(users.map(userNamed)),
      roles: await rolesNamed(roles),
      isComplete: true,
    };
  } catch (error) {
    if (!(error instanceof RejectionError && error.code === permissionDenied) || self === undefined) throw error;
    const user = await userNamed(self);
    return { isAuthEnabled, users: [user], roles: await rolesNamed(user.roles), isComplete: false };
  }
}

/**
 * Older members allow AuthStatus only for root. They deny it only if authentication is enabled, which gives the result.
 */
function ifDenied(error: unknown): { enabled: true } {
  if (error instanceof RejectionError && error.code === permissionDenied) return { enabled: true };
  throw error;
}
