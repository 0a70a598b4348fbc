import type { LogIndex } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { type AuthRevision, AuthStore, SimpleTokens } from "../src/index.js";
import { accesses, addReader, bytes, codeOf, enabledStore, HandClock, identityOf, login, range } from "./build.js";

describe("users and roles", () => {
  it("counts each change, and not what changes nothing", () => {
    const store = new AuthStore();
    expect(store.revision).toBe(1);
    store.addUser("u", undefined);
    store.addRole("r");
    store.grantRole("u", "r");
    expect(store.revision).toBe(4);
    expect(store.grantRole("u", "r")).toEqual([]);
    expect(codeOf(() => store.addUser("u", undefined))).toBe("auth/user-exists");
    expect(store.revision).toBe(4);
  });

  it("counts disabling, and not enabling", () => {
    const store = enabledStore();
    expect(store.revision).toBe(3);
    store.disable();
    expect(store.revision).toBe(4);
    expect(store.disable()).toEqual([]);
  });

  it("takes a deleted role from all who had it", () => {
    const store = new AuthStore();
    store.addUser("u", undefined);
    store.addUser("v", undefined);
    store.addRole("r");
    store.grantRole("v", "r");
    const records = store.deleteRole("r");
    expect(store.user("v")?.roles).toEqual([]);
    expect(records.map((record) => record.kind)).toEqual(["role", "user", "status"]);
  });

  it("names users in the order of their bytes", () => {
    const store = new AuthStore();
    for (const name of ["\u{1f600}", "b", "\uffee", "a"]) store.addUser(name, undefined);
    expect(store.userNames()).toEqual(["a", "b", "\uffee", "\u{1f600}"]);
  });

  it.each([
    ["an empty user name", (store: AuthStore) => store.addUser("", undefined), "auth/user-name-empty"],
    ["an empty role name", (store: AuthStore) => store.addRole(""), "auth/role-name-empty"],
    ["a role that is there", (store: AuthStore) => store.addRole("r"), "auth/role-exists"],
    ["a role for nobody", (store: AuthStore) => store.grantRole("x", "r"), "auth/user-not-found"],
    ["an unknown role", (store: AuthStore) => store.grantRole("u", "x"), "auth/role-not-found"],
    ["taking back what was not given", (store: AuthStore) => store.revokeRole("u", "r"), "auth/role-not-granted"],
    ["deleting nobody", (store: AuthStore) => store.deleteUser("x"), "auth/user-not-found"],
    ["a password for nobody", (store: AuthStore) => store.changePassword("x", "h"), "auth/user-not-found"],
    [
      "rights for no role",
      (store: AuthStore) => store.grantPermission("x", { access: 0, range: range("k") }),
      "auth/role-not-found",
    ],
    [
      "rights on no key",
      (store: AuthStore) => store.grantPermission("x", { access: 0, range: range("") }),
      "auth/invalid-range",
    ],
    [
      "an end before the start",
      (store: AuthStore) => store.grantPermission("r", { access: 0, range: range("m", "k") }),
      "auth/invalid-range",
    ],
    ["enabling without root", (store: AuthStore) => store.enable(), "auth/root-user-missing"],
  ] as const)("refuses %s, and changes nothing", (_, change, code) => {
    const store = new AuthStore();
    store.addUser("u", undefined);
    store.addRole("r");
    const before = store.records();
    expect(codeOf(() => change(store))).toBe(code);
    expect(store.records()).toEqual(before);
  });

  it("keeps the last way in while it is enabled", () => {
    const store = enabledStore();
    store.addRole("root");
    expect(codeOf(() => store.deleteUser("root"))).toBe("auth/root-protected");
    expect(codeOf(() => store.deleteRole("root"))).toBe("auth/root-protected");
    expect(codeOf(() => store.revokeRole("root", "root"))).toBe("auth/root-protected");
    store.disable();
    store.revokeRole("root", "root");
    expect(codeOf(() => store.enable())).toBe("auth/root-role-missing");
  });
});

