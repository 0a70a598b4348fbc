import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { expect, it } from "vitest";
import { type Auth, AuthStore, createAuth } from "../src/index.js";
import { bytes, codeOf, HandClock } from "./build.js";

async function build(ports: Parameters<typeof createAuth>[1] = {}) {
  const auth = createAuth({ passwordCost: 4, tokenTtlMs: 60_000 }, { clock: new HandClock(), ...ports });
  auth.addRole("reader");
  auth.grantPermission("reader", "read", { prefix: "a/" });
  await auth.addUser("ann", "pw", { roles: ["reader"] });
  return { auth, token: await auth.login("ann", "pw") };
}

it("allows only what was granted", async () => {
  const { auth, token } = await build();
  const keys = ["a/1", bytes("a/"), { prefix: "a/b" }, "a", "a0", { prefix: "a" }, { prefix: "" }];
  expect(keys.filter((key) => auth.can(token, "read", key))).toEqual(keys.slice(0, 3));
  expect([undefined, null, "", "ann", token].map((one) => codeOf(() => auth.enforce(one, "write", "a/1")))).toEqual([
    ...Array(3).fill("auth/no-credentials"),
    "auth/invalid-token",
    "auth/permission-denied",
  ]);
  auth.grantRole("ann", "root");
  expect(codeOf(() => auth.enforce(token, "write", { prefix: "" }))).toBe("no refusal");
  expect([auth.userOf(token), auth.userOf("ann")]).toEqual(["ann", undefined]);
});

it.each([undefined, "[]", JSON.stringify(new AuthStore().records())])(
  "denies by default with the state %s",
  (saved) => {
    expect(createAuth({ saved }).can(undefined, "read", "a")).toBe(false);
  },
);

it.each<(auth: Auth, clock: HandClock) => unknown>([
  (auth) => auth.deleteUser("ann"),
  (auth) => auth.deleteRole("reader"),
  (auth) => auth.revokeRole("ann", "reader"),
  (auth) => auth.revokePermission("reader", { prefix: "a/" }),
  (auth) => auth.changePassword("ann", "new"),
  (auth) => auth.revokeTokens("ann"),
  (_, clock) => Object.assign(clock, { nowMs: 60_000 }),
])("denies an existing token after %s", async (change) => {
  const clock = new HandClock();
  const { auth, token } = await build({ clock });
  expect(auth.can(token, "read", "a/1")).toBe(true);
  await change(auth, clock);
  expect(auth.can(token, "read", "a/1")).toBe(false);
});

it("narrows a permission that shares its first key with another", async () => {
  const { auth, token } = await build();
  auth.grantPermission("reader", "readWrite", "a/");
  expect(auth.can(token, "write", "a/")).toBe(true);
  auth.grantPermission("reader", "read", "a/");
  expect(auth.can(token, "write", "a/")).toBe(false);
});

it("refuses wrong passwords and unknown users alike", async () => {
  const { auth } = await build();
  await auth.addUser("bob", "x".repeat(72));
  for (const [user, password] of [
    ["ann", ""],
    ["ann", "pw\0pw"],
    ["bob", "pw"],
    ["eve", "pw"],
    ["bob", "x".repeat(73)],
  ] as const)
    await expect(auth.login(user, password)).rejects.toThrow("auth/login-failed");
});

it("fails a running login only if its own password changes", async () => {
  const { auth } = await build();
  const unaffected = auth.login("ann", "pw");
  auth.addRole("other");
  expect(auth.userOf(await unaffected)).toBe("ann");
  await expect(Promise.all([auth.changePassword("ann", "new"), auth.login("ann", "pw")])).rejects.toThrow(
    "auth/login-failed",
  );
});

it("saves everything but tokens", async () => {
  const { auth, token } = await build();
  const copy = createAuth({ saved: auth.save() });
  expect([copy.users(), copy.roles()]).toEqual([[{ name: "ann", roles: ["reader"] }], ["reader"]]);
  expect([token, await copy.login("ann", "pw")].map((one) => copy.can(one, "read", "a/1"))).toEqual([false, true]);
  expect(() => createAuth({ saved: auth.save().slice(0, -1) })).toThrow(SyntaxError);
});

it.each<[string, (auth: Auth) => unknown]>([
  ["auth/role-not-found", (auth) => auth.addUser("bob", "pw", { roles: ["reader", "none"] })],
  ["auth/role-exists", (auth) => auth.addRole("root")],
  ["auth/user-not-found", (auth) => auth.revokeTokens("a token")],
  ["password must be", (auth) => auth.addUser("bob", "")],
  ["options.roles", (auth) => auth.addUser("bob", "pw", { roles: "reader" as never })],
  ["access must be", (auth) => auth.grantPermission("reader", "all" as never, { prefix: "a/" })],
  ["keys must be", (auth) => auth.grantPermission("reader", "read", {} as never)],
  ["token must be", (auth) => auth.can(Promise.resolve("") as never, "read", "a")],
  ["passwordCost", () => createAuth({ passwordCost: 3 })],
  ['"state"', () => createAuth({ state: "[]" } as never)],
])("refuses a mistake with %s, and changes nothing", async (message, mistake) => {
  const { auth } = await build();
  const before = auth.save();
  await expect(async () => mistake(auth)).rejects.toThrow(message);
  expect(auth.save()).toBe(before);
});

it("records outcomes in spans, and no secrets", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const { auth, token } = await build({ tracer });
  await expect(auth.login("ann", "wrong")).rejects.toThrow();
  auth.can(token, "write", "a/1");
  expect(exporter.getFinishedSpans().map(({ name, attributes }) => [name, attributes])).toEqual([
    ["auth.password", { "auth.operation": "hash" }],
    ["auth.login", {}],
    ["auth.login", { "error.type": "auth/login-failed" }],
    ["auth.permission", { "auth.allowed": false, "error.type": "auth/permission-denied" }],
  ]);
});

it("revokes one token, lists a role's permissions, and names the user or role in its errors", async () => {
  const auth = createAuth({ passwordCost: 4 });
  auth.addRole("reader");
  const permissions = [
    { access: "read", keys: { prefix: "" } },
    { access: "write", keys: "ä" },
    { access: "readWrite", keys: { prefix: Uint8Array.of(0xff) } },
  ] as const;
  for (const { access, keys } of permissions) auth.grantPermission("reader", access, keys);
  expect(createAuth({ saved: auth.save() }).permissions("reader")).toEqual(permissions);
  await auth.addUser("ann", "secret", { roles: ["reader"] });
  const [laptop, phone] = [await auth.login("ann", "secret"), await auth.login("ann", "secret")];
  expect([auth.revokeToken(laptop), auth.revokeToken(laptop)]).toEqual([true, false]);
  expect([auth.userOf(laptop), auth.userOf(phone)]).toEqual([undefined, "ann"]);
  expect(() => auth.permissions("writer")).toThrow('auth/role-not-found: the role "writer" does not exist');
  expect(() => auth.grantRole("bob", "reader")).toThrow('the user "bob" does not exist');
  expect(() => auth.revokeRole("ann", "root")).toThrow('the user "ann" does not have the role "root"');
  expect(() => auth.enforce(phone, "write", "a")).toThrow('the user "ann" does not have this permission');
});
