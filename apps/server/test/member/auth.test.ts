import { inspect } from "node:util";
import type { CallOptions, FakeStream } from "@quorate/api/test/fake-call";
import { JwtTokens } from "@quorate/auth";
import { type Logger, silentLogger } from "@quorate/common";
import type { PasswordHasher } from "@quorate/core/contract";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { guard, logIn, READ, READWRITE, withToken, WRITE } from "../support/guarded.js";
import type { Harness, HarnessOptions } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { plainPasswords } from "../support/plain-passwords.js";

const mustStart = harnesses();
const denied = { error: { code: 7, message: "etcdserver: permission denied" } };
const nobody = { error: { code: 3, message: "etcdserver: user name is empty" } };
const everything = { key: "\0", rangeEnd: "\0" };

/** A member with the keys `mine/1` and `theirs/1`, on lease 5, and a user who may do everything with `mine/`. */
async function mustGuard(
  given: HarnessOptions = {},
): Promise<{ harness: Harness; root: CallOptions; ann: CallOptions }> {
  const harness = await mustStart(given);
  const must = harness.must.bind(harness);
  await must("Lease/LeaseGrant", { ID: 5n, TTL: 600n });
  await must("KV/Put", { key: "mine/1", value: "my secret" });
  await must("KV/Put", { key: "theirs/1", value: "their secret", lease: 5n });
  await guard(must, [{ name: "ann", rights: [{ permType: READWRITE, key: "mine/", rangeEnd: "mine0" }] }]);
  return { harness, root: await logIn(must, "root"), ann: await logIn(must, "ann") };
}

function watch(harness: Harness, options: CallOptions, ...creates: readonly PlainMessage[]): FakeStream {
  const stream = harness.stream(pathOf("Watch/Watch"), undefined, options);
  for (const value of creates) {
    stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
  }
  return stream;
}

const told = (stream: FakeStream): PlainMessage[] =>
  stream.take().map((message) => decodeResponse("Watch/Watch", message));
const reasonsOf = (stream: FakeStream) => told(stream).map(({ canceled, cancelReason }) => canceled && cancelReason);

describe("without credentials", () => {
  /** What a method needs before anybody is asked who they are. */
  const minimal: Readonly<Record<string, PlainMessage>> = {
    "KV/Range": { key: "k" },
    "KV/RangeStream": { key: "k" },
    "KV/Put": { key: "k" },
    "KV/DeleteRange": { key: "k" },
    "KV/Txn": { success: [{ request: { kind: "requestRange", value: { key: "k" } } }] },
    "Cluster/MemberAdd": { peerURLs: ["http://10.0.0.9:2380"] },
  };
  /** A login, what every client may know, and a question whose answer is an error for somebody without a name. */
  const open = new Set(["Auth/Authenticate", "Auth/AuthStatus", "Auth/UserGet"]);

  it("no method of the API is served, whichever there are", async () => {
    const { harness } = await mustGuard();
    const before = harness.member.state.mvcc.revision;
    const methods = harness.routes
      .filter(({ path }) => path.startsWith("/etcdserverpb."))
      .map(({ path, kind }) => ({ method: path.slice(pathOf("").length), kind }))
      .filter(({ method }) => !open.has(method));
    expect(methods.length).toBeGreaterThan(30);
    for (const { method, kind } of methods) {
      if (kind === "unary") {
        const response = await harness.ask(method, minimal[method] ?? {});
        const isBuilt = !("error" in response && response.error.code === 12);
        if (isBuilt) expect([method, response]).toEqual([method, nobody]);
      } else if (kind === "server-stream") {
        const call = harness.stream(pathOf(method), encodeRequest(method, minimal[method] ?? {}));
        await harness.advance(100);
        expect([method, call.sentMessages, call.status?.message]).toEqual([method, 0, nobody.error.message]);
      }
    }
    expect(harness.member.state.mvcc.revision).toBe(before);
  });

  it("locks and elections are not served either", async () => {
    const { harness } = await mustGuard();
    const paths = harness.routes.filter(({ path }) => /^\/v3(?:lock|election)pb\./.test(path)).map(({ path }) => path);
    expect(paths.length).toBeGreaterThan(5);
    for (const path of paths.filter((one) => !one.endsWith("/Observe"))) {
      // Most ask for a name or a key in their first field, the others for a leader.
      const wantsLeader = /Proclaim|Resign/.test(path);
      const call = harness.unary(path, wantsLeader ? new Uint8Array(0) : Uint8Array.of(0x0a, 1, 0x6b));
      await harness.advance(100);
      const rejection = wantsLeader ? '"leader" field must be provided' : nobody.error.message;
      expect([path, call.status?.message]).toEqual([path, rejection]);
    }
    expect(harness.member.state.mvcc.revision).toBe(3);
  });

  it("streams are refused as well", async () => {
    const { harness } = await mustGuard();
    const renewal = harness.stream(pathOf("Lease/LeaseKeepAlive"));
    renewal.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 5n }));
    const watcher = watch(harness, {}, everything);
    await harness.settle();
    expect(renewal.status?.message).toBe(nobody.error.message);
    expect(reasonsOf(watcher)).toEqual([`rpc error: code = InvalidArgument desc = ${nobody.error.message}`]);
  });
});

