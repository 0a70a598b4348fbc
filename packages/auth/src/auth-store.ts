import { checkInteger, checkType, compareBytes, type LogIndex } from "@quorate/common";
import { checkNumber, copyBytes, withCode } from "@quorate/common/internal";
import { AuthError, type AuthFault, type AuthNames } from "./auth-error.js";
import { allowed, type Decision, rejections } from "./decision.js";
import { checkRange, equalRanges, isGrantable, type KeyRange, mapKeys, startOf } from "./key-range.js";
import { noTokens } from "./no-tokens.js";
import { parseRecords } from "./parse-records.js";
import {
  type AuthRecord,
  type AuthRevision,
  type Grant,
  type Identity,
  type Role,
  rootName,
  type User,
} from "./records.js";
import { Permissions } from "./permissions.js";
import type { Login, TokenProvider } from "./token-provider.js";

const firstRevision = 1 as AuthRevision;

/**
 * Role-based access control, as in etcd: users, their roles, and the key ranges that each role may read and write.
 *
 * Changes are deterministic, so members that apply them in log order reach the same state. Each change returns the
 * records to persist, or throws an `AuthError` and has no effect. The `authorize…` methods return a denial as a
 * `Decision` instead of throwing it.
 */
export class AuthStore {
  readonly #tokens: TokenProvider;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  /** Caches each user's merged permissions. Every change clears it. */
  readonly #permissions = new Map<string, Permissions>();
  #isEnabled = false;
  #revision = firstRevision;

  /** @param ports `tokens` is notified when a password changes, a user is deleted or auth is disabled. */
  constructor(ports: { tokens?: TokenProvider } = {}) {
    this.#tokens = ports.tokens ?? noTokens;
  }

  /** While this is false, all requests are allowed. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** The auth revision, which grows by one with each change of users, roles or permissions. */
  get revision(): AuthRevision {
    return this.#revision;
  }

  // Lookups.

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  role(name: string): Role | undefined {
    return this.#roles.get(name);
  }

  /** Ascending. */
  userNames(): readonly string[] {
    return [...this.#users.keys()].sort(compareNames);
  }

  /** Ascending. */
  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort(compareNames);
  }

  // Changes.

