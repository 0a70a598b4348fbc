import { isUtf8 } from "node:buffer";
import { checkType, type Clock, type LogIndex, type Random, RealClock, RealRandom, type Tracer } from "@quorate/common";
import {
  checkArray,
  checkNumber,
  checkOneOf,
  checkOptionNames,
  invalidArgument,
  isBytes,
  parseJsonText,
  toBytes,
  withCode,
} from "@quorate/common/internal";
import { OperationSpans } from "@quorate/common/internal/tracing";
import type { Auth, AuthKeys, AuthOptions, AuthPermission } from "./auth.js";
import { AuthError, type AuthFault } from "./auth-error.js";
import { AuthStore } from "./auth-store.js";
import { equalRanges, type KeyRange, prefixRange } from "./key-range.js";
import { findPasswordError, Passwords } from "./passwords.js";
import { Access, type AuthRecord, type Grant, type Role, rootName } from "./records.js";
import { makeNonce, SimpleTokens } from "./simple-tokens.js";

type AuthPorts = Readonly<{ clock?: Pick<Clock, "monotonicMs">; random?: Pick<Random, "integer">; tracer?: Tracer }>;

/**
 * Creates authentication and access control for one process. It cannot be disabled.
 * @throws SyntaxError or TypeError if `options.saved` is not the result of `save`.
 */