describe("a user without the right", () => {
  /** Puts an operation so many transactions deep. */
  const nest = (operation: PlainMessage, depth: number): PlainMessage =>
    depth === 0
      ? { success: [operation] }
      : { success: [{ request: { kind: "requestTxn", value: nest(operation, depth - 1) } }] };
  const put = (value: PlainMessage): PlainMessage => ({ request: { kind: "requestPut", value } });
  const forbidden: readonly (readonly [string, PlainMessage])[] = [
    ["reads a key", { request: { kind: "requestRange", value: { key: "theirs/1" } } }],
    ["reads from an own key on", { request: { kind: "requestRange", value: { key: "mine/1", rangeEnd: "\0" } } }],
    ["puts a key", put({ key: "theirs/1", value: "x" })],
    ["asks for a previous value", put({ key: "theirs/1", prevKv: true })],
    ["puts a key on a lease of others", put({ key: "mine/1", lease: 5n })],
    ["deletes keys", { request: { kind: "requestDeleteRange", value: { key: "mine/1", rangeEnd: "u" } } }],
    ["deletes and reads", { request: { kind: "requestDeleteRange", value: { key: "theirs/1", prevKv: true } } }],
    ["compares a key", { request: { kind: "requestTxn", value: { compare: [{ key: "theirs/1", target: 3 }] } } }],
  ];

  for (const depth of [0, 1, 4]) {
    for (const [what, operation] of forbidden) {
      it(`${what} in vain, ${depth} transactions deep, in either branch`, async () => {
        const { harness, ann, root } = await mustGuard();
        const before = await harness.must("KV/Range", everything, root);
        const { success } = nest(operation, depth);
        expect(await harness.ask("KV/Txn", { success }, ann)).toEqual(denied);
        expect(await harness.ask("KV/Txn", { failure: success }, ann)).toEqual(denied);
        expect(await harness.must("KV/Range", everything, root)).toEqual(before);
      });
    }
  }

  it("may write but not read what it replaces or deletes", async () => {
    const harness = await mustStart();
    const must = harness.must.bind(harness);
    await guard(must, [{ name: "bob", rights: [{ permType: WRITE, key: "k" }] }]);
    const bob = await logIn(must, "bob");
    await must("KV/Put", { key: "k", value: "1" }, bob);
    for (const [method, request] of [
      ["KV/Put", { key: "k", prevKv: true }],
      ["KV/DeleteRange", { key: "k", prevKv: true }],
      ["KV/Txn", { success: [put({ key: "k", prevKv: true })] }],
      [
        "KV/Txn",
        { success: [{ request: { kind: "requestTxn", value: { success: [put({ key: "k", prevKv: true })] } } }] },
      ],
    ] as const) {
      expect([method, await harness.ask(method, request, bob)]).toEqual([method, denied]);
    }
  });

  it("does not watch the keys after its own", async () => {
    const harness = await mustStart();
    const must = harness.must.bind(harness);
    await guard(must, [{ name: "bob", rights: [{ permType: READ, key: "k" }] }]);
    const stream = watch(harness, await logIn(must, "bob"), { key: "k", rangeEnd: "\0" }, { key: "k" });
    const root = await logIn(must, "root");
    await must("KV/Put", { key: "k", value: "1" }, root);
    await must("KV/Put", { key: "l", value: "2" }, root);
    const messages = told(stream);
    expect(messages.map(({ created, canceled }) => [created, canceled])).toEqual([
      [true, true],
      [true, false],
      [false, false],
    ]);
    expect(inspect(messages, { depth: 9 })).not.toContain("'l'");
  });
});

