import { batch, signal } from "@preact/signals";
import type { AskOptions, Connection } from "./connection.js";
import { needsToken } from "./gateway.js";
import type { WirePermission } from "./messages.js";
import { everything, nothing, permissionOf, type Rights } from "./rights.js";

const storageName = "quorate-session";

/** Reading permissions needs a quorum, so they are kept too: after a reload, root can still diagnose a cluster without one. */
type Stored = Readonly<{ user: string; token: string; rights?: Rights }>;

/** Who uses the page. The token is kept as long as the tab, the password not at all. */
export class Session {
  readonly user = signal<string | undefined>(undefined);
  readonly rights = signal<Rights>(everything);
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
    const kept = sessionStorage.getItem(storageName);
    if (kept !== null) this.#become(JSON.parse(kept) as Stored);
  }

  /** @throws Refusal when name and password do not fit. */
  async logIn(user: string, password: string): Promise<void> {
    const token = await this.#connection.authenticate(user, password);
    // The user and the permissions change together, so that no screen sees one without the other.
    const rights = await this.#readRights(user, { token });
    batch(() => {
      this.#become({ user, token, rights });
      this.#connection.needsLogin.value = false;
    });
  }

  logOut(): void {
    batch(() => {
      this.#become(undefined);
      this.#connection.needsLogin.value = true;
    });
  }

  /** Each member forgets a token that it has not seen for some minutes; a page that nobody looks at asks for nothing else. */
  async keepToken(): Promise<void> {
    const connection = this.#connection;
    if (this.user.value === undefined) return;
    const origins = connection.members.value.flatMap((member) => connection.originOf(member) ?? []);
    await Promise.allSettled(
      origins.map((origin) => connection.askAt(origin, "maintenance/status", {}, { isPoll: true })),
    );
  }

  /** Follows what others do: changes of the user's permissions, and the end of authentication. */
  async refresh(stop?: AbortSignal): Promise<void> {
    const { needsLogin, token: currentToken } = this.#connection;
    const [user, token] = [this.user.value, currentToken.value];
    if (user === undefined && !needsLogin.value) return;
    const options = { signal: stop, isPoll: true };
    if (!(await this.#isAuthEnabled(options))) {
      batch(() => {
        this.#become(undefined);
        needsLogin.value = false;
      });
    } else if (user !== undefined && token !== undefined && !needsLogin.value) {
      const rights = await this.#readRights(user, options);
      const hasChanged = JSON.stringify(rights) !== JSON.stringify(this.rights.value);
      if (hasChanged && token === currentToken.value) this.#become({ user, token, rights });
    }
  }

  #become(login: Stored | undefined): void {
    if (login === undefined) sessionStorage.removeItem(storageName);
    else sessionStorage.setItem(storageName, JSON.stringify(login));
    this.#connection.token.value = login?.token;
    this.user.value = login?.user;
    // Without a user, the screens are shown only while authentication is disabled.
    this.rights.value = login === undefined ? everything : (login.rights ?? nothing);
  }

  async #isAuthEnabled(given: AskOptions): Promise<boolean> {
    const options = { ...given, token: null };
    try {
      // The status costs an entry in the log. The list costs none, and its refusal already gives the answer.
      await this.#connection.ask("cluster/member/list", { linearizable: false }, options);
      return (await this.#connection.ask<{ enabled?: boolean }>("auth/status", {}, options)).enabled === true;
    } catch (error) {
      if (needsToken(error)) return true;
      throw error;
    }
  }

  /** All users may read their own roles, and the permissions of those. */
  async #readRights(name: string, options: AskOptions): Promise<Rights> {
    const connection = this.#connection;
    const { roles = [] } = await connection.ask<{ roles?: string[] }>("auth/user/get", { name }, options);
    if (roles.includes("root")) return everything;
    const permissions = await Promise.all(
      roles.map(async (role) => {
        const { perm = [] } = await connection.ask<{ perm?: WirePermission[] }>("auth/role/get", { role }, options);
        return perm.map((one) => permissionOf(role, one));
      }),
    );
    return { isRoot: false, permissions: permissions.flat() };
  }
}
