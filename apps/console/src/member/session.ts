import { batch, signal } from "@preact/signals";
import type { RequestOptions, Connection } from "./connection.js";
import { needsToken } from "./gateway.js";
import type { WirePermission } from "./messages.js";
import { allPermissions, noPermissions, permissionOf, type PermissionSet } from "./permissions.js";

const storageName = "quorate-session";

/**
 * The login in session storage. It includes the permissions (`rights`), because reading them needs a quorum, and root
 * must be able to diagnose a cluster without one after a reload.
 */
type StoredLogin = Readonly<{ user: string; token: string; rights?: PermissionSet }>;

/** The logged-in user. The token is kept for the lifetime of the tab, and the password is never stored. */
export class Session {
  readonly user = signal<string | undefined>(undefined);
  readonly rights = signal<PermissionSet>(allPermissions);
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
    const kept = sessionStorage.getItem(storageName);
    if (kept !== null) this.#setLogin(JSON.parse(kept) as StoredLogin);
  }

  /** @throws RejectionError if the name or the password is wrong. */
  async logIn(user: string, password: string): Promise<void> {
    const token = await this.#connection.authenticate(user, password);
    // The user and the permissions change together, so that no screen sees one without the other.
    const rights = await this.#readPermissions(user, { token });
    batch(() => {
      this.#setLogin({ user, token, rights });
      this.#connection.needsLogin.value = false;
    });
  }

  logOut(): void {
    batch(() => {
      this.#setLogin(undefined);
      this.#connection.needsLogin.value = true;
    });
  }

  /**
   * Keeps the token alive on every member. A member expires a token after some idle minutes, and a hidden page does not
   * poll.
   */
  async keepTokenAlive(): Promise<void> {
    const connection = this.#connection;
    if (this.user.value === undefined) return;
    const origins = connection.members.value.flatMap((member) => connection.originOf(member) ?? []);
    await Promise.allSettled(
      origins.map((origin) => connection.callAt(origin, "maintenance/status", {}, { isPoll: true })),
    );
  }

  /** Picks up changes by other clients: the user's permissions, and whether authentication was disabled. */
  async refresh(stop?: AbortSignal): Promise<void> {
    const { needsLogin, token: currentToken } = this.#connection;
    const [user, token] = [this.user.value, currentToken.value];
    if (user === undefined && !needsLogin.value) return;
    const options = { signal: stop, isPoll: true };
    if (!(await this.#isAuthEnabled(options))) {
      batch(() => {
        this.#setLogin(undefined);
        needsLogin.value = false;
      });
    } else if (user !== undefined && token !== undefined && !needsLogin.value) {
      const rights = await this.#readPermissions(user, options);
      const hasChanged = JSON.stringify(rights) !== JSON.stringify(this.rights.value);
      if (hasChanged && token === currentToken.value) this.#setLogin({ user, token, rights });
    }
  }

  #setLogin(login: StoredLogin | undefined): void {
    if (login === undefined) sessionStorage.removeItem(storageName);
    else sessionStorage.setItem(storageName, JSON.stringify(login));
    this.#connection.token.value = login?.token;
    this.user.value = login?.user;
    // Without a user, the screens are shown only while authentication is disabled.
    this.rights.value = login === undefined ? allPermissions : (login.rights ?? noPermissions);
  }

  async #isAuthEnabled(given: RequestOptions): Promise<boolean> {
    const options = { ...given, token: null };
    try {
      // AuthStatus costs a Raft log entry. An anonymous member list costs none, and is rejected if authentication is
      // enabled.
      await this.#connection.call("cluster/member/list", { linearizable: false }, options);
      return (await this.#connection.call<{ enabled?: boolean }>("auth/status", {}, options)).enabled === true;
    } catch (error) {
      if (needsToken(error)) return true;
      throw error;
    }
  }

  /** All users may read their own roles, and the permissions of those. */
  async #readPermissions(name: string, options: RequestOptions): Promise<PermissionSet> {
    const connection = this.#connection;
    const { roles = [] } = await connection.call<{ roles?: string[] }>("auth/user/get", { name }, options);
    if (roles.includes("root")) return allPermissions;
    const permissions = await Promise.all(
      roles.map(async (role) => {
        const { perm = [] } = await connection.call<{ perm?: WirePermission[] }>("auth/role/get", { role }, options);
        return perm.map((one) => permissionOf(role, one));
      }),
    );
    return { isRoot: false, permissions: permissions.flat() };
  }
}
