/** One key, or all keys with a prefix. The empty prefix selects every key. */
export type AuthKeys = string | Uint8Array | Readonly<{ prefix: string | Uint8Array }>;

/** A permission of a role. Keys that are UTF-8 are strings, also if they were granted as bytes. */
export type AuthPermission = Readonly<{ access: "read" | "write" | "readWrite"; keys: AuthKeys }>;

/** Options of `createAuth`. */
export type AuthOptions = Readonly<{
  /** The result of an earlier `save`. Without it there are no users and no roles. */
  saved?: string | undefined;
  /** The bcrypt cost of new password hashes, from 4 to 31. Each step doubles the CPU time. Default 10. */
  passwordCost?: number | undefined;
  /** A token expires when it has not been used for this long. Default 300,000. */
  tokenTtlMs?: number | undefined;
}>;

/**
 * Users, roles and tokens of one process. Everything that has not been granted is denied, and each change applies
 * to existing tokens at once. A change that throws or rejects has no effect.
 */
export interface Auth {
  /** The built-in role `root` allows everything. @throws AuthError "auth/role-exists". */
  addRole(role: string): void;
  /** Also takes the role from its users. */
  deleteRole(role: string): void;
  /** Replaces an earlier permission of the role on the same `keys`. */
  grantPermission(role: string, access: "read" | "write" | "readWrite", keys: AuthKeys): void;
  /** @throws AuthError "auth/permission-not-granted" unless exactly these `keys` were granted. */
  revokePermission(role: string, keys: AuthKeys): void;
  /** Stores only a hash of the password, which has 1 to 72 bytes and no NUL. @throws AuthError "auth/user-exists", "auth/role-not-found". */
  addUser(user: string, password: string, options?: Readonly<{ roles?: readonly string[] }>): Promise<void>;
  /** Also revokes the user's tokens. A user named `root` cannot be deleted. */
  deleteUser(user: string): void;
  /** Also revokes the user's tokens. */
  changePassword(user: string, password: string): Promise<void>;
  grantRole(user: string, role: string): void;
  revokeRole(user: string, role: string): void;
  /** All users with their roles, sorted by name. */
  users(): { name: string; roles: string[] }[];
  /** The names of the added roles, sorted. */
  roles(): string[];
  /** The permissions of a role, sorted by key. @throws AuthError "auth/role-not-found". */
  permissions(role: string): AuthPermission[];
  /** @returns a token. @throws AuthError "auth/login-failed" for a wrong password and for an unknown user alike. */
  login(user: string, password: string): Promise<string>;
  /** Ends one login. @returns false if the token was unknown. */
  revokeToken(token: string): boolean;
  /** Logs the user out everywhere. */
  revokeTokens(user: string): void;
  /** The user of a token, or undefined if the token is missing or invalid. */
  userOf(token: string | null | undefined): string | undefined;
  /** Whether the token is valid and its user may read or write all of `keys`. */
  can(token: string | null | undefined, access: "read" | "write", keys: AuthKeys): boolean;
  /** As `can`, but a denial throws. @throws AuthError "auth/no-credentials", "auth/invalid-token", "auth/permission-denied". */
  enforce(token: string | null | undefined, access: "read" | "write", keys: AuthKeys): void;
  /** Users, password hashes and roles as JSON text, for the option `saved`. Tokens are not saved. */
  save(): string;
}
