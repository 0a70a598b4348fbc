import { permissionDenied, Refusal } from "../../member/gateway.js";
import type { WirePermission } from "../../member/messages.js";
import { type Permission, permissionOf } from "../../member/rights.js";

/** A user with the names of his roles. */
export type User = Readonly<{ name: string; roles: readonly string[] }>;
export type Role = Readonly<{ name: string; permissions: readonly Permission[] }>;

export type Access = Readonly<{
  isOn: boolean;
  users: readonly User[];
  roles: readonly Role[];
  /** False for somebody who may see himself only. */
  isWhole: boolean;
}>;

type Ask = <Answer>(path: string, request: unknown) => Promise<Answer>;
type RoleAnswer = { perm?: readonly WirePermission[] };

/** Reads all users and roles, or those of the one who asks when he may not see the others. */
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

/** Older members tell only root whether authentication is enabled, and refuse others only if it is. */
function ifDenied(error: unknown): { enabled: true } {
  if (error instanceof Refusal && error.code === permissionDenied) return { enabled: true };
  throw error;
}