describe("an open watcher", () => {
  const reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
  const losses: readonly (readonly [string, string, PlainMessage])[] = [
    ["the right goes", "Auth/RoleRevokePermission", { role: "ann", key: "mine/", rangeEnd: "mine0" }],
    ["the role goes", "Auth/RoleDelete", { role: "ann" }],
    ["the user loses the role", "Auth/UserRevokeRole", { name: "ann", role: "ann" }],
    ["the user goes", "Auth/UserDelete", { name: "ann" }],
  ];
  for (const [what, method, request] of losses) {
    it(`ends when ${what}, before it hears of the next change`, async () => {
      const { harness, ann, root } = await mustGuard();
      const stream = watch(harness, ann, { key: "mine/1" });
      await harness.settle();
      told(stream);
      // Both are carried out in one turn.
      harness.begin(method, request, root);
      harness.begin("KV/Put", { key: "mine/1", value: "later" }, root);
      await harness.advance(100);
      expect(reasonsOf(stream)).toEqual([reason]);
    });
  }

  it("that reads history ends as well", async () => {
    const { harness, ann, root } = await mustGuard();
    for (let i = 0; i < 50; i++) await harness.must("KV/Put", { key: "mine/1", value: "x".repeat(500_000) }, ann);
    const stream = watch(harness, ann, { key: "mine/1", startRevision: 1n });
    stream.room = 0;
    await harness.advance(100);
    const before = stream.sentMessages;
    await harness.must("Auth/RoleDelete", { role: "ann" }, root);
    stream.drain();
    await harness.advance(1000);
    expect(stream.sentMessages).toBe(before + 1);
    expect(reasonsOf(stream).at(-1)).toBe(reason);
  });

  it("of somebody unknown ends when authorization is turned on; one with a certificate goes on", async () => {
    const harness = await mustStart({ options: { auth: { authenticatesByCertificate: true } } });
    const must = harness.must.bind(harness);
    const anonymous = watch(harness, {}, { key: "mine/1" });
    const certified = watch(harness, { certificateName: "ann" }, { key: "mine/1" });
    await guard(must, [{ name: "ann", rights: [{ permType: READ, key: "mine/", rangeEnd: "mine0" }] }]);
    await must("KV/Put", { key: "mine/1", value: "1" }, await logIn(must, "root"));
    expect(reasonsOf(anonymous)).toEqual([false, `rpc error: code = InvalidArgument desc = ${nobody.error.message}`]);
    expect(told(certified)).toHaveLength(2);
  });

  it("goes on when its token ends", async () => {
    const { harness, ann, root } = await mustGuard();
    const stream = watch(harness, ann, { key: "mine/1" });
    await harness.must("Auth/UserChangePassword", { name: "ann", password: "another" }, root);
    expect(await harness.ask("KV/Range", { key: "mine/1" }, ann)).toMatchObject({ error: { code: 16 } });
    await harness.must("KV/Put", { key: "mine/1", value: "2" }, root);
    expect(told(stream)).toHaveLength(2);
  });
});

describe("certificates", () => {
  const asked = { options: { auth: { authenticatesByCertificate: true } } };

  it("name the user, unless there is a token or a gateway in between", async () => {
    const { harness } = await mustGuard(asked);
    const read = (options: CallOptions) => harness.ask("KV/Range", { key: "mine/1" }, options);
    expect(await read({ certificateName: "ann" })).toMatchObject({ ok: { count: 1n } });
    expect(await read({ certificateName: "somebody" })).toEqual(denied);
    expect(await read({ ...withToken("bad"), certificateName: "ann" })).toMatchObject({ error: { code: 16 } });
    const metadata = new Metadata([["grpcgateway-accept", "*/*"]]);
    expect(await read({ metadata, certificateName: "ann" })).toEqual(nobody);
  });

  it("name nobody when the settings do not ask for them", async () => {
    const { harness } = await mustGuard();
    expect(await harness.ask("KV/Range", { key: "mine/1" }, { certificateName: "ann" })).toEqual(nobody);
  });
});

