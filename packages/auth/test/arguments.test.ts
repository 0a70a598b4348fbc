import { expect, it } from "vitest";
import {
  type Auth,
  type AuthStore,
  createAuth,
  JwtTokens,
  Passwords,
  prefixRange,
  SimpleTokens,
} from "../src/index.js";
import { bytes, enabledStore, HandClock, identityOf, login, range } from "./build.js";

/** Has the wrong type for every parameter. */
const bad = null as never;
const clock = new HandClock();
const secret = { privateKey: bytes("secret") };

const rejection = (text: string) =>
  expect.objectContaining({ code: "argument/invalid", message: expect.stringContaining(text) });

const can = (store: AuthStore, wanted: "read", keys: object) =>
  store.can(identityOf(store, "root"), wanted, keys as never);
const restoreUser = (store: AuthStore, fields: object) =>
  store.restore([{ kind: "user", name: "a", user: { name: "a", passwordHash: "", roles: [], ...fields } }]);
const restoreGrants = (store: AuthStore, grants: unknown) =>
  store.restore([{ kind: "role", name: "a", role: { name: "a", grants: grants as never } }]);
const restoreKey = (store: AuthStore, key: unknown) =>
  restoreGrants(store, [{ access: 0, range: { kind: "key", key } }]);
const badKeys = [
  "a",
  [1],
  { 1: 1 },
  { 0: -1 },
  { 0: 256 },
  { 0: 0.5 },
  { type: "Buffer" },
  { type: "Other", data: [1] },
];

type StoreCase = [message: string, call: (store: AuthStore) => unknown];

it.each<StoreCase>([
  ["name must be a string", (store) => store.addUser(bad, "hash")],
  ["passwordHash must be a string", (store) => store.addUser("a", bad)],
  ["passwordHash must be a string", (store) => store.changePassword("root", bad)],
  ["name must be a string", (store) => store.addRole(bad)],
  ["grant.access (a value of Access) must", (store) => store.grantPermission("a", bad)],
  ["range must be a KeyRange", (store) => store.grantPermission("a", { access: 0, range: bad })],
  ["range must be a KeyRange", (store) => store.revokePermission("a", bad)],
  ["login.revision must", (store) => store.login(bad)],
  ["identity (the result of identify) must", (store) => store.can(bad, "read", range("a"))],
  ["identity.revision must", (store) => store.can({ user: "root", revision: bad }, "read", range("a"))],
  ['wanted must be "read" or "write"', (store) => can(store, bad, range("a"))],
  ["range.key must", (store) => can(store, "read", { kind: "key", key: "a" })],
  ["range.start must", (store) => can(store, "read", { kind: "span", start: "a" })],
  ["range.end must", (store) => can(store, "read", { ...range("a", "b"), end: "b" })],
  ["prefix must", () => prefixRange(bad)],
  ["records must be an iterable of records", (store) => store.restore(bad)],
  ["records must be an iterable of records", (store) => store.restore("[]" as never)],
  ["records are incomplete", (store) => store.restore([])],
  ["records[0] must be an object", (store) => store.restore([bad])],
  ["records[0].kind must", (store) => store.restore([{ kind: bad }] as never)],
  ["records[0].isEnabled must", (store) => store.restore([{ kind: "status" }] as never)],
  ["records[0].revision must", (store) => store.restore([{ kind: "status", isEnabled: true, revision: bad }])],
  ["records[0].name must", (store) => store.restore([{ kind: "user", name: bad, user: undefined }])],
  ["records[0].role must be absent or an object", (store) => store.restore([{ kind: "role", name: "a", role: bad }])],
  ["records[0].user must be absent or an object", (store) => restoreUser(store, { name: "b" })],
  ["records[0].user.passwordHash must", (store) => restoreUser(store, { passwordHash: bad })],
  ["records[0].user.roles must be an array", (store) => restoreUser(store, { roles: bad })],
  ["an element of records[0].user.roles must", (store) => restoreUser(store, { roles: [bad] })],
  ["records[0].role.grants must be an array", (store) => restoreGrants(store, bad)],
  ["records[0].role.grants[0].access must", (store) => restoreGrants(store, [bad])],
  ["records[0].role.grants[0].range.kind must", (store) => restoreGrants(store, [{ access: 0 }])],
  ...badKeys.map(
    (key): StoreCase => ["grants[0].range must be a Uint8Array or its JSON form", (store) => restoreKey(store, key)],
  ),
])("AuthStore refuses with '%s', and changes nothing (%#)", (message, call) => {
  const store = enabledStore();
  const records = store.records();
  expect(() => call(store)).toThrow(rejection(message));
  expect(store.records()).toEqual(records);
});

