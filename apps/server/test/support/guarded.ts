import type { CallOptions } from "@quorate/api/test/fake-call";
import { Permission_Type } from "@quorate/proto";
import { Metadata } from "@quorate/transport";
import type { PlainMessage } from "./plain.js";

/** How a test asks a member. */
export type Ask = (method: string, request: PlainMessage, options?: CallOptions) => Promise<PlainMessage>;
/** Somebody and the rights of the role that is made for them. */
type Person = Readonly<{ name: string; rights: readonly PlainMessage[] }>;

export const { READ, WRITE, READWRITE } = Permission_Type;

/** A call with this token. */
export const withToken = (token: string): CallOptions => ({ metadata: new Metadata([["token", token]]) });

/** Adds users with a role each, and root; then turns authorization on. A password is the name of its user, doubled. */
export async function guard(must: Ask, people: readonly Person[] = []): Promise<void> {
  for (const { name, rights: permissions } of people) {
    await must("Auth/UserAdd", { name, password: name + name });
    await must("Auth/RoleAdd", { name });
    await must("Auth/UserGrantRole", { user: name, role: name });
    for (const perm of permissions) await must("Auth/RoleGrantPermission", { name, perm });
  }
  await must("Auth/UserAdd", { name: "root", password: "rootroot" });
  await must("Auth/UserGrantRole", { user: "root", role: "root" });
  await must("Auth/AuthEnable", {});
}

/** Logs in. @returns what goes with each call of this user. */
export async function logIn(must: Ask, name: string): Promise<CallOptions> {
  const { token } = await must("Auth/Authenticate", { name, password: name + name });
  return withToken(token as string);
}
