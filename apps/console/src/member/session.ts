import { signal } from "@preact/signals";
import { toBase64 } from "../bytes/byte-string.js";
import { allKeys } from "../bytes/key-range.js";
import type { Connection } from "./connection.js";
import { Refusal } from "./gateway.js";
import type { WirePermission } from "./messages.js";
import { everything, nothing, permissionOf, type Rights } from "./rights.js";

const storageName = "quorate-session";

/** Who uses the page. The token is kept as long as the tab, the password not at all. */
export class Session {
  readonly user = signal<string | undefined>(undefined);
  readonly rights = signal<Rights>(everything);
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
    const kept = sessionStorage.getItem(storageName);
    if (kept === null) return;
    const { user, token } = JSON.parse(kept) as { user: string; token: string };
    this.user.value = user;
    connection.token = token;
  }

  /** @throws Refusal when name and password do not fit. */
  async logIn(name: string, password: string): Promise<void> {
    this.#connection.token = undefined;
    const token = await this.#connection.authenticate(name, password);
    this.#connection.token = token;
    sessionStorage.setItem(storageName, JSON.stringify({ user: name, token }));
    this.user.value = name;
    await this.readRights();
    this.#connection.needsLogin.value = false;
  }

  logOut(): void {
    sessionStorage.removeItem(storageName);
    this.#connection.token = undefined;
    this.user.value = undefined;
    this.rights.value = nothing;
    this.#connection.needsLogin.value = true;
  }

  /** Members forget a token that nobody uses for some minutes; a page that nobody looks at asks for nothing else. */
  async keepToken(): Promise<void> {
    if (this.user.value === undefined) return;
    const anyKey = { key: toBase64(allKeys.from), serializable: true, count_only: true };
    // Whether the user may read this key does not matter: the token was used.
    await this.#connection.ask("kv/range", anyKey, { isPoll: true }).catch(() => undefined);
  }

  /** Finds out what the user may do: everybody may read about himself and his own roles. */
  async readRights(): Promise<void> {
    const name = this.user.value;
    if (name === undefined) {
      // Only a cluster without users lets nobody in particular ask this.
      await this.#connection.ask("auth/status", {});
      this.rights.value = everything;
      return;
    }
    this.rights.value = await rightsOf(this.#connection, name);
  }
}

type UserAnswer = { roles?: readonly string[] };
type RoleAnswer = { perm?: readonly WirePermission[] };

/** @throws Refusal when the asking user may not know. */
export async function rightsOf(connection: Connection, name: string): Promise<Rights> {
  try {
    const { roles = [] } = await connection.ask<UserAnswer>("auth/user/get", { name });
    if (roles.includes("root")) return everything;
    const answers = await Promise.all(roles.map((role) => connection.ask<RoleAnswer>("auth/role/get", { role })));
    const permissions = answers.flatMap(({ perm = [] }, at) => perm.map((one) => permissionOf(roles[at] ?? "", one)));
    return { isRoot: false, permissions };
  } catch (error) {
    // A token from before auth was switched off is worth what no token is.
    if (error instanceof Refusal && error.message === "etcdserver: authentication is not enabled") return everything;
    throw error;
  }
}