  /**
   * Enables auth, unless it is enabled already. @throws AuthError "auth/root-user-missing", "auth/root-role-missing".
   */
  enable(): readonly AuthRecord[] {
    if (this.#isEnabled) return [];
    const root = this.#users.get(rootName);
    if (root === undefined) throw authError("auth/root-user-missing");
    if (!root.roles.includes(rootName)) throw authError("auth/root-role-missing");
    this.#isEnabled = true;
    return [this.#status()];
  }

  /** Disables auth and revokes all tokens, unless it is disabled already. */
  disable(): readonly AuthRecord[] {
    if (!this.#isEnabled) return [];
    this.#isEnabled = false;
    this.#tokens.revokeAllTokens();
    return this.#recordChange([]);
  }

  /**
   * @param passwordHash made by `Passwords`; undefined for a user that logs in with a certificate only.
   * @throws AuthError "auth/user-name-empty", "auth/user-exists".
   */
  addUser(name: string, passwordHash: string | undefined): readonly AuthRecord[] {
    checkType(name, "name", "string");
    if (passwordHash !== undefined) checkType(passwordHash, "passwordHash", "string");
    if (name === "") throw authError("auth/user-name-empty");
    if (this.#users.has(name)) throw authError("auth/user-exists", { user: name });
    return this.#recordChange([this.#setUser({ name, passwordHash, roles: [] })]);
  }

  /** @throws AuthError "auth/root-protected", "auth/user-not-found". */
  deleteUser(name: string): readonly AuthRecord[] {
    if (this.#isEnabled && name === rootName) throw authError("auth/root-protected");
    if (!this.#users.delete(name)) throw authError("auth/user-not-found", { user: name });
    this.#tokens.revokeUserTokens(name);
    return this.#recordChange([{ kind: "user", name, user: undefined }]);
  }

  /**
   * Changes a password and revokes the user's tokens. A user without a password does not get one. @throws AuthError
   * "auth/user-not-found".
   */
  changePassword(name: string, passwordHash: string): readonly AuthRecord[] {
    checkType(passwordHash, "passwordHash", "string");
    const user = this.#mustFindUser(name);
    this.#tokens.revokeUserTokens(name);
    return this.#recordChange([
      this.#setUser({ ...user, passwordHash: user.passwordHash === undefined ? undefined : passwordHash }),
    ]);
  }

  /**
   * Does nothing when the user has the role. The role root can be given without having been added.
   * @throws AuthError "auth/user-not-found", "auth/role-not-found".
   */
  grantRole(name: string, role: string): readonly AuthRecord[] {
    const user = this.#mustFindUser(name);
    if (role !== rootName) this.#mustFindRole(role);
    if (user.roles.includes(role)) return [];
    return this.#recordChange([this.#setUser({ ...user, roles: [...user.roles, role].sort(compareNames) })]);
  }

  /** @throws AuthError "auth/root-protected", "auth/user-not-found", "auth/role-not-granted". */
  revokeRole(name: string, role: string): readonly AuthRecord[] {
    if (this.#isEnabled && name === rootName && role === rootName) throw authError("auth/root-protected");
    const user = this.#mustFindUser(name);
    if (!user.roles.includes(role)) throw authError("auth/role-not-granted", { user: name, role });
    return this.#recordChange([this.#setUser(withoutRole(user, role))]);
  }

  /** @throws AuthError "auth/role-name-empty", "auth/role-exists". */
  addRole(name: string): readonly AuthRecord[] {
    checkType(name, "name", "string");
    if (name === "") throw authError("auth/role-name-empty");
    if (this.#roles.has(name)) throw authError("auth/role-exists", { role: name });
    return this.#recordChange([this.#setRole({ name, grants: [] })]);
  }

  /** Deletes a role and revokes it from all users. @throws AuthError "auth/root-protected", "auth/role-not-found". */
  deleteRole(name: string): readonly AuthRecord[] {
    if (this.#isEnabled && name === rootName) throw authError("auth/root-protected");
    if (!this.#roles.delete(name)) throw authError("auth/role-not-found", { role: name });
    const holders = this.userNames().map((user) => this.#users.get(user) as User);
    const changed = holders.filter((user) => user.roles.includes(name)).map((user) => withoutRole(user, name));
    return this.#recordChange([{ kind: "role", name, role: undefined }, ...changed.map((user) => this.#setUser(user))]);
  }

  /**
   * Grants a role access to a key range. The new grant replaces the first one with the same start key if their ranges
   * are equal. Otherwise it is added.
   * @param keepsInvalid stores an invalid range, as older etcd releases do. Such a grant permits nothing.
   * @throws AuthError "auth/invalid-range", "auth/role-not-found".
   */
  grantPermission(name: string, grant: Grant, { keepsInvalid = false } = {}): readonly AuthRecord[] {
    checkInteger(grant?.access, "grant.access (a value of Access)");
    checkRange(grant.range);
    if (!keepsInvalid && !isGrantable(grant.range)) throw authError("auth/invalid-range", { role: name });
    const role = this.#mustFindRole(name);
    const owned = { access: grant.access, range: mapKeys(grant.range, copyBytes) };
    const grants = [...role.grants];
    const start = startOf(grant.range);
    const position = grants.findIndex((other) => compareBytes(startOf(other.range), start) >= 0);
    const first = grants[position];
    if (first !== undefined && equalRanges(first.range, grant.range)) grants[position] = owned;
    else {
      const after = grants.findIndex((other) => compareBytes(startOf(other.range), start) > 0);
      grants.splice(after < 0 ? grants.length : after, 0, owned);
    }
    return this.#recordChange([this.#setRole({ name, grants })]);
  }

  /**
   * Revokes the grants on exactly this range. @throws AuthError "auth/role-not-found", "auth/permission-not-granted".
   */
  revokePermission(name: string, range: KeyRange): readonly AuthRecord[] {
    checkRange(range);
    const role = this.#mustFindRole(name);
    const grants = role.grants.filter((grant) => !equalRanges(grant.range, range));
    if (grants.length === role.grants.length) throw authError("auth/permission-not-granted", { role: name });
    return this.#recordChange([this.#setRole({ name, grants })]);
  }

  // Logging in.

  /**
   * Returns the hash against which the caller must verify the password before `login`.
   * @throws AuthError "auth/not-enabled", "auth/login-failed" when there is no such user, "auth/no-password-user".
   */
  passwordHashOf(name: string): string {
    if (!this.#isEnabled) throw authError("auth/not-enabled");
    const user = this.#users.get(name);
    if (user === undefined) throw authError("auth/login-failed");
    if (user.passwordHash === undefined) throw authError("auth/no-password-user", { user: name });
    return user.passwordHash;
  }

  /**
   * Issues a token to a user whose password was verified at `login.revision`.
   * @throws AuthError "auth/old-revision" if the revision has changed since, so that the password must be verified
   * again. Also throws the errors of `passwordHashOf` and of the token provider.
   */
  login(login: Login): string {
    checkInteger(login?.revision, "login.revision");
    this.passwordHashOf(login.user);
    if (login.revision !== this.#revision) throw authError("auth/old-revision");
    return this.#tokens.issue(login);
  }

  /** True if every member must apply each `login`, and not only the member that serves the client. */
  get replicatesLogins(): boolean {
    return this.#tokens.isReplicated;
  }

  /** False if tokens can only be verified, so that every `login` fails. */
  get issuesTokens(): boolean {
    return this.#tokens.isVerifyOnly !== true;
  }

  /**
   * Returns the identity of a token, or undefined if the token is invalid or this member has not applied `logIndexOfToken`
   * yet.
   */
  identify(token: string): Identity | undefined {
    return this.#tokens.identify(token, this.#revision);
  }

  /**
   * The index of the log entry that issued a token, or undefined for a token that any member can verify, such as a JWT.
   */
  logIndexOfToken(token: string): LogIndex | undefined {
    return this.#tokens.logIndexOf(token);
  }

  // Permission checks. An undefined identity is a caller without credentials.

  /** Whether these keys may be read, or written. */
  can(identity: Identity | undefined, access: "read" | "write", range: KeyRange): boolean {
    return this.authorize(identity, access, range).kind === "allowed";
  }

  /**
   * Like `can`, but with the reason for a denial. **A denial is a truthy object too:** test its `kind`, or use `can`.
   */
  authorize(identity: Identity | undefined, access: "read" | "write", range: KeyRange): Decision {
    if (!this.#isEnabled) return allowed;
    if (identity === undefined) return rejections.noCredentials;
    checkRequest(identity, access, range);
    if (identity.revision < this.#revision) return rejections.oldRevision;
    const permissions = this.#permissionsOf(identity.user);
    if (permissions === undefined) return rejections.denied;
    return permissions.isRoot || permissions[access].hasRange(range) ? allowed : rejections.denied;
  }

  /** The first key at or after `key` that `authorize` would deny, or undefined if there is none. */
  firstDeniedKey(identity: Identity | undefined, access: "read" | "write", key: Uint8Array): Uint8Array | undefined {
    if (this.authorize(identity, access, { kind: "key", key }).kind !== "allowed") return key;
    const permissions = this.#isEnabled && identity !== undefined ? this.#permissionsOf(identity.user) : undefined;
    return permissions === undefined || permissions.isRoot ? undefined : permissions[access].firstKeyOutside(key);
  }

  /** Checks for the root role, which is needed to change users, roles and members, and for maintenance. */
  authorizeAdmin(identity: Identity | undefined): Decision {
    if (!this.#isEnabled) return allowed;
    if (identity === undefined || identity.user === "") return rejections.noCredentials;
    const permissions = this.#permissionsOf(identity.user);
    if (permissions === undefined) return rejections.userNotFound;
    return permissions.isRoot ? allowed : rejections.denied;
  }

  /** Allows any authenticated user. */
  authorizeAnyUser(identity: Identity | undefined): Decision {
    return this.#isEnabled && (identity === undefined || identity.user === "") ? rejections.noCredentials : allowed;
  }

  /** Allows an administrator, or the user itself, to view a user's roles. */
  authorizeUserView(identity: Identity | undefined, name: string): Decision {
    return (identity?.user ?? "") === name ? allowed : this.authorizeAdmin(identity);
  }

  /** Allows an administrator, or a user who has the role, to view a role's permissions. */
  authorizeRoleView(identity: Identity | undefined, name: string): Decision {
    const holds = identity !== undefined && this.#users.get(identity.user)?.roles.includes(name) === true;
    return holds ? allowed : this.authorizeAdmin(identity);
  }

  // Persistence.

  /** The complete state, as records to persist. */
  records(): readonly AuthRecord[] {
    const users = this.userNames().map((name) => ({ kind: "user", name, user: this.#users.get(name) }) as const);
    const roles = this.roleNames().map((name) => ({ kind: "role", name, role: this.#roles.get(name) }) as const);
    return [...users, ...roles, this.#status()];
  }

  /**
   * Replaces the whole state with persisted records. It revokes the tokens of users that were deleted or whose password
   * changed, because this member has not applied those changes individually.
   * @param records from `records` or from the changes, also after a round trip through JSON. A later record replaces an earlier one.
   * @throws TypeError if they are invalid or lack the status record. Nothing has changed then.
   */
  restore(records: Iterable<AuthRecord>): void {
    const parsed = parseRecords(records);
    // The status comes last, so records that were cut short would disable authentication.
    if ((this.#isEnabled || parsed.length > 0) && !parsed.some(({ kind }) => kind === "status"))
      throw withCode("argument/invalid", new TypeError('records are incomplete: none has the kind "status"'));
    const before = [...this.#users.values()];
    this.#users.clear();
    this.#roles.clear();
    this.#permissions.clear();
    this.#isEnabled = false;
    this.#revision = firstRevision;
    for (const record of parsed) {
      if (record.kind === "status") {
        this.#isEnabled = record.isEnabled;
        this.#revision = record.revision;
      } else if (record.kind === "user") {
        if (record.user !== undefined) this.#users.set(record.name, record.user);
        else this.#users.delete(record.name);
      } else if (record.role !== undefined) this.#roles.set(record.name, record.role);
      else this.#roles.delete(record.name);
    }
    for (const { name, passwordHash } of before) {
      if (this.#users.get(name)?.passwordHash !== passwordHash) this.#tokens.revokeUserTokens(name);
    }
    if (!this.#isEnabled) this.#tokens.revokeAllTokens();
  }

  #permissionsOf(name: string): Permissions | undefined {
    const known = this.#permissions.get(name);
    if (known !== undefined) return known;
    const user = this.#users.get(name);
    if (user === undefined) return undefined;
    const permissions = new Permissions(user, (role) => this.#roles.get(role));
    this.#permissions.set(name, permissions);
    return permissions;
  }

  /** Increments the revision after a change. @returns the records to persist for it. */
  #recordChange(records: readonly AuthRecord[]): readonly AuthRecord[] {
    this.#revision = (this.#revision + 1) as AuthRevision;
    this.#permissions.clear();
    return [...records, this.#status()];
  }

  /** The record that says whether auth is enabled, and holds the auth revision. */
  #status(): AuthRecord {
    return { kind: "status", isEnabled: this.#isEnabled, revision: this.#revision };
  }

  #setUser(user: User): AuthRecord {
    this.#users.set(user.name, user);
    return { kind: "user", name: user.name, user };
  }

  #setRole(role: Role): AuthRecord {
    this.#roles.set(role.name, role);
    return { kind: "role", name: role.name, role };
  }

  #mustFindUser(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw authError("auth/user-not-found", { user: name });
    return user;
  }

  #mustFindRole(name: string): Role {
    const role = this.#roles.get(name);
    if (role === undefined) throw authError("auth/role-not-found", { role: name });
    return role;
  }
}

/** The codes of errors that have no further details. */
type PlainCode = Exclude<AuthFault["code"], "auth/password-too-long" | "auth/invalid-key">;

function checkRequest(identity: Identity, access: "read" | "write", range: KeyRange): void {
  checkType(identity, "identity (the result of identify)", "object");
  checkNumber(identity.revision, "identity.revision", Number.NEGATIVE_INFINITY);
  if (access !== "read" && access !== "write")
    throw withCode("argument/invalid", new TypeError('wanted must be "read" or "write"'));
  checkRange(range);
}

function authError(code: PlainCode, names?: AuthNames): AuthError {
  return new AuthError({ code }, undefined, names);
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((other) => other !== role) };
}

/** By the bytes of their UTF-8 text, as etcd does, which is not the order of JavaScript's strings. */
function compareNames(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
