import { randomInt } from "node:crypto";
import type { LogIndex } from "@quorate/common";
import { Access, AuthStore, makeNonce, Passwords, prefixRange, SimpleTokens } from "@quorate/auth";

const key = (text: string) => new TextEncoder().encode(text);
const passwords = new Passwords({ cost: 10 });
const tokens = new SimpleTokens({ ttlMs: 300_000 }, { clock: { monotonicMs: () => performance.now() } });
const store = new AuthStore({ tokens });

// Changes: the same calls in the same order on every member. Each returns the records to keep.
store.addUser("root", await passwords.hash("secret"));
store.grantRole("root", "root");
store.addUser("ann", await passwords.hash("correct horse"));
store.addRole("reader");
store.grantPermission("reader", { access: Access.read, range: prefixRange("a/") });
store.grantRole("ann", "reader");
store.enable();

// A login: the password is compared once, its result is what gets replicated.
const { revision } = store;
if (await passwords.matches("correct horse", store.passwordHashOf("ann"))) {
  const nonce = makeNonce({ integer: (min, max) => randomInt(min, max + 1) });
  const ann = store.identify(store.login({ user: "ann", revision, nonce, index: 1 as LogIndex }));
  console.log(store.can(ann, "read", { kind: "key", key: key("a/1") }));
  console.log(store.authorize(ann, "write", { kind: "key", key: key("a/1") }));
}