describe("grants", () => {
  const kinds = (store: AuthStore) =>
    store
      .role("r")
      ?.grants.map(({ access, range: r }) => [access, r.kind === "key" ? "key" : (r.end?.length ?? "open")]);

  it("sorts by first key, and replaces only the first of those that begin alike", () => {
    const store = new AuthStore();
    store.addRole("r");
    for (const one of [range("k"), range("k", "m"), range("a", "*")])
      store.grantPermission("r", { access: 0, range: one });
    store.grantPermission("r", { access: accesses.write, range: range("k") });
    store.grantPermission("r", { access: accesses.both, range: range("k", "m") });
    expect(kinds(store)).toEqual([
      [0, "open"],
      [1, "key"],
      [0, 1],
      [2, 1],
    ]);
    store.revokePermission("r", range("k", "m"));
    expect(kinds(store)).toEqual([
      [0, "open"],
      [1, "key"],
    ]);
    expect(codeOf(() => store.revokePermission("r", range("k", "zz")))).toBe("auth/permission-not-granted");
  });

  it("keeps a kind of access that it does not know, and allows nothing by it", () => {
    const store = enabledStore();
    addReader(store, "u", [range("k")], 7);
    expect(store.role("u")?.grants[0]?.access).toBe(7);
    expect(store.authorize(identityOf(store, "u"), "read", range("k")).kind).toBe("refused");
  });
});

describe("authorize", () => {
  it("lets everybody do everything while it is disabled", () => {
    const store = new AuthStore();
    expect(store.authorize(undefined, "write", range("k")).kind).toBe("allowed");
    expect(store.authorizeAdmin(undefined).kind).toBe("allowed");
    expect(store.authorizeAnyUser(undefined).kind).toBe("allowed");
  });

  it("tells apart reading and writing, and joins the roles of a user", () => {
    const store = enabledStore();
    addReader(store, "u", [range("a", "b")]);
    store.addRole("more");
    store.grantPermission("more", { access: accesses.both, range: range("b", "c") });
    store.grantRole("u", "more");
    const may = (wanted: "read" | "write", start: string, end: string) =>
      store.authorize(identityOf(store, "u"), wanted, range(start, end)).kind === "allowed";
    expect(may("read", "a", "c")).toBe(true);
    expect(may("write", "a", "c")).toBe(false);
    expect(may("write", "b", "c")).toBe(true);
    expect(may("read", "a", "*")).toBe(false);
  });

  it("lets root do everything, also without a role object of that name", () => {
    const store = enabledStore();
    expect(store.authorize(identityOf(store, "root"), "write", range("\0", "*")).kind).toBe("allowed");
    expect(store.authorizeAdmin(identityOf(store, "root")).kind).toBe("allowed");
  });

  it("refuses an identity from before a change, whatever its rights", () => {
    const store = enabledStore();
    const old = identityOf(store, "root");
    store.addRole("r");
    expect(store.authorize(old, "read", range("k"))).toEqual({ kind: "refused", fault: { code: "auth/old-revision" } });
  });

  it("forgets the rights it worked out as soon as they change", () => {
    const store = enabledStore();
    addReader(store, "u", [range("k")]);
    const may = () => store.authorize(identityOf(store, "u"), "read", range("k")).kind;
    expect(may()).toBe("allowed");
    store.revokePermission("u", range("k"));
    expect(may()).toBe("refused");
    store.grantPermission("u", { access: accesses.read, range: range("k") });
    expect(may()).toBe("allowed");
    store.deleteUser("u");
    expect(may()).toBe("refused");
  });

  it("shows users and roles to root and to whom they belong", () => {
    const store = enabledStore();
    addReader(store, "u", []);
    const me = identityOf(store, "u");
    expect(store.authorizeUserView(me, "u").kind).toBe("allowed");
    expect(store.authorizeUserView(me, "root").kind).toBe("refused");
    expect(store.authorizeRoleView(me, "u").kind).toBe("allowed");
    expect(store.authorizeRoleView(me, "root").kind).toBe("refused");
    expect(store.authorizeRoleView(undefined, "u")).toMatchObject({ fault: { code: "auth/no-credentials" } });
  });
});

