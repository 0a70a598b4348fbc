// In JavaScript, because a compiler would refuse these calls.
import { expect, it } from "vitest";
import { Access, AuthStore, JwtTokens, Passwords, prefixRange, SimpleTokens } from "../src/index.js";

function storeWith(range) {
  const store = new AuthStore({ tokens: new SimpleTokens({}, { clock: { monotonicMs: () => 0 } }) });
  store.addUser("root", "hash");
  store.grantRole("root", "root");
  store.addUser("ann", "hash");
  store.addRole("reader");
  store.grantPermission("reader", { access: Access.read, range });
  store.grantRole("ann", "reader");
  store.enable();
  return { store, ann: { user: "ann", revision: store.revision } };
}

it("refuses wrong arguments, and changes nothing", () => {
  const range = prefixRange("a/");
  const { store, ann } = storeWith(range);
  const before = store.records();
  const textKey = { kind: "key", key: "b" };
  expect(() => store.addUser("bob", Promise.resolve("hash"))).toThrow("but is an instance of Promise");
  expect(() => store.changePassword("ann")).toThrow("passwordHash must be a string");
  expect(() => store.addRole()).toThrow("name must be a string");
  expect(() => store.grantPermission("reader", { access: "read", range })).toThrow("a value of Access");
  expect(() => store.grantPermission("reader", { access: 0, range: textKey })).toThrow(
    "range.key must be a Uint8Array",
  );
  expect(() => store.authorize(ann, "read", textKey)).toThrow("range.key must be a Uint8Array");
  expect(() => store.authorize(ann, "read", "a/1")).toThrow("range must be a KeyRange");
  expect(() => store.authorize(ann, Access.read, range)).toThrow('wanted must be "read" or "write"');
  expect(() => store.authorize("ann", "read", range)).toThrow("the result of identify");
  expect(() => store.authorize({ user: "ann" }, "read", range)).toThrow("identity.revision must be a number");
  expect(() => store.login({ ...ann, index: 1 })).toThrow("the result of makeNonce");
  expect(store.records()).toEqual(before);
});

it("refuses wrong options and passwords", async () => {
  expect(() => new Passwords({ atOnceMax: 0 })).toThrow("options.atOnceMax must be at least 1");
  expect(() => new SimpleTokens({})).toThrow("ports.clock.monotonicMs must be a function");
  expect(() => new JwtTokens({ method: "hs256" }, {}, {})).toThrow("options.method must be one of");
  await expect(new Passwords().matches(undefined, "hash")).rejects.toThrow("password must be a string");
});

it.each([
  ["a/", ["a/", "a/\xff"]],
  ["", ["\0", "a", "a/", "a/\xff", "a0", "\xff\xff"]],
  [Uint8Array.of(0xff), ["\xff\xff"]],
])("a grant on prefixRange(%j) covers exactly the keys with that prefix", (prefix, expected) => {
  const { store, ann } = storeWith(prefixRange(prefix));
  const mayRead = (key) =>
    store.authorize(ann, "read", { kind: "key", key: Buffer.from(key, "latin1") }).kind === "allowed";
  expect(["\0", "a", "a/", "a/\xff", "a0", "\xff\xff"].filter(mayRead)).toEqual(expected);
});
