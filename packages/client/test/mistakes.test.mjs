// In JavaScript, because a compiler would refuse these calls.
import { expect, it } from "vitest";
import { createClient, json, prefix, text } from "../src/index.js";
import { buildClient, until } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";

async function expectRejections(code, calls) {
  for (const [message, call] of Object.entries(calls)) {
    const rejection = { name: "ClientError", code, mayHaveRun: false, message: expect.stringContaining(message) };
    await expect(async () => call(), message).rejects.toMatchObject(rejection);
  }
}

it("refuses wrong arguments before it sends anything", async () => {
  await using member = await FakeMember.start();
  await using client = buildClient(member);
  const { op, compare } = client.text;
  await expectRejections("client/bad-value", {
    "must be a string, but is an object": () => client.text.put("a", { b: 1 }),
    "must be a string, but is undefined": () => client.text.delete(prefix(undefined)),
    "lone surrogate": () => client.text.put("a", "\ud800"),
    "must be a Uint8Array, but is a string": () => client.bytes.put(Buffer.from("a"), "text"),
    "value is undefined": () => client.keyspace({ key: text, value: json() }).put("a", undefined),
    "value.admins is an instance of Set": () =>
      client.keyspace({ key: text, value: json() }).put("a", { admins: new Set() }),
  });
  const endpoints = member.url;
  await expectRejections("client/bad-option", {
    "the id of a lease": () => client.text.put("a", "1", { lease: { id: 1n } }),
    "revision must be a bigint": () => client.text.get("a", { revision: 2 }),
    "sort.order must be one of": () => client.text.read("a", { sort: { by: "key", order: "asc" } }),
    "timeoutMs has to be a number": () => client.text.get("a", { timeoutMs: "5s" }),
    "relation must be one of": () => compare.version("a", ">=", 1n),
    'but no "compare"': () => client.txn({ compare: [compare.missing("a")], success: [op.put("a", "1")] }),
    'but no "when"': () => client.txn({ when: compare.missing("a"), success: [op.put("a", "1")] }),
    'but no "else"': () => client.txn({ if: [compare.missing("a")], else: op.put("a", "1") }),
    "but is an instance of Promise": () => client.txn({ success: [Promise.resolve()] }),
    "ttlSeconds has to be a number": () => client.leases.hold({}),
    "the result of leases.hold, but is a bigint": () => client.election("a").campaign(1n, "me"),
    "the result of leases.hold, but is an object": () => client.lock("a", { lease: { id: 1n } }),
    "codecs.key.encode must be a function": () => client.keyspace({ value: text }),
    "options must be an object": () => createClient(endpoints),
    "endpoints must be an array": () => createClient({}),
    "credentials.user must be a string": () =>
      createClient({ endpoints, credentials: { username: "a", password: "b" } }),
    'option "leaseId"': () => client.text.put("a", "1", { leaseId: 1n, timeoutMs: 5_000 }),
    'option "prevKv"': () => op.put("a", "1", { prevKv: true }),
    'option "lease"': () => client.text.delete("a", { lease: 1n }),
    'option "revision"': () => client.text.watch("a", { revision: 2n }),
    'option "limit"': () => client.text.pages("a", { limit: 2 }).next(),
    'option "ttl"': () => client.lock("a", { ttl: 10 }),
    'option "constructor"': () => client.text.get("a", { constructor: 1 }),
    'option "auth"': () => createClient({ endpoints, auth: { user: "a", password: "b" } }),
    'option "servername"': () => createClient({ endpoints: "https://127.0.0.1:1", tls: { servername: "a" } }),
    'option "log"': () => createClient({ endpoints }, { log: console }),
    "only must be one of": () => client.text.watch("a", { only: "PUT" }),
    "retryWrites must be one of": () => client.text.put("a", "1", { retryWrites: true }),
    "keepLease must be a boolean": () => client.text.put("a", "1", { keepLease: "false" }),
    "namespace must be a string": () => createClient({ endpoints, namespace: 5 }),
    "the name of an event must be one of": () => client.on("connect", () => {}),
    "tls must be an object": () => createClient({ endpoints, tls: true }),
  });
  expect(member.calls).toEqual([]);
  client.close();
  await expectRejections("client/closed", { closed: () => client.text.get("a") });
});

it("refuses a wrong signal, null as options and a transaction that is no function", async () => {
  await using member = await FakeMember.start();
  await using client = buildClient(member);
  const lease = await client.leases.hold({ ttlSeconds: 60 });
  const calls = [
    (options) => client.text.get("a", options),
    (options) => client.text.put("a", "1", options),
    (options) => client.text.touch("a", options),
    (options) => client.text.delete("a", options),
    (options) => client.text.pages("a", options).next(),
    (options) => client.text.stream("a", options).next(),
    (options) => client.text.watch("a", options),
    (options) => client.txn({}, options),
    (options) => client.transact(() => {}, options),
    (options) => client.lock("a", options),
    (options) => client.election("a").campaign(lease, "me", options),
    (options) => client.election("a").observe(options).next(),
    (options) => client.leases.grant(5, options),
    (options) => client.leases.keepAlive(1n, options),
    (options) => client.leases.state(1n, options),
    (options) => client.cluster.members(options),
    (options) => client.cluster.add([], options),
    (options) => client.maintenance.compact(1n, options),
    (options) => client.maintenance.snapshot(options).next(),
    (options) => client.auth.users(options),
    (options) => client.text.count("a", options),
    (options) => client.leases.hold(options),
    (options) => client.election("a").leader(options),
    (options) => client.maintenance.health(options),
    (options) => client.keepStream("/a.B/C", options, {}),
  ];
  const wrong = { signal: new AbortController() };
  for (const call of calls) {
    await expectRejections("client/bad-option", {
      "signal must be an AbortSignal": () => call(wrong),
      "options must be an object": () => call(null),
      'the option "timeout" must be one of': () => call({ timeout: 5 }),
    });
  }
  await expectRejections("client/bad-option", {
    "transact must be a function": () => client.transact(5),
    "signal must be an AbortSignal": () => lease.release(wrong),
  });
  expect([member.store.revision, member.store.leases.size, lease.endedSignal.aborted]).toEqual([1n, 1, false]);
});

it("takes null and a polyfill as a signal", async () => {
  await using member = await FakeMember.start();
  await using client = buildClient(member);
  const polyfill = Object.assign(new EventTarget(), { aborted: false });
  const election = client.election("e");
  for (const signal of [null, polyfill]) {
    await client.text.put("e/1", "ann", { signal });
    await client.transact((view) => view.put(client.text, "a", "1"), { signal });
    await (await client.lock("a", { signal })).release();
    for await (const _leader of election.observe({ signal })) break;
  }
  await using _held = await client.lock("a");
  const options = { signal: polyfill };
  const waits = Promise.allSettled([
    client.lock("a", options),
    client.election("empty").observe(options).next(),
    client.text.watch("idle", options).batches().next(),
  ]);
  await until(() => member.store.leases.size === 2);
  await client.text.get("a");
  polyfill.aborted = true;
  polyfill.dispatchEvent(new Event("abort"));
  expect((await waits).map(({ reason }) => reason.code)).toEqual(Array(3).fill("client/aborted"));
});