describe("login", () => {
  const tokens = () => new SimpleTokens({}, { clock: new HandClock() });

  it("gives a token that speaks for the user at the current revision", () => {
    const store = enabledStore(tokens());
    const token = store.login(login("root", store.revision));
    expect(token).toBe("nonce.7");
    store.addRole("r");
    expect(store.identify(token)).toEqual(identityOf(store, "root"));
    expect(store.logIndexOfToken(token)).toBe(7 as LogIndex);
  });

  it("refuses when users have changed since the password was compared", () => {
    const store = enabledStore(tokens());
    const before = store.revision;
    store.changePassword("root", "another");
    expect(codeOf(() => store.login(login("root", before)))).toBe("auth/old-revision");
  });

  it.each([
    ["a change of password", (store: AuthStore) => store.changePassword("u", "another")],
    ["the end of the user", (store: AuthStore) => store.deleteUser("u")],
    ["disabling", (store: AuthStore) => store.disable()],
  ] as const)("ends tokens with %s", (_, change) => {
    const store = enabledStore(tokens());
    addReader(store, "u", []);
    const token = store.login(login("u", store.revision));
    change(store);
    expect(store.identify(token)).toBeUndefined();
  });

  it.each([
    ["nobody", "x", "auth/login-failed"],
    ["a user without password", "certified", "auth/no-password-user"],
  ] as const)("refuses %s", (_, user, code) => {
    const store = enabledStore(tokens());
    store.addUser("certified", undefined);
    store.changePassword("certified", "ignored");
    expect(codeOf(() => store.passwordHashOf(user))).toBe(code);
    expect(codeOf(() => store.login(login(user, store.revision)))).toBe(code);
  });

  it("is not there while authorization is disabled", () => {
    expect(codeOf(() => new AuthStore().passwordHashOf("root"))).toBe("auth/not-enabled");
  });
});

describe("restore", () => {
  it("brings back all there was, from the records of each change", () => {
    const kept = new Map<string, unknown>();
    const store = new AuthStore();
    const keep = (records: ReturnType<AuthStore["enable"]>) => {
      for (const record of records) kept.set(`${record.kind} ${"name" in record ? record.name : ""}`, record);
    };
    keep(store.addUser("root", "h"));
    keep(store.grantRole("root", "root"));
    keep(store.addRole("r"));
    keep(store.grantPermission("r", { access: 0, range: { kind: "key", key: bytes("k") } }));
    keep(store.enable());
    const copy = new AuthStore();
    copy.restore([...kept.values()] as never);
    expect(copy.records()).toEqual(store.records());
    expect(copy.isEnabled).toBe(true);
  });

  it("ends tokens of users that changed meanwhile, and no others", () => {
    const tokens = new SimpleTokens({}, { clock: new HandClock() });
    const store = enabledStore(tokens);
    addReader(store, "u", []);
    const mine = store.login(login("root", store.revision, "mine"));
    const theirs = store.login(login("u", store.revision, "theirs"));
    const records = store.records();
    store.restore(
      records.map((record) =>
        record.kind === "user" && record.name === "u" && record.user !== undefined
          ? { ...record, user: { ...record.user, passwordHash: "another" } }
          : record,
      ),
    );
    expect(store.identify(mine)?.user).toBe("root");
    expect(store.identify(theirs)).toBeUndefined();
  });

  it("leaves an empty store as a fresh one", () => {
    const store = new AuthStore();
    store.restore([]);
    expect(store.revision).toBe(1 as AuthRevision);
    expect(store.isEnabled).toBe(false);
  });
});

it("finds the first key that a user may not read", () => {
  const store = enabledStore();
  addReader(store, "u", [range("b", "d"), range("d"), range("x", "*")]);
  const firstRefused = (user: string | undefined, key: string) =>
    store.firstDeniedKey(user === undefined ? undefined : identityOf(store, user), "read", bytes(key));
  expect([..."abx"].map((key) => firstRefused("u", key))).toEqual([bytes("a"), bytes("d\0"), undefined]);
  expect(["root", "nobody", undefined].map((user) => firstRefused(user, "b"))).toEqual([
    undefined,
    bytes("b"),
    bytes("b"),
  ]);
  store.disable();
  expect(firstRefused("u", "b")).toBeUndefined();
});

it("tells a caller without credentials from an unknown user and from one without permissions", () => {
  const store = enabledStore();
  addReader(store, "u", []);
  const outcomes = (user: string | undefined) => {
    const identity = user === undefined ? undefined : identityOf(store, user);
    const decisions = [store.authorizeAdmin(identity), store.authorizeUserView(identity, "root")];
    decisions.push(store.authorizeRoleView(identity, "root"), store.authorizeAnyUser(identity));
    return decisions.map((decision) => (decision.kind === "allowed" ? "allowed" : decision.fault.code));
  };
  for (const user of [undefined, ""]) expect(outcomes(user)).toEqual(Array(4).fill("auth/no-credentials"));
  expect(outcomes("nobody")).toEqual([...Array(3).fill("auth/user-not-found"), "allowed"]);
  expect(outcomes("u")).toEqual([...Array(3).fill("auth/permission-denied"), "allowed"]);
  expect(outcomes("root")).toEqual(Array(4).fill("allowed"));
  store.disable();
  expect(outcomes(undefined)).toEqual(Array(4).fill("allowed"));
});
