import { once } from "node:events";
import { constants, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, it, vi } from "vitest";
import { originalMessage } from "../src/deadline.js";
import { type Client, type ClientError, createClient, rpcs, streamRpcs } from "../src/index.js";
import type { Transport } from "../src/transport.js";
import { buildClient, errorOf } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";

const failure = { status: 4, message: "context deadline exceeded", wasSent: true };

/** A client whose member ends each call with DEADLINE_EXCEEDED after so long. */
function clientOfLateMember(afterMs: number): Client {
  let nowMs = 0;
  const nothing = () => {};
  const fail = () => {
    nowMs += afterMs;
    return failure;
  };
  const stream = ({ onEnd }: { onEnd(ended: typeof failure): void }) => {
    queueMicrotask(() => onEnd(fail()));
    return { pause: nothing, resume: nothing, cancel: nothing, send: nothing, endSending: nothing };
  };
  const transport = {
    unary: async () => ({ kind: "failed", failure: fail() }),
    serverStream: (_path, _message, _settings, handlers) => stream(handlers),
    bidi: (_path, _settings, handlers) => stream(handlers),
    close: nothing,
  } as Transport;
  const clock = { nowMs: () => nowMs, after: () => ({ cancel: nothing }) };
  return createClient({ endpoints: "one:2379", attemptsMax: 1 }, { clock, transport: () => transport });
}

const calls: Record<string, (client: Client, timeoutMs: number) => Promise<unknown>> = {
  read: (client, timeoutMs) => client.call(rpcs.range, {}, { timeoutMs }),
  write: (client, timeoutMs) => client.call(rpcs.put, {}, { timeoutMs }),
  stream: (client, timeoutMs) => client.stream(streamRpcs.rangeStream, {}, { timeoutMs }).next(),
  lock: (client, timeoutMs) => client.lock("a", { timeoutMs }),
  renewal: (client, timeoutMs) => client.leases.keepAliveOnce(1n, { timeoutMs }),
};

for (const [kind, call] of Object.entries(calls)) {
  it.each([
    [7_000, 60_000, "etcd/deadline-exceeded"],
    [7_000, Number.POSITIVE_INFINITY, "etcd/deadline-exceeded"],
    [7_000, 7_500, "etcd/deadline-exceeded"],
    [100, 900, "etcd/deadline-exceeded"],
    [6_990, 7_000, "client/deadline"],
    [7_100, 7_000, "client/deadline"],
  ])(`reports a ${kind} that times out after %d of %d ms as %s`, async (afterMs, timeoutMs, code) => {
    await using client = clientOfLateMember(afterMs);
    const error = (await errorOf(call(client, timeoutMs))) as ClientError;
    expect(error).toMatchObject({ code, status: 4 });
    expect(error.message.includes("has passed")).toBe(code === "client/deadline");
    expect(originalMessage(error)).toBe(failure.message);
    if (kind === "write") expect(error.mayHaveRun).toBe(true);
  });
}

it.each([
  ["read", 60_000, 4],
  ["stream", 60_000, 4],
  ["read", 30_000, 1],
  ["stream", 30_000, 1],
])("reports a %s that is reset after %d of 60,000 ms with the status %d", async (kind, afterMs, status) => {
  using now = vi.spyOn(Date, "now");
  await using server = createServer().listen(0, "127.0.0.1");
  server.on("stream", (stream) => {
    now.mockReturnValue(Date.now() + afterMs); // The client's timer is late.
    stream.close(constants.NGHTTP2_CANCEL);
  });
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await using client = createClient({ endpoints: `127.0.0.1:${port}`, attemptsMax: 1 });
  await expect(calls[kind]?.(client, 60_000)).rejects.toMatchObject({ status });
});

it("logs in again if the login times out before the call that waits for it", async () => {
  await using member = await FakeMember.start();
  member.password = "secret";
  member.handlers.set(rpcs.authenticate.path, () => {
    member.handlers.delete(rpcs.authenticate.path);
    return "silent";
  });
  await using client = buildClient(member, { timeoutMs: 200, credentials: { user: "root", password: "secret" } });
  expect(await client.text.get("a", { timeoutMs: 60_000 })).toBeUndefined();
});

it("does not report the timeout of one request as the deadline of a lock", async () => {
  await using member = await FakeMember.start();
  member.handlers.set(rpcs.txn.path, () => "silent");
  await using client = buildClient(member, { timeoutMs: 100 });
  expect(await errorOf(client.lock("a", { timeoutMs: 60_000 }))).toMatchObject({ code: "client/unreachable" });
});
