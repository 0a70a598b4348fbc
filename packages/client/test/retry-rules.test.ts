import { describe, expect, it } from "vitest";
import { type ClientOptions, createClient, rpcs, streamRpcs } from "../src/index.js";
import type { CallFailure, Transport } from "../src/transport.js";

const failure = (status: number, message: string, wasSent = true): CallFailure => ({ status, message, wasSent });
const oldRevision = failure(3, "etcdserver: revision of auth store is old");
const invalidToken = failure(16, "etcdserver: invalid auth token");
const userEmpty = failure(3, "etcdserver: user name is empty");
const learner = failure(9, "etcdserver: rpc not supported for learner");
const notServing = failure(14, "there is no connection available");
const password = { credentials: { user: "ann", password: "secret" } };
const fixedToken = { credentials: { token: "t" } };

type Kind = "read" | "write" | "stream";
type Setting = Partial<ClientOptions> & { times?: number; metadata?: Record<string, string> };

/** Whether a call succeeds whose first attempts fail. */
async function isRepeated(kind: Kind, failed: CallFailure, { times = 1, metadata, ...options }: Setting) {
  let left = times;
  const nothing = () => {};
  const transport: Transport = {
    async unary(path) {
      const fails = path !== rpcs.authenticate.path && left-- > 0;
      return fails ? { kind: "failed", failure: failed } : { kind: "answer", message: new Uint8Array() };
    },
    serverStream(_path, _message, _settings, handlers) {
      queueMicrotask(() => handlers.onEnd(left-- > 0 ? failed : undefined));
      return { pause: nothing, resume: nothing, cancel: nothing };
    },
    bidi() {
      throw new Error("not used here");
    },
    close: nothing,
  };
  const clock = {
    nowMs: () => 0,
    after(delayMs: number, run: () => void) {
      // Back-offs take no time, and deadlines never come.
      const timer = delayMs < 1_000 ? setImmediate(run) : undefined;
      return { cancel: () => clearImmediate(timer) };
    },
  };
  await using client = createClient({ endpoints: "one:2379", ...options }, { clock, transport: () => transport });
  const calls = {
    read: () => client.call(rpcs.range, {}, { metadata }),
    write: () => client.call(rpcs.put, {}, { metadata }),
    stream: () => client.stream(streamRpcs.rangeStream, {}, { metadata }).next(),
  };
  return await calls[kind]().then(
    () => true,
    () => false,
  );
}

const all: Kind[] = ["read", "write", "stream"];
const reads: Kind[] = ["read", "stream"];

/** The command line and the gRPC proxy call through this client, so these are their rules, too. */
describe("what is repeated", () => {
  const asInGo: [string, CallFailure, Setting, Kind[]][] = [
    ["no connection", failure(14, "connection refused", false), {}, all],
    ["a member that is not serving", notServing, { times: 50, attemptsMax: 2 }, all],
    ["a member that never serves, without a deadline", notServing, { times: 1_000, timeoutMs: Infinity }, []],
    ["a member that is not serving, with writes never retried", notServing, { retryWrites: "never" }, reads],
    ["a connection that breaks", failure(14, "connection reset"), {}, reads],
    ["a timeout", failure(14, "etcdserver: request timed out"), {}, reads],
    ["a new leader", failure(14, "etcdserver: leader changed"), {}, reads],
    ["a member that stops", failure(14, "etcdserver: server stopped"), {}, reads],
    ["a dropped proposal", failure(2, "raft proposal dropped"), {}, []],
    ["a learner, with other endpoints", learner, { endpoints: "one:2379,two:2379" }, all],
    ["a learner alone", learner, {}, []],
    ["an invalid token, with a password", invalidToken, password, all],
    ["an invalid token that was given", invalidToken, fixedToken, []],
    ["no user, with a password", userEmpty, password, all],
    ["no user, without credentials", userEmpty, {}, []],
    ["an old auth revision, with a password", oldRevision, { ...password, times: 50 }, all],
    ["an old auth revision, with a certificate", oldRevision, { times: 50 }, all],
    ["an old auth revision without end", oldRevision, { times: 1_000 }, []],
    ["an old auth revision of a given token", oldRevision, fixedToken, []],
    ["an old auth revision of a token that a proxy passes on", oldRevision, { metadata: { token: "t" } }, []],
    ["no permission", failure(7, "etcdserver: permission denied"), password, []],
    ["a compacted revision", failure(11, "etcdserver: mvcc: required revision has been compacted"), {}, []],
    ["no space", failure(8, "etcdserver: mvcc: database space exceeded"), {}, []],
  ];
  const unlikeGo: typeof asInGo = [
    // Go repeats writes and streams, too. A write may have been applied.
    ["a cancellation by the member", failure(1, "context canceled"), {}, ["read"]],
    ["a deadline of the member's own", failure(4, "context deadline exceeded"), {}, ["read"]],
    [
      "a deadline of the member's own, with writes always retried",
      failure(4, "context deadline exceeded"),
      { retryWrites: "always" },
      ["read", "write"],
    ],
    // Go repeats less. The member has refused these before doing anything.
    ["no leader", failure(14, "etcdserver: no leader"), {}, all],
    ["too many requests", failure(8, "etcdserver: too many requests"), {}, all],
  ];
  for (const [name, failed, setting, repeated] of [...asInGo, ...unlikeGo]) {
    it(`after ${name}: ${repeated.join(", ") || "nothing"}`, async () => {
      const found: Kind[] = [];
      for (const kind of all) if (await isRepeated(kind, failed, setting)) found.push(kind);
      expect(found).toEqual(repeated);
    });
  }
});

it.each([
  [{ endpoints: ["one:2379", "two:2379"] }, "true"],
  [{ endpoints: ["one:2379"] }, undefined],
  [{ endpoints: ["one:2379", "two:2379"], retryWrites: "never" as const }, undefined],
])("asks to be refused only if it would try another endpoint: %j", async (options, expected) => {
  let stated: string | undefined;
  const unary: Transport["unary"] = async (path, _message, { metadata }) => {
    if (path === rpcs.put.path) stated = metadata.get("quorate-failover");
    return { kind: "answer", message: new Uint8Array() };
  };
  await using client = createClient(options, { transport: () => ({ unary, close() {} }) as Transport });
  for (let calls = 0; calls < 3; calls++) await client.call(rpcs.put, {});
  expect(stated).toBe(expected);
});
