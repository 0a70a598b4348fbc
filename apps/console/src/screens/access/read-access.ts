import { permissionDenied, Refusal } from "../../member/gateway.js";
import type { WirePermission } from "../../member/messages.js";
import { type Permission, permissionOf } from "../../member/rights.js";

/** A user and the names of its roles. */
export type User = Readonly<{ name: string; roles: readonly string[] }>;
export type Role = Readonly<{ name: string; permissions: readonly Permission[] }>;

export type Access = Readonly<{
  isOn: boolean;
  users: readonly User[];
  roles: readonly Role[];
  /** False if the current user may not list the other users. */
  isWhole: boolean;
}>;

type Ask = <Answer>(path: string, request: unknown) => Promise<Answer>;
type RoleAnswer = { perm?: readonly WirePermission[] };

/** Reads all users and roles or, without permission for that, only the current user and its roles. */
export async function readAccess(ask: Ask, self: string | undefined): Promise<Access> {
  const { enabled: isOn = false } = await ask<{ enabled?: boolean }>("auth/status", {}).catch(ifDenied);
  const rolesNamed = (names: readonly string[]): Promise<Role[]> =>
    Promise.all(
      names.map(async (name) => {
        const { perm = [] } = await ask<RoleAnswer>("auth/role/get", { role: name });
        return { name, permissions: perm.map((one) => permissionOf(name, one)) };
      }),
    );
  const userNamed = async (name: string): Promise<User> => {
    const { roles = [] } = await ask<{ roles?: string[] }>("auth/user/get", { name });
    return { name, roles };
  };
  try {
    const { users = [] } = await ask<{ users?: string[] }>("auth/user/list", {});
    const { roles = [] } = await ask<{ roles?: string[] }>("auth/role/list", {});
    return { isOn, users: await Promise.all(users.map(userNamed)), roles: await rolesNamed(roles), isWhole: true };
  } catch (error) {
    if (!(error instanceof Refusal && error.code === permissionDenied) || self === undefined) throw error;
    const user = await userNamed(self);
    return { isOn, users: [user], roles: await rolesNamed(user.roles), isWhole: false };
  }
}

/**
 * Older members allow AuthStatus only for root. They deny it only if authentication is enabled, which gives the result.
 */
function ifDenied(error: unknown): { enabled: true } {
  if (error instanceof Refusal && error.code === permissionDenied) return { enabled: true };
  throw error;
}
