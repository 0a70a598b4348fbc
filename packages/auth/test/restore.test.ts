import { expect, it } from "vitest";
import { Access, type AuthRecord, AuthStore, prefixRange, SimpleTokens } from "../src/index.js";
import { addReader, bytes, enabledStore, HandClock, identityOf, login, range } from "./build.js";

function build(): AuthStore {
  const store = enabledStore(new SimpleTokens({}, { clock: new HandClock() }));
  addReader(store, "ann", [prefixRange("a/"), range("k"), range("long key with ü", "m"), range("x", "*")]);
  store.addUser("certificate", undefined);
  return store;
}
const canRead = (store: AuthStore, key: string) => store.can(identityOf(store, "ann"), "read", range(key));
const replaced = (from: string, to: string) => (records: readonly AuthRecord[]) =>
  JSON.parse(JSON.stringify(records).replace(from, to));

it("keeps every permission through JSON", () => {
  const copy = new AuthStore();
  copy.restore(JSON.parse(JSON.stringify(build().records())));
  expect(copy.records()).toStrictEqual(build().records());
  expect(["a/1", "b", "k", "kk", "lz", "m", "z"].filter((key) => canRead(copy, key))).toEqual(["a/1", "k", "lz", "z"]);
});

it.each<[string, (records: readonly AuthRecord[]) => unknown]>([
  [
    "a source that fails",
    function* (records) {
      yield* records;
      throw new TypeError("unreadable");
    },
  ],
  ["unparsed rows", (records) => records.map((record) => JSON.stringify(record))],
  ["unparsed text", (records) => JSON.stringify(records)],
  ["a promise", (records) => Promise.resolve(records)],
  ["undefined", () => undefined],
  ["no records", () => []],
  ["truncated records", (records) => records.slice(0, -1)],
  ["an unknown kind", replaced('"kind":"role"', '"kind":"group"')],
  ["a status without isEnabled", replaced("isEnabled", "enabled")],
  ["a status without revision", replaced("revision", "version")],
  ["roles as text", replaced('["ann"]', '"not root"')],
  ["two names", replaced('"name":"ann"', '"name":"bob"')],
  ["a hash that is no text", replaced('"hash of ann"', "1")],
  ["an access as text", replaced('"access":0', '"access":"read"')],
  ["a key as text", replaced('{"0":107}', '"k"')],
  ["a key with a gap", replaced('{"0":107}', '{"1":107}')],
  ["a byte out of range", replaced('{"0":107}', '{"0":256}')],
  ["a null end", replaced('{"0":109}', "null")],
])("changes nothing when it is given %s", (_, corruption) => {
  const store = build();
  const token = store.login(login("ann", store.revision));
  expect(() => store.restore(corruption(store.records()) as AuthRecord[])).toThrow(TypeError);
  expect(store.records()).toStrictEqual(build().records());
  expect(store.can(undefined, "write", range("k"))).toBe(false);
  expect(store.can(store.identify(token), "read", range("k"))).toBe(true);
});

it("refuses truncated records in a new store too", () => {
  expect(() => new AuthStore().restore(build().records().slice(0, -1))).toThrow("incomplete");
});

it("forgets cached permissions", () => {
  const [store, other] = [build(), build()];
  expect(canRead(store, "k")).toBe(true);
  other.revokePermission("ann", range("k"));
  store.restore(other.records());
  expect(canRead(store, "k")).toBe(false);
});

it("applies the deletions in a journal of records", () => {
  const [store, copy] = [build(), new AuthStore()];
  copy.restore([...store.records(), ...store.deleteUser("ann"), ...store.deleteRole("ann")]);
  expect(copy.records()).toEqual(store.records());
});

it("does not keep the caller's buffer in a permission", () => {
  const [store, key] = [build(), bytes("c")];
  store.grantPermission("ann", { access: Access.read, range: { kind: "key", key } });
  key.set(bytes("d"));
  expect([canRead(store, "c"), canRead(store, "d")]).toEqual([true, false]);
});