describe("users", () => {
  it("are there after a crash, and no token is", async () => {
    const { harness, ann, root } = await mustGuard();
    await harness.must("KV/Put", { key: "mine/1", value: "2" }, ann);
    await harness.crash("process");
    await harness.start();
    for (const old of [ann, root]) {
      expect(await harness.ask("KV/Range", { key: "mine/1" }, old)).toMatchObject({ error: { code: 16 } });
    }
    const again = await logIn(harness.must.bind(harness), "ann");
    expect(await harness.ask("KV/Range", { key: "mine/1" }, again)).toMatchObject({ ok: { count: 1n } });
    expect(await harness.ask("KV/Range", { key: "theirs/1" }, again)).toEqual(denied);
  });

  it("log in with what their password is when the login is carried out", async () => {
    const { harness, root } = await mustGuard();
    const login = harness.begin("Auth/Authenticate", { name: "ann", password: "annann" });
    harness.begin("Auth/UserChangePassword", { name: "ann", password: "another" }, root);
    await harness.advance(1000);
    // The answer is a refusal, or a token that the change has ended.
    const token =
      login.status?.code === 0 ? decodeResponse("Auth/Authenticate", login.message as Uint8Array).token : "x";
    expect(await harness.ask("KV/Range", { key: "mine/1" }, withToken(token as string))).toMatchObject({
      error: { code: 16 },
    });
  });

  it("wait for their turn longer than a request may wait for the cluster, and hold up nobody", async () => {
    const turns: (() => void)[] = [];
    const slow: PasswordHasher = {
      ...plainPasswords,
      matches: async (password, hash) => {
        if (password === "annann") await new Promise<void>((turn) => turns.push(turn));
        return plainPasswords.matches(password, hash);
      },
    };
    const harness = await mustStart({ passwords: slow });
    const must = harness.must.bind(harness);
    await guard(must, [{ name: "ann", rights: [] }]);
    const crowd = Array.from({ length: 100 }, () =>
      harness.begin("Auth/Authenticate", { name: "ann", password: "annann" }),
    );
    crowd[0]?.cancel();
    const root = await logIn(must, "root");
    for (let second = 0; second < 20; second++) {
      await must("KV/Put", { key: "k", value: `${second}` }, root);
      await harness.advance(1000);
    }
    expect(crowd.filter(({ isOver }) => isOver)).toHaveLength(1);
    for (const turn of turns) turn();
    await harness.advance(100);
    expect(crowd.map(({ status }) => status?.code)).toEqual([1, ...Array.from({ length: 99 }, () => 0)]);
  });

  it("log in although others change all the time", async () => {
    const { harness, root } = await mustGuard();
    const login = harness.begin("Auth/Authenticate", { name: "ann", password: "annann" });
    for (let i = 0; i < 20; i++) {
      harness.begin("Auth/RoleAdd", { name: `r${i}` }, root);
      await harness.advance(1);
    }
    await harness.advance(100);
    expect(login.status?.code).toBe(0);
  });
});

it("a large range ends with an error when rights change while it is read", async () => {
  const { harness, ann, root } = await mustGuard();
  for (let i = 0; i < 30; i++) {
    await harness.must("KV/Put", { key: `mine/${i}`, value: "x".repeat(100_000) }, ann);
  }
  const range = harness.begin("KV/Range", { key: "mine/", rangeEnd: "mine0", serializable: true }, ann);
  expect(range.isOver).toBe(false);
  // The change is applied between two slices of the range.
  harness.member.state.auth.addRole("another");
  await harness.advance(100);
  expect(range.status?.message).toBe("etcdserver: revision of auth store is old");
  await harness.must("Auth/AuthStatus", {}, root);
});

it("a transaction without keys is refused with a JWT from before a change of permissions", async () => {
  const tokens = new JwtTokens(
    { method: "HS256", ttlMs: 300_000 },
    { privateKey: Buffer.from("secret") },
    { clock: { wallMs: () => 0 } },
  );
  const { harness, ann, root } = await mustGuard({ tokens });
  await harness.must("KV/Txn", {}, ann);
  await harness.must("Auth/RoleAdd", { name: "another" }, root);
  const refused = harness.begin("KV/Txn", {}, ann);
  await harness.advance(100);
  expect(refused.status?.message).toBe("etcdserver: revision of auth store is old");
});