export function createAuth(options: AuthOptions = {}, ports: AuthPorts = {}): Auth {
  checkOptionNames(options, ["saved", "passwordCost", "tokenTtlMs"]);
  const { saved, passwordCost = 10, tokenTtlMs = 300_000 } = options;
  const { clock = new RealClock(), random = new RealRandom() } = ports;
  checkNumber(tokenTtlMs, "options.tokenTtlMs", 1);
  if (!Number.isInteger(passwordCost) || passwordCost < 4 || passwordCost > 31)
    throw withCode("argument/out-of-range", new RangeError("options.passwordCost must be an integer from 4 to 31"));
  const spans = new OperationSpans("@quorate/auth", ports.tracer);
  const passwords = new Passwords({ cost: passwordCost });
  const tokens = new SimpleTokens({ ttlMs: tokenTtlMs }, { clock });
  const store = new AuthStore({ tokens });
  if (saved !== undefined) {
    checkType(saved, "options.saved", "string");
    store.restore(parseJsonText(saved) as AuthRecord[]);
  }
  // Unlike `enable`, this needs no root user.
  store.restore([...store.records(), { kind: "status", isEnabled: true, revision: store.revision }]);
  // An unknown user costs a comparison too, so that the latency of a login does not reveal which users exist.
  const unknownUserHash = `$2b$${String(passwordCost).padStart(2, "0")}$${".".repeat(53)}`;

  function hash(password: string): Promise<string> {
    checkType(password, "password", "string");
    if (password === "" || password.includes("\0"))
      invalidArgument("password", "a non-empty string without NUL", password);
    if (/\p{Surrogate}/u.test(password)) invalidArgument("password", "well-formed text", password);
    return spans.run("auth.password", () => passwords.hash(password), { attributes: { "auth.operation": "hash" } });
  }

  async function login(user: string, password: string): Promise<string> {
    checkType(user, "user", "string");
    const compared = store.user(user)?.passwordHash ?? unknownUserHash;
    const isMatch = await passwords.matches(password, compared, user);
    // bcrypt ignores the end of a long password, and repeats a short one with NUL in between.
    const isAmbiguous = findPasswordError(password) !== undefined || password.includes("\0");
    // The password may have changed during the comparison.
    if (!isMatch || isAmbiguous || store.user(user)?.passwordHash !== compared)
      throw new AuthError({ code: "auth/login-failed" });
    const nonce = makeNonce(random) + makeNonce(random);
    // `index` is the log index that a simple token ends with. There is no log here, so it is 0.
    return store.login({ user, revision: store.revision, nonce, index: 0 as LogIndex });
  }

  function mustFindRole(role: string): Role {
    const found = store.role(role);
    if (found === undefined) throw new AuthError({ code: "auth/role-not-found" }, undefined, { role });
    return found;
  }

  function identify(token: string | null | undefined) {
    if (token === undefined || token === null) return undefined;
    checkType(token, "token", "string");
    return store.identify(token);
  }

  function findDenial(...[token, access, keys]: Parameters<Auth["can"]>): AuthFault | undefined {
    checkOneOf(access, "access", ["read", "write"]);
    const range = rangeOf(keys);
    return spans.run("auth.permission", (span) => {
      const identity = identify(token);
      const isAllowed = store.can(identity, access, range);
      span?.setAttribute("auth.allowed", isAllowed);
      if (isAllowed) return undefined;
      const unidentified = token ? "auth/invalid-token" : "auth/no-credentials";
      const code = identity === undefined ? unidentified : "auth/permission-denied";
      span?.setAttribute("error.type", code);
      return { code };
    });
  }

  return {
    addRole(role) {
      // The role `root` is built in and allows everything, whereas the caller expects a new role to have no
      // permissions.
      if (role === rootName) throw new AuthError({ code: "auth/role-exists" }, undefined, { role });
      store.addRole(role);
    },
    deleteRole: (role) => void store.deleteRole(role),
    grantPermission(role, access, keys) {
      checkOneOf(access, "access", Object.keys(Access));
      const range = rangeOf(keys);
      // The store follows etcd, which keeps the old permission if another one begins at the same key.
      if (store.role(role)?.grants.some((grant) => equalRanges(grant.range, range)))
        store.revokePermission(role, range);
      store.grantPermission(role, { access: Access[access], range });
    },
    revokePermission: (role, keys) => void store.revokePermission(role, rangeOf(keys)),
    async addUser(user, password, given = {}) {
      checkOptionNames(given, ["roles"]);
      checkArray(given.roles ?? [], "options.roles");
      const roles = [...(given.roles ?? [])];
      const passwordHash = await hash(password);
      for (const role of roles) if (role !== rootName) mustFindRole(role);
      store.addUser(user, passwordHash);
      for (const role of roles) store.grantRole(user, role);
    },
    deleteUser: (user) => void store.deleteUser(user),
    changePassword: async (user, password) => void store.changePassword(user, await hash(password)),
    grantRole: (user, role) => void store.grantRole(user, role),
    revokeRole: (user, role) => void store.revokeRole(user, role),
    users: () => store.userNames().map((name) => ({ name, roles: [...(store.user(name)?.roles ?? [])] })),
    roles: () => [...store.roleNames()],
    permissions: (role) =>
      role === rootName ? [{ access: "readWrite", keys: { prefix: "" } }] : mustFindRole(role).grants.map(permissionOf),
    login: (user, password) => spans.run("auth.login", () => login(user, password)),
    revokeToken(token) {
      checkType(token, "token", "string");
      return tokens.revoke(token);
    },
    revokeTokens(user) {
      // The message has no name, because the argument may be a token by mistake.
      if (store.user(user) === undefined) throw new AuthError({ code: "auth/user-not-found" });
      tokens.revokeUserTokens(user);
    },
    userOf: (token) => identify(token)?.user,
    can: (token, access, keys) => findDenial(token, access, keys) === undefined,
    enforce(token, access, keys) {
      const denial = findDenial(token, access, keys);
      if (denial !== undefined) throw new AuthError(denial, undefined, { user: identify(token)?.user });
    },
    save: () => JSON.stringify(store.records()),
  };
}

function rangeOf(keys: AuthKeys): KeyRange {
  if (typeof keys === "string" || isBytes(keys)) return { kind: "key", key: toBytes(keys, "keys") };
  if (keys?.prefix === undefined) invalidArgument("keys", "a key or { prefix }", keys);
  return prefixRange(keys.prefix);
}

/** The inverse of `rangeOf`, which makes only single keys and prefixes. */
function permissionOf({ access, range }: Grant): AuthPermission {
  const shown = (key: Uint8Array) => (isUtf8(key) ? Buffer.from(key).toString() : new Uint8Array(key));
  const name = access === Access.read ? "read" : access === Access.write ? "write" : "readWrite";
  if (range.kind === "key") return { access: name, keys: shown(range.key) };
  return { access: name, keys: { prefix: equalRanges(range, prefixRange("")) ? "" : shown(range.start) } };
}