it.each<[string, () => unknown]>([
  ["options.method must", () => new JwtTokens({ method: bad }, secret, { clock })],
  ["options.ttlMs must", () => new JwtTokens({ method: "HS256", ttlMs: bad }, secret, { clock })],
  ["ports.clock.wallMs must", () => new JwtTokens({ method: "HS256" }, secret, bad)],
  ["ports.clock.wallMs must", () => new JwtTokens({ method: "HS256" }, secret, { clock: bad })],
  ["options.ttlMs must", () => new SimpleTokens({ ttlMs: bad }, { clock })],
  ["options.tokensMax must", () => new SimpleTokens({ tokensMax: bad }, { clock })],
  ["ports.clock.monotonicMs must", () => new SimpleTokens({}, bad)],
  ["ports.clock.monotonicMs must", () => new SimpleTokens({}, { clock: bad })],
  ["login.nonce", () => new SimpleTokens({}, { clock }).issue(login("a", 1 as never, bad))],
  ["login.index must", () => new SimpleTokens({}, { clock }).issue(login("a", 1 as never, "nonce", bad))],
  ["options.cost must", () => new Passwords({ cost: bad })],
  ["options.atOnceMax must", () => new Passwords({ atOnceMax: bad })],
  ["options.waitingMax must", () => new Passwords({ waitingMax: bad })],
  ["password must", () => new Passwords().hash(bad)],
  ["password must", () => new Passwords().matches(bad, "hash")],
  ["passwordHash must", () => new Passwords().matches("password", bad)],
])("tokens and passwords refuse with '%s' (%#)", async (message, call) => {
  await expect(async () => call()).rejects.toThrow(rejection(message));
});

it.each<[string, (auth: Auth) => unknown]>([
  ['the option "cost"', () => createAuth({ cost: 4 } as never)],
  ["options.tokenTtlMs must", () => createAuth({ tokenTtlMs: bad })],
  ["options.saved must", () => createAuth({ saved: bad })],
  ["password must be a string", (auth) => auth.addUser("a", bad)],
  ["password must be a non-empty string without NUL", (auth) => auth.addUser("a", "")],
  ["password must be a non-empty string without NUL", (auth) => auth.addUser("a", "b\0c")],
  ["password must be well-formed text", (auth) => auth.addUser("a", "b\ud83d")],
  ['the option "role"', (auth) => auth.addUser("a", "b", { role: "c" } as never)],
  ["options.roles must", (auth) => auth.addUser("a", "b", { roles: "c" as never })],
  ["user must", (auth) => auth.login(bad, "b")],
  ["token must", (auth) => auth.userOf(1 as never)],
  ["access must", (auth) => auth.can("token", bad, "key")],
  ["access must", (auth) => auth.grantPermission("role", bad, "key")],
  ["keys must be a key or { prefix }", (auth) => auth.can("token", "read", bad)],
  ["keys has a lone surrogate", (auth) => auth.can("token", "read", "\ud800")],
])("createAuth refuses with '%s' (%#)", async (message, call) => {
  await expect(async () => call(createAuth({ passwordCost: 4 }))).rejects.toThrow(rejection(message));
});

it("createAuth takes a password cost from 4 to 31", () => {
  const message = "options.passwordCost must be an integer from 4 to 31";
  for (const passwordCost of [4, 31]) expect(createAuth({ passwordCost }).users()).toEqual([]);
  for (const passwordCost of [3, 4.5, 32])
    expect(() => createAuth({ passwordCost })).toThrow(
      expect.objectContaining({ code: "argument/out-of-range", message }),
    );
});