describe("a new password", () => {
  const loginFailed = { error: { code: 3, message: "etcdserver: authentication failed, invalid user ID or password" } };

  it("that is empty lets nobody in, also after a restart", async () => {
    const { harness, root } = await mustGuard();
    await harness.must("Auth/UserChangePassword", { name: "ann", password: "" }, root);
    for (let starts = 0; starts < 2; starts++) {
      for (const password of ["", "annann"])
        expect(await harness.ask("Auth/Authenticate", { name: "ann", password })).toEqual(loginFailed);
      await harness.stop();
      await harness.start();
    }
  });

  it("may be given as a hash, which must be in base64", async () => {
    const { harness, root } = await mustGuard();
    const change = (fields: PlainMessage) => harness.ask("Auth/UserChangePassword", { name: "ann", ...fields }, root);
    const hashedPassword = btoa(await plainPasswords.hash("hashed"));
    expect(await change({ hashedPassword })).toHaveProperty("ok");
    expect(await change({ hashedPassword: "$2a$10$abc" })).toMatchObject({ error: { code: 2 } });
    expect(await harness.ask("Auth/Authenticate", { name: "ann", password: "" })).toEqual(loginFailed);
    await harness.must("Auth/Authenticate", { name: "ann", password: "hashed" });
    expect(await change({ password: "plain", hashedPassword })).toHaveProperty("ok");
    await harness.must("Auth/Authenticate", { name: "ann", password: "plain" });
  });

  it("that is too long is refused before the caller is checked", async () => {
    const { harness, ann } = await mustGuard();
    for (const method of ["Auth/UserAdd", "Auth/UserChangePassword"]) {
      for (const caller of [{}, ann, withToken("bad")]) {
        expect(await harness.ask(method, { name: "ann", password: "é".repeat(37) }, caller)).toEqual({
          error: { code: 2, message: "bcrypt: password length exceeds 72 bytes" },
        });
      }
    }
  });
});

it("the log says of each change who may do what from then on", async () => {
  const lines: string[] = [];
  const info = (message: string, fields?: unknown): void => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const { harness, root } = await mustGuard({ logger: { ...silentLogger, info } });
  lines.length = 0;
  const range = { key: "a", rangeEnd: "c" };
  await harness.must("Auth/UserAdd", { name: "eve", password: "eve" }, root);
  await harness.must("Auth/RoleAdd", { name: "abc" }, root);
  await harness.must("Auth/RoleGrantPermission", { name: "abc", perm: { permType: WRITE, ...range } }, root);
  await harness.must("Auth/UserGrantRole", { user: "eve", role: "abc" }, root);
  await harness.must("Auth/UserGet", { name: "eve" }, root);
  await harness.must("Auth/UserChangePassword", { name: "eve", password: "other" }, root);
  await harness.must("Auth/UserRevokeRole", { name: "eve", role: "abc" }, root);
  await harness.must("Auth/RoleRevokePermission", { role: "abc", ...range }, root);
  await harness.must("Auth/RoleDelete", { role: "abc" }, root);
  await harness.must("Auth/UserDelete", { name: "eve" }, root);
  await harness.must("Auth/AuthDisable", {}, root);
  const requester = '"requested-by":"root","remote-addr":"127.0.0.1:40000"}';
  expect(lines.filter((line) => !line.endsWith(requester))).toEqual([]);
  expect(lines.map((line) => line.replace(requester, "}").replace(",}", "}"))).toEqual([
    'added a user {"user-name":"eve"}',
    'created a role {"role-name":"abc"}',
    'granted/updated a permission to a role {"role-name":"abc","permission-name":"WRITE","key":"a","range-end":"c"}',
    'granted a role to a user {"user-name":"eve","added-role-name":"abc"}',
    'changed a password of a user {"user-name":"eve"}',
    'revoked a role from a user {"user-name":"eve","revoked-role-name":"abc"}',
    'revoked a permission on range {"role-name":"abc","key":"a","range-end":"c"}',
    'deleted a role {"role-name":"abc"}',
    'deleted a user {"user-name":"eve"}',
    "disabled authentication {}",
  ]);
});

it("no log line, at any level, holds a password, its hash or a token", async () => {
  const lines: string[] = [];
  const write = (message: string, fields?: unknown): void =>
    void lines.push(`${message} ${inspect(fields, { depth: 9 })}`);
  const logger: Logger = { fatal: write, error: write, warn: write, info: write, debug: write };
  // Every entry takes longer than that, so that the log says something of each.
  const { harness, ann, root } = await mustGuard({ logger, options: { slowApplyMs: -1 } });
  await harness.ask("Auth/Authenticate", { name: "ann", password: "a wrong one" });
  await harness.ask("KV/Range", { key: "mine/1" }, withToken("made-up-token.3"));
  await harness.must("Auth/UserChangePassword", { name: "ann", password: "a new one" }, root);
  await harness.ask("KV/Range", { key: "mine/1" }, ann);
  const tokens = [ann, root].map(({ metadata }) => metadata?.get("token") ?? "");
  expect(lines.length).toBeGreaterThan(10);
  for (const secret of [...tokens, "annann", "a wrong one", "a new one", "hash of", "made-up-token"]) {
    expect(lines.filter((line) => line.includes(secret))).toEqual([]);
  }
});
